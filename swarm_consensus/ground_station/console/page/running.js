// The line in the header that says which robots are halted and which behaviours run, as the robots report it.

import { get, listed, write } from "./dom.js";

const namesOf = (robots) => listed(robots.map((robot) => robot.name));

function haltedText(robots) {
  const halted = robots.filter((robot) => robot.halted);
  if (!halted.length) return "";
  if (halted.length === robots.length && robots.length > 1) return `HALTED: all ${robots.length} robots.`;
  const unknown = robots.filter((robot) => !robot.halted && !robot.behaviour);
  return `HALTED: ${namesOf(halted)}.${unknown.length ? ` Not heard, may be moving: ${namesOf(unknown)}.` : ""}`;
}

/** `mission` is the behaviour in the world file, or false if the file has no mission. */
export function showRunning(rows, mission) {
  const robots = rows.filter((robot) => !robot.gone);
  const behaviours = [...new Set(robots.map((robot) => robot.behaviour).filter(Boolean))];
  const who = (name) => (behaviours.length > 1 ? ` (${namesOf(robots.filter((robot) => robot.behaviour === name))})` : "");
  const running = behaviours.map((name) => name + who(name)).join(", ") || "not reported";
  write(get("halted"), haltedText(robots));
  write(get("mission"), `${mission ? `Mission: ${mission}` : "No mission: by default the robots gather"}. Behaviour: ${running}.`);
}
