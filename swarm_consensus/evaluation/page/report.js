// Replays a run in its report.

import { GroundMap } from "./map.js";
import { Player } from "./player.js";
import { orderText } from "./scene.js";

export function playReport(section, run) {
  section.hidden = false;
  const map = new GroundMap(section.querySelector(".map"), ({ robot }) => choose(map, robot), true);
  section.player = new Player(map, section.querySelector(".player"), run);
  if (!run.in_force.length) return;
  const line = section.appendChild(Object.assign(document.createElement("p"), { className: "in-force" }));
  section.player.onSeek = (_, orders) => {
    line.textContent = `In force: ${orders.map((order) => describe(order, run.map.robots)).join("; ") || "no orders"}`;
  };
  section.player.seek(0);
}

function describe(order, robots) {
  const names = order.robots.map((robot) => robots[robot].name);
  return order.all ? orderText(order) : `${orderText(order)} for ${names.length > 4 ? `${names.length} robots` : names.join(", ")}`;
}

// A selected robot keeps its label in a crowd.
function choose(map, robot) {
  map.chosen = new Set(robot === null ? [] : [robot]);
  map.draw();
}
