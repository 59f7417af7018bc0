// The alarm list, and the banner that shows the most urgent alarm.

import { duration, get, make, mark, write } from "./dom.js";

function titleOf({ robot, text }) {
  return robot ? `${robot}: ${text}` : text;
}

function byUrgency(one, other) {
  const isError = (alarm) => alarm.level === "error";
  return one.acknowledged - other.acknowledged || other.active - one.active || isError(other) - isError(one);
}

export class Alarms {
  #items = new Map(); // by id
  #open = []; // ids of the unacknowledged alarms, most urgent first

  constructor(acknowledge) {
    this.acknowledge = acknowledge;
    this.#listen(get("acknowledge"), () => this.#open.slice(0, 1));
    this.#listen(get("acknowledge-all"), () => this.#open);
  }

  get unacknowledged() {
    return this.#open.length;
  }

  /** `allowed` is whether this page may acknowledge alarms. */
  update(alarms, allowed) {
    const present = new Set(alarms.map((alarm) => alarm.id));
    for (const [id, item] of this.#items) {
      if (present.has(id)) continue;
      item.remove();
      this.#items.delete(id);
    }
    for (const alarm of alarms) this.#writeItem(alarm, allowed);
    const sorted = [...alarms].sort(byUrgency);
    this.#arrange(sorted);
    this.#open = sorted.filter((alarm) => !alarm.acknowledged).map((alarm) => alarm.id);
    const [worst] = sorted;
    const count = sorted.length > 1 ? `${sorted.length} alarms · ` : "";
    write(get("worst"), worst ? `${count}${worst.active ? "" : "Cleared: "}${titleOf(worst)}` : "No alarms");
    mark(get("banner"), worst?.level ?? "");
    get("banner").classList.toggle("open", this.#open.length > 0 && worst.active);
    get("acknowledge").hidden = !allowed || !this.#open.length;
    get("acknowledge-all").disabled = get("acknowledge").hidden;
  }

  /** Put the most urgent alarm on top, except under the mouse, where new alarms are appended and no button moves. */
  #arrange(sorted) {
    const list = get("alarms");
    if (list.matches(":hover") && matchMedia("(hover: hover)").matches) return;
    sorted.forEach(({ id }, i) => {
      const item = this.#items.get(id);
      if (list.children[i] !== item) list.insertBefore(item, list.children[i]);
    });
  }

  /** An alarm that arrives between the press and the release has not been read, and is not acknowledged. */
  #listen(button, shown) {
    let pressed = [];
    button.addEventListener("pointerdown", () => {
      pressed = shown();
    });
    button.addEventListener("click", (event) => this.acknowledge(event.detail ? pressed : shown()));
  }

  #writeItem(alarm, allowed) {
    if (!this.#items.has(alarm.id)) {
      const button = make("button", { className: "quiet", onclick: () => this.acknowledge([alarm.id]) }, "Acknowledge");
      this.#items.set(alarm.id, get("alarms").appendChild(make("li", {}, make("span"), make("small"), button)));
    }
    const item = this.#items.get(alarm.id);
    const [title, note, button] = item.children;
    const progress = alarm.active ? "active" : "cleared";
    mark(item, alarm.level);
    item.classList.toggle("open", !alarm.acknowledged);
    item.classList.toggle("active", alarm.active);
    write(title, titleOf(alarm));
    write(note, `${duration(alarm.age)} ago, ${progress}${alarm.acknowledged ? ", acknowledged" : ""}`);
    button.hidden = alarm.acknowledged || !allowed;
  }
}
