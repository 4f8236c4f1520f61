// Operations on the data: repair, snapshot, backup, and the choice between two databases.
import { ask, askNode, jsonLines, send } from "../lib/api.js";
import { cluster } from "../lib/cluster.js";
import { form, h, save, submit, table } from "../lib/dom.js";
import { count, size, whole } from "../lib/format.js";
import { poll, until } from "./poll.js";

const isResolved = action => () => cluster.warnings.every(warning => warning.action !== action);

export const repair = () => ({
  body: h("p", {}, "Each group's leader compares its data with the other replicas. Clients are served meanwhile."),
  verb: "Repair",
  async run({ report, signal }) {
    const { groups } = cluster;
    const rows = [];
    for (const [index, group] of groups.entries()) {
      const onPeers = peers =>
        report(
          `Group ${group.name}: ${peers.map(({ peer, phase }) => `${peer} ${phase}`).join(", ")}`,
          (index + peers.reduce((sum, { percent }) => sum + percent, 0) / 100 / peers.length) / groups.length,
        );
      rows.push(
        ...(await repairGroup(group, onPeers, signal).catch(error => {
          if (error.code === "NOPERM" || signal.aborted) throw error;
          return [[group.name, "–", error.message]];
        })),
      );
    }
    return table("Results", ["Group", "Replica", "Result"], rows);
  },
});

export const snapshot = () => ({
  body: h("p", {}, "This node writes its data to a new snapshot, and then deletes the older log."),
  verb: "Start",
  async run(progress) {
    await ask(["BGSAVE"]);
    await until("a snapshot has succeeded", isResolved("snapshot"), progress);
    return "The snapshot is written.";
  },
});

export const keep = node => ({
  body: h("p", {}, `The nodes of the other database set their data aside as backups, and load that of ${node}.`),
  verb: "Keep this database",
  isDangerous: true,
  async run(progress) {
    await ask(["KVDATA", "KEEP"]);
    await until("one database is left", isResolved("keep"), progress);
    return "One database is left. Open the other nodes' consoles to merge what they have set aside.";
  },
});

export const backup = () => ({
  body: h(
    "p",
    {},
    "The file has all keys, unencrypted. Keep this dialog open until it is saved. For more than a few " +
      "gigabytes, use kv backup.",
  ),
  verb: "Download",
  async run({ report, signal }) {
    report("Reading the keys");
    const response = await send("/backup", { signal });
    const estimate = Number(response.headers.get("KvStore-Estimated-Bytes"));
    let received = 0;
    const counter = new TransformStream({
      transform(chunk, output) {
        received += chunk.length;
        report(`${size(received)} received`, Math.min(0.95, received / estimate));
        output.enqueue(chunk);
      },
    });
    const file = await new Response(response.body.pipeThrough(counter)).blob().catch(() => {
      throw new Error("The download broke off, so nothing was saved. A node may have failed, or slots are moving.");
    });
    save(file, "kvstore-backup.kvb");
    const caveat = response.headers.get("KvStore-Exact") === "false" ? " It may have half a transaction." : "";
    const stale = response.headers.has("KvStore-Stale") ? " It may be stale: a node hears no majority." : "";
    return `Saved kvstore-backup.kvb, ${size(file.size)}.${caveat}${stale}`;
  },
});

export const merge = file => ({
  body: h("p", {}, "This writes the file's keys and applies its deletions, except where the database is newer."),
  verb: "Merge",
  async run({ report, signal }) {
    report("Checking the file");
    for await (const { done, total, result, error } of jsonLines(
      await send("/set-aside/merge", { json: { file }, signal }),
    )) {
      if (error) throw new Error(error);
      if (result) return merged(file, result);
      report(`${whole(done)} of ${count(total, "key")}`, done / total);
    }
    throw new Error("The merge broke off. It is safe to run it again.");
  },
});

async function repairGroup({ name, leader }, onPeers, signal) {
  if (!leader) throw new Error("The group has no leader.");
  await askNode(leader, ["KVDATA", "REPAIR"]);
  const { peers } = await poll(async () => {
    const status = await askNode(leader, ["KVDATA", "REPAIR", "STATUS"]);
    onPeers(status.peers);
    return status.done && status;
  }, signal);
  return peers.map(({ peer, phase, percent, received, sent, "slots-differing": slots }) => [
    name,
    peer,
    phase === "failed"
      ? h("span", { class: "bad" }, `failed at ${percent} %`)
      : slots === 0
        ? `identical to ${leader}`
        : `${count(slots, "slot")} differed; ${count(received + sent, "entry", "entries")} exchanged`,
  ]);
}

function merged(file, { restored, skipped, expired, deleted, deletions }) {
  const remove = form(
    async () => {
      await send(`/set-aside/${encodeURIComponent(file)}`, { method: "DELETE" });
      remove.replaceWith(h("p", {}, "The file is deleted."));
    },
    h("p", { class: "soft" }, "The file still has the older values. Deleting it clears the warning."),
    h("p", { class: "soft" }, "Keys whose slots have moved count as newer: they need kv restore --merge."),
    submit("Delete the file", "danger"),
  );
  return [
    h(
      "p",
      {},
      `Merged ${count(restored, "key")}; ${whole(skipped)} were newer here, and ${whole(expired)} had expired.`,
      deletions > 0 ? ` Applied ${whole(deleted)} of ${count(deletions, "deletion")}.` : "",
    ),
    remove,
  ];
}
