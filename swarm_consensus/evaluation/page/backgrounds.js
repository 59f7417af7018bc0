// The layers that seldom change: tiles, the floor plan, the site and the discovered map.

import "./leaflet.js";

const CELL_COLOURS = [[0, 0, 0, 0], [86, 180, 233, 70], [0, 114, 178, 255]]; // RGBA of unknown, free and occupied cells
const UNDER_ZOOM = 2; // levels below the lowest at which tiles are still shown; each one needs four times as many
const ZONE_DASH = [6, 4];

export function tileLayer({ url, zooms: [lowest, deepest] }) {
  const options = { minZoom: lowest - UNDER_ZOOM, minNativeZoom: lowest, maxNativeZoom: deepest, maxZoom: Infinity };
  // Public servers want to know which site asks; the console's other requests carry no referrer.
  const layer = L.tileLayer(url, { ...options, referrerPolicy: "origin" });
  layer.getTileUrl = ({ x, y, z }) => L.Util.template(url, { x: L.Util.wrapNum(x, [0, 2 ** z]), y, z });
  return layer;
}

// The map that robots have discovered, as square tiles of digits. See `evaluation.discovered.digits_of`.
export class Discovered {
  constructor(changed) {
    this.changed = changed;
    this.tiles = new Map();
    this.side = 0; // m
    this.session = "";
    this.version = 0;
    this.fetching = false;
  }

  // Show exactly these tiles, each [i, j, digits].
  replace(side, tiles) {
    const wanted = new Set(tiles.map(([i, j]) => `${i} ${j}`));
    const others = [...this.tiles].filter(([key]) => !wanted.has(key)).map(([, { i, j }]) => [i, j, ""]);
    this.add(side, [...tiles, ...others]);
  }

  // Set some tiles; one without digits is removed.
  add(side, tiles) {
    const news = tiles.filter(([i, j, digits]) => digits !== (this.tiles.get(`${i} ${j}`)?.digits ?? ""));
    for (const [i, j, digits] of news) {
      if (digits) this.tiles.set(`${i} ${j}`, { i, j, digits, picture: pictureOf(digits) });
      else this.tiles.delete(`${i} ${j}`);
    }
    this.side = side;
    if (news.length) this.changed();
  }

  // Fetch what has changed, given the station's newest session and version, or null if it has no map.
  async follow(newest) {
    if (this.fetching) return;
    if (newest?.session !== this.session) {
      this.session = newest?.session;
      this.version = 0;
      this.replace(this.side, []);
    }
    if (!newest || newest.version <= this.version) return;
    this.fetching = true;
    try {
      const answer = await (await fetch(`background/discovered/${this.version}`, { signal: AbortSignal.timeout(20000) })).json();
      if (answer.session !== this.session) return;
      this.version = answer.version;
      this.add(answer.side, answer.tiles);
    } catch {
      // The station's next update repeats the version.
    } finally {
      this.fetching = false;
    }
  }

  draw(pen) {
    const { side } = this;
    for (const { i, j, picture } of this.tiles.values()) {
      // Whole pixels, so that no seam shows between two tiles.
      const [left, top] = pen.view.pixel(i * side, (j + 1) * side).map(Math.round);
      const [right, bottom] = pen.view.pixel((i + 1) * side, j * side).map(Math.round);
      pen.context.imageSmoothingEnabled = right - left < picture.width;
      pen.context.drawImage(picture, left, top, right - left, bottom - top);
    }
  }
}

function pictureOf(digits) {
  const cells = Math.sqrt(digits.length);
  const pixels = new ImageData(cells, cells);
  for (let cell = 0; cell < digits.length; cell++) pixels.data.set(CELL_COLOURS[digits[cell]], 4 * cell);
  const picture = Object.assign(document.createElement("canvas"), { width: cells, height: cells });
  picture.getContext("2d").putImageData(pixels, 0, 0);
  return picture;
}

// Draw the floor plan in the theme's colour. The canvas must be empty.
export function drawFloor(pen, picture, transform) {
  pen.image(picture, transform);
  pen.context.globalCompositeOperation = "source-in";
  pen.rectangle(0, 0, pen.view.width, pen.view.height, { fill: pen.colours.ink });
  pen.context.globalCompositeOperation = "source-over";
}

export function drawSite(pen, plan) {
  const { soft, line, data } = pen.colours;
  const { floor, tiles } = plan.background ?? {};
  for (const { corners, zone } of plan.walls.filter((wall) => !wall.unmapped)) {
    pen.polygon(corners, { fill: floor || tiles ? soft : line, opacity: floor || tiles ? 0.2 : zone ? 0.4 : 1 });
    if (zone || !floor) pen.polygon(corners, { stroke: soft, dash: zone ? ZONE_DASH : [] });
  }
  for (const corners of plan.parking ?? []) pen.polygon(corners, { fill: data, opacity: 0.1 });
  for (const { at, reach } of plan.docks) pen.circle(pen.view.pixel(...at), reach * pen.view.scale, { stroke: soft, halo: true });
  for (const { at, heading } of plan.places ?? []) {
    const [left, top] = pen.view.pixel(...at);
    pen.square([left, top], 4, { stroke: soft, halo: true });
    if (heading !== null) pen.segment([left, top], [left + 12 * Math.cos(heading), top - 12 * Math.sin(heading)], { stroke: soft, halo: true });
  }
  for (const goal of plan.goals) pen.cross(pen.view.pixel(...goal), 5, { stroke: soft, halo: true });
  pen.polygon(plan.fence, { stroke: soft, dash: ZONE_DASH, width: tiles ? 2 : 1, halo: true });
}
