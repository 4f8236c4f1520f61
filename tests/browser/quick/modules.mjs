// The values of modules, which the console knows only from the node.
import assert from "node:assert/strict";
import { test } from "node:test";
import { openNode } from "../support/nodes.mjs";
import { button, cell, complete, openConsole, openKey, see, textbox } from "../support/pages.mjs";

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

  for (const [item, answer] of Object.entries({ b: /: 1$/, z: /: 0$/ })) {
    await textbox(panel, "Item to look up").fill(item);
    await button(panel, "Look up").click();
    await see(panel, answer);
  }
});

test("A time series is plotted", async t => {
  const node = await openNode();
  await node.redis.call("TS.CREATE", "k", "LABELS", "room", "<b>");
  await node.redis.call("TS.MADD", "k", 1000, 1, "k", 61000, 2.5, "k", 121000, -1);
  const panel = await openKey(await openConsole(t, node, "keys"), "k");

  await panel.getByRole("img", { name: "Plot of 3 points" }).locator("canvas").waitFor();
  await cell(panel, "room <b>").waitFor();
  await panel.getByRole("row", { name: /1970.* \(61000\) 2\.5$/ }).waitFor();
});

test("A plot keeps a peak that its average hides", async t => {
  const node = await openNode();
  await node.redis.call("TS.CREATE", "k");
  await node.redis.call("TS.MADD", "k", 1, 1, "k", 2, 83, "k", 3, 0, "k", 600_000, 5);
  const panel = await openKey(await openConsole(t, node, "keys"), "k");

  await panel.locator(".u-over").hover({ position: { x: 2, y: 50 } });

  await see(panel.locator(".u-series", { hasText: "maximum" }), "83");
  await see(panel.locator(".u-series", { hasText: "average" }), "28");
});

test("A top-k sketch shows its items, and a t-digest its distribution", async t => {
  const node = await openNode();
  await node.redis.call("TOPK.RESERVE", "top", 3);
  await node.redis.call("TOPK.ADD", "top", "<b>", "x", "<b>");
  await node.redis.call("TDIGEST.CREATE", "digest");
  await node.redis.call("TDIGEST.ADD", "digest", 1, 7, 9);
  const page = await openConsole(t, node, "keys");

  await (await openKey(page, "top")).getByRole("row", { name: "<b> 2" }).waitFor();
  await (await openKey(page, "digest")).getByRole("row", { name: "median 7" }).waitFor();
});
