// An icicle chart: a prefix is as wide as its share of the memory, and its children are below it.
import { fromArray, name, toArray } from "../lib/bytes.js";
import { h } from "../lib/dom.js";
import { colorOf, memoryOf, memoryShareOf } from "./figures.js";
import { total } from "./prefixes.js";

/** Deeper prefixes are in the tree. */
const maxRows = 3;

/** A narrower block has no room for a letter. This also bounds a row to 50 blocks. */
const minShare = 0.02;

export function chart(root) {
  const isWide = ({ bytes }) => bytes >= minShare * root.bytes;
  const block = (title, figures, parent, color, below) =>
    h(
      "div",
      { class: "block", style: { width: `${((100 * figures.bytes) / parent.bytes).toFixed(2)}%`, "--color": color } },
      h(
        "div",
        { class: "label", title: `${title} ${memoryOf(figures)}` },
        h("span", { class: "mono" }, title),
        h("span", {}, memoryOf(figures)),
      ),
      below,
    );
  const blocks = (parent, row, color) =>
    parent.children.filter(isWide).map((child, rank) => {
      const own = color ?? colorOf(rank);
      const below = row < maxRows && h("div", { class: "row" }, blocks(child, row + 1, own));
      // The block above has the start of the name.
      const end = fromArray(toArray(child.prefix.bytes).subarray(toArray(parent.prefix.bytes).length));
      return block(name(end), child, parent, own, below);
    });

  const rest = total([root.own, ...root.children.filter(child => !isWide(child))]);
  const shares = [
    ...root.children.filter(isWide).map(child => `${name(child.prefix.bytes)} ${memoryShareOf(child, root)}`),
    ...(rest.bytes > 0 ? [`other keys ${memoryShareOf(rest, root)}`] : []),
  ];
  return h(
    "div",
    { class: "icicle row", role: "img", "aria-label": `Memory by prefix: ${shares.join(", ")}` },
    blocks(root, 1),
    rest.bytes > 0 && block("other keys", rest, root, "var(--soft)"),
  );
}
