// Deletes the keys that match a pattern: a count first, then a typed confirmation of exactly what was counted.
// A link to this view only ever counts.
import { typeSelect, types } from "../keys/types.js";
import { keyLink } from "../keys/view.js";
import { fromName, name } from "../lib/bytes.js";
import { databaseInput, empty, field, fill, form, h, panel, problem, submit } from "../lib/dom.js";
import { count, whole } from "../lib/format.js";
import { stoppableProgress } from "../lib/progress.js";
import { forgetAnalysis } from "../memory/view.js";
import { markMoment, undoOutlook, undoPanel } from "./undo.js";
import { countKeys, deleteKeys } from "./walks.js";

/** A deletion that was stopped and repeated has several moments. More than these would only confuse. */
const maxUndoPanels = 10;

export function deletionView(parameters, signal) {
  const match = h("input", {
    class: "mono",
    required: true,
    value: parameters.get("match"),
    placeholder: "session:*",
    autocapitalize: "off",
    spellcheck: "false",
  });
  const type = typeSelect(parameters.get("type"));
  const db = databaseInput(parameters.get("db"));
  const [step, undo] = [h("div", { class: "step", tabindex: -1 }), h("div", { class: "stack" })];
  let counting;

  const selected = () => ({ match: fromName(match.value), type: type.value, db: Number(db.value) });
  const remember = (selection, more) => {
    const query = new URLSearchParams({ ...selection, match: name(selection.match), ...more });
    history.replaceState(null, "", `#delete?${query}`);
  };
  const discard = () => {
    counting?.stop();
    counting = undefined;
    fill(step);
  };
  const preview = async selection => {
    discard();
    const progress = (counting = stoppableProgress(signal));
    fill(step, progress.element);
    const plan = await planOf(selection, progress, remove);
    if (counting === progress) fill(step, plan);
  };
  const remove = async (selection, expected, isUndoable) => {
    const progress = stoppableProgress(signal);
    const onMoment = moment => {
      if (!isUndoable) return;
      // The address keeps the moment, in case the page is left or reloaded.
      remember(selection, { moment });
      fill(undo, [undoPanel(selection, moment), ...undo.children].slice(0, maxUndoPanels));
    };
    forgetAnalysis();
    for (const control of controls.elements) control.disabled = true;
    fill(step, progress.element).focus();
    fill(step, await carryOut(selection, expected, progress, onMoment)).focus();
    for (const control of controls.elements) control.disabled = false;
  };
  const onSubmit = () => {
    const selection = selected();
    remember(selection);
    preview(selection);
  };

  const controls = form(onSubmit, field("Pattern", match), field("Type", type), field("Database", db), submit("Count"));
  controls.className = "search";
  controls.oninput = discard;
  const openLink = async () => {
    if (parameters.has("moment")) fill(undo, undoPanel(selected(), parameters.get("moment")));
    await preview(selected());
  };
  if (match.value !== "") openLink().catch(error => fill(step, problem(error)));
  return h("div", { class: "stack" }, panel("Delete by pattern", controls, step), undo);
}

async function planOf(selection, progress, remove) {
  try {
    const { keys, examples } = await countKeys(selection, progress);
    if (keys === 0) return h("p", { role: "status" }, "No keys match.");
    const outlook = await undoOutlook(progress.signal);
    progress.signal.throwIfAborted();
    const kind = selection.type && ` of type ${types.get(selection.type).title}`;
    const matching = `${count(keys, "key")}${kind} in database ${selection.db} ${keys === 1 ? "matches" : "match"} `;
    const example = key => h("li", {}, h("code", {}, keyLink(key, selection.db)));
    return [
      h("p", { role: "status" }, h("strong", {}, matching, h("code", {}, name(selection.match)))),
      examples.length < keys && empty("For example:"),
      h("ul", { class: "examples", "aria-label": "Examples" }, examples.map(example)),
      empty("Matching keys that are written meanwhile may be deleted too. Keys that you may not write are kept."),
      h("p", { class: !outlook.isPossible && "bad" }, outlook.text),
      confirmation(keys, () => remove(selection, keys, outlook.isPossible)),
    ];
  } catch (error) {
    return progress.signal.aborted ? h("p", { role: "status" }, "Stopped counting.") : problem(error);
  }
}

// Typing the number makes the user read it, and neither a double click nor Enter can confirm by itself.
function confirmation(keys, remove) {
  const typed = h("input", { inputmode: "numeric", autocomplete: "off", size: 12 });
  const confirm = async () => {
    if (typed.value.replace(/[,\s]/g, "") !== `${keys}`)
      throw new Error(`Nothing was deleted. Type ${whole(keys)} to confirm.`);
    await remove();
  };
  return form(
    confirm,
    field("Type the number of keys to confirm", typed),
    submit(`Delete ${count(keys, "key")}`, "danger"),
  );
}

async function carryOut(selection, expected, progress, onMoment) {
  try {
    const moment = await markMoment(progress.signal);
    progress.signal.throwIfAborted();
    onMoment(moment);
  } catch (error) {
    return [h("p", { role: "status" }, "Nothing was deleted."), !progress.signal.aborted && problem(error)];
  }
  const { deleted, denied, isComplete, isUncertain, error } = await deleteKeys(selection, expected, progress);
  const keys = `${isUncertain ? "at least " : ""}${count(deleted, "key")}`;
  const sentences = [
    isComplete ? `Deleted ${keys}.` : `Stopped after deleting ${keys}. Count again to go on.`,
    denied > 0 && ` Kept ${count(denied, "key")} that you may not write.`,
  ];
  return [h("p", { role: "status" }, sentences), error && problem(error)];
}
