// The list of zones. Its order is that of the world file, so that no button moves to another zone.

import { get, listed, make, mark, write } from "./dom.js";

export class ZoneList {
  #zones = [];
  #states = [];

  /** `order` is called with "close", "reopen" or "free", a zone's name, and for "free" the robots to choose from. */
  constructor(order) {
    this.order = order;
    get("zone-filter").addEventListener("input", () => this.update(this.#states));
  }

  show({ zones = [], orders }) {
    const button = (className) => make("button", { className, hidden: !orders });
    const item = () => make("li", {}, make("span"), make("small"), button("quiet free"), button("quiet switch"));
    this.#zones = zones;
    this.takesOrders = orders;
    get("zones").hidden = !zones.length;
    get("zone-list").replaceChildren(...zones.map(item));
    this.update([]);
  }

  /** `states` has an entry for each zone. */
  update(states) {
    this.#states = states;
    const wanted = get("zone-filter").value.trim().toLowerCase();
    this.#zones.forEach(({ name, rules }, i) => {
      const { closed, unconfirmed, holders, lost_holders: lost, shut_for: shut } = states[i] ?? {};
      const item = get("zone-list").children[i];
      const [title, note, free, toggle] = item.children;
      const offer = (button, label) => {
        write(button, label);
        Object.assign(button, { ariaLabel: `${label} ${name}`, onclick: () => this.order(label.toLowerCase(), name, lost) });
      };
      const notes = [
        unconfirmed && `not confirmed by ${listed(unconfirmed)}`,
        lost && `lost: ${listed(lost)}`,
        shut && "stays shut",
        holders && `held by ${listed(holders)}`,
        rules,
      ];
      mark(item, lost ? "error" : closed || shut ? "warning" : "");
      write(title, closed ? `${name}: closed` : name);
      write(note, notes.filter(Boolean).join(" · ") || "no rules");
      offer(toggle, closed ? "Reopen" : "Close");
      offer(free, "Free");
      free.hidden = !lost || !this.takesOrders;
      item.hidden = !`${title.textContent} ${note.textContent}`.toLowerCase().includes(wanted);
    });
  }
}
