// The operator console: shows the ground station's updates and sends orders back. Text is never inserted as HTML.

import { GroundMap } from "./map.js";
import { Player } from "./player.js";

const KEPT = 600; // samples per history plot
const LATE = 1.5; // s without an update, after which the page shows a warning
const LOW = 0.15; // state of charge below which a warning is shown
// Values of `LifeState` and `Reason` in robot/states.py.
const ALARM_STATES = ["pilot", "failsafe"], ALARM_REASONS = ["low_battery", "gnss"];
const PARKED = ["ready", "landed"], UNREADY = ["booting", "preflight"];
const MISSION_REASONS = ["arrived", "waiting", "no_input"];
const ROUTINE_REASONS = ["", "ordered_down", "disarmed", "vehicle"]; // expected during take-off, return and landing
const GONE = { left: "shut down", away: "away from the site", retired: "retired" };
const get = (id) => document.getElementById(id);
const make = (name, text, kind) => {
  const made = document.createElement(name);
  if (text !== undefined) made.textContent = text;
  if (kind) made.className = kind;
  return made;
};

const map = new GroundMap(get("map"), touched);
const histories = { "lambda2 of maintained links": [], "smallest separation, m": [], "lowest battery, %": [] };
let socket = null, code = "", known = false, plan = null, last = 0, mode = "", statuses = [], gone = [], confirmed = null, proposed = null, ended = false;

// connection to the ground station

function connect() {
  if (ended) return;
  socket = new WebSocket(`${location.protocol === "https:" ? "wss" : "ws"}://${location.host}/air`);
  socket.onopen = () => code && socket.send(JSON.stringify({ code }));
  socket.onclose = () => setTimeout(connect, 1000);
  socket.onmessage = (event) => receive(JSON.parse(event.data));
}

function receive(update) {
  if (update.plan) {
    plan = update.plan;
    document.title = plan.name;
    get("name").textContent = plan.name;
    get("login").hidden = !update.commands || known;
    get("journal").hidden = !plan.orders || Boolean(update.run);
    if (update.run) return played(update.run);
    map.show(plan);
  }
  if (update.moment) (last = performance.now()), map.take(update.moment);
  if (update.gone) gone = update.gone;
  if (update.status) (statuses = update.status), list(), recordHistories();
  if (update.orders) orders(update.orders);
  if (update.journal) journal(update.journal);
  if ("proposal" in update) propose(update.proposal);
  if ("known" in update) onLogin(update);
  if ("refused" in update) get("word").textContent = update.refused;
}

function played(run) {
  if (ended) return; // a replay continues without the station
  ended = true;
  get("player").hidden = false;
  new Player(map, get("player"), run);
  get("columns").replaceChildren(make("th", "expectation"), make("th"), make("th", "measured"));
  const row = (at, words, kind) => {
    const made = make("tr", undefined, at === null ? "" : "moment");
    if (at !== null) made.dataset.at = at;
    made.append(...words.map((word, i) => make("td", word, i === 1 ? kind : "")));
    return made;
  };
  const kinds = { held: "good", FAILED: "bad" };
  get("robots").replaceChildren(
    ...run.verdict.map(([name, value, mark, where, at]) => row(at, [name, mark, where ? `${value}; ${where}` : value], kinds[mark])),
    ...run.events.map(([at, what]) => row(at, [`${at} s`, "", what])),
  );
}

function onLogin(update) {
  known = update.known;
  get("login").hidden = known;
  get("orders").hidden = get("halt").hidden = !known;
  get("word").textContent = update.why;
  if (!known) code = "";
}

function order(...words) {
  const to = ["fence"].includes(words[0]) ? [] : [...map.chosen].map((robot) => plan.robots[robot].name);
  get("word").textContent = "";
  if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ order: words.map(String), to }));
  else get("word").textContent = "not sent: there is no connection to the station";
}

// user input

get("login").addEventListener("submit", (event) => {
  event.preventDefault();
  code = get("code").value;
  socket.send(JSON.stringify({ code }));
});
get("halt").addEventListener("click", () => {
  map.chosen.clear();
  choose("");
  order("halt");
});
get("orders").addEventListener("click", (event) => {
  const asked = event.target.dataset.do;
  if (asked === "goto" || asked === "fence") choose(mode === asked ? "" : asked);
  else if (asked === "arm" || asked === "disarm") sure(asked);
  else if (asked) order(asked);
});
get("sure").addEventListener("close", () => get("sure").returnValue === "yes" && confirmed());
addEventListener("keydown", (event) => {
  if (event.key === "Escape") choose("");
  if (event.key === "Enter" && mode === "fence" && event.target === get("map")) fence();
});

