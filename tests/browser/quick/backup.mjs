import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { openNode, temporaryFolder } from "../support/nodes.mjs";
import { openConsole, operate } from "../support/pages.mjs";

test("kv restore reads a downloaded backup", async t => {
  const node = await openNode();
  await node.redis.pipeline().set("s", Buffer.of(0xff)).hset("h", "f", "v").exec();
  const page = await openConsole(t, node, "operations");

  const [download] = await Promise.all([
    page.waitForEvent("download"),
    operate(page, "Download a backup", "Download", "Saved kvstore-backup.kvb"),
  ]);
  const folder = temporaryFolder();
  await download.saveAs(join(folder, download.suggestedFilename()));
  await node.redis.flushall();
  await node.kv("restore", folder);

  assert.deepEqual(await node.redis.getBuffer("s"), Buffer.of(0xff));
  assert.deepEqual(await node.redis.hgetall("h"), { f: "v" });
});
