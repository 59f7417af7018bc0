// Tells clicks and selection boxes apart from the gestures with which Leaflet pans and zooms.

import "./leaflet.js";

const SLOP = 12; // px, horizontal plus vertical, that a pointer may move during a click
L.Draggable.mergeOptions({ clickTolerance: SLOP });

// `aim(pixel)` is called when the pointer goes down, since a robot may have moved on by its release; `click(aimed, more)`
// gets the result. Dragging with Shift calls `box(corners, done)`, with null if it is cancelled.
export function listenForPresses(element, { aim, click, box }) {
  let press = null;
  const pixelOf = (event) => {
    const { x, y } = L.DomEvent.getMousePosition(event, element);
    return [x, y];
  };
  const cancel = () => {
    if (press?.boxing) box(null, false);
    press = null;
  };
  const follow = (event, done) => {
    if (event.pointerId !== press?.id) return;
    const now = pixelOf(event);
    press.moved ||= Math.abs(now[0] - press.from[0]) + Math.abs(now[1] - press.from[1]) >= SLOP;
    if (press.moved && press.boxing) box([press.from, now], done);
    else if (done && !press.moved) click(press.aimed, event.shiftKey || event.ctrlKey || event.metaKey);
    if (done) press = null;
  };
  element.addEventListener("pointerdown", (event) => {
    cancel(); // a second finger starts a pinch
    if (!event.isPrimary || event.button !== 0 || event.target.closest(".leaflet-control")) return;
    const from = pixelOf(event);
    press = { id: event.pointerId, from, aimed: aim(from), boxing: event.shiftKey, moved: false };
  });
  addEventListener("pointermove", (event) => follow(event, false));
  addEventListener("pointerup", (event) => follow(event, true));
  addEventListener("pointercancel", cancel);
}
