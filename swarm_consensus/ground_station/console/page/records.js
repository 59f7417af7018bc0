// The orders in force, this console's orders with the robots' replies, and the journal.

import { fixed, get, listed, write, writeEntries } from "./dom.js";

const TITLES = { goto: "go to", arm: "armed", disarm: "disarmed" };
const STOPS = ["halt", "land", "disarm"];
const LEVELS = { allowed: "ok", denied: "error", "given up": "warning", "held up": "warning" };
const MISSING = ["apart", "lost", "silent"];
const OUTCOMES = {
  apart: (who) => `${who}: out of range, will obey only on contact`,
  lost: (who) => `accepted by ${who}, not heard since`,
  silent: (who) => `no reply from ${who}`,
  under_way: (who) => `under way: ${who}`,
  obeyed: (who) => `obeyed by ${who}`,
  ended: (who) => `obeyed by ${who}, then superseded`,
  superseded: (who) => `superseded for ${who}`,
};

function argumentsOf({ action, points, altitude, behaviour }) {
  const words = behaviour ? [behaviour] : [];
  if (action === "fence") words.push(`of ${points.length} corners`);
  else if (points.length > 1) words.push(`of ${points.length} points`);
  else if (points.length) words.push(points[0].map((each) => fixed(each, 1)).join(", "));
  if (altitude) words.push(`${[...new Set(altitude)].map((each) => fixed(each, 1)).join(" to ")} m`);
  return words.join(", ");
}

/** `closed` are the zones that operators have closed. */
export function showInForce(list, orders, roster, closed = []) {
  const newestFirst = [...orders].sort((one, other) => other.index - one.index);
  const entries = newestFirst.map((order) => {
    const names = order.robots.map((robot) => roster[robot].name);
    const who = order.all ? "all robots" : listed(names);
    return {
      title: `${TITLES[order.action] ?? order.action} ${argumentsOf(order)}`.trim(),
      note: `by ${order.author} for ${who}`,
      level: STOPS.includes(order.action) ? "warning" : "idle",
    };
  });
  writeEntries(list, [...entries, ...closed.map(({ name }) => ({ title: `close ${name}`, level: "warning" }))]);
}

/** List this console's orders and return their entries, newest first. No reply is expected from robots in `gone`. */
export function showGiven(orders, gone) {
  const entries = orders.map((order) => {
    const hindered = Object.entries(order.hindered).map(([why, names]) => `not carried out by ${listed(names)} (${why})`);
    const present = (kind) => order[kind].filter((name) => !(MISSING.includes(kind) && gone.has(name)));
    const notes = Object.entries(OUTCOMES).filter(([kind]) => present(kind).length).map(([kind, text]) => text(listed(present(kind))));
    const incomplete = hindered.length || MISSING.some((kind) => present(kind).length);
    const isOpen = order.state === "allowed" && order.under_way.length + order.ended.length + order.superseded.length > 0;
    return {
      title: `${order.words}: ${order.state}`,
      note: [order.why, ...hindered, ...notes].filter(Boolean).join("; "),
      level: incomplete ? "warning" : isOpen ? "idle" : LEVELS[order.state],
    };
  });
  writeEntries(get("given"), entries);
  return entries;
}

/** Switch between this console's orders and the journal; return whether the journal is shown. */
export function toggleJournal() {
  const shown = get("journal").hidden;
  get("journal").hidden = !shown;
  get("given").hidden = shown;
  get("read-journal").ariaPressed = shown;
  write(get("history-name"), shown ? "Journal" : "Sent from here");
  write(get("kept"), "querying a robot…", "");
  writeEntries(get("lines"), []);
  return shown;
}

export function showJournal({ robot, wrong, lines }) {
  write(get("kept"), wrong ? `${robot}: ${wrong}` : `as ${robot} signed it`, wrong ? "error" : "");
  writeEntries(get("lines"), lines.map(({ time, who, what, allowed, why }) => ({
    title: `${time} s, ${[who, what, { true: "allowed", false: "denied" }[allowed]].filter(Boolean).join(": ")}`,
    note: why,
    level: { true: "ok", false: "error" }[allowed], // neither for an event
  })));
}
