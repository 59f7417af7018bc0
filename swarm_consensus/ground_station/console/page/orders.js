// The buttons for orders, for new tasks and for the station's actions. Each opens the prompt.

import { get, listed, make, write } from "./dom.js";

const MOST_POINTS = 16; // of a route or a geofence: MOST_WAYPOINTS and MOST_CORNERS in systems/operators/order_syntax.py
const metres = (name, label, more) => ({ name, label, type: "number", step: "any", ...more });
const SNAP_M = 0.4; // a click this near to a named place means that place
const OPTIONAL_ALTITUDE = metres("altitude", "Altitude (m)", { placeholder: "unchanged" });

// By the order's first word. `words` returns the others.
const ORDERS = {
  arm: {
    label: "Arm",
    flying: "Take off", // the label if only drones are addressed
    ask: (who, flies) => `Arm ${who}${flies ? " and take off" : ""}?`,
    hint: "A halted robot also needs Resume.",
    confirm: true,
  },
  goto: {
    label: "Go to",
    ask: (who) => `Send ${who} to a goal?`,
    pulls: true,
    points: { least: 1, most: 1, hint: "Click the goal on the map." },
    snaps: true,
    fields: [OPTIONAL_ALTITUDE],
    words: ([goal], { altitude }) => (altitude ? [...goal, altitude] : goal),
  },
  route: {
    label: "Route",
    ask: (who) => `Send ${who} along a route?`,
    pulls: true,
    points: { least: 1, most: MOST_POINTS, hint: "Click each waypoint on the map." },
    fields: [OPTIONAL_ALTITUDE],
    words: (points, { altitude }) => points.map((point) => (altitude ? [...point, altitude] : point).join()),
  },
  altitude: {
    label: "Altitude",
    forDrones: true,
    ask: (who) => `Set the altitude of ${who}?`,
    fields: [metres("altitude", "Altitude (m)", { required: true })],
    words: (_, { altitude }) => [altitude],
  },
  halt: { label: "Halt", ask: (who) => `Halt ${who}?` },
  resume: { label: "Resume", ask: (who) => `Resume ${who}?` },
  home: { label: "Home", ask: (who) => `Send ${who} home?`, pulls: true },
  land: { label: "Land", ask: (who) => `Land ${who}?`, forDrones: true },
  disarm: { label: "Disarm", ask: (who) => `Disarm ${who}?`, droneHint: "A flying drone lands first.", confirm: true },
  suspend: { label: "Suspend", forTasks: true, ask: (who) => `Take ${who} out of service?`, hint: "A loaded robot first delivers." },
  reinstate: {
    label: "Reinstate",
    forTasks: true,
    ask: (who) => `Put ${who} back into service?`,
    hint: "This ends Go to and Suspend. A robot whose executor does not answer an abort will drive off.",
    confirm: true,
  },
  empty: { label: "Empty", forTasks: true, ask: (who) => `Is no load left on ${who}?`, hint: "The next load is put on top of any that is.", confirm: true },
  fence: {
    label: "Fence",
    ask: (who) => `Set the geofence of ${who}?`,
    forAll: true,
    points: { least: 3, most: MOST_POINTS, kind: "fence", hint: "Click each corner on the map." },
    fields: [metres("low", "Floor (m)", { placeholder: "site limit" }), metres("high", "Ceiling (m)", { placeholder: "site limit" })],
    words(corners, { low, high }, [lowest, highest] = []) {
      const band = low || high ? [`${low || lowest}..${high || highest}`] : [];
      return [...corners.map((corner) => corner.join()), ...band];
    },
  },
};

const ZONE_ORDERS = {
  close: { ask: (zone) => `Close ${zone}?`, hint: "Robots inside may leave. One that has not confirmed it may still enter.", verb: "Yes, close it" },
  reopen: { ask: (zone) => `Reopen ${zone}?`, hint: "Robots will enter it again.", verb: "Yes, reopen it" },
  free: { ask: (zone) => `Has this robot been taken out of ${zone}?`, hint: "Its place goes to other robots, and a door may close.", verb: "Yes, free its place" },
};

function placeAt({ places = [] }, [x, y]) {
  const away = ({ at }) => Math.hypot(at[0] - x, at[1] - y);
  return places.filter((place) => away(place) < SNAP_M).sort((a, b) => away(a) - away(b))[0];
}

function stopAt(plan, point, altitude) {
  if (altitude) return { at_m: [...point, Number(altitude)] };
  const place = placeAt(plan, point);
  return place ? { place: place.name } : { at_m: point };
}

