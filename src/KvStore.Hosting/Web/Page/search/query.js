// The query form of one index, and a page of its hits.
import { ask } from "../lib/api.js";
import { fromName, name, preview } from "../lib/bytes.js";
import { field, fill, form, h, problem, select, submit, table } from "../lib/dom.js";
import { count } from "../lib/format.js";
import { Pager } from "../keys/pager.js";
import { keyLink } from "../keys/view.js";

const pageSize = 20;
const directions = [
  ["ASC", "ascending"],
  ["DESC", "descending"],
];
const examples = { TEXT: "word", TAG: "{tag}", NUMERIC: "[0 100]", GEO: "[13.4 52.5 10 km]" };

/** `onSearch` is called whenever the user sends the form. */
export function queryPanel({ id, title, info }, parameters, { onSearch, signal }) {
  // A vector is too long for a cell. The key's page shows it.
  const fields = info.attributes.filter(({ type }) => type !== "VECTOR");
  const columns = fields.map(({ attribute }) => name(attribute));
  // Values are returned under their column's number, because a name may be any bytes.
  const returned = fields.flatMap(({ attribute }, i) => [attribute, "AS", i]);
  const placeholder = fields
    .slice(0, 3)
    .map(({ type }, i) => `@${columns[i]}:${examples[type]}`)
    .join(" ");
  const text = h("input", {
    type: "search",
    class: "mono",
    value: parameters.get("query"),
    placeholder,
    autocapitalize: "off",
  });
  const sort = select([["", "relevance"], ...columns], parameters.get("sort"));
  const direction = select(directions, parameters.get("direction"));
  const total = h("p", { class: "soft", role: "status" });
  const hits = h("div", { class: "stack" });
  let pager;

  const show = (status, ...children) => {
    fill(total, status);
    fill(hits, children);
  };
  const search = () => {
    const chosen = { index: title, query: text.value, sort: sort.value, direction: direction.value };
    history.replaceState(null, "", `#search?${new URLSearchParams(chosen)}`);
    direction.disabled = !sort.value;
    const order = sort.value ? ["SORTBY", fromName(sort.value), direction.value] : [];
    const command = [
      "FT.SEARCH",
      id,
      text.value.trim() || "*",
      "RETURN",
      returned.length,
      ...returned,
      ...order,
      "DIALECT",
      2,
    ];
    pager?.stop();
    pager = new Pager(
      (offset, stopped) => findHits(command, offset ?? 0, AbortSignal.any([signal, stopped])),
      (page, buttons) => show(count(page.total, "hit"), page.hits.length > 0 && hitTable(page.hits, columns), buttons),
      error => show("", problem(error)),
    );
    show("Searching");
    pager.reload();
  };

  sort.onchange = direction.onchange = search;
  search();
  const controls = form(
    search,
    field("Query", text),
    field("Sort by", sort),
    field("Order", direction),
    submit("Search"),
  );
  controls.className = "search";
  controls.addEventListener("submit", onSearch);
  return h("section", { class: "panel", "aria-label": "Query" }, h("h2", {}, `Search ${title}`), controls, total, hits);
}

async function findHits(command, offset, signal) {
  const { total_results: total, results } = await ask([...command, "LIMIT", offset, pageSize], { signal });
  return { total, hits: results, cursor: offset + pageSize < total ? offset + pageSize : null };
}

function hitTable(hits, columns) {
  const rows = hits.map(({ id, extra_attributes: values = {} }) => [
    h("code", {}, keyLink(id)),
    ...columns.map((_, i) => h("code", {}, values[i] !== undefined && preview(values[i] ?? "null"))),
  ]);
  return table("Hits", ["Key", ...columns.map(column => `@${column}`)], rows);
}
