// The operator console: passes the station's updates to the parts of the page, and connects the parts.

import { Alarms } from "./alarms.js";
import { showDetails } from "./details.js";
import { duration, get, write } from "./dom.js";
import { Link } from "./link.js";
import { GroundMap } from "./map.js";
import { Orders } from "./orders.js";
import { extendPlots } from "./plots.js";
import { Prompt } from "./prompt.js";
import { showGiven, showInForce, showJournal, toggleJournal } from "./records.js";
import { showReplay } from "./replay.js";
import { RobotList, isCurrent } from "./robots.js";
import { showRunning } from "./running.js";
import { TaskQueue } from "./tasks.js";
import { HolderList } from "./territories.js";
import { ZoneList } from "./zones.js";

const LATE_S = 1.5; // without an update for this long, the whole page is marked as stale

// The latest value of each key that the station has sent.
const latest = { plan: { name: "swarm", robots: [] }, moment: { robots: [] }, robots: [], operator: "", proposal: null };
let updatedAt = null; // ms, arrival of the latest moment
let undrawn = null; // updates that wait for the next frame, merged
let newestOrder = ""; // progress of this console's newest order, as last shown below the buttons

export const map = new GroundMap(get("map"), onMapTouched);
const link = new Link(receive, showLogin);
const prompt = new Prompt(map);
const queue = new TaskQueue(
  (name) => orders.cancelTask(name),
  (name) => orders.redirectTask(name),
  (name, priority) => orders.prioritiseTask(name, priority),
);
const orders = new Orders(map.chosen, prompt, link, (kind) => queue.freeName(kind));
const holders = new HolderList((holder) => orders.release(holder));
const zones = new ZoneList((action, name, lost) => orders.zone(action, name, lost));
const list = new RobotList(map.chosen, onSelection);
const alarms = new Alarms((ids) => link.send({ acknowledge: ids }));
const clock = setInterval(showState, 250);

/** Merge the updates that arrive between two frames, so that a slow device skips pictures instead of falling behind. */
function receive(message) {
  if (!message.moment) {
    showUndrawn();
    show(message);
    return;
  }
  if (!undrawn) requestAnimationFrame(showUndrawn);
  undrawn = { ...undrawn, ...message };
  updatedAt = performance.now();
  if (document.hidden) showUndrawn(); // a background tab gets no frames, but its title counts the alarms
}

function showUndrawn() {
  const update = undrawn;
  undrawn = null;
  if (update) show(update);
}

function show(update) {
  Object.assign(latest, update);
  if (update.plan) {
    document.title = update.plan.name;
    write(get("name"), update.plan.name);
    get("legend").classList.toggle("zoned", Boolean(update.plan.zones));
  }
  if (update.run) {
    link.close(); // a replay continues without the station
    clearInterval(clock);
    get("outdated").hidden = true;
    showReplay(map, update.run);
    return;
  }
  if (update.plan) showPlan(update.plan);
  if (update.actions) orders.showActions(update.actions);
  if (update.in_force) {
    map.inForce = update.in_force;
    const closed = latest.plan.zones?.filter((_, i) => latest.zones?.[i]?.closed);
    showInForce(get("in-force"), update.in_force, latest.plan.robots, closed);
  }
  if (update.discovered) map.setDiscovered(update.discovered);
  if (update.tasks) {
    queue.update(update.tasks);
    map.setTasks(update.tasks.rows);
  }
  if (update.history) queue.showHistory(update.history);
  if (update.territories) {
    holders.update(update.territories, latest.plan.orders);
    map.setTerritories(update.territories);
  }
  if (update.zones) {
    zones.update(update.zones);
    map.setZones(update.zones);
  }
  if (update.robots) showRobots(update.robots);
  if (update.moment) map.take(update.moment);
  if (update.alarms) alarms.update(update.alarms, link.known);
  if (update.orders) showOrders(update.orders);
  if (update.journal) showJournal(update.journal);
  if ("proposal" in update) showProposal();
  if ("notice" in update) showNote(get("notice"), update.notice);
  if (update.refused) {
    write(get("reply"), `Not sent: ${update.refused}`, "error");
    prompt.reopen(`Not sent: ${update.refused}`);
  }
  if (update.outcome) write(get("reply"), update.outcome.text, update.outcome.ok ? "ok" : "error");
}

