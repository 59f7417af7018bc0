// The layers that change: obstacles, people, tasks, orders and robots. Each returns the labels that it wants.

const PARTS = ["#E69F00", "#56B4E9", "#CC79A7", "#009E73", "#D55E00"]; // network components other than the largest
const PERSON = "#CC79A7";
const TASK = "#9467d8";
const TERRITORY = "#0f9bb0";
const NAMED_TASKS = 20; // open tasks up to which all have lines and labels; held ones up to which those have
const DETAILED_ZONES = 20; // visible zones up to which each has a label with its rules
const LEADS = 12; // robots of one order up to which each has a line to its goal
const FEW_LINKS = 40; // up to which all are drawn
const HOUSE = [[-6, -6], [-6, 1], [0, 7], [6, 1], [6, -6]]; // px
const RANK = { chosen: 0, error: 1, warning: 2, order: 3, robot: 4, dock: 5, zone: 6 }; // of labels; the lowest is placed first

export function drawSurroundings(pen, plan, { time, obstacles = [], people = [] }) {
  const { bad, soft } = pen.colours;
  const isPresent = ([from, until]) => time === undefined || (from <= time && time < (until ?? Infinity));
  const unmapped = plan.walls.filter((wall) => wall.unmapped && isPresent(wall.unmapped));
  for (const corners of [...unmapped.map((wall) => wall.corners), ...obstacles]) {
    pen.polygon(corners, { fill: bad, opacity: 0.25 });
    pen.polygon(corners, { stroke: bad });
  }
  for (const [x, y, radius] of people) pen.circle(pen.view.pixel(x, y), Math.max(radius * pen.view.scale, 3), { fill: PERSON });
  const places = (plan.places ?? []).filter(({ name }) => !plan.docks.some((dock) => dock.name === name));
  return [...plan.docks, ...places].map(({ name, at }) => {
    return { key: `dock ${name}`, text: name, at: pen.view.pixel(...at), radius: 3, rank: RANK.dock, colour: soft };
  });
}

// `states` has what a live station knows of each zone. Among many zones, only those with a state have a label.
export function drawZones(pen, zones, states) {
  const { bad, warn, ink, soft } = pen.colours;
  const isVisible = ([left, top]) => left >= 0 && top >= 0 && left <= pen.view.width && top <= pen.view.height;
  const isFew = zones.filter(({ at }) => isVisible(pen.view.pixel(...at))).length <= DETAILED_ZONES;
  return zones.flatMap(({ name, short, rules, kind, colour, corners, at, arrow }, i) => {
    const { closed, holders, lost_holders: lost, shut_for: shut } = states[i] ?? {};
    pen.polygon(corners, { fill: closed ? bad : colour, opacity: closed ? 0.3 : 0.15 });
    pen.polygon(corners, closed ? { stroke: bad, width: 2.5, dash: [6, 3] } : { stroke: colour, width: kind === "door" ? 2.5 : 1 });
    pen.line(arrow, { stroke: colour, width: 2 });
    const who = (robots) => (robots.length > 2 ? `${robots.length} robots` : robots.join(" and "));
    const state = [closed && "closed", shut && "stays shut", lost && `${who(lost)} lost`, holders && `held by ${who(holders)}`];
    const notes = [...state, isFew && rules].filter(Boolean).join(", ");
    if (!isFew && !notes) return [];
    const alarm = closed || lost ? bad : shut && warn;
    const label = { key: `zone ${name}`, text: notes ? `${short}: ${notes}` : short, at: pen.view.pixel(...at), radius: 4 };
    return { ...label, rank: alarm ? RANK.order : holders ? RANK.dock : RANK.zone, colour: alarm ?? (holders ? ink : soft), far: isFew || Boolean(alarm) };
  });
}

// Where each robot may be while it is out of range, and where it returns. A claim that is not granted is dashed.
export function drawTerritories(pen, territories) {
  return territories.filter(({ rings }) => rings.length).map(({ name, rings, place, held, overdue }) => {
    const colour = overdue ? pen.colours.bad : TERRITORY;
    if (held) pen.area(rings, { fill: colour, opacity: 0.18 });
    pen.area(rings, { stroke: colour, width: overdue ? 2.5 : 1.5, dash: held ? [] : [4, 4] });
    if (place) {
      pen.circle(pen.view.pixel(...place), 8, { stroke: colour, width: 2, dash: [3, 2] });
      pen.cross(pen.view.pixel(...place), 4, { stroke: colour, width: 2 });
    }
    const [x, y] = place ?? rings[0][0];
    const farthest = rings[0].reduce((one, other) => (Math.hypot(one[0] - x, one[1] - y) < Math.hypot(other[0] - x, other[1] - y) ? other : one));
    const text = overdue ? `search here for ${name}` : `territory of ${name}`;
    return { key: `territory ${name}`, text, at: pen.view.pixel(...farthest), radius: 4, rank: overdue ? RANK.order : RANK.dock, colour, far: overdue };
  });
}

