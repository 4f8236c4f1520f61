// The key browser: a search, a page of keys, and the selected key.
import { call } from "../lib/api.js";
import { fromName, name } from "../lib/bytes.js";
import { button, databaseInput, empty, field, fill, form, h, problem, submit } from "../lib/dom.js";
import { count, duration } from "../lib/format.js";
import { createKey } from "./edits.js";
import { keyPanel } from "./key.js";
import { Pager } from "./pager.js";
import { typeSelect, types } from "./types.js";

const pageSize = 50;

/** A link that opens a key. */
export const keyLink = (key, db = 0) =>
  h("a", { href: `#keys?${new URLSearchParams({ key: name(key), db })}` }, name(key).slice(0, 300));

export function keysView(parameters, signal) {
  const match = h("input", {
    type: "search",
    class: "mono",
    value: parameters.get("match"),
    placeholder: "user:*",
    autocapitalize: "off",
  });
  const type = typeSelect(parameters.get("type"));
  const db = databaseInput(parameters.get("db"));
  const list = h("section", { class: "panel", "aria-label": "Keys" });
  const detail = h("section", { class: "panel", "aria-label": "Selected key" });
  let pager;

  const close = () => {
    fill(detail, empty("Select a key to view and edit it."));
    list.querySelector("[aria-current]")?.focus();
  };
  const open = (key, database) => {
    const onChanged = () => pager.reload();
    fill(detail, keyPanel({ key, db: database }, { onChanged, onClosed: close }));
  };
  const search = async () => {
    const query = { match: fromName(match.value), type: type.value, db: db.value };
    history.replaceState(null, "", `#keys?${new URLSearchParams({ ...query, match: match.value })}`);
    pager?.stop();
    pager = new Pager(
      (cursor, stopped) => findKeys(query, cursor, AbortSignal.any([signal, stopped])),
      (page, buttons) =>
        fill(
          list,
          keyList(page, key => open(key, query.db)),
          buttons,
        ),
      error => fill(list, problem(error)),
    );
    fill(list, empty("Searching"));
    close();
    pager.reload();
  };
  const create = async () => {
    const created = await createKey(db.value);
    if (created) {
      pager.reload();
      open(created.key, created.db);
    }
  };
  const openDeletion = () =>
    (location.hash = `#delete?${new URLSearchParams({ match: match.value, type: type.value, db: db.value })}`);

  type.onchange = db.onchange = search;
  search();
  if (parameters.has("key")) open(fromName(parameters.get("key")), db.value);
  const controls = form(
    search,
    field("Pattern", match),
    field("Type", type),
    field("Database", db),
    submit("Search"),
    button("New key", create),
    button("Delete by pattern…", openDeletion),
  );
  controls.className = "panel search";
  return h("div", { class: "stack" }, controls, h("div", { class: "browser" }, list, detail));
}

// A page of a scan may be empty although more keys follow.
async function findKeys(query, cursor, signal) {
  let page = { keys: [], cursor };
  do page = await call("/keys", { query: { ...query, cursor: page.cursor, count: pageSize }, signal });
  while (page.keys.length === 0 && page.cursor !== null);
  return page;
}

function keyList({ keys, cursor }, open) {
  const order = new Intl.Collator(undefined, { numeric: true });
  const lines = keys.map(line => ({ ...line, text: name(line.key) })).sort((a, b) => order.compare(a.text, b.text));
  const choose =
    key =>
    ({ currentTarget }) => {
      currentTarget.closest("ul").querySelector("[aria-current]")?.removeAttribute("aria-current");
      currentTarget.ariaCurrent = "true";
      open(key);
    };
  return [
    h("h2", {}, lines.length === 0 ? "No keys match" : `${count(lines.length, "key")} on this page`),
    cursor !== null && keys.length < pageSize && empty("More keys may match. Next continues the search."),
    h(
      "ul",
      { class: "key-list" },
      lines.map(({ key, text, type, ttlMs }) =>
        h(
          "li",
          {},
          h(
            "button",
            { type: "button", onclick: choose(key) },
            h("span", { class: "mono" }, text.slice(0, 300)),
            ttlMs !== null && h("span", { class: "soft" }, duration(Number(ttlMs) / 1000)),
            h("span", { class: "badge" }, types.get(type)?.title ?? "no access"),
          ),
        ),
      ),
    ),
  ];
}
