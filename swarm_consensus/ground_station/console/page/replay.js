// The console's replay of a finished run: the player, the verdict, the events and the tasks.

import { get, write, writeEntries } from "./dom.js";
import { writeSheets } from "./history.js";
import { Player } from "./player.js";
import { showInForce } from "./records.js";
import { noteOf } from "./tasks.js";

const LEVELS = { held: "ok", FAILED: "error" };

export function showReplay(map, run) {
  document.body.classList.add("replaying");
  haltRequest.pending = false;
  write(get("state"), "replay of a finished run", "");
  const entries = [
    ...run.verdict.map(([name, value, mark, where, at]) => ({
      title: `${name}: ${mark}`,
      note: where ? `${value}; ${where}` : String(value),
      level: LEVELS[mark],
      at,
    })),
    ...run.events.map(([at, what]) => ({ title: what, note: `${at} s`, at })),
  ];
  writeEntries(get("verdict"), entries);
  entries.forEach(({ at }, i) => {
    if (at !== null) get("verdict").children[i].dataset.at = at; // the player seeks there on a click
  });
  writeSheets(get("sheets"), run.sheets ?? [], "");
  const player = new Player(map, get("player"), run);
  get("held-heading").hidden = get("held").hidden = !run.tasks?.length;
  player.onSeek = (_, inForce) => {
    showInForce(get("was-in-force"), inForce, run.map.robots);
    writeEntries(get("held"), map.tasks.map((task) => ({ title: task.name, note: noteOf(task, false), level: "ok" })));
  };
  player.seek(0);
}
