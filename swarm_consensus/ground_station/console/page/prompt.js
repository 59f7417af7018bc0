// The form that collects an order's points and values and asks for confirmation.
// It is not a modal dialog, because that would disable HALT ALL.

import { get, make, write } from "./dom.js";

const NUMBER = "-?\\d*\\.?\\d+";
const CLOSE_PX = 16; // a click this close to a fence's first corner ends the drawing

function inputFor({ name, choices, suggestions, ...properties }) {
  if (choices?.length) return make("select", { name }, ...choices.map((choice) => new Option(choice)));
  const input = make("input", { name, autocomplete: "off", ...properties });
  if (suggestions) input.setAttribute("list", suggestions);
  return input;
}

function valuesOf(inputs) {
  return Object.fromEntries([...inputs].map(({ name, value }) => [name, value]));
}

function pointsField({ least, most }) {
  const point = `${NUMBER},${NUMBER}`;
  const label = most === 1 ? "Position x,y (m)" : "Points x,y (m)";
  const title = most === 1 ? "x,y in metres, such as 2,-3.5" : `${least} to ${most} points, such as 2,-3.5 4,0`;
  return { name: "points", label, title, required: true, pattern: ` *${point}( +${point}){${least - 1},${most - 1}} *` };
}

export class Prompt {
  #task = null;
  #inputs = []; // of the task's fields
  #pointsInput = null;
  #opener = null;
  #sent = null; // what `reopen` restores

  constructor(map) {
    this.map = map;
    get("prompt").addEventListener("submit", (event) => {
      event.preventDefault();
      this.#send();
    });
    // The second half of a double click must not confirm what the first half has opened.
    get("confirm").addEventListener("click", (event) => {
      if (event.detail > 1) event.preventDefault();
    });
    get("prompt").addEventListener("input", () => this.#draw());
    get("cancel").addEventListener("click", () => this.close());
    get("undo").addEventListener("click", () => this.#setPoints(this.#points().slice(0, -1)));
  }

  get isOpen() {
    return this.#task !== null;
  }

  get takesPoints() {
    return this.#pointsInput !== null;
  }

  /**
   * Start a task: `{question, hint, warning, verb, confirm, fields, points: {least, most, kind, hint, given, fields}, send}`.
   * `send(points, values, each)` gets the values of `fields`, and for each point those of `points.fields`.
   * With `isKept`, it can be reopened. Without `confirm`, it is sent as soon as it is complete.
   * Its scope is fixed: close it if the selection changes.
   */
  open(task) {
    this.close();
    const { fields = [], points } = task;
    if (!task.confirm && !points && !fields.length) {
      task.send([], {});
      return;
    }
    this.#task = task;
    this.#opener = document.activeElement;
    const all = points ? [pointsField(points), ...fields] : fields;
    const inputs = all.map(({ label, ...field }) => inputFor(field));
    get("fields").replaceChildren(...all.map(({ label }, i) => make("label", {}, label, inputs[i])));
    this.#pointsInput = points ? inputs.shift() : null;
    this.#inputs = inputs;
    get("each-point").replaceChildren();
    get("each-point").hidden = !points?.fields;
    write(get("question"), task.question);
    write(get("hint"), [points?.hint ?? task.hint, task.warning].filter(Boolean).join(" "), task.warning ? "warning" : "");
    write(get("confirm"), task.verb);
    get("undo").hidden = !(points?.most > 1);
    get("prompt").hidden = false;
    document.body.classList.toggle("pointing", this.takesPoints);
    if (points) {
      this.#setPoints(points.given ?? []);
      get("ground").scrollIntoView({ block: "nearest" });
    }
    (points || !inputs.length ? get("cancel") : inputs[0]).focus({ preventScroll: true });
  }

  /** Open the task that was sent last again, with all its inputs, and say `why`. */
  reopen(why) {
    if (this.#task || !this.#sent) return;
    const { task, inputs, points } = this.#sent;
    this.open({ ...task, points: { ...task.points, given: points } });
    [...get("prompt").querySelectorAll("input")].forEach((input, i) => (input.value = inputs[i]));
    write(get("hint"), why, "error");
  }

  close() {
    this.#sent = null;
    if (!this.#task) return;
    if (get("prompt").contains(document.activeElement)) this.#opener.focus({ preventScroll: true });
    this.#task = null;
    this.#pointsInput = null;
    get("prompt").hidden = true;
    document.body.classList.remove("pointing");
    this.#draw();
  }

  /** Take a click on the map at `place`, [x, y] in m. */
  addPoint(place) {
    const { points: { least, most, kind }, confirm } = this.#task;
    const points = most === 1 ? [] : this.#points();
    if (kind === "fence" && points.length >= least && this.#isNear(points[0], place)) {
      get("confirm").focus({ preventScroll: true });
      return;
    }
    if (points.length < most) this.#setPoints([...points, place]);
    if (most === 1 && !confirm) get("prompt").requestSubmit();
  }

  #isNear(one, other) {
    const [from, to] = [this.map.pixel(...one), this.map.pixel(...other)];
    return Math.hypot(from[0] - to[0], from[1] - to[1]) < CLOSE_PX;
  }

  #points() {
    const words = this.#pointsInput?.value.split(" ") ?? [];
    const points = words.map((word) => word.split(",").map(parseFloat));
    return points.filter((point) => point.length === 2 && point.every(Number.isFinite));
  }

  #setPoints(points) {
    this.#pointsInput.value = points.map((point) => point.map((each) => Number(each.toFixed(2))).join()).join(" ");
    this.#draw();
  }

  #draw() {
    const points = this.#points();
    if (this.#task?.points?.fields) this.#listPoints(points.length, this.#task.points.fields);
    this.map.draft = points.length ? { kind: this.#task.points.kind ?? "route", points } : null;
    this.map.draw();
  }

  /** Give each point its own inputs. */
  #listPoints(count, fields) {
    const list = get("each-point");
    while (list.children.length > count) list.lastChild.remove();
    while (list.children.length < count) {
      const number = list.children.length + 1;
      const inputs = fields.map(({ label, ...field }) => inputFor({ ...field, placeholder: label, ariaLabel: `${label} ${number}` }));
      list.append(make("li", {}, String(number), ...inputs));
      list.scrollLeft = list.scrollWidth;
    }
  }

  #send() {
    const task = this.#task;
    const points = this.#points();
    const values = valuesOf(this.#inputs);
    const each = [...get("each-point").children].map((item) => valuesOf(item.children));
    const inputs = [...get("prompt").querySelectorAll("input")].map((input) => input.value);
    this.close();
    if (task.isKept) this.#sent = { task, inputs, points };
    task.send(points, values, each);
  }
}
