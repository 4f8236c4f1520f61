// Draws the groups with their nodes, and the slot map.
import { cluster } from "../lib/cluster.js";
import { h, state } from "../lib/dom.js";
import { addressOf, count, duration, size, whole } from "../lib/format.js";

const colors = 6;
const groupLooks = { ready: "good", down: "bad", leaderless: "bad" };
const nodeLooks = { ready: "good", loading: "busy" };

/** `lags` has the lag of the nodes in other groups, by name. */
export function groupCards(lags) {
  const { status, groups } = cluster;
  const isInGroup = member => groups.some(group => group.name === member.group);
  const others = status.members.filter(member => !isInGroup(member));
  return h(
    "div",
    { class: "groups" },
    groups.map(group => groupCard(group, lags)),
    others.length > 0 &&
      h(
        "div",
        { class: "group" },
        h("div", { class: "title" }, h("h3", {}, "Without a group")),
        h(
          "ul",
          { class: "nodes" },
          others.map(member => nodeCard(member, false, lags)),
        ),
      ),
  );
}

export function slotMap() {
  const { slots, groups, rebalance } = cluster;
  if (slots.length === 0) return null;
  const shares = groups.map(group => `${group.name} owns ${count(group.slots, "slot")}`).join(", ");
  return h(
    "div",
    { class: "slots" },
    h("h3", {}, "Slot map"),
    h("div", { class: "map", role: "img", "aria-label": shares }, slots.map(slotRun)),
    h("div", { class: "axis soft", "aria-hidden": "true" }, h("span", {}, "0"), h("span", {}, "16,383")),
    rebalance && h("p", { class: "rebalance" }, state("Rebalancing", "busy"), " ", describeRebalance(rebalance)),
  );
}

export function describeRebalance({ slotsLeft, waitingFor, move }) {
  const left = `${count(slotsLeft, "slot")} left`;
  if (waitingFor || !move) return waitingFor ? `${left}; waiting: ${waitingFor}` : left;
  const keys = move.totalKeys > 0 ? `, ${whole(move.keys)} of ${count(move.totalKeys, "key")}` : "";
  return `${left}; ${count(move.slots, "slot")} from ${move.from} to ${move.to}: ${move.phase}${keys}`;
}

function colorOf(name) {
  const index = cluster.groups.findIndex(group => group.name === name);
  return index < 0 ? "var(--soft)" : `var(--group-${index % colors})`;
}

function groupCard(group, lags) {
  const { status } = cluster;
  const members = status.members.filter(member => member.group === group.name);
  const target = group.targetSlots === group.slots ? "" : ` → ${whole(group.targetSlots)}`;
  const figures =
    group.state && `${whole(group.slots)}${target} slots, ${count(group.keys, "key")}, ${size(group.bytes)}`;
  return h(
    "div",
    { class: "group", style: { "--color": colorOf(group.name) } },
    h(
      "div",
      { class: "title" },
      h("h3", {}, `Group ${group.name}`),
      group.state && state(group.state, groupLooks[group.state] ?? "busy"),
      h("span", { class: "soft" }, figures),
    ),
    h(
      "ul",
      { class: "nodes" },
      members.map(member => nodeCard(member, member.name === group.leader, lags)),
      group.name === status.group && status.away.map(awayCard),
    ),
  );
}

function nodeCard(member, isLeader, lags) {
  const look = nodeLooks[member.state] ?? "bad";
  const name = member.name || member.address;
  return h(
    "li",
    { class: `node is-${look}`, "aria-label": name },
    h("div", { class: "title" }, h("b", {}, name), isLeader && h("span", { class: "badge accent" }, "leader")),
    state(member.membership === "up" ? member.state : `${member.state}, ${member.membership}`, look),
    healthOf(member),
    h("span", { class: "soft" }, lagOf(member, isLeader, lags)),
    h("span", { class: "soft" }, addressOf(member)),
  );
}

function healthOf({ health, healthCause }) {
  return healthCause
    ? state(`${health}: ${healthCause}`, health === "lagging" ? "busy" : "bad")
    : h("span", { class: "soft" }, health);
}

function awayCard({ name, seconds }) {
  return h(
    "li",
    { class: "node is-bad", "aria-label": name },
    h("div", { class: "title" }, h("b", {}, name)),
    state("away", "bad"),
    h("span", { class: "soft" }, `for ${duration(seconds)}`),
  );
}

// In this node's group, lag is behind this node's writes. In another, it is behind that group's leader.
function lagOf({ name, isSelf, lag, group }, isLeader, lags) {
  if (isSelf) return "this node";
  const isPeer = !group || group === cluster.status.group;
  if (!isPeer && isLeader) return "lag: none";
  const writes = isPeer ? lag : (lags.get(name) ?? null);
  return writes === null ? "lag unknown" : `lag: ${count(writes, "write")}`;
}

function slotRun({ first, last, owner, target, isMoving }) {
  const isLeaving = target !== owner;
  return h(
    "div",
    {
      class: isMoving ? "moving" : isLeaving && "leaving",
      title: `${first}–${last}: ${owner ?? "no owner"}${isLeaving ? ` → ${target}` : ""}`,
      style: { "flex-grow": last - first + 1, "--color": colorOf(owner), "--target": colorOf(target) },
    },
    last - first >= 1023 && !isMoving && owner,
  );
}
