// The list of indexes, and the schema of one.
import { ask, pipeline, plain } from "../lib/api.js";
import { name, preview, quoted } from "../lib/bytes.js";
import { empty, h, panel, state, table } from "../lib/dom.js";
import { size, whole } from "../lib/format.js";
import { keyLink } from "../keys/view.js";

/** Each shown index costs an FT.INFO, which asks every group. */
export const maxShown = 100;

const example = `FT.CREATE products PREFIX 1 product: SCHEMA name TEXT price NUMERIC
HSET product:1 name "Red running shoes" price 80`;

/** Returns each index's `id` and shown `title`. */
export async function listIndexes(signal) {
  const ids = await ask(["FT._LIST"], { signal });
  return ids.map(id => ({ id, title: name(id) })).sort((a, b) => a.title.localeCompare(b.title));
}

/** Adds each index's FT.INFO as `info`, or else the `error` of that. */
export async function readIndexes(indexes, signal) {
  const commands = indexes.map(({ id }) => ["FT.INFO", id]);
  const replies = commands.length > 0 ? await pipeline(commands, { signal }) : [];
  return replies.map((reply, i) => ({ ...indexes[i], ...(reply.error ? reply : { info: plain(reply) }) }));
}

export const isIndexing = ({ info }) => Number(info?.indexing) === 1;

export const noIndexes = () =>
  panel(
    "No indexes yet",
    h("p", {}, "An index finds hashes or JSON documents by their words, tags, numbers, places or vectors."),
    h("p", {}, "To try one, enter these lines in the ", h("a", { href: "#commands" }, "command line"), ":"),
    h("pre", {}, example),
  );

export function indexTable(indexes, selected) {
  const rows = indexes.map(({ title, info, error }) => {
    const href = `#search?${new URLSearchParams({ index: title })}`;
    const link = h("code", {}, h("a", { href, "aria-current": title === selected && "true" }, title));
    return info ? [link, ...figures(info)] : [link, h("span", { class: "bad" }, error), "", "", ""];
  });
  return table("Indexes", ["Index", "State", "#Documents", "#Memory", "#Failures"], rows);
}

export function schema(info) {
  const { key_type: type, prefixes, filter } = info.index_definition;
  const kind = type === "JSON" ? "JSON documents" : "hashes";
  const keys = prefixes.includes("") ? "" : ` whose keys start with ${prefixes.map(quoted).join(" or ")}`;
  const rows = info.attributes.map(({ attribute, identifier, type, flags = [], ...settings }) => [
    h("code", {}, name(attribute)),
    type,
    h("code", {}, name(identifier)),
    [
      ...Object.entries(settings)
        .filter(([, value]) => value !== "")
        .map(pair => pair.join(" ")),
      ...flags,
    ].join(" · "),
  ]);
  return [
    empty(`All ${kind}${keys}${filter ? `, if ${name(filter)}` : ""}`),
    table("Fields", ["Field", "Type", "Read from", "Options"], rows),
    Number(info.hash_indexing_failures) > 0 && lastFailure(info["Index Errors"]),
  ];
}

function figures(info) {
  return [
    isIndexing({ info })
      ? state(`indexing, ${Math.floor(info.percent_indexed * 100)} %`, "busy")
      : state("ready", "good"),
    whole(info.num_docs),
    size(info.total_index_memory_sz_mb * 2 ** 20),
    whole(info.hash_indexing_failures),
  ];
}

function lastFailure({ "last indexing error key": key, "last indexing error": reason }) {
  // The node hides a key that the user may not read.
  if (reason === "N/A") return null;
  return h("p", {}, "The last key that could not be indexed was ", keyLink(key), `: ${preview(reason)}`);
}
