// Replays a run in its report.

import { GroundMap } from "./map.js";
import { Player } from "./player.js";

export function playReport(section, run) {
  section.hidden = false;
  const map = new GroundMap(section.querySelector(".map"), ({ robot }) => choose(map, robot), true);
  section.player = new Player(map, section.querySelector(".player"), run);
}

// A selected robot keeps its label in a crowd.
function choose(map, robot) {
  map.chosen = new Set(robot === null ? [] : [robot]);
  map.draw();
}
