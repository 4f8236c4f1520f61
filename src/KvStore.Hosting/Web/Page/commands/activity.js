// The slow log, the clients and the conflict journal of any node.
import { ask, askNode } from "../lib/api.js";
import { name, preview } from "../lib/bytes.js";
import { cluster } from "../lib/cluster.js";
import { formDialog } from "../lib/dialog.js";
import { button, empty, field, fill, h, problem, select, table } from "../lib/dom.js";
import { count, duration, latency, moment, size } from "../lib/format.js";

const maxRows = 500;
const code = text => h("code", {}, text);
const time = unixMs => h("time", {}, moment(unixMs));

const slowedBy = new Map([
  ["memory", "memory budget"],
  ["writes", "write window"],
  ["messages", "message window"],
]);

const tabs = new Map([
  ["slow", { title: "Slow log", read: slowLog }],
  ["clients", { title: "Clients", read: clients }],
  ["conflicts", { title: "Conflicts", read: conflicts }],
]);

export function activityView(parameters) {
  let tab = tabs.has(parameters.get("tab")) ? parameters.get("tab") : "slow";
  const node = select(
    cluster.nodes.map(member => member.name),
    cluster.status.name,
  );
  const body = h("div");

  const show = async (wanted = tab) => {
    tab = wanted;
    history.replaceState(null, "", `#activity?tab=${tab}`);
    buttons.forEach(candidate => (candidate.ariaPressed = `${candidate.textContent === tabs.get(tab).title}`));
    // A slow answer goes to an element that is no longer shown.
    const target = h("div", {}, empty("Loading"));
    fill(body, target);
    const chosen = node.value;
    const run = command => (chosen === cluster.status.name ? ask(command) : askNode(chosen, command));
    fill(target, await tabs.get(tab).read(run, show).catch(problem));
  };
  const buttons = [...tabs].map(([id, { title }]) => button(title, () => show(id)));
  node.onchange = () => show();
  show();
  return h(
    "section",
    { class: "panel stack", "aria-label": "Activity" },
    h(
      "div",
      { class: "buttons spread toolbar" },
      h("div", { class: "buttons" }, buttons),
      h(
        "div",
        { class: "buttons toolbar" },
        field("Node", node),
        button("Reload", () => show()),
      ),
    ),
    body,
  );
}

async function slowLog(run) {
  const entries = await run(["SLOWLOG", "GET", 128]);
  const rows = entries.map(([, seconds, microseconds, words, address, client]) => [
    time(seconds * 1000),
    latency(microseconds),
    code(words.map(word => preview(word, 80)).join(" ")),
    [address, client && name(client)].join(" "),
  ]);
  return rows.length === 0
    ? empty("No command has taken longer than slowlog-log-slower-than.")
    : table("Slow commands", ["At", "#Took", "Command", "Client"], rows);
}

async function clients(run, reload) {
  const list = await run(["CLIENT", "LIST"]);
  const all = (typeof list === "string" ? list : atob(list.base64))
    .split("\n")
    .filter(Boolean)
    .map(line => Object.fromEntries(line.split(" ").map(pair => pair.split(/=(.*)/s))));
  const close = async ({ id, addr }) => {
    const body = h("p", {}, "Its subscriptions and any open transaction end. The client may connect again.");
    const action = () => run(["CLIENT", "KILL", "ID", id]);
    if (await formDialog({ title: `Disconnect ${addr}?`, body, verb: "Disconnect", isDangerous: true, action }))
      reload();
  };
  all.sort((a, b) => Boolean(b.slowed) - Boolean(a.slowed));
  const rows = all.slice(0, maxRows).map(client => [
    client.addr,
    client.name || client["lib-name"],
    name(client.user),
    client.db,
    duration(Number(client.age)),
    duration(Number(client.idle)),
    client.cmd.replace("|", " ").toUpperCase(),
    slowedBy.get(client.slowed) ?? client.slowed ?? "",
    h(
      "div",
      { class: "buttons" },
      button("Disconnect", () => close(client), "quiet", `Disconnect ${client.addr}`),
    ),
  ]);
  return [
    empty(count(all.length, "client") + (all.length > maxRows ? `; the first ${maxRows} are shown` : "")),
    table("Clients", ["Address", "Name", "User", "#Database", "#Age", "#Idle", "Last command", "Slowed by", ""], rows),
  ];
}

async function conflicts(run) {
  const rows = (await run(["CONFLICTS", maxRows])).map(entry => [
    time(entry["at-ms"]),
    [
      code(
        [entry.key, entry.field]
          .filter(part => part !== null)
          .map(name)
          .join(" › ") + (entry.cut ? "…" : ""),
      ),
      h(
        "div",
        { class: "soft" },
        `database ${entry.database}${entry.possible ? "; may not have been concurrent" : ""}`,
      ),
    ],
    side(entry, "winner"),
    side(entry, "loser"),
  ]);
  return rows.length === 0
    ? empty("No write has lost to a concurrent one on this node since it started.")
    : table("Conflicts", ["At", "Key", "Kept", "Lost"], rows);
}

function side(entry, role) {
  const [kind, value, bytes] = ["kind", "value", "bytes"].map(part => entry[`${role}-${part}`]);
  return [
    kind === "value" ? code(preview(value)) : h("i", {}, kind),
    h("div", { class: "soft" }, `by ${entry[role]}${kind === "value" ? `, ${size(bytes)}` : ""}`),
  ];
}
