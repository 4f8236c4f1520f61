// The dialogs that change a key. Each resolves to a true value if it changed something. A place is {key, db}.
import { areEqual, fromName, name } from "../lib/bytes.js";
import { formDialog } from "../lib/dialog.js";
import { button, databaseInput, field, fill, h, select } from "../lib/dom.js";
import { valueEditor } from "./editor.js";
import { types } from "./types.js";
import { write } from "./write.js";

const units = [
  [1000, "seconds"],
  [60_000, "minutes"],
  [3_600_000, "hours"],
  [86_400_000, "days"],
];

const textInput = (value = "") => h("input", { class: "mono", value, autocapitalize: "off", spellcheck: "false" });

/** Resolves to the place of the new key. */
export async function createKey(database) {
  const key = Object.assign(textInput(), { required: true });
  const kind = select(
    [...types].filter(([, type]) => !type.isMadeByCommand).map(([value, { title }]) => [value, title]),
  );
  const db = databaseInput(database);
  const inputs = h("div");
  let row;
  kind.onchange = () => fill(inputs, (row = rowEditor(types.get(kind.value))).element);
  kind.onchange();

  const place = () => ({ key: fromName(key.value), db: db.value });
  const isDone = await formDialog({
    title: "New key",
    body: [field("Name", key), h("div", { class: "buttons" }, field("Type", kind), field("Database", db)), inputs],
    verb: "Create",
    action: () => write(place(), types.get(kind.value).add(row.read()), [[["EXISTS"], 0, "This key already exists."]]),
  });
  return isDone && place();
}

export function addMember(place, type) {
  const editor = rowEditor(type);
  const action = () => {
    const row = editor.read();
    return write(place, type.add(row), [absent(type, row)]);
  };
  return formDialog({ title: `Add ${type.noun}`, body: editor.element, verb: "Add", action });
}

export function changeMember(place, type, old) {
  const editor = rowEditor(type, old);
  const action = () => {
    const row = editor.read();
    return write(place, type.change(old, row), [type.guard(old), !areEqual(old[0], row[0]) && absent(type, row)]);
  };
  return formDialog({ title: `Edit ${type.noun}`, body: editor.element, verb: "Save", action });
}

/** Shows a member that cannot be changed, with all of its values. */
export function copyMember(place, type, [id, fields]) {
  const editor = rowEditor(type, fields.flat());
  return formDialog({
    title: `Entry ${id}`,
    body: [
      h("p", { class: "soft" }, "A stream's entries cannot be changed, but you can add an edited copy."),
      editor.element,
    ],
    verb: "Add as a new entry",
    action: () => write(place, type.add(editor.read())),
  });
}

export const removeMember = (place, type, row) =>
  formDialog({
    title: `Remove this ${type.noun}?`,
    body: h("p", { class: "mono" }, type.cells(row).join("  ").slice(0, 500)),
    verb: "Remove",
    isDangerous: true,
    action: () => write(place, type.remove(row), [type.guard?.(row)]),
  });

export const deleteKey = place =>
  formDialog({
    title: "Delete this key?",
    body: h("p", { class: "mono" }, name(place.key).slice(0, 500)),
    verb: "Delete",
    isDangerous: true,
    action: () => write(place, [["DEL"]]),
  });

export function changeExpiry(place, ttlMs) {
  const amount = h("input", { type: "number", min: 1, step: 1, value: ttlMs && Math.ceil(Number(ttlMs) / 1000) });
  const unit = select(units);
  const action = async () => {
    if (amount.value === "") await write(place, [["PERSIST"]]);
    else if ((await write(place, [["PEXPIRE", amount.value * unit.value]])) === 0)
      throw new Error("The key no longer exists.");
  };
  const body = [
    h("div", { class: "buttons" }, field("Expires in", amount), field("Unit", unit)),
    h("p", { class: "soft" }, "Leave it empty to keep the key for ever."),
  ];
  return formDialog({ title: "Expiry", body, verb: "Save", action });
}

function absent(type, row) {
  return type.absent && [...type.absent(row), `This ${type.noun} already exists.`];
}

// The inputs of one row; those of a repeatable type come several times.
function rowEditor(type, row = []) {
  const controls = [];
  const list = h("div", { class: "stack" });
  const addInputs = () => {
    for (const input of type.inputs) {
      controls.push(control(input, row[controls.length]));
      list.append(controls.at(-1).element);
    }
  };
  do addInputs();
  while (type.isRepeatable && controls.length < row.length);
  const more = type.isRepeatable && h("div", {}, button("Another field", addInputs, "quiet"));
  return { element: h("div", { class: "stack" }, list, more), read: () => controls.map(({ read }) => read()) };
}

function control({ label, isLong, check }, value) {
  if (isLong) return valueEditor(label, value);
  const input = textInput(value === undefined ? "" : name(value));
  const read = () => {
    check?.(input.value);
    return fromName(input.value);
  };
  return { element: field(label, input), read };
}
