// The history of tasks: the tables of the shift's report, and the latest events.

import { make, mark, write } from "./dom.js";

const LEVELS = { done: "ok", blocked: "warning", handed_over: "warning", gap: "warning", stranded: "error", failed: "error" };
const UNIX_S = 1e9; // a larger time is a date; a smaller one counts from the start of a simulation

function timeOf(time) {
  if (time === null) return "";
  return time > UNIX_S ? new Date(1000 * time).toLocaleTimeString() : `${time.toFixed(1)} s`;
}

export function eventSheet(events) {
  return {
    title: "Events",
    columns: ["time", "task", "event", "robot", "detail"],
    rows: events.map(({ time_s: time, kind, task, robot, detail }) => [timeOf(time), task, kind.replace("_", " "), robot, detail]),
    levels: events.map(({ kind }) => LEVELS[kind]),
  };
}

function writeRow(row, texts, tag) {
  while (row.children.length > texts.length) row.lastChild.remove();
  texts.forEach((text, i) => write(row.children[i] ?? row.appendChild(make(tag)), text));
}

/** Show each sheet as a table, with the rows that contain `wanted`. Elements are reused, so scrolling is kept. */
export function writeSheets(holder, sheets, wanted) {
  const shown = sheets
    .map(({ rows, levels = [], ...sheet }) => ({ ...sheet, rows: rows.map((cells, i) => ({ cells, level: levels[i] ?? "" })) }))
    .map((sheet) => ({ ...sheet, rows: sheet.rows.filter(({ cells }) => cells.join(" ").toLowerCase().includes(wanted)) }))
    .filter(({ rows }) => rows.length);
  while (holder.children.length > shown.length) holder.lastChild.remove();
  shown.forEach(({ title, columns, rows }, i) => {
    const table = holder.children[i] ?? holder.appendChild(make("table", {}, make("caption"), make("thead", {}, make("tr")), make("tbody")));
    const [caption, head, body] = table.children;
    write(caption, title);
    writeRow(head.firstChild, columns, "th");
    while (body.children.length > rows.length) body.lastChild.remove();
    rows.forEach(({ cells, level }, j) => {
      const row = body.children[j] ?? body.appendChild(make("tr"));
      mark(row, level);
      writeRow(row, cells, "td");
    });
  });
}
