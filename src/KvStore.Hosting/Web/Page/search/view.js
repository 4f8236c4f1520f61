// The search page: the indexes, and the query form and schema of the selected one.
import { cluster } from "../lib/cluster.js";
import { empty, field, fill, h, panel, problem, update } from "../lib/dom.js";
import { whole } from "../lib/format.js";
import { indexTable, isIndexing, listIndexes, maxShown, noIndexes, readIndexes, schema } from "./indexes.js";
import { queryPanel } from "./query.js";

export function searchView(parameters, signal) {
  const list = h("div", {}, empty("Loading"));
  const query = h("div");
  const fields = h("div");
  const filter = h("input", { type: "search", onchange: () => reload() });
  const finder = h("div", { hidden: true }, field("Name contains", filter));
  let selected = parameters.get("index");
  let isOutdated = true;

  const show = (indexes, total) => {
    selected ??= indexes.find(({ info }) => info)?.title;
    const index = indexes.find(({ title, info }) => title === selected && info);
    const more = indexes.length < total && empty(`${indexes.length} of ${whole(total)} indexes`);
    finder.hidden &&= !more;
    update(list, total === 0 ? noIndexes() : panel("Indexes", indexTable(indexes, selected), more));
    update(fields, index && panel("Schema", schema(index.info)));
    if (!index) fill(query, indexes.length > 0 && empty("Select an index to search it."));
    else if (!query.querySelector("form")) fill(query, queryPanel(index, parameters, { onSearch: reload, signal }));
  };
  const reload = async () => {
    isOutdated = false;
    try {
      const all = await listIndexes(signal);
      const first = new Set(all.filter(({ title }) => title.includes(filter.value)).slice(0, maxShown));
      const shown = all.filter(index => first.has(index) || index.title === selected);
      const indexes = await readIndexes(shown, signal);
      isOutdated = indexes.some(isIndexing);
      if (!signal.aborted) show(indexes, all.length);
    } catch (error) {
      fill(list, panel("Indexes", problem(error)));
    }
  };

  // FT.INFO asks every group, so it is polled only while there is progress to show.
  cluster.watch(() => isOutdated && reload(), signal);
  return h("div", { class: "stack" }, finder, list, query, fields);
}
