// Replays a run on the map, from the data written by `swarm_consensus.evaluation.replay`.

const SPEEDS = [0.5, 1, 2, 5, 10, 30]; // simulated seconds per second
const BEHIND = 400; // samples per trail
const BEHIND_ALL = 6000; // samples of all trails together

export class Player {
  constructor(map, box, run) {
    const sum = (steps) => {
      let at = 0;
      return steps.map((step) => (at += step) / 100);
    };
    Object.assign(this, { map, run, x: run.x.map(sum), y: run.y.map(sum), time: 0, before: null });
    this.z = run.z.map(sum);
    this.onSeek = () => {}; // called with the time and the orders in force
    map.setCaption(run.label);
    map.gone = (age) => `off for ${age} s`;
    map.show(run.map);
    this.build(box);
    addEventListener("click", (event) => {
      const moment = event.target.closest && event.target.closest("[data-at]");
      if (moment) this.stopAt(Number(moment.dataset.at));
    });
    this.seek(0);
  }

  build(box) {
    const make = (name, given) => box.appendChild(Object.assign(document.createElement(name), given));
    this.button = make("button", { textContent: "Play", onclick: () => (this.before === null ? this.play() : this.stop()) });
    make("button", { textContent: "‹", title: "previous event", onclick: () => this.jump(-1) });
    make("button", { textContent: "›", title: "next event", onclick: () => this.jump(1) });
    this.speed = make("select", { title: "speed" });
    SPEEDS.forEach((speed) => this.speed.add(new Option(`${speed} ×`, speed, false, speed === 2)));
    this.clock = make("output", {});
    this.slider = make("input", { type: "range", min: 0, max: this.run.end, step: "any", ariaLabel: "time" });
    this.slider.oninput = () => this.stopAt(Number(this.slider.value));
    this.marks = make("div", { className: "marks" });
    this.run.events.forEach(([at, what]) => {
      const mark = this.marks.appendChild(Object.assign(document.createElement("button"), { title: `${at} s: ${what}` }));
      mark.dataset.at = at;
      mark.style.left = `${(100 * at) / (this.run.end || 1)}%`;
    });
    this.caption = make("p", {});
  }

  play() {
    if (this.time >= this.run.end) this.time = 0;
    this.button.textContent = "Stop";
    this.before = performance.now();
    const next = (now) => {
      if (this.before === null) return;
      const time = this.time + ((now - this.before) / 1000) * this.speed.value;
      this.before = Math.max(now, this.before);
      this.seek(Math.max(time, this.time));
      if (this.time >= this.run.end) this.stop();
      else requestAnimationFrame(next);
    };
    requestAnimationFrame(next);
  }

  stop() {
    this.before = null;
    this.button.textContent = "Play";
  }

  stopAt(time) {
    this.stop();
    this.seek(time);
  }

  jump(direction) {
    const times = this.run.events.map(([at]) => at).filter((at) => direction * (at - this.time) > 0.001);
    this.stop();
    if (times.length) this.seek(direction > 0 ? Math.min(...times) : Math.max(...times));
  }

  seek(time) {
    const { run } = this;
    this.time = Math.min(Math.max(time, 0), run.end);
    this.slider.value = this.time;
    this.clock.textContent = `${this.time.toFixed(1)} of ${run.end.toFixed(0)} s`;
    const [at, what] = run.events.filter(([at]) => at <= this.time + 0.001).pop() || [];
    this.caption.textContent = what ? `${at} s: ${what}` : "";
    const orders = this.inForce();
    this.map.inForce = orders;
    this.showTerritories();
    this.showTasks();
    if (run.discovered) this.map.discovered.replace(run.discovered.side, this.tiles());
    this.map.take({ time: this.time, robots: this.robots(), links: this.links(), people: this.people() }, this.trails());
    this.onSeek(this.time, orders);
  }

  // They are on the lower canvas, which is redrawn only when they change.
  showTerritories() {
    const past = (this.run.territories ?? []).filter(({ time }) => time <= this.time + 0.001);
    if (past.length === (this.territoryChanges ?? 0)) return;
    this.territoryChanges = past.length;
    const latest = new Map(past.map((each) => [each.robot, { ...each, name: this.run.map.robots[each.robot].name, held: true }]));
    this.map.setTerritories([...latest.values()]);
  }

