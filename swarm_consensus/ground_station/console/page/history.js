// The history of tasks: the tables of the shift's report, and the latest events.

const LEVELS = { done: "ok", blocked: "warning", handed_over: "warning", gap: "warning", stranded: "error", failed: "error" };
const UNIX_S = 1e9; // a larger time is a date; a smaller one counts from the start of a simulation

function cells(columns, row) {
  return row.map((cell, i) => cell && `${columns[i]}: ${cell}`).filter(Boolean).join(" · ");
}

/** Return an entry for each row of the tables. A table's title stands above its first row. */
export function sheetEntries(sheets) {
  return sheets.flatMap(({ title, columns, rows }) => rows.map((row, i) => (
    { title: i ? "" : title, note: cells(columns, row), level: "idle" }
  )));
}

export function eventEntries(events) {
  return events.map(({ time_s: time, kind, task, robot, detail }) => {
    const when = time === null ? "" : time > UNIX_S ? new Date(1000 * time).toLocaleTimeString() : `${time.toFixed(1)} s`;
    return {
      title: [task, kind.replace("_", " ")].filter(Boolean).join(": "),
      note: [when, robot, detail].filter(Boolean).join(" · "),
      level: LEVELS[kind],
    };
  });
}
