// The result of an analysis, also while it runs: totals, the chart, the tree and the largest keys.
import { types } from "../keys/types.js";
import { keyLink } from "../keys/view.js";
import { cluster } from "../lib/cluster.js";
import { empty, figure, h, panel, table, update } from "../lib/dom.js";
import { count, duration, size, whole } from "../lib/format.js";
import { chart } from "./chart.js";
import { marked, memoryOf, persistentShareOf } from "./figures.js";
import { PrefixTable } from "./tree.js";

/** The estimates of similar keys are within a few percent, so a larger gap has another cause. */
const leastExplainedShare = 0.9;

/** Covers the tables that even an empty node has. */
const overheadBytes = 1 << 20;

/** Returns an `element`, and `refresh()`, which shows the analysis as it is now. */
export function report(analysis) {
  const totals = h("dl", { class: "figures totals" });
  const [notes, picture, largest] = [h("div"), h("div"), h("div")];
  const prefixes = new PrefixTable(analysis.db);
  const element = h(
    "div",
    { class: "stack" },
    totals,
    panel("Memory by prefix", notes, picture, prefixes.element),
    panel("Largest keys", largest),
  );
  const refresh = () => {
    const root = analysis.tree.root.summary();
    element.hidden = root.keys === 0;
    update(totals, totalsOf(root, analysis));
    update(notes, notesOf(root, analysis));
    update(picture, root.bytes > 0 && chart(root));
    prefixes.show(root);
    update(largest, largestKeys(analysis));
  };
  refresh();
  return { element, refresh };
}

function totalsOf(root, { db, endedAtMs }) {
  const soFar = endedAtMs === undefined ? " so far" : "";
  return [
    figure(`Keys${soFar}`, whole(root.keys), `in database ${db}`),
    figure(`Memory${soFar}`, memoryOf(root), "of one copy, by MEMORY USAGE"),
    figure("Without expiry", persistentShareOf(root), marked(count(Math.round(root.persistent), "key"), root)),
  ];
}

function notesOf({ isEstimate, denied, bytes }, { measured, endedAtMs }) {
  const deniedKeys = marked(count(Math.round(denied), "key"), { isEstimate });
  return [
    isEstimate && empty(`Figures with ≈ are estimates from a sample of ${count(measured, "key")}.`),
    denied > 0 && empty(`Memory and expiry leave out ${deniedKeys} that you may not read.`),
    isEstimate && endedAtMs !== undefined && gapNote(bytes),
  ];
}

function gapNote(estimatedBytes) {
  const storedBytes = cluster.status.data.bytes;
  if (estimatedBytes + overheadBytes >= leastExplainedShare * storedBytes) return null;
  return empty(
    `This node stores ${size(storedBytes)} in all. Unless the rest is in other databases or in indexes, ` +
      "the sample has missed some large keys. Measure every key to find them.",
  );
}

function largestKeys({ largest, db, measured, listed }) {
  if (largest.length === 0) return empty("No key could be measured.");
  const rows = largest.map(({ key, type, bytes, ttlMs }) => [
    h("code", {}, keyLink(key, db)),
    types.get(type)?.title ?? "–",
    size(bytes),
    ttlMs === null ? "never" : duration(ttlMs / 1000),
  ]);
  return [
    measured < listed &&
      empty("These are the largest of the sample. Measure every key to be sure that none is larger."),
    table("Sizes of keys", ["Key", "Type", "#Memory", "#Expires in"], rows),
  ];
}
