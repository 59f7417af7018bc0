// Small history plots of the swarm's connectivity, separation and battery level.

import { fixed, get, make, write } from "./dom.js";
import { isCurrent, isStale } from "./robots.js";

const SAMPLES = 600; // five minutes at two updates per second
const SVG = "http://www.w3.org/2000/svg";

function known(robots, key) {
  return robots.filter((robot) => !isStale(robot) && robot[key] !== null).map((robot) => robot[key]);
}

function median(values) {
  return values.sort((one, other) => one - other)[values.length >> 1];
}

function smallestSeparation(places) {
  const heard = places.filter(isCurrent);
  let least = Infinity;
  heard.forEach(([x, y, z], i) => {
    for (const other of heard.slice(0, i)) least = Math.min(least, Math.hypot(x - other[0], y - other[1], z - other[2]));
  });
  return least;
}

class Plot {
  #samples = [];

  constructor(name, digits, unit) {
    this.format = (value) => fixed(value, digits, unit);
    this.value = make("output");
    this.line = document.createElementNS(SVG, "path");
    const drawing = document.createElementNS(SVG, "svg");
    drawing.setAttribute("viewBox", "0 0 100 100");
    drawing.setAttribute("preserveAspectRatio", "none");
    drawing.append(this.line);
    this.figure = get("plots").appendChild(make("figure", {}, make("figcaption", {}, name), this.value, drawing));
  }

  /** Append a value; one that is not finite leaves a gap. The vertical axis starts at zero. */
  add(value) {
    const samples = this.#samples;
    if (samples.push(value) > SAMPLES) samples.shift();
    const numbers = samples.filter(Number.isFinite);
    const most = Math.max(...numbers);
    const steps = samples.map((sample, i) => {
      if (!Number.isFinite(sample)) return "";
      const [x, y] = [(100 * i) / Math.max(samples.length - 1, 1), 95 - (90 * sample) / (most || 1)];
      return `${Number.isFinite(samples[i - 1]) ? "L" : "M"}${x.toFixed(1)} ${y.toFixed(0)}`;
    });
    this.line.setAttribute("d", steps.join(""));
    this.figure.title = `from ${this.format(Math.min(...numbers))} to ${this.format(most)}`;
    write(this.value, this.format(value));
  }
}

const connectivity = new Plot("Connectivity λ₂", 2, "");
const separation = new Plot("Min. separation", 1, " m");
const battery = new Plot("Lowest battery", 0, "%");

export function extendPlots(robots, places) {
  connectivity.add(median(known(robots, "lambda2")));
  separation.add(smallestSeparation(places));
  battery.add(100 * Math.min(...known(robots, "charge")));
}