// Stops that remain, areas, finds, and loads that are stranded or were left on board.
export function drawTasks(pen, tasks) {
  const { bad, good, ground } = pen.colours;
  const isFew = tasks.filter((task) => task.kind).length <= NAMED_TASKS;
  const isFewHeld = tasks.filter((task) => task.owners.length).length <= NAMED_TASKS;
  const stops = new Map(); // whether a robot is on its way, by place; many tasks may share one
  const labels = [];
  const label = (key, text, place, more) => labels.push({ key, text, at: pen.view.pixel(...place), radius: 6, rank: RANK.dock, colour: TASK, ...more });
  for (const { name, state, share_done: share, stops: all, polygon_m: outline, holes_m: holes } of tasks) {
    if (["done", "failed", "cancelled"].includes(state)) continue;
    const isHeld = state !== "waiting";
    const ahead = all.slice(Math.round(share * all.length)).map((stop) => stop.at_m);
    const style = { stroke: TASK, width: isHeld ? 1.5 : 1, dash: isHeld ? [] : [4, 4] };
    if (outline.length && (isHeld || isFew)) pen.polygon(outline, { fill: TASK, opacity: 0.1 });
    for (const ring of outline.length ? [outline, ...holes] : []) pen.polygon(ring, style);
    for (const [x, y] of ahead) stops.set(`${x},${y}`, isHeld || stops.get(`${x},${y}`));
    if (!((isHeld && isFewHeld) || isFew) || !(ahead[0] ?? outline[0])) continue;
    pen.line(ahead, { ...style, opacity: 0.6 });
    label(`task ${name}`, name, ahead[0] ?? outline[0], { far: isHeld }); // its robot may stand on the stop
  }
  for (const [place, isHeld] of stops) {
    const [left, top] = pen.view.pixel(...place.split(",").map(Number));
    if (isHeld || isFew) pen.circle([left, top], 4.5, { fill: isHeld ? TASK : ground, stroke: TASK });
    else pen.dot(left, top, TASK);
  }
  for (const { name, state, place_m: place } of tasks.filter((task) => task.place_m)) {
    const [colour, what] = state === "done" ? [good, "find"] : [bad, state === "stranded" ? "stranded" : "load"];
    const [x, y] = place;
    const reach = 18 / pen.view.scale;
    pen.polygon([[x - reach, y], [x, y + reach], [x + reach, y], [x, y - reach]], { stroke: colour, width: 2.5, halo: true });
    pen.cross(pen.view.pixel(x, y), 4, { stroke: colour, width: 2 });
    label(`mark ${name}`, `${what}: ${name}`, place, { colour, radius: 16, rank: RANK.order, far: true });
  }
  return labels;
}

export function drawOrders(pen, orders, robots) {
  const { good, bad } = pen.colours;
  const style = { stroke: good, width: 2, halo: true };
  return orders.flatMap((order) => {
    const { action, points } = order;
    const subjects = order.robots.map((robot) => robots[robot]).filter(Boolean);
    const pixels = points.map((point) => pen.view.pixel(...point));
    let at = pixels.at(-1);
    if (action === "fence") {
      pen.polygon(points, style);
      at = pixels.find(([left, top]) => left > 0 && top > 0 && left < pen.view.width && top < pen.view.height);
    } else if (action === "halt") {
      at = subjects.length ? pen.view.pixel(...subjects[0]) : null;
    } else if (at) {
      // The waypoint that a robot is heading for is not known here, so only a single goal has these lines.
      const leads = points.length === 1 && subjects.length <= LEADS ? subjects : [];
      for (const robot of leads) pen.line([robot, points[0]], { stroke: good, dash: [2, 4] });
      pen.line(points, style);
      for (const waypoint of pixels.slice(0, -1)) pen.circle(waypoint, 3, { ...style, fill: good });
      pen.circle(at, 6, style);
      pen.cross(at, 9, { stroke: good, width: 2 });
    }
    const label = { key: `order ${order.index}`, text: orderText(order), at, radius: 10, rank: RANK.order, far: true };
    return at ? [{ ...label, colour: action === "halt" ? bad : good }] : [];
  });
}

export function orderText({ action, author, all, points, altitude }) {
  const heights = altitude ?? (action === "fence" ? [] : points.at(-1)?.slice(2) ?? []);
  const height = heights.length ? ` ${[...new Set(heights)].join(" to ")} m` : "";
  return `${action === "goto" ? "goal" : action}${all && action === "halt" ? " all" : ""}${height}${author ? ` (${author})` : ""}`;
}

