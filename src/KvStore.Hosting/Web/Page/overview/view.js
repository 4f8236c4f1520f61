// The overview: warnings, figures, groups and nodes, the slot map, and plots.
import { cluster } from "../lib/cluster.js";
import { button, empty, figure, h, panel, table, update } from "../lib/dom.js";
import { latency, size, whole } from "../lib/format.js";
import { operations } from "../operations/catalog.js";
import { watchLag } from "./lag.js";
import { plots } from "./plots.js";
import { groupCards, slotMap } from "./topology.js";

const links = new Map([
  ["keys", ["#memory", "Show memory by prefix"]],
  ["clients", ["#activity?tab=clients", "Show clients"]],
]);

export function overviewView(_, signal) {
  const warnings = h("ul", { class: "panel warnings", "aria-label": "Warnings", "aria-live": "polite" });
  const advice = h("ul", { class: "panel warnings advice soft", "aria-label": "Advice" });
  const figures = h("dl", { class: "figures" });
  const [topology, busiest] = [h("div"), h("div")];
  const lags = watchLag(signal);
  cluster.watch(() => {
    const { status } = cluster;
    update(warnings, [...status.unready.map(text => ({ text })), ...cluster.warnings].map(warning));
    update(advice, cluster.advice.map(warning));
    update(figures, figuresOf(status));
    update(topology, groupCards(lags), slotMap());
    update(busiest, busiestCommands(status));
  }, signal);
  return h(
    "div",
    { class: "stack" },
    warnings,
    figures,
    panel("Cluster", topology),
    advice,
    !cluster.refusal && plots(signal),
    panel("Busiest commands on this node", busiest),
  );
}

function warning({ text, action, target }) {
  const [link, operation] = [links.get(action), operations.get(action)];
  return h(
    "li",
    {},
    h("span", {}, text),
    link && h("a", { href: link[0] }, link[1]),
    operation && button(operation.label(target), () => operation.start(target)),
  );
}

function figuresOf({ commandsPerSecond, processed, data, capacity, clients, conflicts, group, groups }) {
  const capacityFigure = () =>
    figure(
      "Capacity used",
      `${Math.floor((100 * capacity.usedBytes) / capacity.bytes)} %`,
      `of ${size(capacity.bytes)}, by the ${capacity.bound} of ${capacity.node}`,
    );
  const { cold } = data;
  const coldFigures = () => [
    figure("Cold values", size(cold.bytes), `hit rate ${(100 * cold.hitRate).toFixed(1)} %`),
    figure(
      "Cold read time",
      latency(cold.meanReadMicroseconds),
      `${whole(cold.reads)} reads: ${whole(cold.blockingReads)} blocking, ${whole(cold.failedReads)} failed, ` +
        `${whole(cold.repaired)} repaired`,
    ),
  ];
  return [
    figure("Commands/s", whole(commandsPerSecond), `${whole(processed)} since the start`),
    figure(groups.length > 0 ? `Keys of ${group}` : "Keys", whole(data.keys), `${whole(data.expiring)} with an expiry`),
    figure(
      "Data memory",
      size(data.bytes),
      data.limitBytes ? `of at most ${size(data.limitBytes)}` : "no limit is set",
    ),
    ...(capacity.bytes ? [capacityFigure()] : []),
    ...(cold?.limitBytes ? coldFigures() : []),
    figure("Clients", whole(clients.connected), `of at most ${whole(clients.limit)}`),
    figure("Conflicts", whole(conflicts), "concurrent writes lost"),
  ];
}

function busiestCommands({ busiest }) {
  const rows = busiest.map(line => [
    line.name.replace("|", " ").toUpperCase(),
    whole(line.calls),
    latency(line.meanMicroseconds),
    latency(line.slowMicroseconds),
  ]);
  return rows.length > 0 ? table("Commands", ["Command", "#Calls", "#Mean", "#p99"], rows) : empty("None yet.");
}
