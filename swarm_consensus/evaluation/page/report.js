// Replays the run that is embedded in the report.

import { GroundMap } from "./map.js";
import { Player, unpacked } from "./player.js";

const section = document.getElementById("replay");
section.hidden = false;
unpacked(document.getElementById("run").textContent).then((run) => {
  const map = new GroundMap(section.querySelector("canvas"), undefined, true);
  new Player(map, section.querySelector(".player"), run);
});
