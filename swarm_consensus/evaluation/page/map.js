// The map of the live console and of replays. Leaflet pans, zooms and shows tiles; all else is drawn on two canvases.

import "./leaflet.js";
import { Discovered, drawFloor, drawSite, tileLayer } from "./backgrounds.js";
import { View, toDegrees, worldFrame } from "./frame.js";
import { Labels } from "./labels.js";
import { Pen } from "./pen.js";
import { listenForPresses } from "./presses.js";
import { drawDraft, drawHomes, drawNetwork, drawOrders, drawRobots, drawSurroundings, drawTasks, drawTerritories, drawZones } from "./scene.js";

const REACH = 14; // px beyond a robot's edge within which a click selects it
const REACTION = 300; // ms for which a click still finds a robot where it was
const TRAIL = 400; // trail points per robot
const TRAILS = 6000; // trail points in total, so that a tablet can redraw at 10 Hz
const TRAIL_STEP = 0.05; // m between trail points
const FEW = 30; // robots up to which every label may move away on a leader line
const OPTIONS = {
  minZoom: 10, // about 150 m per px
  maxZoom: 26, // about 2 mm per px
  zoomSnap: 0,
  zoomAnimation: false, // the canvases could not follow it
  fadeAnimation: false,
  inertia: false,
  boxZoom: false,
  doubleClickZoom: false, // two quick clicks are two waypoints
  trackResize: false,
  attributionControl: false, // it takes HTML
};

export class GroundMap {
  // `touched({robot, place}, more)` is called for a click; both are null after a selection box.
  // In a page that `scrolls`, zooming needs Ctrl with the wheel, and panning two fingers.
  constructor(element, touched = () => {}, scrolls = false) {
    this.plan = null;
    this.moment = { robots: [], links: [] };
    this.chosen = new Set(); // indices of the selected robots
    this.inForce = []; // orders
    this.tasks = []; // rows of the task queue
    this.territories = [];
    this.zones = []; // the state of each zone of the plan
    this.taskLabels = []; // of tasks, territories and zones
    this.draft = null; // {kind, points} of the fence or route being drawn
    this.rows = null; // what a live station reports of each robot: {halted, home}
    this.levels = []; // of each robot's alarms
    this.gone = (age) => `${age} s ago`; // label of a robot that is in no network component

    this.element = element;
    this.touched = touched;
    this.trails = [];
    this.recent = []; // moments of the last REACTION ms
    this.box = null; // bounds of the selection box, px
    this.pointed = null; // pointer position, px
    this.kept = false; // true once the user has panned or zoomed
    this.leaflet = L.map(element, { ...OPTIONS, crs: worldFrame(), dragging: !(scrolls && L.Browser.mobile) }).setView([0, 0], 22);
    this.ground = new Pen(element);
    this.scene = new Pen(element);
    this.layout = new Labels();
    this.discovered = new Discovered(() => this.invalidate());
    this.addControls();
    this.listen(scrolls);
    this.restyle();
  }

  // Set the static map. The view stays if only the roster has changed.
  show(plan) {
    const site = JSON.stringify([plan.fence, plan.origin, plan.background]);
    const isNew = site !== this.site;
    this.plan = plan;
    this.site = site;
    this.trails = plan.robots.map((_, robot) => (!isNew && this.trails[robot]) || []);
    if (isNew) this.setBackground(plan.background ?? {});
    this.invalidate();
  }

  // Show the robots at a moment. Without `trails`, they grow from the moments taken.
  take(moment, trails) {
    const now = performance.now();
    this.recent = [...this.recent.filter(({ until }) => now - until < REACTION), { robots: this.moment.robots, until: now }];
    this.moment = moment;
    if (trails) this.trails = trails;
    else this.trails.forEach((trail, robot) => this.extend(trail, moment.robots[robot]));
    this.draw();
  }

  setDiscovered(newest) {
    return this.discovered.follow(newest);
  }

