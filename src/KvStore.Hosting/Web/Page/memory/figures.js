// The figures of a prefix as text. Whatever comes from a sample starts with "≈".
import { percent, size } from "../lib/format.js";

/** The number of --group colors in base.css. */
const colors = 6;

export const marked = (text, { isEstimate }) => (isEstimate ? `≈ ${text}` : text);

const ifReadable = (figures, text) => {
  if (figures.readable > 0) return marked(text, figures);
  return figures.denied > 0 ? "no access" : "–";
};

export const memoryOf = figures => ifReadable(figures, size(figures.bytes));

export const persistentShareOf = figures => ifReadable(figures, percent(figures.persistent / figures.readable));

/** A share is an estimate if the whole is one. */
export const memoryShareOf = (figures, root) =>
  figures.readable > 0 ? marked(percent(figures.bytes / root.bytes), root) : "–";

/** The color of a top-level prefix, by its rank, in both the chart and the tree. */
export const colorOf = rank => (rank < colors ? `var(--group-${rank})` : "var(--soft)");
