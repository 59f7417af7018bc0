// A canvas that covers the map, with the shapes that all layers draw. Text on it never becomes markup.

const THEME = ["ink", "soft", "line", "ground", "good", "warn", "bad", "data"]; // variables of map.css

export class Pen {
  constructor(parent) {
    this.canvas = parent.appendChild(document.createElement("canvas"));
    this.context = this.canvas.getContext("2d");
  }

  readTheme() {
    const style = getComputedStyle(this.canvas);
    this.colours = Object.fromEntries(THEME.map((name) => [name, style.getPropertyValue(`--${name}`)]));
  }

  // Clear the canvas for a new picture of `view`.
  begin(view) {
    const { canvas, context } = this;
    const [width, height] = [view.width, view.height].map((size) => Math.round(size * devicePixelRatio));
    if (canvas.width !== width || canvas.height !== height) Object.assign(canvas, { width, height });
    this.view = view;
    context.setTransform(devicePixelRatio, 0, 0, devicePixelRatio, 0, 0);
    context.clearRect(0, 0, view.width, view.height);
    context.font = "12px system-ui, sans-serif";
    context.textBaseline = "middle";
    context.lineJoin = "round";
  }

  // Fill and stroke the current path. A halo keeps a line visible on any background.
  paint({ fill, stroke, width = 1, dash = [], opacity = 1, halo = false }) {
    const { context } = this;
    context.globalAlpha = opacity;
    if (fill) {
      context.fillStyle = fill;
      context.fill("evenodd");
    }
    if (stroke) {
      context.setLineDash(dash);
      for (const [colour, lineWidth] of [...(halo ? [[this.colours.ground, width + 2]] : []), [stroke, width]]) {
        context.strokeStyle = colour;
        context.lineWidth = lineWidth;
        context.stroke();
      }
    }
    context.globalAlpha = 1;
  }

  // In metres:

  line(points, style, closed = false) {
    this.context.beginPath();
    for (const [x, y] of points) this.context.lineTo(...this.view.pixel(x, y));
    if (closed) this.context.closePath();
    this.paint(style);
  }

  polygon(corners, style) {
    this.line(corners, style, true);
  }

  // An outline, and holes in it.
  area(rings, style) {
    this.context.beginPath();
    for (const ring of rings) {
      ring.forEach(([x, y], i) => this.context[i ? "lineTo" : "moveTo"](...this.view.pixel(x, y)));
      this.context.closePath();
    }
    this.paint(style);
  }

  // Draw a picture; `transform` takes its pixels to metres.
  image(picture, transform) {
    const { context } = this;
    const { a, b, c, d, e, f } = this.view.toPixels.multiply(new DOMMatrix(transform));
    context.save();
    context.transform(a, b, c, d, e, f);
    context.imageSmoothingEnabled = Math.hypot(a, b) < 2;
    context.drawImage(picture, 0, 0);
    context.restore();
  }

  // In pixels:

  circle([left, top], radius, style) {
    this.context.beginPath();
    this.context.arc(left, top, radius, 0, 2 * Math.PI);
    this.paint(style);
  }

  // Much quicker than a path, for thousands of points.
  dot(left, top, colour) {
    this.context.fillStyle = colour;
    this.context.fillRect(Math.round(left) - 2, Math.round(top) - 2, 4, 4);
  }

  rectangle(left, top, width, height, style) {
    this.context.beginPath();
    this.context.rect(left, top, width, height);
    this.paint(style);
  }

  square([left, top], half, style) {
    this.rectangle(left - half, top - half, 2 * half, 2 * half, style);
  }

  // A rectangle about its centre, with its length along a heading, rad.
  turned([left, top], length, width, heading, style) {
    this.context.save();
    this.context.translate(left, top);
    this.context.rotate(-heading);
    this.rectangle(-length / 2, -width / 2, length, width, style);
    this.context.restore();
  }

  segment(from, to, style) {
    this.context.beginPath();
    this.context.moveTo(...from);
    this.context.lineTo(...to);
    this.paint(style);
  }

  cross([left, top], half, style) {
    this.segment([left - half, top], [left + half, top], style);
    this.segment([left, top - half], [left, top + half], style);
  }
}
