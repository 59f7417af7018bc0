// The task queue, or in its place the history. Only the queue's first rows are elements; the filter finds the others.

import { duration, fixed, get, listed, make, mark, percent, write } from "./dom.js";
import { eventSheet, writeSheets } from "./history.js";

const MOST_OPEN = 40; // rows
const MOST_ENDED = 15;
const OPEN = ["stranded", "active", "waiting"]; // in the order of the list
const LEVELS = { stranded: "error", active: "ok", failed: "warning", found: "ok" };

function stateOf(task) {
  return task.state === "done" && task.place_m ? "found" : task.state;
}

function isLate(task) {
  return task.left_s < 0;
}

function deadlineOf(task) {
  if (isLate(task)) return `late by ${duration(-task.left_s)}`;
  return Number.isFinite(task.left_s) && OPEN.includes(task.state) ? `due in ${duration(task.left_s)}` : "";
}

export function noteOf(task, isWhole) {
  const place = task.place_m && `at ${task.place_m.map((each) => fixed(each, 1)).join(", ")}`;
  const who = [task.robot || listed(task.owners), place].filter(Boolean).join(" ");
  const stops = task.stops.length;
  const survey = isWhole ? `${task.kind}, ${percent(task.share_done)}` : task.kind;
  const route = task.stops.map((stop) => stop.place).filter(Boolean).join(" → ");
  const progress = stops ? `${Math.round(task.share_done * stops)} of ${stops} stops${route && `, ${route}`}` : survey;
  return [who, task.kind && progress, task.priority && `priority ${task.priority}`, deadlineOf(task), task.reason].filter(Boolean).join(" · ");
}

export class TaskQueue {
  #latest = { rows: [], counts: {}, problem: "" };
  #history = { sheets: [], events: [] };
  #items = new Map(); // by name

  /** `cancel` and `redirect` are called with a task's name, and `prioritise` also with its priority. */
  constructor(cancel, redirect, prioritise) {
    this.cancel = cancel;
    this.redirect = redirect;
    this.prioritise = prioritise;
    get("task-filter").addEventListener("input", () => {
      this.update(this.#latest);
      this.showHistory(this.#history);
    });
    get("show-history").addEventListener("click", () => {
      const isShown = get("task-history").hidden;
      get("task-history").hidden = !isShown;
      get("show-history").ariaPressed = get("task-queue").hidden = isShown;
      this.showHistory(this.#history);
    });
  }

  showHistory(history) {
    this.#history = history;
    if (get("task-history").hidden) return;
    const wanted = get("task-filter").value.trim().toLowerCase();
    writeSheets(get("task-history"), [...history.sheets, eventSheet(history.events)], wanted);
  }

  /** Return a name that no listed task has. */
  freeName(kind) {
    const numbers = this.#latest.rows.map(({ name }) => Number(name.match(`^${kind}_(\\d{1,9})$`)?.[1] ?? 0));
    return `${kind}_${Math.max(0, ...numbers) + 1}`;
  }

  update(latest) {
    this.#latest = latest;
    const { rows, counts, problem } = latest;
    const wanted = get("task-filter").value.trim().toLowerCase();
    const matching = rows.filter((task) => [task.name, stateOf(task), isLate(task) ? "late" : "", task.robot, ...task.owners].join(" ").toLowerCase().includes(wanted));
    const open = matching.filter((task) => OPEN.includes(task.state));
    open.sort((one, other) => OPEN.indexOf(one.state) - OPEN.indexOf(other.state) || other.priority - one.priority);
    const shown = [...open.slice(0, MOST_OPEN), ...matching.slice(open.length, open.length + MOST_ENDED)];
    const totals = Object.entries(counts).filter(([ending, count]) => count || ending === "open");
    const more = matching.length - shown.length;
    write(get("task-counts"), problem || totals.map(([ending, count]) => `${count} ${ending}`).join(", "), problem ? "warning" : "");
    write(get("task-more"), more ? `${more} more; use the filter` : "");
    this.#arrange(shown, !problem);
  }

  /** Each task keeps its element, so a click on Cancel never reaches a task that has taken its place. */
  #arrange(tasks, isWhole) {
    const list = get("queue");
    const items = new Map(tasks.map((task) => [task.name, this.#items.get(task.name) ?? this.#item(task.name)]));
    for (const [name, item] of this.#items) if (!items.has(name)) item.remove();
    this.#items = items;
    tasks.forEach((task, i) => {
      const item = items.get(task.name);
      const [title, note, button, redirect, priority] = item.children;
      if (list.children[i] !== item) list.insertBefore(item, list.children[i]);
      mark(item, isLate(task) && task.state !== "stranded" ? "warning" : LEVELS[stateOf(task)] ?? "");
      write(title.firstChild, stateOf(task));
      write(note, noteOf(task, isWhole));
      button.hidden = !OPEN.includes(task.state);
      redirect.hidden = button.hidden || !task.stops.length;
      priority.hidden = task.state !== "waiting";
    });
  }

  #item(name) {
    const button = make("button", { className: "quiet", ariaLabel: `Cancel ${name}`, onclick: () => this.cancel(name) }, "Cancel");
    const redirect = make("button", { className: "quiet redirect", ariaLabel: `Redirect ${name}`, onclick: () => this.redirect(name) }, "Redirect");
    const ask = () => this.prioritise(name, this.#latest.rows.find((task) => task.name === name).priority);
    const priority = make("button", { className: "quiet priority", ariaLabel: `Change the priority of ${name}`, onclick: ask }, "Priority");
    return make("li", {}, make("span", {}, make("span", { className: "state" }), name), make("small"), button, redirect, priority);
  }
}
