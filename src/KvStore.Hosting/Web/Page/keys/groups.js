// A stream's consumer groups with their lag, and the consumers and pending entries of one of them.
import { ask } from "../lib/api.js";
import { name } from "../lib/bytes.js";
import { button, empty, fill, h, problem, table } from "../lib/dom.js";
import { count, duration, whole } from "../lib/format.js";
import { Pager } from "./pager.js";

/** XINFO has no pages, and consumers with generated names pile up. Those with the most to do are shown. */
const maxRows = 100;

const pendingPageSize = 20;

/** Enough to tell names apart. */
const maxNameLength = 200;

const shortName = bytes => name(bytes).slice(0, maxNameLength);
const code = text => h("code", {}, text);
const elapsed = ms => duration(Number(ms) / 1000);

export function consumerGroups(place) {
  const [list, details] = [h("div", {}, empty("Loading")), h("div")];
  const open = group => {
    const title = h("h4", { tabindex: -1 }, "Group ", code(shortName(group)));
    fill(details, title, consumers(place, group), pendingEntries(place, group));
    title.focus();
  };
  ask(["XINFO", "GROUPS", place.key], { db: place.db }).then(
    groups => fill(list, groupTable(groups, open)),
    error => fill(list, problem(error)),
  );
  return h("section", { "aria-label": "Consumer groups" }, h("h3", {}, "Consumer groups"), list, details);
}

function groupTable(groups, open) {
  if (groups.length === 0) return empty("This stream has no consumer groups.");
  const row = group => [
    code(shortName(group.name)),
    whole(group.consumers),
    // As in Redis, deleted entries can make the lag unknown.
    group.lag === null ? "unknown" : whole(group.lag),
    whole(group.pending),
    code(group["last-delivered-id"]),
    button("Inspect", () => open(group.name), "quiet", `Inspect ${shortName(group.name)}`),
  ];
  return busiest("Groups", ["Group", "#Consumers", "#Lag", "#Pending", "Last delivered", ""], groups, row);
}

function consumers({ key, db }, group) {
  const element = h("div");
  const row = consumer => [code(shortName(consumer.name)), whole(consumer.pending), elapsed(consumer.idle)];
  const show = all =>
    all.length === 0
      ? empty("This group has no consumers.")
      : busiest("Consumers", ["Consumer", "#Pending", "#Idle for"], all, row);
  ask(["XINFO", "CONSUMERS", key, group], { db }).then(
    all => fill(element, show(all)),
    error => fill(element, problem(error)),
  );
  return element;
}

function busiest(label, columns, items, row) {
  const backlog = ({ pending, lag }) => pending + (lag ?? 0);
  const shown = items.toSorted((a, b) => backlog(b) - backlog(a)).slice(0, maxRows);
  const hidden = items.length - shown.length;
  return [table(label, columns, shown.map(row)), hidden > 0 && empty(`${count(hidden, "other")} not shown.`)];
}

function pendingEntries({ key, db }, group) {
  const element = h("div", { class: "stack" });
  const read = async (cursor, signal) => {
    // The extra entry is the first of the next page.
    const entries = await ask(["XPENDING", key, group, cursor ?? "-", "+", pendingPageSize + 1], { db, signal });
    return { entries: entries.slice(0, pendingPageSize), cursor: entries[pendingPageSize]?.[0] ?? null };
  };
  const row = ([id, consumer, idleMs, deliveries]) => [
    code(id),
    code(shortName(consumer)),
    elapsed(idleMs),
    whole(deliveries),
  ];
  const columns = ["Pending entry", "Consumer", "#Waiting for", "#Deliveries"];
  const show = ({ entries }, buttons) =>
    fill(
      element,
      entries.length === 0 ? empty("No entries are pending.") : table("Pending entries", columns, entries.map(row)),
      buttons,
    );
  new Pager(read, show, error => fill(element, problem(error))).reload();
  return element;
}
