import assert from "node:assert/strict";
import { test } from "node:test";
import { openNode, securedNode } from "../support/nodes.mjs";
import {
  button, cell, complete, logIn, openConsole, operate, region, seeAlert, select, textbox,
} from "../support/pages.mjs";

test("A flush is undone after a preview and a confirmation, and later writes go only on request", async t => {
  const node = await openNode();
  await node.redis.pipeline().hset("cart:1", "f", "v").set("cart:2", "old").exec();
  await node.redis.pipeline().flushall().mset("cart:2", "later", "cart:3", "new", "other", "new").exec();
  const values = () => node.redis.mget("cart:2", "cart:3", "other");
  const page = await openConsole(t, node, "history");

  await button(region(page, "Flushes"), /^Undo/).first().click();
  await cell(page, "cart:1").waitFor();
  await button(page, "Restore").click();
  await complete(page, "Cancel");
  assert.equal(await node.redis.exists("cart:1"), 0);
  await operate(page, "Restore", "Restore", "Restored 1 key, and deleted 0.");
  assert.deepEqual(await node.redis.hgetall("cart:1"), { f: "v" });
  assert.deepEqual(await values(), ["later", "new", "new"]);

  await textbox(page, "Keys").fill("cart:*");
  await select(page, "Mode").selectOption("replace");
  await button(page, "Preview").click();
  await operate(page, "Restore", "Restore", "Restored 1 key, and deleted 1.");
  assert.deepEqual(await values(), ["old", null, "new"]);

  await textbox(page, "Time").fill("2 days ago");
  await button(page, "Preview").click();
  await seeAlert(page, "history");
  assert.equal(await button(page, "Restore").count(), 0);
});

test("Undoing FLUSHDB restores only its database", async t => {
  const node = await openNode();
  await node.redis.pipeline().set("deleted", "v").select(3).set("flushed", "v").select(0).exec();
  await node.redis.pipeline().select(3).flushdb().select(0).del("deleted").exec();
  const page = await openConsole(t, node, "history");

  await button(region(page, "Flushes"), /^Undo/).first().click();
  await operate(page, "Restore", "Restore", "Restored 1 key, and deleted 0.");
  const [, [, value]] = await node.redis.pipeline().select(3).getdel("flushed").select(0).exec();
  assert.equal(value, "v");
});

test("Only an administrator sees the history, or previews a restore", async t => {
  const node = await securedNode();
  const page = await openConsole(t, node, "history");
  await logIn(page, "reader", "secret");
  await seeAlert(page, "Not permitted");

  const response = await fetch(`${node.url}/api/v1/restore`, {
    method: "POST",
    headers: { Authorization: `Basic ${btoa("reader:secret")}`, "Content-Type": "application/json" },
    body: JSON.stringify({ until: "latest", mode: "missing", dryRun: true }),
  });
  assert.equal(response.status, 403);
});