export function drawDraft(pen, { kind, points }) {
  const { data, ground } = pen.colours;
  pen.line(points, { stroke: data, width: 2, dash: [8, 5], halo: true }, kind === "fence");
  for (const point of points) pen.square(pen.view.pixel(...point), 4, { fill: ground, stroke: data, width: 2 });
}

export function drawHomes(pen, rows) {
  const size = 1 / pen.view.scale;
  for (const { home } of rows.filter((row) => row.home && !row.gone)) {
    pen.polygon(HOUSE.map(([x, y]) => [home[0] + size * x, home[1] + size * y]), { stroke: pen.colours.soft, width: 1.5 });
  }
}

// Of many links, those without a short detour: the rule of `backbone` in drawn_links.py, which keeps every bridge.
function legibleLinks(robots, links) {
  if (links.length <= FEW_LINKS) return links;
  const squared = robots.map(() => new Map()); // m², by robot and neighbour
  for (const [one, other] of links) {
    const length = (robots[one][0] - robots[other][0]) ** 2 + (robots[one][1] - robots[other][1]) ** 2;
    squared[one].set(other, length);
    squared[other].set(one, length);
  }
  return links.filter(([one, other]) => {
    const direct = squared[one].get(other);
    for (const [via, first] of squared[one]) {
      if (first + (squared[other].get(via) ?? Infinity) < direct) return false;
    }
    return true;
  });
}

export function drawNetwork(pen, { robots, links }, trails) {
  for (const trail of trails) if (trail.length > 1) pen.line(trail, { stroke: pen.colours.data, opacity: 0.35 });
  const placed = links.filter(([one, other]) => robots[one] && robots[other]);
  for (const [one, other] of legibleLinks(robots, placed)) {
    pen.line([robots[one], robots[other]], { stroke: pen.colours.ink, opacity: 0.35 });
  }
}

// `far` says whether a label may move far from its robot; in a large swarm only those that need attention do.
export function drawRobots(pen, { plan, moment, chosen, levels, rows, inForce, gone }, far) {
  const { ink, soft, ground, warn, bad, data } = pen.colours;
  const halted = new Set(inForce.filter((order) => order.action === "halt").flatMap((order) => order.robots));
  return plan.robots.flatMap(({ name, flies, radius: metres, footprint }, robot) => {
    if (!moment.robots[robot]) return [];
    const [x, y, z, heading, age, part] = moment.robots[robot];
    const at = pen.view.pixel(x, y);
    const size = Math.max(metres * pen.view.scale, 5);
    const silent = part < 0;
    const level = levels[robot] ?? (silent ? "error" : "ok");
    const alarm = { warning: warn, error: bad }[level];
    const fill = silent ? ground : part > 0 ? PARTS[(part - 1) % PARTS.length] : level === "idle" ? soft : data;
    let radius = flies || footprint ? size : 1.3 * size;
    if (alarm) {
      radius += 5;
      pen.circle(at, radius, { fill: alarm, opacity: 0.3 });
      pen.circle(at, radius, { stroke: alarm, width: level === "error" ? 3 : 1.5 });
    }
    if (rows ? rows[robot]?.halted : halted.has(robot)) pen.square(at, size + 4, { stroke: bad, width: 2 });
    if (chosen.has(robot)) {
      radius += 6;
      pen.circle(at, radius, { stroke: ink, width: 2.5, halo: true });
    }
    if (footprint && heading !== null) {
      const [length, width] = footprint.map((side) => (side * size) / metres);
      pen.turned(at, length, width, heading, { fill, stroke: ink, halo: Boolean(plan.background?.tiles) });
    } else {
      const shape = flies || footprint ? "circle" : "square"; // the circle covers a rectangle in any heading
      if (plan.background?.tiles) pen[shape](at, size + 2, { fill: ground });
      pen[shape](at, size, { fill, stroke: ink });
    }
    if (heading !== null) pen.segment(at, [at[0] + (size + 8) * Math.cos(heading), at[1] - (size + 8) * Math.sin(heading)], { stroke: ink, width: 2 });
    const detail = silent ? `, ${gone(Math.round(age))}` : flies ? ` · ${(Math.round(10 * z) / 10).toFixed(1)} m` : "";
    const text = `${{ warning: "! ", error: "!! " }[level] ?? ""}${name}${detail}`;
    const rank = chosen.has(robot) ? RANK.chosen : RANK[level] ?? RANK.robot;
    const urgent = rank < RANK.order;
    return [{ key: `robot ${robot}`, robot, text, at, radius, rank, colour: alarm ?? ink, urgent, far: far || urgent }];
  });
}