  // Tasks change less often than robots move, so they are on the lower canvas.
  setTasks(tasks) {
    this.tasks = tasks;
    this.invalidate();
  }

  setTerritories(territories) {
    this.territories = territories;
    this.invalidate();
  }

  setZones(states) {
    this.zones = states;
    this.invalidate();
  }

  setCaption(text) {
    this.caption.textContent = text;
    this.invalidate();
  }

  // Show the whole site, also after the map is resized.
  fit() {
    const { x: width, y: height } = this.leaflet.getSize();
    if (this.plan && width && height) {
      const corners = this.plan.fence.map(([x, y]) => [y, x]);
      this.leaflet.fitBounds(corners, { padding: [0.04 * width, 0.04 * height], animate: false });
    }
    this.kept = false;
  }

  centre(robot) {
    const found = this.moment.robots[robot];
    if (found) this.leaflet.panTo([found[1], found[0]], { animate: false });
    this.kept ||= Boolean(found);
  }

  // Return [left, top] in the map's element, px, for a point in metres.
  pixel(x, y) {
    return this.view.pixel(x, y);
  }

  labels() {
    if (this.stale) this.draw();
    return this.layout.placed.map(({ text, robot = null, left, top, width, height }) => ({ text, robot, left, top, width, height }));
  }

  draw() {
    const { plan, moment, scene, view } = this;
    if (!plan) return;
    if (this.stale) this.drawGround();
    scene.begin(view);
    const docks = drawSurroundings(scene, plan, moment);
    drawHomes(scene, this.rows ?? []);
    drawNetwork(scene, moment, this.trails);
    const orders = drawOrders(scene, this.inForce, moment.robots);
    if (this.draft) drawDraft(scene, this.draft);
    const robots = drawRobots(scene, this, plan.robots.length <= FEW);
    this.layout.draw(scene, [...robots, ...orders, ...docks, ...this.taskLabels.map((label) => ({ ...label }))], this.covered);
    if (this.box) scene.rectangle(this.box.min.x, this.box.min.y, this.box.getSize().x, this.box.getSize().y, { stroke: scene.colours.ink, dash: [4, 3] });
    this.showPosition();
  }

  // The rest is internal.

  extend(trail, robot) {
    const last = trail.at(-1);
    if (robot && (!last || Math.hypot(robot[0] - last[0], robot[1] - last[1]) > TRAIL_STEP)) trail.push(robot.slice(0, 2));
    if (trail.length > Math.min(TRAIL, TRAILS / this.trails.length)) trail.shift();
  }

  setBackground({ floor, tiles }) {
    this.tiles?.remove();
    this.leaflet.options.crs.origin = tiles ? this.plan.origin : null;
    this.leaflet.setView([0, 0], this.leaflet.getZoom(), { reset: true });
    this.fit();
    this.tiles = tiles && tileLayer(tiles).addTo(this.leaflet);
    this.credit.textContent = tiles?.attribution ?? "";
    this.floor = floor && Object.assign(new Image(), { src: floor.url, onload: () => this.invalidate() });
  }

  // Redraw the lower canvas too, by the next frame.
  invalidate() {
    this.view = new View(this.leaflet);
    if (!this.stale) requestAnimationFrame(() => this.stale && this.draw());
    this.stale = Boolean(this.plan);
  }

  restyle() {
    this.ground.readTheme();
    this.scene.readTheme();
    this.invalidate();
  }

  drawGround() {
    const { ground, plan, element } = this;
    this.stale = false;
    ground.begin(this.view);
    if (this.floor?.complete && this.floor.naturalWidth) drawFloor(ground, this.floor, plan.background.floor.transform);
    drawSite(ground, plan);
    this.discovered.draw(ground);
    const zones = drawZones(ground, plan.zones ?? [], this.zones);
    this.taskLabels = [...zones, ...drawTerritories(ground, this.territories), ...drawTasks(ground, this.tasks)];
    const frame = element.getBoundingClientRect();
    this.covered = [...element.querySelectorAll(".leaflet-control:not(.position)")].map((control) => {
      const { left, top, width, height } = control.getBoundingClientRect();
      return { left: left - frame.left, top: top - frame.top, width, height };
    });
  }

