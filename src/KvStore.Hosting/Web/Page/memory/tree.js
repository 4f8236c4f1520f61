// The prefixes as a table whose rows open to show their children.
import { name, prefixPattern } from "../lib/bytes.js";
import { button, h, table, update } from "../lib/dom.js";
import { whole } from "../lib/format.js";
import { colorOf, memoryOf, memoryShareOf, persistentShareOf } from "./figures.js";
import { total } from "./prefixes.js";

/** The children that a prefix shows at first, and how many more on each request. The tree bounds their number. */
const firstRows = 15;
const moreRows = 100;

const columns = ["Prefix", "#Keys", "#Memory", "Share of memory", "#Without expiry", ""];

export class PrefixTable {
  element = h("div", { class: "prefixes" });

  /** The number of rows below each open prefix. */
  #rows = new Map();
  #root;
  #db;

  constructor(db) {
    this.#db = db;
  }

  /** Takes the summary of the tree's root. */
  show(root) {
    this.#root = root;
    update(this.element, table("Prefixes", columns, this.#rowsBelow(root, 0)));
  }

  #rowsBelow(parent, depth, color) {
    const shown = this.#rows.get(parent.prefix) ?? firstRows;
    const rows = parent.children.slice(0, shown).flatMap((child, rank) => {
      const own = color ?? colorOf(rank);
      const row = this.#row(this.#title(child), child, depth, own, this.#links(child.prefix));
      return this.#rows.has(child.prefix) ? [row, ...this.#rowsBelow(child, depth + 1, own)] : [row];
    });
    const hidden = parent.children.slice(shown);
    const rest = total([parent.own, ...hidden]);
    if (rest.keys === 0) return rows;
    const label = depth === 0 ? "More prefixes" : `More prefixes in ${name(parent.prefix.bytes)}`;
    const more = button("More prefixes", () => this.#setRows(parent.prefix, shown + moreRows), "quiet", label);
    const title = h("span", { class: "leaf soft" }, "other keys");
    return [...rows, this.#row(title, rest, depth, color ?? "var(--soft)", hidden.length > 0 && more)];
  }

  #row(title, figures, depth, color, actions) {
    const width = `${((100 * figures.bytes) / this.#root.bytes || 0).toFixed(1)}%`;
    const bar = h("span", { class: "bar" }, h("span", { style: { width, "--color": color } }));
    return [
      h("div", { class: "branch", style: { "--depth": depth } }, title),
      whole(figures.keys),
      memoryOf(figures),
      h("div", { class: "share" }, bar, h("span", {}, memoryShareOf(figures, this.#root))),
      persistentShareOf(figures),
      h("div", { class: "buttons" }, actions),
    ];
  }

  #title({ prefix, children }) {
    if (children.length === 0) return h("span", { class: "leaf mono" }, name(prefix.bytes));
    const isOpen = this.#rows.has(prefix);
    const toggle = button(name(prefix.bytes), () => this.#setRows(prefix, isOpen ? 0 : firstRows), "quiet mono");
    toggle.ariaExpanded = `${isOpen}`;
    return toggle;
  }

  #links({ bytes }) {
    const query = new URLSearchParams({ match: name(prefixPattern(bytes)), db: this.#db });
    return [
      h("a", { href: `#keys?${query}`, "aria-label": `Browse ${name(bytes)}` }, "Browse"),
      h("a", { href: `#delete?${query}`, "aria-label": `Delete ${name(bytes)}` }, "Delete…"),
    ];
  }

  #setRows(prefix, rows) {
    const position = document.activeElement.closest("tr")?.sectionRowIndex;
    if (rows === 0) this.#rows.delete(prefix);
    else this.#rows.set(prefix, rows);
    this.show(this.#root);
    // The pressed button has been replaced.
    this.element.querySelector("tbody").rows[position]?.querySelector("button, a")?.focus();
  }
}
