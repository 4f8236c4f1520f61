// Restores to a moment: a preview first, then a confirmation of exactly what was previewed.
import { jsonLines, send } from "../lib/api.js";
import { operationDialog } from "../lib/dialog.js";
import { button, empty, field, fill, form, h, panel, select, setText, submit, table } from "../lib/dom.js";
import { count, whole } from "../lib/format.js";

const modes = [
  ["missing", "Bring back deleted keys"],
  ["merge", "Also overwrite changed keys"],
  ["replace", "Also delete new keys"],
];

/** Returns the panel's `element`, and `preview(time, db, pattern)`, which fills these in and submits them. */
export function restorePanel(signal) {
  const until = h("input", { type: "text", required: true, size: 26, placeholder: "10 minutes ago" });
  const match = h("input", { type: "text", placeholder: "*" });
  const database = h("input", { type: "number", min: 0, max: 1023, placeholder: "all" });
  const mode = select(modes, "missing");
  const outcome = h("div", { class: "stack" });
  const clear = () => fill(outcome);
  const inputs = form(
    async () => {
      const db = database.value === "" ? undefined : Number(database.value);
      const request = { until: until.value, match: match.value || undefined, db, mode: mode.value };
      const text = empty("Starting");
      fill(outcome, h("progress", { "aria-label": "Progress" }), text);
      const report = activity => setText(text, activity);
      const plan = await run({ ...request, dryRun: true }, { report, signal }).finally(clear);
      // A relative time would have moved on by the confirmation.
      fill(outcome, planView({ ...request, until: plan.moment }, plan, clear));
    },
    h(
      "div",
      { class: "buttons toolbar", oninput: clear },
      field("Time", until),
      field("Keys", match),
      field("Only database", database),
      field("Mode", mode),
      submit("Preview"),
    ),
  );
  return {
    element: panel("Restore to a moment", h("div", { class: "stack" }, inputs, outcome)),
    preview(time, db, pattern) {
      match.value = pattern ?? "";
      database.value = db ?? "";
      until.value = time;
      until.focus();
      inputs.requestSubmit();
    },
  };
}

function planView(request, plan, onStart) {
  const row = (name, keys, fate) => [name, whole(keys.count), fate, keys.examples.join(", ")];
  return [
    table(
      "Preview",
      ["Since then", "#Keys", "Will be", "Examples"],
      [
        row("Deleted", plan.missing, "restored"),
        row("Changed", plan.changed, request.mode === "missing" ? "kept" : "overwritten"),
        row("Created", plan.created, request.mode === "replace" ? "deleted" : "kept"),
      ],
    ),
    empty(
      `${count(plan.unchanged, "key")} unchanged since ${plan.moment}, and ${whole(plan.expired)} expired. ` +
        `Libraries, indexes and aliases that differ: ${whole(plan.definitions)}.`,
    ),
    empty(`Read from the history of ${plan.sources.join(", ")}.`),
    ...plan.warnings.map(warning => empty(`Warning: ${warning}`)),
    h(
      "div",
      { class: "buttons" },
      button("Restore", () => confirmRestore(request, plan, onStart), "danger"),
    ),
  ];
}

function confirmRestore(request, plan, onStart) {
  return operationDialog({
    title: `Restore to ${plan.moment}`,
    body: h(
      "p",
      {},
      `As of the preview, this writes ${count(plan.restored, "key")} and deletes ${whole(plan.deleted)}. ` +
        "It goes on if you close the page.",
    ),
    verb: "Restore",
    isDangerous: true,
    async run(progress) {
      onStart();
      const { restored, deleted, skipped, warnings } = await run({ ...request, dryRun: false }, progress);
      const kept = `Skipped ${count(skipped.count, "key")} that clients wrote meanwhile, such as ${skipped.examples[0]}.`;
      return [
        `Restored ${count(restored, "key")}, and deleted ${whole(deleted)}.`,
        ...(skipped.count > 0 ? [kept] : []),
        ...warnings.filter(warning => !plan.warnings.includes(warning)).map(warning => `Warning: ${warning}`),
      ].join(" ");
    },
  });
}

async function run(json, { report, signal }) {
  for await (const { progress, result, error } of jsonLines(await send("/restore", { json, signal }))) {
    if (error) throw new Error(error);
    if (result) return result;
    report(progress);
  }
  throw new Error("The connection broke off. A new preview shows what is left to do.");
}
