// Operations on the members of the cluster.
import { ask, askNode } from "../lib/api.js";
import { cluster } from "../lib/cluster.js";
import { h } from "../lib/dom.js";
import { poll, until } from "./poll.js";

const memberOf = node => cluster.status.members.find(({ name, address }) => name === node || address === node);

export const moveLeader = node => ({
  body: h(
    "p",
    {},
    `The leader runs the group's counters, queues and transactions. They pause while ${node} takes over.`,
  ),
  verb: "Move the leader",
  async run(progress) {
    await askNode(node, ["KVCLUSTER", "LEADER", node]);
    await until(`${node} leads`, () => cluster.groups.some(({ leader }) => leader === node), progress);
    return `${node} is the leader.`;
  },
});

export function leave(node) {
  const { isSelf, group } = memberOf(node);
  const peers = cluster.status.members.filter(m => m.group === group && m.name !== node && m.state === "ready");
  const hasSlots = cluster.groups.some(({ name, slots }) => name === group && slots > 0);
  return {
    body: [
      h("p", {}, `${node} hands its work over, and its process exits. It keeps its data folder.`),
      peers.length === 0 && hasSlots && h("p", { class: "bad" }, `No other node serves the keys of group ${group}.`),
      isSelf && h("p", { class: "bad" }, "It serves this page."),
    ],
    verb: "Leave",
    isDangerous: true,
    async run(progress) {
      await ask(["KVCLUSTER", "LEAVE", node]);
      await until(`${node} has left`, () => !memberOf(node) || (isSelf && cluster.isStale), progress);
      return `${node} has left the cluster.`;
    },
  };
}

export async function remove(node) {
  const { isSelf, group } = memberOf(node);
  // A node that stays can also report the end.
  const peer = cluster.nodes.find(m => m.group === group && m.name !== node && m.state === "ready");
  const request = (...options) => askNode(peer?.name ?? node, ["KVCLUSTER", "REMOVE", node, ...options]);
  // This throws if the removal would be refused.
  await request("STATUS");
  return {
    body: [
      h("p", {}, `${node} hands its vote and its writes over, and exits. It will not start on its data folder again.`),
      isSelf && h("p", { class: "bad" }, "It serves this page, which cannot show the last steps."),
    ],
    verb: "Remove",
    isDangerous: true,
    async run({ report, signal }) {
      await request();
      try {
        await poll(async () => {
          const { step, number, steps, detail } = await request("STATUS");
          if (step === "none") await request();
          else report(`${node}: ${detail}`, number / steps);
          return step === "removed";
        }, signal);
      } catch (error) {
        if (!isSelf || error.code === "ERR") throw error;
        return `${node} no longer serves this page. Check on the console of another node that it is gone.`;
      }
      return `${node} is removed.`;
    },
  };
}

export const down = node => ({
  body: h("p", {}, `This removes ${node} from the cluster. Do it only if its process has stopped. It can join again.`),
  verb: "Mark as down",
  isDangerous: true,
  async run(progress) {
    await ask(["KVCLUSTER", "DOWN", node]);
    await until(`${node} is removed`, () => !memberOf(node), progress);
    return `${node} is no longer a member.`;
  },
});

export const forget = node => ({
  body: h(
    "p",
    {},
    `The group stops keeping deletions for ${node}. If it returns, it sets its data aside and loads again.`,
  ),
  verb: "Forget",
  isDangerous: true,
  async run(progress) {
    await ask(["KVDATA", "FORGET", node]);
    await until(`${node} is forgotten`, () => cluster.status.away.every(({ name }) => name !== node), progress);
    return `${node} is forgotten.`;
  },
});

export const heal = () => ({
  body: h("p", {}, "The nodes of the smaller cluster join the larger one. Of two writes to a key, the later one wins."),
  verb: "Merge",
  async run(progress) {
    await ask(["KVCLUSTER", "HEAL"]);
    await until("one cluster is left", () => cluster.warnings.every(({ action }) => action !== "heal"), progress);
    return "The clusters have merged.";
  },
});