const area = (kind, label) => ({
  label,
  points: { least: 3, most: 64, kind: "fence", hint: "Click each corner of the area on the map." },
  fields: [metres("swath", "Swath (m)", { required: true })],
  content: (corners, { swath, altitude }) => ({
    [kind]: { polygon_m: corners, swath_m: Number(swath), altitude_m: altitude ? Number(altitude) : null },
  }),
});

// By kind. `content` returns the keys of the task, as in a world file.
const TASKS = {
  stops: {
    label: "Stops",
    points: {
      least: 1,
      most: 32, // STOPS in systems/tasks/model/task.py
      hint: "Click each stop on the map.",
      fields: [{ name: "action", label: "action", suggestions: "stop-actions" }, { name: "stay", label: "stay (s)", type: "number", step: "any", min: 0 }],
    },
    fields: [],
    content: (points, { altitude }, each, plan) => ({
      stops: points.map((point, i) => ({ ...stopAt(plan, point, altitude), action: each[i].action.trim(), stay_s: Number(each[i].stay) })),
    }),
  },
  survey: area("survey", "Survey"),
  search: area("search", "Search"),
};

export class Orders {
  plan = { robots: [] };
  rows = []; // the station's, one per robot
  #actions = ""; // those that have buttons, as JSON

  /** `freeName` proposes the name of a new task of a kind. */
  constructor(chosen, prompt, link, freeName) {
    this.chosen = chosen;
    this.prompt = prompt;
    this.link = link;
    for (const [name, { label }] of Object.entries(ORDERS)) {
      const button = make("button", { onclick: () => this.begin(name) }, label);
      button.dataset.do = name;
      get("order-buttons").append(button);
    }
    for (const [kind, { label }] of Object.entries(TASKS)) {
      const button = make("button", { onclick: () => this.#newTask(kind, freeName(kind)) }, label);
      button.dataset.task = kind;
      get("task-buttons").append(button);
    }
  }

  /** Return the robots that an order addresses now: their names, whether they are all, and a phrase for them. */
  scope({ forAll, forDrones } = {}) {
    const { robots } = this.plan;
    const isWide = forAll || this.chosen.size === 0 || this.chosen.size === robots.length;
    const addressed = robots.filter((robot, i) => (isWide || this.chosen.has(i)) && (robot.flies || !forDrones));
    const names = addressed.map((robot) => robot.name);
    const all = names.length === robots.length;
    const text = isWide && names.length > 1 ? `all ${names.length} ${all ? "robots" : "drones"}` : listed(names);
    return { names, all, isWide, text, drones: addressed.filter((robot) => robot.flies).length };
  }

  /** Offer only what the selected robots can do. A button that suits some of the fleet keeps its place. */
  fitButtons() {
    const { names, drones } = this.scope();
    for (const button of get("order-buttons").children) {
      const { label, flying, forDrones, forTasks } = ORDERS[button.dataset.do];
      write(button, flying && drones === names.length ? flying : label);
      button.hidden = forTasks ? !this.plan.tasks : Boolean(forDrones) && !this.scope({ forAll: true }).drones;
      button.disabled = Boolean(forDrones) && !drones;
    }
  }

  /** Return a warning if the behaviour of other robots makes them go after the robots `names`, or else "". */
  #pulled(names) {
    const others = this.rows.filter((row) => row.follows && !row.halted && !row.gone && !names.includes(row.name));
    if (!others.length) return "";
    const why = this.plan.mission ? "" : ", the default without a mission";
    return `This may pull ${listed(others.map((row) => row.name))} along (behaviour ${others[0].behaviour}${why}). Halt those that must stay.`;
  }

  /** Start an order. A `proposed` goal is filled in and always needs confirmation. */
  begin(name, proposed) {
    const order = ORDERS[name];
    const { names, all, isWide, text, drones } = this.scope(order);
    const warning = order.pulls ? this.#pulled(names) : "";
    this.prompt.open({
      question: order.ask(text, drones > 0),
      hint: order.hint ?? (drones ? order.droneHint : ""),
      warning,
      verb: isWide ? `Yes, all ${names.length}` : get("order-buttons").querySelector(`[data-do=${name}]`).textContent,
      confirm: isWide || order.confirm || Boolean(proposed || warning),
      fields: drones ? order.fields : [], // all are altitudes
      points: proposed ? { ...order.points, given: [proposed], hint: "Proposed from RViz." } : order.points,
      send: (points, values) => {
        const snapped = order.snaps ? points.map((point) => placeAt(this.plan, point)?.at ?? point) : points;
        const words = [name, ...(order.words?.(snapped, values, this.plan.altitude) ?? [])].map(String);
        this.link.send({ order: words, to: all ? [] : names });
        if (proposed) this.link.send({ dismiss: proposed });
      },
    });
  }

  #newTask(kind, proposed) {
    const { label, points, fields, content } = TASKS[kind];
    const { names, all, text, drones } = this.scope();
    this.prompt.open({
      question: `${label}: a new task for ${all ? "any robot" : text}`,
      verb: "Submit",
      confirm: true,
      isKept: true,
      points,
      fields: [
        { name: "task", label: "Name", value: proposed, required: true },
        { name: "priority", label: "Priority", type: "number", min: -100, max: 100, placeholder: "0" },
        { name: "due", label: "Due in (s)", type: "number", min: 1, max: 1e7, placeholder: "any time" },
        ...fields,
        ...(drones ? [{ ...OPTIONAL_ALTITUDE, placeholder: "as at start" }] : []),
      ],
      send: (places, values, each) => {
        const task = { name: values.task.trim(), priority: Number(values.priority), ...content(places, values, each, this.plan) };
        if (values.due) task.due_s = Number(values.due);
        this.link.send({ order: ["task", JSON.stringify(task)], to: all ? [] : names });
      },
    });
  }

