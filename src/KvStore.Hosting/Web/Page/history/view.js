// Shows the times that can be restored, and the flushes among them.
import { call } from "../lib/api.js";
import { cluster } from "../lib/cluster.js";
import { button, empty, fill, h, panel, problem, table } from "../lib/dom.js";
import { restorePanel } from "./restore.js";

export function historyView(parameters, signal) {
  const view = h("div", { class: "stack" }, panel("History", empty("Reading the history")));
  call("/timeline", { signal }).then(
    timeline => fill(view, panels(timeline, parameters, signal)),
    error => fill(view, panel("History", problem(error))),
  );
  return view;
}

function panels({ spans, flushes, warnings }, parameters, signal) {
  const shortened = cluster.warnings.filter(({ check }) => check === "history").map(({ text }) => text);
  const notes = [...shortened, ...warnings].map(empty);
  if (spans.length === 0)
    return panel("History", empty("Nothing can be restored. History needs durable nodes; see kv.history."), notes);
  const restore = restorePanel(signal);
  // A deletion by pattern links here. A form can be submitted only once it is in the page.
  if (parameters.has("until"))
    queueMicrotask(() => restore.preview(parameters.get("until"), parameters.get("db"), parameters.get("match")));
  const undo = ({ at, db, restorable }) =>
    restorable ? button("Undo", () => restore.preview(at, db), "quiet", `Undo the flush at ${at}`) : "not restorable";
  return [
    panel(
      "History",
      table(
        "Restorable times",
        ["From", "To"],
        spans.map(({ from, to }) => [from, to]),
      ),
      notes,
    ),
    restore.element,
    panel(
      "Flushes",
      flushes.length === 0
        ? empty("There was no flush in this time.")
        : table(
            "Times of flushes",
            ["Time", "Database", ""],
            flushes.toReversed().map(flush => [flush.at, `${flush.db ?? "all"}`, undo(flush)]),
          ),
    ),
  ];
}
