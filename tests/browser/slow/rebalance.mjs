import assert from "node:assert/strict";
import { test } from "node:test";
import { audit } from "../support/audit.mjs";
import { startCluster } from "../support/nodes.mjs";
import { answer, button, card, cell, complete, dialog, link, openConsole, see } from "../support/pages.mjs";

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
