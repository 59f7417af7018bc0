// The robots that hold territories: where they may be, and when they are due.

import { get, listed, make, mark, write } from "./dom.js";

export class HolderList {
  #items = new Map(); // by robot and claim, so that a click on Release never reaches another claim

  /** `release` is called with a holder. */
  constructor(release) {
    this.release = release;
  }

  /** The panel appears with the first territory, and then stays, so that the others do not move again. */
  update(holders, takesOrders) {
    const away = holders.filter(({ held, heard }) => held && !heard).map(({ name }) => name);
    const warning = `Out of range: ${listed(away)}. ${away.length > 1 ? "They" : "It"} will obey orders, including HALT ALL, only on contact.`;
    write(get("on-contact"), away.length ? warning : "No robot is out of range.", away.length ? "warning" : "");
    get("apart").hidden &&= !holders.length;
    const items = new Map();
    holders.forEach((holder, i) => {
      const key = `${holder.name} ${holder.claim}`;
      const item = this.#items.get(key) ?? make("li", {}, make("span"), make("small"), make("button", { className: "quiet" }, "Release"));
      const [title, note, button] = item.children;
      const back = holder.place ? `; returns to ${holder.place.map((each) => each.toFixed(1)).join(", ")}` : "";
      mark(item, holder.overdue ? "error" : "idle");
      write(title, `${holder.name}: ${holder.text}`);
      write(note, `${holder.area}${back}`);
      Object.assign(button, { hidden: holder.heard || !takesOrders, ariaLabel: `Release ${holder.name}`, onclick: () => this.release(holder) });
      if (get("holders").children[i] !== item) get("holders").insertBefore(item, get("holders").children[i]);
      items.set(key, item);
    });
    for (const [key, item] of this.#items) if (!items.has(key)) item.remove();
    this.#items = items;
  }
}
