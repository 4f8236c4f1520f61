// The values of modules, which the console knows only from the node.
import assert from "node:assert/strict";
import { test } from "node:test";
import { openNode } from "../support/nodes.mjs";
import { button, cell, complete, openConsole, openKey, see } from "../support/pages.mjs";

test("A Bloom filter shows its figures, and takes an item", async t => {
  const node = await openNode();
  await node.redis.call("BF.ADD", "k", "a");
  const page = await openConsole(t, node, "keys");
  const panel = await openKey(page, "k");
  await cell(panel, "Capacity").waitFor();

  await button(panel, "Add item").click();
  await complete(page, "Add", { Item: "b" });

  await see(panel, /^2 items/);
  assert.equal(await node.redis.call("BF.EXISTS", "k", "b"), 1);
});

test("A time series is plotted", async t => {
  const node = await openNode();
  await node.redis.call("TS.CREATE", "k", "LABELS", "room", "<b>");
  await node.redis.call("TS.MADD", "k", 1000, 1, "k", 61000, 2.5, "k", 121000, -1);
  const panel = await openKey(await openConsole(t, node, "keys"), "k");

  await panel.getByRole("img", { name: "Plot of 3 points" }).locator("canvas").waitFor();
  await cell(panel, "room <b>").waitFor();
});