function showPlan(plan) {
  prompt.close(); // "all robots" may have changed its meaning
  orders.plan = plan;
  latest.robots = [];
  orders.rows = [];
  map.show(plan);
  list.show(plan.robots);
  zones.show(plan);
  get("read-journal").hidden = !plan.orders;
  get("tasks").hidden = get("task-buttons").hidden = !plan.tasks;
  get("order-buttons").hidden = Boolean(plan.tasks) && !plan.orders;
  onSelection();
}

function showRobots(robots) {
  map.levels = robots.map((robot) => robot.level);
  map.rows = orders.rows = robots;
  showRunning(robots, latest.plan.mission);
  list.update(robots);
  showDetails(robots, latest.moment.robots, map.chosen, latest.plan);
  extendPlots(robots, latest.moment.robots);
}

function showOrders(given) {
  const gone = new Set(latest.robots.filter((robot) => robot.gone).map((robot) => robot.name));
  const [newest] = showGiven(given, gone);
  const progress = JSON.stringify([given[0]?.number, newest]);
  if (newest && progress !== newestOrder) {
    write(get("reply"), [newest.title, newest.note].filter(Boolean).join(" · "), newest.level ?? "");
  }
  newestOrder = progress;
}

function showNote(note, text) {
  note.hidden = !text;
  write(note, text ?? "");
}

function showProposal() {
  get("proposal").hidden = !latest.proposal || !link.known;
  if (latest.proposal) write(get("proposal").firstChild, `RViz proposes the goal ${latest.proposal.join(", ")}.`);
}

function showLogin() {
  get("orders").disabled = get("cancelling").disabled = get("releasing").disabled = get("zoning").disabled = !link.known;
  if (!link.known) prompt.close();
  showProposal();
}

function showState() {
  const age = updatedAt === null ? Infinity : (performance.now() - updatedAt) / 1000;
  const late = age > LATE_S;
  document.body.classList.toggle("outdated", late);
  document.title = alarms.unacknowledged ? `(${alarms.unacknowledged}) ${latest.plan.name}` : latest.plan.name;
  write(get("operator"), link.commands ? latest.operator : "read-only");
  showNote(get("outdated"), late && updatedAt !== null ? `No data from the station for ${duration(age)}` : "");
  if (late) {
    write(get("state"), updatedAt === null ? "not connected" : `this picture is ${duration(age)} old`, "error");
    return;
  }
  const heard = latest.moment.robots.filter(isCurrent);
  const expected = latest.plan.robots.length - latest.robots.filter((robot) => robot.gone || robot.apart).length;
  const apart = latest.robots.filter((robot) => robot.apart).length;
  const parts = new Set(heard.map((robot) => robot[5]).filter((part) => part >= 0)).size;
  const text = `${heard.length} of ${expected} robots heard${parts > 1 ? `, in ${parts} parts` : ""}${apart ? `; ${apart} more out of range` : ""}`;
  write(get("state"), text, heard.length < expected ? "error" : "");
}

function onSelection() {
  prompt.close();
  list.showSelection();
  orders.fitButtons();
  showDetails(latest.robots, latest.moment.robots, map.chosen, latest.plan);
  write(get("chosen"), map.chosen.size ? `Orders for ${orders.scope().text}` : "No robot selected");
  map.draw();
}

function onMapTouched({ robot, place }, more) {
  if (place && prompt.takesPoints) {
    prompt.addPoint(place);
  } else if (robot === null) {
    list.select(more ? [...map.chosen] : []); // after a drag, the map has already added the robots in the rectangle
  } else {
    if (more) list.toggle(robot);
    else list.select([robot]);
    if (!latest.run) list.reveal(robot);
  }
}

get("centre").addEventListener("click", () => {
  map.centre(...map.chosen);
  get("ground").scrollIntoView({ block: "nearest" });
});
get("review").addEventListener("click", () => orders.begin("goto", latest.proposal));
get("dismiss").addEventListener("click", () => link.send({ dismiss: latest.proposal }));
get("read-journal").addEventListener("click", () => {
  const [robot] = map.chosen;
  if (toggleJournal()) link.send({ journal: latest.plan.robots[robot]?.name ?? "" });
});
addEventListener("keydown", (event) => {
  if (event.key !== "Escape") return;
  if (prompt.isOpen) prompt.close();
  else list.select([]);
});
haltRequest.onPress = () => {
  link.deliverHalt();
  prompt.close();
};
link.connect();
