// The robot list and the selection. Rows are created once, in roster order, and have a fixed height.

import { UNKNOWN, fixed, get, make, mark, percent, write } from "./dom.js";

const LOW_CHARGE = 0.15;
const POOR_LINK = 0.5; // share of frames received
const OVERVIEW_FROM = 13; // robots; fewer are seen in the list itself

export function isStale(robot) {
  return robot.stale;
}

/** Return whether an entry of a moment is a recent position: a silent robot is in no network component. */
export function isCurrent(place) {
  return Boolean(place) && place[5] >= 0;
}

export function stateOf(robot) {
  return (robot.gone || (robot.apart && "apart") || robot.state || "unknown").replaceAll("_", " ");
}

function warnBelow(value, least) {
  return value !== null && value < least ? "warning" : "";
}

/** Return the text and the level of each value column. */
function columns({ altitude, speed, charge, gnss, link, via, age }, flies) {
  let fix = [flies ? UNKNOWN : "", ""];
  if (gnss?.fix === "good") fix = [gnss.horizontal ? `±${fixed(gnss.horizontal, 1)}` : "good", ""];
  else if (gnss) fix = [gnss.fix, "error"];
  const reception = link?.station ?? null;
  return [
    [flies ? fixed(altitude, 1) : "", ""],
    [fixed(speed, 1), ""],
    [percent(charge), warnBelow(charge, LOW_CHARGE)],
    fix,
    via ? [`${age < 10 ? fixed(age, 1) : fixed(age, 0)} s`, ""] : [percent(reception), warnBelow(reception, POOR_LINK)],
  ];
}

export class RobotList {
  #rows = [];
  #anchor = 0; // where a Shift-click's range starts

  /** `chosen` is the set of selected indices, which the map shares; `changed` is called when the list changes it. */
  constructor(chosen, changed) {
    this.chosen = chosen;
    this.changed = changed;
    get("select-all").addEventListener("click", () => this.select(this.#rows.keys()));
    get("select-none").addEventListener("click", () => this.select([]));
  }

  /** Adopt a roster. Rows and the selection are kept if it extends the present one. */
  show(robots) {
    if (this.#rows.some((row, i) => row.name !== robots[i]?.name)) {
      this.#rows = [];
      get("robots").replaceChildren();
      get("overview").replaceChildren();
      this.select([]);
    }
    if (!this.#rows.length) get("overview").hidden = robots.length < OVERVIEW_FROM;
    for (const { name, flies } of robots.slice(this.#rows.length)) this.#add(name, flies);
    get("roster").classList.toggle("no-altitude", !robots.some((robot) => robot.flies));
  }

  /** The column GNSS is for drones, and for rovers that report a receiver. */
  update(robots) {
    get("roster").classList.toggle("no-gnss", !robots.some((robot, i) => robot.gnss || this.#rows[i].flies));
    robots.forEach((robot, i) => {
      const { row, tile, values, state, activity, flies } = this.#rows[i];
      mark(row, robot.level);
      mark(tile, robot.level);
      row.classList.toggle("stale", isStale(robot));
      columns(robot, flies).forEach(([text, level], column) => write(values[column], text, level));
      write(state, stateOf(robot));
      write(activity, robot.activity);
    });
  }

  select(indices) {
    this.chosen.clear();
    for (const index of indices) this.chosen.add(index);
    this.changed();
  }

  toggle(index) {
    if (!this.chosen.delete(index)) this.chosen.add(index);
    this.changed();
  }

  showSelection() {
    this.#rows.forEach(({ row, tile, box }, i) => {
      box.checked = this.chosen.has(i);
      row.classList.toggle("chosen", box.checked);
      tile.classList.toggle("chosen", box.checked);
    });
  }

  /** Scroll the list, but not the page, to a robot. */
  reveal(index) {
    const { row } = this.#rows[index];
    const list = row.closest(".scrolls");
    list.scrollTop = row.offsetTop - (list.clientHeight - row.offsetHeight) / 2;
  }

  #add(name, flies) {
    const index = this.#rows.length;
    const box = make("input", { type: "checkbox", ariaLabel: `Select ${name}`, tabIndex: index ? -1 : 0 });
    const boxCell = make("td", { className: "box" }, box);
    const values = ["altitude", "speed", "charge", "gnss", "link"].map((kind) => make("td", { className: `value ${kind}` }, UNKNOWN));
    const state = make("span", { className: "state" });
    const activity = make("span", { className: "activity" });
    const status = make("td", { className: "status" }, state, activity);
    const row = make("tr", {}, boxCell, make("th", { scope: "row", title: name }, name), ...values, status);
    const tile = make("span", { title: name });
    row.addEventListener("click", (event) => this.#click(index, event, boxCell.contains(event.target)));
    box.addEventListener("keydown", (event) => this.#step(index, event));
    tile.addEventListener("click", (event) => {
      this.#click(index, event, false);
      this.reveal(index);
    });
    get("robots").append(row);
    get("overview").append(tile);
    this.#rows.push({ name, flies, row, tile, box, values, state, activity });
  }

  #click(index, event, onBox) {
    if (event.shiftKey) {
      const [first, last] = [Math.min(index, this.#anchor), Math.max(index, this.#anchor)];
      this.select([...this.chosen, ...[...this.#rows.keys()].slice(first, last + 1)]);
    } else if (onBox || event.ctrlKey || event.metaKey) {
      this.toggle(index);
    } else {
      this.select([index]);
    }
    this.#anchor = index;
  }

  /** The list is one tab stop; the arrow keys move within it. */
  #step(index, event) {
    const next = this.#rows[index + { ArrowUp: -1, ArrowDown: 1 }[event.key]];
    if (!next) return;
    event.preventDefault();
    for (const { box } of this.#rows) box.tabIndex = box === next.box ? 0 : -1;
    next.box.focus();
  }
}
