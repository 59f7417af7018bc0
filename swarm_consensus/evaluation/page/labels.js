// Places labels so that none overlaps another: beside their subject, else further away, else not at all.
// A leader line shows whose label it is.

const LABEL_HEIGHT = 16; // px
const PADDING = 3; // px left and right of the text
const WIDTH_STEP = 8; // px; widths are rounded up, so that a changing digit seldom changes the layout
const GAPS = [6, 20, 38, 62, 90]; // px between a subject and its label
const BEARINGS = [45, 135, 315, 225, 0, 180, 90, 270].map((degrees) => (degrees * Math.PI) / 180);
const CLEARANCE = 3; // px that a new place must have to spare, so that jitter does not move a label again
const RETURN_CLEARANCE = 10; // px that a nearer place must have to spare before a label gives up a valid one
const SLOTS = GAPS.flatMap((gap, ring) => BEARINGS.map((bearing) => ({ gap, ring, x: Math.cos(bearing), y: -Math.sin(bearing) })));

function overlap(one, other, margin) {
  return (
    one.left < other.left + other.width + margin &&
    other.left < one.left + one.width + margin &&
    one.top < other.top + other.height + margin &&
    other.top < one.top + one.height + margin
  );
}

function boxAt({ at, radius, width }, { gap, x, y }) {
  const left = at[0] + x * (radius + gap) + (Math.round(x) - 1) * (width / 2);
  const top = at[1] + y * (radius + gap) + (Math.round(y) - 1) * (LABEL_HEIGHT / 2);
  return { left, top, width, height: LABEL_HEIGHT };
}

export class Labels {
  constructor() {
    this.slots = new Map(); // of the last picture, by key
    this.placed = [];
  }

  // Draw labels {key, text, at, radius, rank, colour, far, urgent}, clear of each other, of robots, and of the `covered` boxes.
  draw(pen, wanted, covered) {
    const { view, context, colours } = pen;
    const visible = wanted.filter(({ at: [left, top] }) => left >= 0 && top >= 0 && left <= view.width && top <= view.height);
    for (const label of visible) {
      label.width = WIDTH_STEP * Math.ceil((context.measureText(label.text).width + 2 * PADDING) / WIDTH_STEP);
    }
    this.place(visible, covered, view);
    for (const { slot, at, radius, left, top, width, height, colour } of this.placed) {
      const end = [Math.min(Math.max(at[0], left), left + width), Math.min(Math.max(at[1], top), top + height)];
      pen.segment([at[0] + slot.x * radius, at[1] + slot.y * radius], end, { stroke: colour, opacity: 0.7 });
    }
    for (const { text, left, top, width, height, colour } of this.placed) {
      pen.rectangle(left, top, width, height, { fill: colours.ground, opacity: 0.8 });
      context.fillStyle = colour;
      context.fillText(text, left + PADDING, top + height / 2 + 1);
    }
  }

  place(labels, covered, view) {
    const last = this.slots;
    const taken = [...covered];
    const markers = labels.filter((label) => label.robot !== undefined).map(({ key, at, radius }) => {
      return { key, left: at[0] - radius, top: at[1] - radius, width: 2 * radius, height: 2 * radius };
    });
    const fits = (label, slot, margin, avoided = markers) => {
      const box = boxAt(label, slot);
      if (box.left < 0 || box.top < 0 || box.left + box.width > view.width || box.top + box.height > view.height) return false;
      return !taken.some((other) => overlap(box, other, margin)) && !avoided.some((other) => other.key !== label.key && overlap(box, other, margin - CLEARANCE));
    };
    const put = (label, slot) => taken.push(Object.assign(label, boxAt(label, slot), { slot }));
    for (const rank of [...new Set(labels.map((label) => label.rank))].sort((a, b) => a - b)) {
      const peers = labels.filter((label) => label.rank === rank);
      for (const label of peers) {
        if (last.has(label.key) && fits(label, last.get(label.key), 0)) put(label, last.get(label.key));
      }
      for (const label of peers.filter((each) => !each.slot)) {
        const slots = label.far ? SLOTS : SLOTS.slice(0, BEARINGS.length);
        let slot = slots.find((each) => fits(label, each, CLEARANCE));
        // In the middle of a crowd, the label of a selected or alarming robot covers other robots rather than vanish.
        if (!slot && label.urgent) slot = [last.get(label.key), ...slots].find((each) => each && fits(label, each, 0, []));
        if (slot) put(label, slot);
      }
    }
    this.placed = labels.filter((label) => label.slot);
    for (const label of this.placed.filter((each) => each.slot.ring > 0)) {
      taken.splice(taken.indexOf(label), 1);
      put(label, SLOTS.find((slot) => slot.ring < label.slot.ring && fits(label, slot, RETURN_CLEARANCE)) ?? label.slot);
    }
    this.slots = new Map(this.placed.map(({ key, slot }) => [key, slot]));
  }

  at([left, top]) {
    return this.placed.find((label) => overlap(label, { left, top, width: 0, height: 0 }, 0));
  }
}
