// Deletion by pattern where it needs much data, or nodes of its own.
import assert from "node:assert/strict";
import { test } from "node:test";
import { numbered, setAll } from "../support/data.mjs";
import { openNode, startCluster, startNode } from "../support/nodes.mjs";
import { confirmDeletion, link, openConsole, operate, region, rowsOf, see } from "../support/pages.mjs";

// In cluster mode, a Redis client would see only one group.
test("Deletion: the memory of two groups is shown, and a prefix is deleted from both and brought back", async t => {
  const [first, second] = await startCluster(t, ["g1", "g2"], { "kv.gateway.cluster-mode": true });
  const { redis } = first;
  await redis.call("KVCLUSTER", "FORWARD");
  await setAll(redis, [...numbered(6000, i => `old:${i}`), ...numbered(1000, i => `new:${i}`)]);
  const page = await openConsole(t, second, "overview");
  await page.getByRole("img", { name: "g1 owns 16,384 slots, g2 owns 0 slots" }).waitFor();
  await redis.call("KVSHARDS", "START");
  await page.getByRole("img", { name: "g1 owns 8,192 slots, g2 owns 8,192 slots" }).waitFor();
  await page.getByText("Rebalancing").waitFor({ state: "detached" });

  await link(page, "Memory").click();
  await see(page, "Counted 7,000 keys and measured all");
  const rows = await rowsOf(page, "Prefixes");
  assert.deepEqual(rows.map(row => row.slice(0, 2)), [["old:", "6,000"], ["new:", "1,000"]]);
  await link(page, "Delete old:").click();
  await confirmDeletion(page, "6,000");
  await see(page, "Deleted 6,000 keys.");
  assert.equal(await redis.dbsize(), 1000);

  await link(page, "Preview the restore").click();
  await operate(page, "Restore", "Restore", "Restored 6,000 keys, and deleted 0.");
  assert.equal(await redis.dbsize(), 7000);
});

test("Deletion: names too long for one reply or one request are taken in smaller steps", async t => {
  const node = await openNode();
  // Together they exceed the 32 MiB of a reply.
  for (const key of numbered(530, i => `long:${i}`.padEnd(64_000, "x")))
    await node.redis.set(key, "v");
  const page = await openConsole(t, node, "delete?match=long:*");

  await confirmDeletion(page, "530");

  await see(page, "Deleted 530 keys.");
  assert.equal(await node.redis.dbsize(), 0);
});

test("Deletion: a node without history says that there is no way back", async t => {
  const node = await startNode(t, "forgetful", { settings: { "kv.history.retention": "0s" } });
  await setAll(node.redis, ["a", "b"]);
  const page = await openConsole(t, node, "delete?match=*");

  await see(page, "This cannot be undone");
  await confirmDeletion(page, "2");

  await see(page, "Deleted 2 keys.");
  assert.equal(await region(page, "Undo").count(), 0);
});
