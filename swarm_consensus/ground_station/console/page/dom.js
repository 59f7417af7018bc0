// Helpers that update the page in place, so that no element is replaced under the pointer. Text never becomes HTML.

export const UNKNOWN = "–";

export function get(id) {
  return document.getElementById(id);
}

export function make(tag, properties = {}, ...children) {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
}

/** Set an element's text and, if given, its level, which selects its colour. */
export function write(element, text, level) {
  if (element.textContent !== text) element.textContent = text;
  if (level !== undefined) mark(element, level);
}

export function mark(element, level) {
  if (element.dataset.level !== level) element.dataset.level = level;
}

/** Show `entries`, each `{title, note, level}`, in a list whose items are reused. */
export function writeEntries(list, entries) {
  while (list.children.length > entries.length) list.lastChild.remove();
  entries.forEach(({ title, note = "", level = "" }, i) => {
    const item = list.children[i] ?? list.appendChild(make("li", {}, make("span"), make("small")));
    mark(item, level);
    write(item.firstChild, title);
    write(item.lastChild, note);
  });
}

export function fixed(value, digits, unit = "") {
  if (!Number.isFinite(value)) return UNKNOWN;
  return value.toFixed(digits).replace(/^-(?=[0.]+$)/, "") + unit;
}

export function percent(share) {
  return Number.isFinite(share) ? `${Math.round(100 * share)}%` : UNKNOWN;
}

export function duration(seconds) {
  return seconds < 120 ? `${Math.round(seconds)} s` : `${Math.round(seconds / 60)} min`;
}

/** Join robot names; a long list is cut short and counted. */
export function listed(names) {
  return names.length <= 6 ? names.join(", ") : `${names.length} robots (${names.slice(0, 3).join(", ")}, …)`;
}