  cancelTask(name) {
    const send = () => this.link.send({ order: ["cancel", name], to: [] });
    this.prompt.open({ question: `Cancel the task ${name}?`, hint: "A robot keeps any load that it carries.", verb: "Yes, cancel it", confirm: true, send });
  }

  prioritiseTask(name, priority) {
    this.prompt.open({
      question: `Change the priority of ${name}?`,
      verb: "Change",
      confirm: true,
      fields: [{ name: "priority", label: "Priority", type: "number", min: -100, max: 100, placeholder: String(priority), required: true }],
      send: (_, values) => this.link.send({ order: ["prioritise", JSON.stringify({ name, priority: Number(values.priority) })], to: [] }),
    });
  }

  redirectTask(name) {
    this.prompt.open({
      question: `Move the last stop of ${name}?`,
      verb: "Redirect",
      confirm: true,
      points: { least: 1, most: 1, hint: "Click the new place on the map." },
      send: ([point]) => this.link.send({ order: ["redirect", JSON.stringify({ name, ...stopAt(this.plan, point) })], to: [] }),
    });
  }

  release({ name, claim, area }) {
    this.prompt.open({
      question: `Is ${name} off the site?`,
      hint: `Other robots will then enter its territory of ${area}, and may hit it if it is still there.`,
      verb: "Yes, release its territory",
      confirm: true,
      send: () => this.link.send({ order: ["release", name, String(claim)], to: [] }),
    });
  }

  zone(action, name, lost) {
    const { ask, hint, verb } = ZONE_ORDERS[action];
    const fields = action === "free" ? [{ name: "robot", label: "Robot", choices: lost }] : [];
    const send = (_, { robot }) => this.link.send({ order: [action, name], to: robot ? [robot] : [] });
    this.prompt.open({ question: ask(name), hint, verb, fields, confirm: true, send });
  }

  showActions(actions) {
    if (JSON.stringify(actions) === this.#actions) return;
    this.#actions = JSON.stringify(actions);
    const groups = new Map();
    for (const action of actions) {
      if (!groups.has(action.group)) groups.set(action.group, make("div", {}, make("span", {}, action.group)));
      const button = make("button", { onclick: () => this.#act(action) }, action.label);
      button.dataset.action = action.name;
      groups.get(action.group).append(button);
    }
    get("actions").replaceChildren(...groups.values());
  }

  #act({ name, label, target, fields, question }) {
    if (target === "robot" && this.chosen.size !== 1) {
      this.prompt.close();
      write(get("reply"), `${label}: select exactly one robot first.`, "warning");
      return;
    }
    const { names, all, text } = this.scope();
    const onRobots = target === "robot" || target === "robots";
    const robots = target === "robot" || (onRobots && !all) ? names : [];
    this.prompt.open({
      question: onRobots ? `${label}: ${text}?` : label,
      hint: question,
      verb: label,
      confirm: Boolean(question) || (onRobots && all),
      fields: fields.map((field) => ({ name: field.name, label: field.label, choices: field.choices })),
      points: target === "point" ? { least: 1, most: 1, hint: `Click the place on the map. ${question}` } : undefined,
      send: ([point], values) => this.link.send({ action: name, robots, point, values }),
    });
  }
}
