// The map canvas, with zoom, pan, trails and a selection, for the live console and for replays.
// Text is drawn on the canvas and never inserted into the page.

const FAR = 14; // px from a robot's centre within which a click selects it
const TRAIL = 400; // trail points per robot
const TRAILS = 6000; // trail points in total, so that a tablet can redraw at 10 Hz
const STEP = 0.05; // m between trail points
const PARTS = ["", "#E69F00", "#56B4E9", "#CC79A7", "#009E73", "#D55E00"]; // colours of network components other than the largest

export class GroundMap {
  constructor(element, touched = () => {}, scrolls = false) {
    const canvas = element.getContext ? element : element.appendChild(document.createElement("canvas"));
    if (canvas !== element) canvas.style.cssText = "display: block; width: 100%; height: 100%; touch-action: none";
    this.canvas = canvas;
    this.inForce = [];
    this.draft = null;
    this.levels = [];
    this.touched = touched; // called with {robot} or {place}, and whether to extend the selection
    this.scrolls = scrolls; // in a scrolling page, zooming needs Ctrl with the wheel
    this.gone = (age) => `${age} s ago`; // label of a robot that is in no network component
    this.plan = null;
    this.moment = { robots: [], links: [] };
    this.chosen = new Set();
    this.corners = []; // of the geofence being drawn
    this.ordered = []; // corners of the active geofence, if an operator ordered one
    this.trails = [];
    this.view = { x: 0, y: 0, scale: 40 }; // centre, m, and px per metre
    this.pointers = new Map();
    this.box = null;
    this.kept = false; // true once the user has panned or zoomed
    this.aims = []; // goals set by operators, m
    this.size = { width: 1, height: 1 }; // px
    this.pointed = null; // pointer position, px
    this.listen();
    new ResizeObserver(() => this.refit()).observe(canvas);
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.draw());
  }

  show(plan) {
    this.plan = plan;
    this.trails = plan.robots.map(() => []);
    this.trailLength = Math.min(TRAIL, Math.ceil(TRAILS / plan.robots.length));
    this.refit();
  }

  setDiscovered() {}

  labels() {
    return [];
  }

  centre(robot) {
    if (!this.moment.robots[robot]) return;
    [this.view.x, this.view.y] = this.moment.robots[robot];
    this.kept = true;
    this.draw();
  }

  fit() {
    this.kept = false;
    this.refit();
  }

  refit() {
    const { plan } = this;
    if (!plan || this.kept) return this.draw();
    const xs = plan.fence.map((corner) => corner[0]), ys = plan.fence.map((corner) => corner[1]);
    const wide = Math.max(...xs) - Math.min(...xs), high = Math.max(...ys) - Math.min(...ys);
    this.view.x = (Math.max(...xs) + Math.min(...xs)) / 2;
    this.view.y = (Math.max(...ys) + Math.min(...ys)) / 2;
    const { clientWidth, clientHeight } = this.canvas;
    this.view.scale = 0.92 * Math.min(clientWidth / wide, clientHeight / high) || 40;
    this.draw();
  }

  take(moment, trails) {
    this.moment = moment;
    if (trails) this.trails = trails;
    else moment.robots.forEach((robot, i) => {
      if (!robot) return;
      const trail = this.trails[i], last = trail[trail.length - 1];
      if (!last || Math.hypot(robot[0] - last[0], robot[1] - last[1]) > STEP) trail.push([robot[0], robot[1]]);
      if (trail.length > this.trailLength) trail.shift();
    });
    this.draw();
  }

  // conversion between metres and pixels

  pixel(x, y) {
    const { width, height } = this.size; // cached by draw(), because querying the DOM is slow
    return [width / 2 + (x - this.view.x) * this.view.scale, height / 2 - (y - this.view.y) * this.view.scale];
  }

  place(left, top) {
    const { clientWidth, clientHeight } = this.canvas;
    return [this.view.x + (left - clientWidth / 2) / this.view.scale, this.view.y - (top - clientHeight / 2) / this.view.scale];
  }

  zoom(factor, left, top) {
    const [x, y] = this.place(left, top);
    this.kept = true;
    this.view.scale = Math.min(Math.max(this.view.scale * factor, 0.05), 2000);
    const [now_x, now_y] = this.place(left, top);
    this.view.x += x - now_x;
    this.view.y += y - now_y;
    this.draw();
  }

  // user input

  listen() {
    const { canvas, pointers } = this;
    const at = (event) => [event.offsetX, event.offsetY];
    canvas.addEventListener("wheel", (event) => {
      if (this.scrolls && !event.ctrlKey) return;
      event.preventDefault();
      this.zoom(Math.exp(-0.0015 * event.deltaY), ...at(event));
    }, { passive: false });
    canvas.addEventListener("pointerdown", (event) => {
      canvas.setPointerCapture(event.pointerId);
      pointers.set(event.pointerId, { from: at(event), now: at(event), moved: false });
      if (event.shiftKey && pointers.size === 1) this.box = [at(event), at(event)];
    });
    canvas.addEventListener("pointermove", (event) => {
      const pointer = pointers.get(event.pointerId);
      this.pointed = at(event);
      if (!pointer) return this.draw();
      const before = pointer.now, others = [...pointers.values()].filter((each) => each !== pointer);
      pointer.now = at(event);
      pointer.moved ||= Math.hypot(pointer.now[0] - pointer.from[0], pointer.now[1] - pointer.from[1]) > 5;
      if (this.box) this.box[1] = pointer.now;
      else if (others.length === 1) {
        const [x, y] = others[0].now;
        others[0].moved = true;
        this.zoom(Math.hypot(pointer.now[0] - x, pointer.now[1] - y) / Math.max(Math.hypot(before[0] - x, before[1] - y), 1), x, y);
      } else if (pointer.moved) {
        this.kept = true;
        this.view.x -= (pointer.now[0] - before[0]) / this.view.scale;
        this.view.y += (pointer.now[1] - before[1]) / this.view.scale;
      }
      this.draw();
    });
    const over = (event) => {
      const pointer = pointers.get(event.pointerId);
      pointers.delete(event.pointerId);
      if (!pointer || event.type === "pointercancel") return;
      if (this.box) this.inBox();
      else if (!pointer.moved) this.touch(...pointer.now, event.shiftKey || event.ctrlKey || event.metaKey);
      this.box = null;
      this.draw();
    };
    canvas.addEventListener("pointerup", over);
    canvas.addEventListener("pointercancel", over);
    canvas.addEventListener("pointerleave", () => ((this.pointed = null), this.draw()));
  }

  touch(left, top, more) {
    let nearest = null, least = FAR;
    this.moment.robots.forEach((robot, i) => {
      if (!robot) return;
      const [x, y] = this.pixel(robot[0], robot[1]), away = Math.hypot(x - left, y - top);
      if (away < least) [nearest, least] = [i, away];
    });
    this.touched({ robot: nearest, place: this.place(left, top) }, more);
  }

  inBox() {
    const [[x1, y1], [x2, y2]] = this.box;
    this.moment.robots.forEach((robot, i) => {
      if (!robot) return;
      const [x, y] = this.pixel(robot[0], robot[1]);
      if (x >= Math.min(x1, x2) && x <= Math.max(x1, x2) && y >= Math.min(y1, y2) && y <= Math.max(y1, y2)) this.chosen.add(i);
    });
    this.touched({ robot: null, place: null }, true);
  }

  // drawing

  draw() {
    const { canvas, plan } = this, ratio = devicePixelRatio || 1;
    const width = canvas.clientWidth, height = canvas.clientHeight;
    this.size = { width, height };
    if (canvas.width !== Math.round(width * ratio)) canvas.width = Math.round(width * ratio);
    if (canvas.height !== Math.round(height * ratio)) canvas.height = Math.round(height * ratio);
    const pen = canvas.getContext("2d"), style = getComputedStyle(document.documentElement);
    const [ink, soft, line, ground] = ["--ink", "--soft", "--line", "--ground"].map((name) => style.getPropertyValue(name));
    pen.setTransform(ratio, 0, 0, ratio, 0, 0);
    pen.clearRect(0, 0, width, height);
    if (!plan) return;
    pen.font = "12px system-ui, sans-serif";
    pen.lineJoin = "round";
    const shape = (corners) => {
      pen.beginPath();
      corners.forEach(([x, y], i) => pen[i ? "lineTo" : "moveTo"](...this.pixel(x, y)));
    };
    (this.moment.tiles || []).forEach(({ x, y, side, picture }) => {
      const [left, top] = this.pixel(x, y + side).map(Math.round), [right, bottom] = this.pixel(x + side, y).map(Math.round);
      pen.imageSmoothingEnabled = right - left < picture.width;
      pen.drawImage(picture, left, top, right - left, bottom - top);
    });
    pen.strokeStyle = soft;
    pen.setLineDash([6, 4]);
    shape(plan.fence), pen.closePath(), pen.stroke();
    pen.setLineDash([]);
    plan.walls.forEach((wall) => {
      const { unmapped } = wall, { time } = this.moment;
      if (unmapped && (time < unmapped[0] || time >= (unmapped[1] ?? Infinity))) return;
      [pen.fillStyle, pen.strokeStyle] = unmapped ? ["#D55E00", "#D55E00"] : [line, soft];
      pen.globalAlpha = unmapped ? 0.2 : wall.zone ? 0.4 : 1;
      pen.setLineDash(wall.zone ? [6, 4] : []);
      shape(wall.corners), pen.closePath(), pen.fill();
      pen.globalAlpha = 1;
      pen.stroke();
    });
    pen.setLineDash([]);
    pen.fillStyle = "#0072B218";
    (plan.parking || []).forEach((corners) => (shape(corners), pen.fill()));
    [pen.fillStyle, pen.strokeStyle] = ["#CC79A7", soft];
    (this.moment.people || []).forEach(([x, y, radius]) => {
      pen.beginPath(), pen.arc(...this.pixel(x, y), Math.max(radius * this.view.scale, 3), 0, 7), pen.fill();
    });
    plan.docks.forEach((dock) => {
      const [x, y] = this.pixel(...dock.at);
      pen.beginPath(), pen.arc(x, y, dock.reach * this.view.scale, 0, 7), pen.stroke();
      pen.fillStyle = soft, pen.fillText(dock.name, x - pen.measureText(dock.name).width / 2, y + 4);
    });
    pen.strokeStyle = "#D55E00";
    [...plan.goals, ...this.aims, ...this.inForce.flatMap((order) => order.points)].forEach((goal) => {
      const [x, y] = this.pixel(...goal);
      pen.beginPath(), pen.moveTo(x - 5, y), pen.lineTo(x + 5, y), pen.moveTo(x, y - 5), pen.lineTo(x, y + 5), pen.stroke();
    });
    [this.ordered, this.corners, this.draft?.points || []].filter((corners) => corners.length).forEach((corners) => {
      pen.strokeStyle = "#009E73", pen.lineWidth = 2;
      shape(corners), pen.closePath(), pen.stroke();
      corners === this.corners && corners.forEach((corner) => pen.strokeRect(...this.pixel(...corner).map((each) => each - 4), 8, 8));
      pen.lineWidth = 1;
    });
    this.drawRobots(pen, shape, ink, soft, ground);
    if (this.box) {
      const [[x1, y1], [x2, y2]] = this.box;
      pen.strokeStyle = ink, pen.strokeRect(x1, y1, x2 - x1, y2 - y1);
    }
    this.drawScale(pen, width, height, soft);
  }

  drawRobots(pen, shape, ink, soft, ground) {
    const { moment, plan } = this;
    pen.strokeStyle = soft;
    pen.globalAlpha = 0.4;
    this.trails.forEach((trail) => trail.length > 1 && (shape(trail), pen.stroke()));
    pen.strokeStyle = ink;
    moment.links.forEach(([one, other]) => {
      const ends = [moment.robots[one], moment.robots[other]];
      if (ends[0] && ends[1]) shape(ends), pen.stroke();
    });
    pen.globalAlpha = 1;
    const named = plan.robots.length <= 30 || this.view.scale > 60;
    moment.robots.forEach((robot, i) => {
      if (!robot) return;
      const [x, y, , heading, age, part] = robot, [left, top] = this.pixel(x, y), about = plan.robots[i];
      const size = Math.max(about.radius * this.view.scale, 5), silent = part < 0;
      pen.strokeStyle = ink;
      pen.fillStyle = silent ? ground : PARTS[part] || (part > 0 ? PARTS[1 + (part % (PARTS.length - 1))] : "#0072B2");
      pen.beginPath();
      if (about.flies) pen.arc(left, top, size, 0, 7);
      else pen.rect(left - size, top - size, 2 * size, 2 * size);
      pen.fill(), pen.stroke();
      pen.beginPath(), pen.moveTo(left, top);
      pen.lineTo(left + 1.8 * size * Math.cos(heading), top - 1.8 * size * Math.sin(heading)), pen.stroke();
      if (this.chosen.has(i)) {
        pen.lineWidth = 2.5, pen.beginPath(), pen.arc(left, top, size + 6, 0, 7), pen.stroke(), pen.lineWidth = 1;
      }
      pen.fillStyle = silent ? "#D55E00" : ink;
      const words = silent ? `${about.name}, ${this.gone(Math.round(age))}` : named || this.chosen.has(i) ? about.name : "";
      if (words) pen.fillText(words, left + size + 4, top - size);
    });
  }

  drawScale(pen, width, height, soft) {
    const most = 120 / this.view.scale, base = 10 ** Math.floor(Math.log10(most));
    const length = base * (most / base >= 5 ? 5 : most / base >= 2 ? 2 : 1), end = 12 + length * this.view.scale;
    pen.strokeStyle = pen.fillStyle = soft;
    pen.beginPath(), pen.moveTo(12, height - 17), pen.lineTo(12, height - 12), pen.lineTo(end, height - 12), pen.lineTo(end, height - 17), pen.stroke();
    pen.fillText(length >= 1000 ? `${length / 1000} km` : `${length} m`, 16, height - 17);
    const only = this.chosen.size === 1 && this.moment.robots[[...this.chosen][0]];
    if (!this.pointed && !only) return;
    const words = this.words(...(this.pointed ? this.place(...this.pointed) : only));
    pen.fillText(words, width - pen.measureText(words).width - 12, height - 12);
  }

  words(x, y) {
    const metres = `${x.toFixed(1)}, ${y.toFixed(1)} m`, { origin } = this.plan;
    if (!origin) return metres;
    return `${metres}   ${(origin.at[0] + y / origin.degree[0]).toFixed(6)}, ${(origin.at[1] + x / origin.degree[1]).toFixed(6)}`;
  }
}
