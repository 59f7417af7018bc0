// Details and preflight results of the selected robot, or a summary of several robots.

import { UNKNOWN, duration, fixed, get, make, percent, write, writeEntries } from "./dom.js";
import { isStale, stateOf } from "./robots.js";

function factsOf(robot, place, flies) {
  const { gnss, link } = robot;
  const bounds = ["horizontal", "vertical"].filter((axis) => gnss?.[axis]).map((axis) => `${axis} ±${fixed(gnss[axis], 1)} m`);
  return [
    ["State", robot.reason ? `${stateOf(robot)} (${robot.reason.replaceAll("_", " ")})` : stateOf(robot)],
    ["Position", place ? `${place.slice(0, flies ? 3 : 2).map((each) => fixed(each, 1)).join(", ")} m` : UNKNOWN],
    ["Behaviour", robot.behaviour || UNKNOWN],
    ...(gnss || flies ? [["GNSS", gnss ? [gnss.fix, ...bounds].join(", ") : UNKNOWN]] : []),
    ["Reception", `here ${percent(link?.station)}, on board ${percent(link?.neighbours)}`],
    ["Links", `${link?.count ?? UNKNOWN} maintained, λ₂ ${fixed(robot.lambda2, 2)}`],
    ["Last heard", robot.age === null ? "never" : `${duration(robot.age)} ago${robot.via ? `, relayed by ${robot.via}` : ""}`],
  ];
}

function countsOf(robots) {
  const counts = new Map();
  for (const robot of robots) {
    const state = isStale(robot) && !robot.gone ? "not heard" : stateOf(robot);
    counts.set(state, (counts.get(state) ?? 0) + 1);
  }
  return [...counts].map(([state, count]) => [state, String(count)]);
}

function writeFacts(facts) {
  const list = get("facts");
  while (list.children.length > 2 * facts.length) list.lastChild.remove();
  while (list.children.length < 2 * facts.length) list.append(make("dt"), make("dd"));
  facts.flat().forEach((text, i) => write(list.children[i], text));
}

/** `robots` are the station's rows, `places` the robots of the latest moment, and `chosen` the selected indices. */
export function showDetails(robots, places, chosen, plan) {
  const [index] = chosen;
  const robot = chosen.size === 1 ? robots[index] : undefined;
  get("centre").hidden = !robot;
  get("checks").hidden = !robot;
  get("details").classList.toggle("stale", Boolean(robot) && isStale(robot));
  if (!robot) {
    write(get("detail-name"), chosen.size ? `${chosen.size} robots selected` : "Fleet");
    write(get("activity"), "Select one robot for its details and preflight results.", "idle");
    writeFacts(countsOf(robots.filter((_, i) => !chosen.size || chosen.has(i))));
    return;
  }
  write(get("detail-name"), robot.name);
  write(get("activity"), robot.activity, robot.level);
  writeFacts(factsOf(robot, places[index], plan.robots[index].flies));
  const failedFirst = [...(robot.preflight ?? [])].sort((one, other) => one.passed - other.passed);
  writeEntries(get("checks"), failedFirst.map(({ passed, text }) => ({ title: text, level: passed ? "ok" : "error" })));
}
