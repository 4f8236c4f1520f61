import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { audit } from "../support/audit.mjs";
import { eventually, startCluster, startNode, temporaryFolder } from "../support/nodes.mjs";
import { answer, button, card, cell, complete, dialog, link, openConsole, operate, see } from "../support/pages.mjs";

test("A rebalance is planned, followed on the slot map, and sped up until it is done", async t => {
  const [first, second] = await startCluster(t, ["g1", "g2"]);
  const keys = Array.from({ length: 4000 }, (_, i) => `key:${i}`);
  await first.redis.pipeline(keys.map(key => ["set", key, key])).exec();
  const page = await openConsole(t, first, "overview");
  const speed = page.getByRole("spinbutton", { name: /a second/ });
  await page.getByRole("img", { name: "g1 owns 16,384 slots, g2 owns 0 slots" }).waitFor();
  await see(card(page, second), "ready");

  await link(page, "Operations").click();
  await button(page, "Plan a rebalance").click();
  await cell(dialog(page), "8,192").waitFor();
  await audit(page);
  // At this speed it cannot end before the test has looked.
  await speed.fill("1");
  await answer(page, "Start");
  await see(dialog(page), /slots left; .* from g1 to g2/);
  await dialog(page).getByRole("progressbar").waitFor();
  await audit(page);
  await complete(page, "Close");

  await link(page, "Overview").click();
  await see(page, "Rebalancing");
  await audit(page);

  await link(page, "Operations").click();
  await button(page, "Change the speed").click();
  await speed.fill("0");
  await answer(page, "Change");
  await see(dialog(page), "Done. Slots: g1 8,192, g2 8,192.");
  await complete(page, "Close");

  await link(page, "Overview").click();
  await page.getByRole("img", { name: "g1 owns 8,192 slots, g2 owns 8,192 slots" }).waitFor();
  assert.deepEqual(await second.redis.mget(keys), keys);
});

test("A drained group is named, and gets slots again when the drain is undone", async t => {
  const [first] = await startCluster(t, ["g1", "g2"]);
  const page = await openConsole(t, first, "overview");
  await page.getByRole("img", { name: "g1 owns 16,384 slots, g2 owns 0 slots" }).waitFor();
  await first.redis.call("KVSHARDS", "START", "DRAIN", "g2");

  await link(page, "Operations").click();
  await button(page, "Plan a rebalance").click();
  await see(dialog(page), "A drained group gets no slots: g2.");
  await page.getByRole("combobox", { name: "Drained group to use again" }).selectOption("g2");
  await cell(dialog(page), "8,192").waitFor();
  await answer(page, "Start");
  await see(dialog(page), "Done. Slots: g1 8,192, g2 8,192.");
});

/** Opens the dialog on a cluster that has seen commands on keys of several slots. */
async function planAfterCrossing(t) {
  const [first] = await startCluster(t, ["g1", "g2"]);
  await first.redis.multi().set("bull:a", 1).set("bull:b", 2).exec();
  await first.redis.del("bull:a", "bull:b");
  await first.redis.sunion("resque:a", "resque:b");
  await eventually(async () => (await first.redis.call("KVSHARDS", "CROSSINGS")).length === 2);
  const page = await openConsole(t, first, "overview");
  await page.getByRole("img", { name: "g1 owns 16,384 slots, g2 owns 0 slots" }).waitFor();
  await link(page, "Operations").click();
  await button(page, "Plan a rebalance").click();
  for (const text of ["EXEC", "bull:a", "bull:", "SUNION", "resque:"])
    await cell(dialog(page), text).waitFor();
  return [first, page];
}

test("The proposed pins are added before a rebalance, and keep their commands working", async t => {
  const [first, page] = await planAfterCrossing(t);
  await audit(page);
  await answer(page, "Start");
  await see(dialog(page), "The pins are added.");
  await complete(page, "Close");

  await operate(page, "Plan a rebalance", "Start", "Done. Slots: g1 8,192, g2 8,192.");
  assert.deepEqual(await first.redis.sunion("bull:a", "bull:b"), []);
  assert.deepEqual(await first.redis.sunion("resque:a", "resque:b"), []);
});

test("A rebalance goes on without the proposed pins if that is chosen", async t => {
  const [first, page] = await planAfterCrossing(t);
  await page.getByRole("combobox", { name: "Pins" }).selectOption("none");
  await answer(page, "Start");
  await see(dialog(page), "Done. Slots: g1 8,192, g2 8,192.");
  await assert.rejects(first.redis.sunion("bull:a", "bull:b"), /CROSSSLOT/);
});

test("A downloaded backup has every key although pins divide the slots", async t => {
  const [first] = await startCluster(t, ["g1", "g2"]);
  const keys = ["a:", "b:", "c:"].flatMap(prefix => Array.from({ length: 200 }, (_, i) => prefix + i));
  await first.redis.pipeline(keys.map(key => ["set", key, key])).exec();
  const page = await openConsole(t, first, "overview");
  await page.getByRole("img", { name: "g1 owns 16,384 slots, g2 owns 0 slots" }).waitFor();
  await first.kv("rebalance", "--yes");
  await first.kv("shards", "pin", "a:", "--group", "g1");
  await first.kv("shards", "pin", "b:", "--group", "g2");

  await link(page, "Operations").click();
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    operate(page, "Download a backup", "Download", "Saved kvstore-backup.kvb"),
  ]);
  const folder = temporaryFolder();
  await download.saveAs(join(folder, download.suggestedFilename()));
  const single = await startNode(t, "single");
  assert.match(await single.kv("restore", folder), /^pinned 'a:' to g1\npinned 'b:' to g1\n600 keys restored/);
  assert.deepEqual(await single.redis.mget(keys), keys);
});