function sure(asked) {
  get("question").textContent = `${asked === "arm" ? "Arm" : "Disarm"} ${targets()}?`;
  confirmed = () => order(asked);
  get("sure").returnValue = "no";
  get("sure").showModal();
}

function targets() {
  const names = [...map.chosen].map((robot) => plan.robots[robot].name);
  return names.length ? names.join(", ") : "all robots";
}

function choose(next) {
  mode = next;
  if (mode !== "fence") map.corners = [];
  get("hint").textContent = { goto: `Click the goal for ${targets()}`, fence: "Click each corner, then the first one again" }[mode] || "";
  for (const button of get("orders").querySelectorAll("button")) button.setAttribute("aria-pressed", button.dataset.do === mode);
  get("chosen").textContent = map.chosen.size ? `Orders are for ${targets()}.` : "No robot is selected: orders are for all.";
  map.draw();
}

function touched({ robot, place }, more) {
  if (mode === "goto" && place) {
    order("goto", ...place.map((each) => each.toFixed(2)));
    return choose("");
  }
  if (mode === "fence" && place) {
    const first = map.corners[0] && map.pixel(...map.corners[0]), here = map.pixel(...place);
    if (first && map.corners.length > 2 && Math.hypot(first[0] - here[0], first[1] - here[1]) < 20) return fence();
    map.corners.push(place);
    return map.draw();
  }
  pick(robot, more || !place);
}

function pick(robot, more) {
  const was = map.chosen.has(robot);
  if (!more) map.chosen.clear();
  if (robot !== null) map.chosen[was ? "delete" : "add"](robot);
  choose(mode);
  list();
}

function propose(place) {
  get("proposal").hidden = !place || !known;
  if (place) get("proposal").querySelector("span").textContent = `Proposed goal for all robots: ${place.join(", ")}.`;
  proposed = place;
}

get("proposal").addEventListener("click", (event) => {
  if (event.target.value === "yes") map.chosen.clear(), order("goto", ...proposed);
  if (event.target.value) socket.send(JSON.stringify({ dismiss: proposed }));
});

function fence() {
  order("fence", ...map.corners.map((corner) => corner.map((each) => each.toFixed(2)).join()));
  choose("");
}

// side panel

// Return [rank in the list, text, CSS class] for a robot's status.
function condition(robot, i) {
  const heard = map.moment.robots[i];
  if (gone[i]) return [-1, GONE[gone[i]], ""];
  if (!robot || !heard) return [4, "no data received", "bad"];
  if (heard[4] > 3) return [4, `no data for ${Math.round(heard[4])} s`, "bad"];
  const { state, reason } = robot, moving = robot.mode === "moving";
  const text = moving ? robot.errand || (robot.why ? `slowed: ${robot.why}` : "moving") : robot.mode;
  if (ALARM_STATES.includes(state) || ALARM_REASONS.includes(reason)) return [3, text, "warn"];
  // Robots of version 0.2 always read as in_swarm without a reason, so only their text shows a hold.
  const held = state === "in_swarm" ? reason || !moving : !PARKED.includes(state) && !ROUTINE_REASONS.includes(reason);
  if ((held && !MISSION_REASONS.includes(reason)) || UNREADY.includes(state)) return [2, text, "warn"];
  if (robot.charge !== null && robot.charge < LOW) return [2, "battery is low", "warn"];
  if (state !== "in_swarm") return [0, text, ""];
  return robot.why ? [1, text, ""] : [0, text, "good"];
}

function list() {
  const rows = plan.robots.map((about, i) => ({ about, i, robot: statuses[i], ill: condition(statuses[i], i) }));
  rows.sort((one, other) => other.ill[0] - one.ill[0] || one.i - other.i);
  get("robots").replaceChildren(...rows.map(({ about, i, robot, ill }) => {
    const row = make("tr"), charge = robot && robot.charge !== null ? `${Math.round(100 * robot.charge)} %` : "";
    row.className = map.chosen.has(i) ? "chosen" : "";
    const does = make("td", ill[1], ill[2]);
    if (robot && !gone[i]) does.append(make("small", robot.reason ? `${robot.state}: ${robot.reason}` : robot.state));
    row.append(make("td", about.name), make("td", charge), does);
    row.addEventListener("click", (event) => pick(i, event.ctrlKey || event.shiftKey || event.metaKey));
    return row;
  }));
}

