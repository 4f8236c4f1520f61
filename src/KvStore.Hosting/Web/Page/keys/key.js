// One key: its expiry, its value or a page of its members, and its versions.
import { call } from "../lib/api.js";
import { name, toArray } from "../lib/bytes.js";
import { button, empty, fill, form, h, problem, save, submit, table } from "../lib/dom.js";
import { count, duration, size } from "../lib/format.js";
import { contents, lookUpForm } from "./contents.js";
import { valueEditor } from "./editor.js";
import { addMember, changeExpiry, changeMember, copyMember, deleteKey, removeMember } from "./edits.js";
import { consumerGroups } from "./groups.js";
import { Pager } from "./pager.js";
import { seriesPlot } from "./plot.js";
import { types } from "./types.js";
import { versions } from "./versions.js";
import { write } from "./write.js";

const pageSize = 50;

/** A text area with more than this takes seconds to lay out. */
const maxEditedBytes = 512 * 1024;

/** `onChanged` is called after each write, and `onClosed` when the key is to be hidden. */
export function keyPanel(place, { onChanged, onClosed }) {
  const title = h("h2", { tabindex: -1 }, name(place.key).slice(0, 1000));
  const badge = h("span", { class: "badge accent" });
  const body = h("div", { class: "stack" }, empty("Loading"));
  const notice = h("span", { class: "good", role: "status" });
  let order = "newest";

  const afterEdit = async (edit, text = "Saved.") => {
    fill(notice);
    if (!(await edit)) return;
    onChanged();
    await pager.reload();
    fill(notice, text);
    title.focus();
  };
  const remove = async () => {
    if (await deleteKey(place)) {
      onChanged();
      onClosed();
    }
  };
  const read = async (start, signal) => {
    const query = { name: place.key, db: place.db, cursor: start, count: pageSize, order };
    return { start, ...(await call("/key", { query, signal })) };
  };
  const reorder = async wanted => {
    order = wanted;
    await pager.restart();
    body.querySelector(".order [aria-pressed=true]")?.focus();
  };
  const show = (page, buttons) => {
    const type = types.get(page.type);
    fill(badge, type.title);
    fill(
      body,
      facts(place, page, type, afterEdit),
      page.points?.length > 0 && seriesPlot(page),
      page.contents && contents(page.contents, type),
      type.lookUp && lookUpForm(place, type.lookUp),
      page.type === "stream" && [consumerGroups(place), entriesTitle(order, reorder)],
      (type.rows ? members : valueForm)(place, page, type, afterEdit),
      buttons,
      versions(place),
    );
  };
  const fail = error =>
    error.code === "NOTFOUND"
      ? fill(body, empty("This key does not exist any more."), versions(place))
      : fill(body, problem(error));
  const pager = new Pager(read, show, fail);
  pager.reload();

  // On a phone the key replaces the list, which had the focus.
  queueMicrotask(() => title.focus());
  const reload = button("Reload", () => afterEdit(true, ""));
  return h(
    "div",
    { class: "key stack" },
    button("‹ All keys", onClosed, "quiet back"),
    h(
      "div",
      { class: "title" },
      title,
      notice,
      badge,
      h("div", { class: "buttons" }, reload, button("Delete", remove)),
    ),
    body,
  );
}

function facts(place, { length, ttlMs }, type, afterEdit) {
  const expiry = ttlMs === null ? "never expires" : `expires in ${duration(Number(ttlMs) / 1000)}`;
  const amount = type.noun ? count(length, type.noun, type.plural) : size(length);
  return h(
    "div",
    { class: "buttons facts" },
    h("span", { class: "soft" }, type.isUncounted ? expiry : `${amount}, ${expiry}`),
    button("Change expiry", () => afterEdit(changeExpiry(place, ttlMs)), "quiet"),
    type.noun && type.add && button(`Add ${type.noun}`, () => afterEdit(addMember(place, type)), "quiet"),
  );
}

function entriesTitle(order, reorder) {
  const choice = (value, text) =>
    Object.assign(
      button(text, () => reorder(value), "quiet"),
      { ariaPressed: `${value === order}` },
    );
  const choices = h("div", { class: "buttons" }, choice("newest", "Newest first"), choice("oldest", "Oldest first"));
  return h("div", { class: "buttons spread order" }, h("h3", {}, "Entries"), choices);
}

function valueForm(place, { value, length }, type, afterEdit) {
  const download = button("Download", () => save(new Blob([toArray(value)]), "value.bin"));
  if (length > maxEditedBytes)
    return h("div", {}, empty(`Values above ${size(maxEditedBytes)} are not shown here.`), value !== null && download);
  const editor = valueEditor("Value", value, 12);
  const store = () => afterEdit(write(place, type.change([value], [editor.read()]), [type.guard([value])]));
  return form(store, editor.element, submit("Save"), download);
}

function members(place, { value, start }, type, afterEdit) {
  if (!type.remove) return table("Properties", type.columns, type.rows(value).map(type.cells));
  const [verb, open] = type.change ? ["Edit", changeMember] : ["View", copyMember];
  const rows = type.rows(value, start).map(row => {
    const cells = type.cells(row);
    const action = (text, edit, done) =>
      button(text, () => afterEdit(edit(place, type, row), done), "quiet", `${text} ${cells[0].slice(0, 100)}`);
    const actions = h("div", { class: "buttons" }, action(verb, open), action("Remove", removeMember, "Removed."));
    return [...cells.map(text => h("code", {}, text.slice(0, 1000))), actions];
  });
  return table("Members", [...type.columns, ""], rows);
}
