// The orders in force, this console's orders with the robots' replies, and the journal.

import { fixed, get, listed, write, writeEntries } from "./dom.js";

const TITLES = { goto: "go to", arm: "armed", disarm: "disarmed" };
const STOPS = ["halt", "land", "disarm"];
const LEVELS = { allowed: "ok", denied: "error", "given up": "warning", "held up": "warning" };

function argumentsOf({ action, points, altitude, behaviour }) {
  const words = behaviour ? [behaviour] : [];
  if (action === "fence") words.push(`of ${points.length} corners`);
  else if (points.length > 1) words.push(`of ${points.length} points`);
  else if (points.length) words.push(points[0].map((each) => fixed(each, 1)).join(", "));
  if (altitude) words.push(`${[...new Set(altitude)].map((each) => fixed(each, 1)).join(" to ")} m`);
  return words.join(", ");
}

export function showInForce(list, orders, roster) {
  const newestFirst = [...orders].sort((one, other) => other.index - one.index);
  writeEntries(list, newestFirst.map((order) => {
    const names = order.robots.map((robot) => roster[robot].name);
    const who = order.all ? "all robots" : listed(names);
    return {
      title: `${TITLES[order.action] ?? order.action} ${argumentsOf(order)}`.trim(),
      note: `by ${order.author} for ${who}`,
      level: STOPS.includes(order.action) ? "warning" : "idle",
    };
  }));
}

/** List this console's orders and return their entries, newest first. No reply is expected from robots in `gone`. */
export function showGiven(orders, gone) {
  const entries = orders.map((order) => {
    const silent = order.silent.filter((name) => !gone.has(name));
    const replies = [["obeyed by", order.obeyed], ["refused by", order.refused], ["no reply from", silent]];
    const notes = replies.filter(([, names]) => names.length).map(([what, names]) => `${what} ${listed(names)}`);
    if (order.apart?.length) notes.unshift(`${listed(order.apart)}: out of range, will obey only on contact`);
    const incomplete = order.apart?.length || (order.state === "allowed" && order.refused.length + silent.length > 0);
    return {
      title: `${order.words}: ${order.state}`,
      note: [order.why, ...notes].filter(Boolean).join("; "),
      level: incomplete ? "warning" : LEVELS[order.state],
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