  // The tasks that robots hold, as rows of the queue.
  showTasks() {
    const past = (this.run.tasks ?? []).filter(({ time }) => time <= this.time + 0.001);
    if (past.length === (this.taskChanges ?? 0)) return;
    this.taskChanges = past.length;
    const latest = new Map(past.map(({ robot, task }) => [robot, task]));
    this.map.setTasks([...latest.values()].filter(Boolean));
  }

  tiles() {
    const shown = new Map();
    for (const [at, i, j, digits] of this.run.discovered.changes) if (at <= this.time + 0.001) shown.set(`${i} ${j}`, [i, j, digits]);
    return [...shown.values()];
  }

  people() {
    const row = Math.floor(this.time / this.run.step), share = this.time / this.run.step - row;
    return (this.run.people || []).flatMap(([radius, first, track]) => {
      const here = track[row - first], next = track[row - first + 1] || here;
      return here ? [[here[0] + share * (next[0] - here[0]), here[1] + share * (next[1] - here[1]), radius]] : [];
    });
  }

  // the first and last sample of a robot's path between the times at which it is carried, and whether it is off the site
  stay(robot) {
    const carried = (this.run.carried || []).filter((each) => each[1] === robot), row = (at) => Math.ceil(at / this.run.step - 1e-6);
    const [since = 0, , gone] = carried.filter(([at]) => at <= this.time).pop() || [], [until] = carried.find(([at]) => at > this.time) || [];
    const last = Math.min(until ? row(until) - 1 : Infinity, this.x[robot].length - 1);
    return [Math.min(row(since), last), last, gone];
  }

  robots() {
    const { run, time } = this, parts = (run.parts.filter(([at]) => at <= time).pop() || [0, []])[1];
    const row = Math.floor(time / run.step), share = time / run.step - row;
    return this.x.map((x, i) => {
      const [first, last, gone] = this.stay(i), within = (row) => Math.min(Math.max(row, first), last);
      const sample = time === run.end ? x.length - 1 : Math.round(row + share);
      if (gone || run.unknown.some(([robot, from, until]) => robot === i && from <= sample && sample < until)) return null;
      const y = this.y[i], here = within(row), next = within(row + 1);
      const off = run.off.find(([robot, from, until]) => robot === i && from <= time && (time < until || until === run.end));
      const position = [x, y, this.z[i]].map((values) => values[here] + share * (values[next] - values[here]));
      const heading = run.headings?.[i][within(sample)] ?? null; // only a run with rectangular robots has them
      return [...position, heading, off ? time - off[1] : 0, off ? -1 : parts[i] || 0];
    });
  }

  links() {
    const held = new Map();
    for (const [at, one, other] of this.run.links) {
      if (at > this.time) break;
      const key = one * 1000 + other;
      if (!held.delete(key)) held.set(key, [one, other]);
    }
    return [...held.values()];
  }

  inForce() {
    const { in_force: changes, sent } = this.run;
    if (changes.length) return changes.findLast(([at]) => at <= this.time + 0.001)?.[1] ?? [];
    // An older run folder has only each robot's ordered goal.
    const goals = new Map(sent.filter(([at]) => at <= this.time).map(([, robot, x, y]) => [robot, [x, y]]));
    const orders = new Map();
    for (const [robot, goal] of goals) {
      const index = goal.join();
      if (goal[0] !== null) orders.set(index, { index, action: "goto", points: [goal], robots: [...(orders.get(index)?.robots ?? []), robot] });
    }
    return [...orders.values()];
  }

  trails() {
    const end = Math.floor(this.time / this.run.step) + 1;
    return this.x.map((x, i) => {
      const begin = Math.max(this.stay(i)[0], end - Math.min(BEHIND, Math.ceil(BEHIND_ALL / this.x.length)));
      return x.slice(begin, end).map((each, k) => [each, this.y[i][begin + k]]);
    });
  }
}