function orders(given) {
  const isExpected = (name) => !gone[plan.robots.findIndex((robot) => robot.name === name)];
  const allowed = given.filter((each) => each.state === "allowed" && each.places.length);
  map.aims = allowed.filter((each) => each.places.length === 1).map((each) => each.places[0]);
  map.ordered = (allowed.find((each) => each.places.length > 1) || { places: [] }).places;
  get("given").replaceChildren(...given.slice(0, 6).map((each) => {
    const item = make("li", `${each.words}: ${each.state}`, { allowed: "good", denied: "bad" }[each.state]);
    const words = [["obeyed by", each.obeyed], ["refused by", each.refused], ["no reply from", each.silent.filter(isExpected)]];
    const responses = words.filter(([, names]) => names.length).map(([what, names]) => `${what} ${names.length > 6 ? names.length : names.join(", ")}`);
    item.append(make("small", [each.why, ...responses].filter(Boolean).join("; ")));
    return item;
  }));
}

get("journal").addEventListener("toggle", () => get("journal").open && readJournal());
get("again").addEventListener("click", readJournal);

function readJournal() {
  const [robot] = map.chosen;
  get("kept").textContent = "querying a robot…";
  if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ journal: robot === undefined ? "" : plan.robots[robot].name }));
}

function journal({ robot, wrong, lines }) {
  get("kept").textContent = wrong ? `${robot}: ${wrong}` : `as ${robot} signed it`;
  get("kept").className = wrong ? "bad" : "";
  get("lines").replaceChildren(...lines.map((each) => {
    const item = make("li", `${each.time} s, ${each.who}: ${each.what}: ${each.allowed ? "allowed" : "denied"}`, each.allowed ? "good" : "bad");
    item.append(make("small", each.why));
    return item;
  }));
}

function recordHistories() {
  const heard = map.moment.robots.filter((robot) => robot && robot[4] < 3), here = statuses.filter(Boolean);
  let least = Infinity;
  heard.forEach((one, i) => heard.slice(i + 1).forEach((other) => (least = Math.min(least, Math.hypot(one[0] - other[0], one[1] - other[1], one[2] - other[2])))));
  const lambdas = here.map((robot) => robot.lambda2).filter((each) => each !== null).sort((a, b) => a - b);
  const charges = here.map((robot) => robot.charge).filter((each) => each !== null);
  const now = [lambdas[lambdas.length >> 1], least, charges.length ? 100 * Math.min(...charges) : undefined];
  Object.values(histories).forEach((kept, i) => (kept.push(Number.isFinite(now[i]) ? now[i] : null), kept.length > KEPT && kept.shift()));
  drawHistories();
}

function drawHistories() {
  const shown = Object.entries(histories).filter(([, kept]) => kept.some((each) => each !== null));
  const box = get("histories");
  while (box.children.length < shown.length) {
    const figure = make("figure");
    figure.append(make("figcaption"), make("canvas"));
    box.append(figure);
  }
  shown.forEach(([name, kept], i) => {
    const [words, canvas] = box.children[i].children, numbers = kept.filter((each) => each !== null);
    const most = Math.max(...numbers, 1e-9), ratio = devicePixelRatio || 1;
    words.textContent = `${name}: ${numbers[numbers.length - 1].toFixed(2)}, from ${Math.min(...numbers).toFixed(2)} to ${most.toFixed(2)}`;
    canvas.width = canvas.clientWidth * ratio, canvas.height = canvas.clientHeight * ratio;
    const pen = canvas.getContext("2d");
    pen.strokeStyle = getComputedStyle(canvas).color, pen.lineWidth = 1.5 * ratio, pen.beginPath();
    let drawn = false;
    kept.forEach((each, at) => {
      if (each === null) return (drawn = false);
      pen[drawn ? "lineTo" : "moveTo"]((canvas.width * at) / Math.max(kept.length - 1, 1), canvas.height * (1 - (0.9 * each) / most));
      drawn = true;
    });
    pen.stroke();
  });
}

setInterval(() => {
  if (ended) return (get("state").textContent = "replay of a finished run");
  const age = (performance.now() - last) / 1000, heard = map.moment.robots.filter((robot) => robot && robot[4] < 3);
  const parts = new Set(heard.map((robot) => robot[5])).size, late = !last || age > LATE;
  const oldest = Math.max(0, ...map.moment.robots.filter((robot, i) => robot && !gone[i]).map((robot) => robot[4]));
  const expected = (plan ? plan.robots.length : 0) - gone.filter(Boolean).length;
  get("state").className = late || parts > 1 || heard.length < expected ? "late" : "";
  get("state").textContent = late
    ? last ? `this picture is ${Math.round(age)} s old: no data from the station` : "not connected"
    : `${heard.length} of ${expected} robots heard${parts > 1 ? `, in ${parts} parts` : ""}${oldest > LATE ? `, oldest news ${Math.round(oldest)} s` : ""}`;
}, 250);
connect();
