// The search page: the indexes, and the query form and schema of the selected one.
import { cluster } from "../lib/cluster.js";
import { empty, fill, h, panel, problem, update } from "../lib/dom.js";
import { indexTable, isIndexing, noIndexes, readIndexes, schema } from "./indexes.js";
import { queryPanel } from "./query.js";

export function searchView(parameters, signal) {
  const list = h("div", {}, empty("Loading"));
  const query = h("div");
  const fields = h("div");
  let selected = parameters.get("index");
  let isOutdated = true;

  const show = indexes => {
    selected ??= indexes.find(({ info }) => info)?.title;
    const index = indexes.find(({ title, info }) => title === selected && info);
    update(list, indexes.length === 0 ? noIndexes() : panel("Indexes", indexTable(indexes, selected)));
    update(fields, index && panel("Schema", schema(index.info)));
    if (!index) fill(query, indexes.length > 0 && empty("Select an index to search it."));
    else if (!query.querySelector("form")) fill(query, queryPanel(index, parameters, { onSearch: reload, signal }));
  };
  const reload = async () => {
    isOutdated = false;
    try {
      const indexes = await readIndexes(signal);
      isOutdated = indexes.some(isIndexing);
      if (!signal.aborted) show(indexes);
    } catch (error) {
      fill(list, panel("Indexes", problem(error)));
    }
  };

  // FT.INFO asks every group, so it is polled only while there is progress to show.
  cluster.watch(() => isOutdated && reload(), signal);
  return h("div", { class: "stack" }, list, query, fields);
}
