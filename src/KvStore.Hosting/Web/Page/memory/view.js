// Shows where the memory of a database goes. The analysis runs in the browser, and stops when the view is left.
import { fromName } from "../lib/bytes.js";
import { databaseInput, field, fill, form, h, problem, select, submit } from "../lib/dom.js";
import { count, moment, whole } from "../lib/format.js";
import { stoppableProgress } from "../lib/progress.js";
import { Analysis } from "./analysis.js";
import { report } from "./report.js";

/** Summing up a full tree takes several milliseconds, and figures that change faster cannot be read. */
const refreshMs = 500;

const modes = [
  ["sample", "a sample"],
  ["all", "every key"],
];

/** The last complete analysis and its query, so that going back from a key does not cost another walk. */
let last;

export function forgetAnalysis() {
  last = undefined;
}

export function memoryView(parameters, signal) {
  const db = databaseInput(parameters.get("db"));
  const separator = h("input", { class: "mono", size: 4, required: true, value: parameters.get("separator") || ":" });
  const measure = select(modes, parameters.get("measure"));
  const [activity, result] = [h("div"), h("div")];
  const status = h("p", { class: "soft", role: "status" });
  const query = () => `${new URLSearchParams({ db: db.value, separator: separator.value, measure: measure.value })}`;
  let current;

  const analyze = async () => {
    const options = { db: Number(db.value), separator: fromName(separator.value) || ":" };
    const analysis = new Analysis({ ...options, measuresAll: measure.value === "all" });
    const [asked, progress, { element, refresh }] = [query(), stoppableProgress(signal), report(analysis)];
    current?.stop();
    current = progress;
    history.replaceState(null, "", `#memory?${asked}`);
    fill(status);
    fill(activity, progress.element);
    fill(result, element);
    const failure = await run(analysis, progress, refresh);
    if (current !== progress) return;
    if (analysis.endedAtMs !== undefined) last = { query: asked, analysis };
    refresh();
    fill(activity, failure && problem(failure));
    fill(status, outcomeOf(analysis));
  };
  // It is not awaited, so that the form can start another analysis meanwhile.
  const start = () => void analyze().catch(error => fill(activity, problem(error)));

  if (last?.query === `${parameters}`) {
    fill(result, report(last.analysis).element);
    fill(status, outcomeOf(last.analysis));
  } else start();
  db.onchange = measure.onchange = start;
  const controls = form(
    start,
    field("Database", db),
    field("Separator", separator),
    field("Measure", measure),
    submit("Analyze"),
  );
  return h("div", { class: "stack" }, h("div", { class: "panel analysis" }, controls, activity, status), result);
}

/** Returns the error that ended the analysis, if the user did not. */
async function run(analysis, progress, refresh) {
  let refreshedAtMs = -Infinity;
  const onProgress = () => {
    progress.report(`Read ${portionOf(analysis)}`, analysis.listed, analysis.expected);
    if (performance.now() - refreshedAtMs < refreshMs) return;
    refresh();
    refreshedAtMs = performance.now();
  };
  try {
    await analysis.run(onProgress, progress.signal);
  } catch (error) {
    if (!progress.signal.aborted) return error;
  }
}

const portionOf = ({ listed, expected }) =>
  expected === undefined ? count(listed, "key") : `${whole(listed)} of about ${count(expected, "key")}`;

function outcomeOf(analysis) {
  const { listed, measured, endedAtMs } = analysis;
  if (endedAtMs === undefined) return `Stopped after ${portionOf(analysis)}. The figures cover only those.`;
  if (listed === 0) return "This database has no keys.";
  const sample = measured < listed ? whole(measured) : "all";
  return `Counted ${count(listed, "key")} and measured ${sample}, as of ${moment(endedAtMs)}.`;
}