  showPosition() {
    const only = this.chosen.size === 1 && this.moment.robots[[...this.chosen][0]];
    const point = this.pointed ? this.view.place(...this.pointed) : only;
    let text = point ? `${point[0].toFixed(1)}, ${point[1].toFixed(1)} m` : "";
    if (point && this.plan?.origin) {
      const [latitude, longitude] = toDegrees(this.plan.origin, point[0], point[1]);
      text += ` · ${latitude.toFixed(6)}, ${L.Util.wrapNum(longitude, [-180, 180]).toFixed(6)}`;
    }
    if (text !== this.position.textContent) this.position.textContent = text;
  }

  addControls() {
    const add = (position, className) => {
      const control = L.control({ position });
      control.onAdd = () => L.DomUtil.create("div", className);
      return control.addTo(this.leaflet).getContainer();
    };
    const fit = L.DomUtil.create("a", "fit", this.leaflet.zoomControl.getContainer());
    Object.assign(fit, { href: "#", role: "button", title: "Show the whole site", ariaLabel: "Show the whole site" });
    L.DomEvent.disableClickPropagation(fit).on(fit, "click", L.DomEvent.stop).on(fit, "click", () => this.fit());
    L.control.scale({ imperial: false }).addTo(this.leaflet);
    this.credit = add("bottomright", "map-text credit");
    this.position = add("bottomright", "map-text position");
    this.caption = add("topright", "map-text caption");
  }

  listen(scrolls) {
    const { element, leaflet } = this;
    const point = (pixel) => {
      this.pointed = pixel;
      this.showPosition();
    };
    leaflet.on("move zoom viewreset", () => this.invalidate());
    leaflet.on("movestart", () => (this.kept = true));
    leaflet.on("mousemove", ({ containerPoint }) => point([containerPoint.x, containerPoint.y]));
    leaflet.on("mouseout", () => point(null));
    if (scrolls) element.addEventListener("wheel", (event) => event.ctrlKey || event.stopImmediatePropagation(), { capture: true, passive: true });
    listenForPresses(element, {
      aim: (pixel) => ({ robot: this.robotAt(pixel), place: this.view.place(...pixel) }),
      click: (aimed, more) => this.touched(aimed, more),
      box: (corners, done) => this.select(corners, done),
    });
    matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => this.restyle());
    new ResizeObserver(() => {
      leaflet.invalidateSize();
      if (!this.kept) this.fit();
      this.restyle();
    }).observe(element);
  }

  // Return the robot that a click means, or null: the one under it, else that of a label, else one that is or just was near.
  robotAt(pixel) {
    const nearest = (robots, reach) => {
      const gaps = (this.plan?.robots ?? []).map(({ radius }, index) => {
        if (!robots[index] || !this.moment.robots[index]) return Infinity;
        const [left, top] = this.pixel(...robots[index]);
        return Math.hypot(left - pixel[0], top - pixel[1]) - Math.max(radius * this.view.scale, 5);
      });
      const least = Math.min(...gaps);
      return least <= reach ? gaps.indexOf(least) : undefined;
    };
    const past = this.recent.filter(({ until }) => performance.now() - until < REACTION).map(({ robots }) => robots).reverse();
    const search = (reach) => [this.moment.robots, ...past].map((robots) => nearest(robots, reach)).find((index) => index !== undefined);
    return search(0) ?? this.layout.at(pixel)?.robot ?? search(REACH) ?? null;
  }

  select(corners, done) {
    const box = corners && L.bounds(corners);
    this.box = done ? null : box;
    if (done) {
      this.moment.robots.forEach((robot, index) => robot && box.contains(L.point(this.pixel(...robot))) && this.chosen.add(index));
      this.touched({ robot: null, place: null }, true);
    }
    this.draw();
  }
}
