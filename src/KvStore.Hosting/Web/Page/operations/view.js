// Lists the operations: those on the data, and those on each node.
import { cluster } from "../lib/cluster.js";
import { button, empty, h, panel, state, update } from "../lib/dom.js";
import { describeRebalance } from "../overview/topology.js";
import { operations } from "./catalog.js";

export function operationsView(_, signal) {
  const [tasks, members] = [h("div", { class: "tasks" }), h("ul", { class: "members" })];
  cluster.watch(() => {
    update(tasks, taskCards());
    update(members, cluster.status.members.map(memberLine), cluster.status.away.map(awayLine));
  }, signal);
  return h("div", { class: "stack" }, tasks, panel("Nodes", members));
}

function start(name, target, kind) {
  const operation = operations.get(name);
  return button(operation.label(target), () => operation.start(target), kind);
}

function taskCards() {
  const { rebalance, warnings, groups } = cluster;
  const card = (title, text, ...buttons) => panel(title, empty(text), h("div", { class: "buttons" }, buttons));
  const setAside = warnings.filter(({ problem }) => problem.startsWith("data was set aside"));
  return [
    card("Backup", "Download all keys as a file that kv restore reads.", start("backup")),
    card("Repair", "Compare the replicas of each group, and exchange what differs.", start("repair")),
    rebalance
      ? card("Rebalance", describeRebalance(rebalance), start("throttle"), start("cancel"))
      : card(
          "Rebalance",
          groups.length > 1
            ? "Spread the slots evenly over the groups, or move them off a group."
            : "One group has all slots. Add a group to spread them.",
          start("rebalance"),
        ),
    setAside.length > 0
      ? card(
          "Set-aside data",
          setAside.map(({ target, text }) => `${target}: ${text}.`).join(" "),
          setAside.filter(({ action }) => action === "merge").map(({ target }) => start("merge", target)),
        )
      : card("Set-aside data", "This node has none. It saves its data before it loads another database."),
  ];
}

function memberLine({ name, address, group, state: condition, membership }) {
  const isLeader = cluster.groups.some(({ leader }) => leader === name);
  const serves = condition === "ready" && group;
  const actions =
    condition === "unreachable"
      ? ["down"]
      : [serves && !isLeader && "leader", "leave", serves && "remove"].filter(Boolean);
  return h(
    "li",
    {},
    h(
      "div",
      { class: "title" },
      h("b", {}, name || address),
      cluster.groups.length > 1 && h("span", { class: "soft" }, group),
      isLeader && h("span", { class: "badge accent" }, "leader"),
    ),
    state(
      membership === "up" ? condition : `${condition}, ${membership}`,
      { ready: "good", loading: "busy" }[condition] ?? "bad",
    ),
    h(
      "div",
      { class: "buttons" },
      actions.map(action => start(action, name || address, "quiet")),
    ),
  );
}

function awayLine({ name }) {
  return h(
    "li",
    {},
    h("b", {}, name),
    state("away", "bad"),
    h("div", { class: "buttons" }, start("forget", name, "quiet")),
  );
}
