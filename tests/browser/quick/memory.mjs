// The Memory view: prefixes, the largest keys and the share without an expiry.
import assert from "node:assert/strict";
import { test } from "node:test";
import { percent, size } from "../../../src/KvStore.Hosting/Web/Page/lib/format.js";
import { PrefixTree } from "../../../src/KvStore.Hosting/Web/Page/memory/prefixes.js";
import { clientOf, holdRequest, numbered, openAsTenant, setAll } from "../support/data.mjs";
import { eventually, openNode } from "../support/nodes.mjs";
import {
  button, heading, link, listedKeys, openConsole, region, rowsOf, see, seeAlert, select,
} from "../support/pages.mjs";

/** Name, keys, memory and share without an expiry. */
const prefixes = async page =>
  (await rowsOf(page, "Prefixes")).map(([name, keys, memory, , persistent]) => [name, keys, memory, persistent]);

const totals = page => page.locator(".totals .value").allTextContents();

async function bytesOf(redis, keys) {
  const replies = await redis.pipeline(keys.map(key => ["memory", "USAGE", key])).exec();
  return replies.reduce((sum, [, bytes]) => sum + bytes, 0);
}

test("Memory: the prefixes of a small database have exact figures, and lead to their keys", async t => {
  const node = await openNode();
  await node.redis.set("elsewhere:1", "v");
  const redis = clientOf(t, node, 3);
  const [pages, users] = [numbered(6, i => `cache:page:${i}`), numbered(2, i => `cache:user:${i}`)];
  await setAll(redis, pages, "x".repeat(3000));
  await redis.pipeline(users.map(key => ["set", key, "v", "EX", 9000])).exec();
  await redis.pipeline().hset("cart:1", "f", "x".repeat(9000)).set("plain", "v").exec();
  const memory = async (...keys) => size(await bytesOf(redis, keys.flat()));
  const page = await openConsole(t, node, "memory?db=3");

  await see(page, "Counted 10 keys and measured all");
  assert.deepEqual(await totals(page), ["10", await memory(pages, users, "cart:1", "plain"), "80 %"]);
  await page.getByRole("img", { name: /^Memory by prefix: cache: 6\d %, cart: 3\d %, other keys/ }).waitFor();
  await button(page, "cache:").click();
  assert.deepEqual(await prefixes(page), [
    ["cache:", "8", await memory(pages, users), "75 %"],
    ["cache:page:", "6", await memory(pages), "100 %"],
    ["cache:user:", "2", await memory(users), "0 %"],
    ["cart:", "1", await memory("cart:1"), "100 %"],
    ["other keys", "1", await memory("plain"), "100 %"],
  ]);
  assert.equal(await page.locator(":focus").getAttribute("aria-expanded"), "true");
  assert.deepEqual((await rowsOf(page, "Sizes of keys"))[0], ["cart:1", "hash", await memory("cart:1"), "never"]);

  await link(page, "cart:1").click();
  await see(region(page, "Selected key"), "1 field");
  await page.goBack();
  await page.getByRole("textbox", { name: "Separator" }).fill(":user");
  await button(page, "Analyze").click();
  await link(page, "Browse cache:user").click();
  await heading(page, "2 keys on this page").waitFor();
});

test("Memory: a large database is sampled and says so, can be stopped, and is exact on request", async t => {
  const node = await openNode();
  // Keys of one length have one size, so even the estimate is known. Those with the tag are all in one slot.
  const [small, tagged] = [numbered(39_000, i => `s:${100_000 + i}`), numbered(999, i => `{q}:${1000 + i}`)];
  await setAll(node.redis, [...small, ...tagged]);
  await node.redis.set("rare:1", "x".repeat(500_000), "EX", 9000);
  const [smallBytes, taggedBytes, rareBytes] = await Promise.all(
    [small[0], tagged[0], "rare:1"].map(key => bytesOf(node.redis, [key])));
  const expected = mark => [
    ["s:", "39,000", mark + size(39_000 * smallBytes), `${mark}100 %`],
    ["rare:", "1", size(rareBytes), "0 %"],
    ["{q}:", "999", mark + size(999 * taggedBytes), `${mark}100 %`],
  ];
  const page = await openConsole(t, node, "memory");

  await see(page, /Counted 40,000 keys and measured 20,\d{3}/);
  await see(page, "estimates from a sample");
  await see(page, "the largest of the sample");
  assert.deepEqual(await prefixes(page), expected("≈ "));

  const { held, release } = await holdRequest(t, page, "SCAN", 1);
  await select(page, "Measure").selectOption("all");
  await held;
  await see(page, /Read \d,\d{3} of about 40,000 keys/);
  await button(page, "Stop").click();
  await see(page, /Stopped after \d,\d{3} of about 40,000 keys/);
  await see(page, "Memory so far");
  release();
  await page.unrouteAll({ behavior: "ignoreErrors" });

  await button(page, "Analyze").click();
  await see(page, "Counted 40,000 keys and measured all");
  assert.deepEqual(await prefixes(page), expected(""));
  assert.equal(await page.getByText("≈").count(), 0);
});

test("Memory: a sample that does not explain the node's memory says so", async t => {
  const node = await openNode();
  await setAll(node.redis, numbered(40_000, i => `s:${100_000 + i}`));
  const analyze = async isCurrent => {
    await eventually(async () => isCurrent((await (await fetch(`${node.url}/status.json`)).json()).data));
    const page = await openConsole(t, node, "memory");
    await see(page, "Counted 40,000 keys");
    return page;
  };

  assert.equal(await (await analyze(({ keys }) => keys === 40_000)).getByText("This node stores").count(), 0);
  await clientOf(t, node, 1).set("large", "x".repeat(5_000_000));
  await see(await analyze(({ bytes }) => bytes > 7_000_000), "the sample has missed some large keys");
});

test("Memory: hostile prefixes stay text, and each finds exactly its own keys", async t => {
  const node = await openNode();
  const markup = "<img src=x onerror=alert(1)>:";
  const binary = (...bytes) => Buffer.concat([Buffer.of(...bytes), Buffer.from(":k")]);
  const shown = [markup, "a*:", "a?:", "[ab]:", "a\\:", "ab:", "a:", "__proto__:", "é:"];
  await setAll(node.redis, [...shown.map(prefix => `${prefix}k`), binary(0xff, 0), binary(10)]);
  await node.redis.set(Buffer.concat([Buffer.from("é:"), Buffer.of(0xfe)]), "v");
  const expected = [...shown, '"\\xff\\x00:"', '"\\n:"'].map(prefix => [prefix, prefix === "é:" ? 2 : 1]);
  const page = await openConsole(t, node, "memory");

  await see(page, "Counted 12 keys");
  assert.deepEqual((await prefixes(page)).map(([name, keys]) => [name, Number(keys)]).sort(), expected.toSorted());
  assert.equal(await page.locator("main img").count(), 0);
  for (const [prefix, keys] of expected) {
    await link(page, `Browse ${prefix}`).click();
    await see(page, "on this page");
    assert.equal(await listedKeys(page).count(), keys, prefix);
    await page.goBack();
  }
});

test("Memory: a confined user sees the sizes of only the own keys", async t => {
  const { page, redis } = await openAsTenant(t, "memory?db=5");
  const own = size(await bytesOf(redis, ["own:1", "own:2"]));

  await see(page, "leave out 3 keys that you may not read");
  assert.deepEqual(await prefixes(page), [["own:", "2", own, "100 %"], ["their:", "3", "no access", "no access"]]);
  assert.deepEqual((await rowsOf(page, "Sizes of keys")).map(([key]) => key).sort(), ["own:1", "own:2"]);

  await page.getByRole("spinbutton", { name: "Database" }).fill("0");
  await button(page, "Analyze").click();
  await seeAlert(page, "Not permitted");
  assert.equal(await region(page, "Memory by prefix").count(), 0);
});

test("Memory: a share reads as none or all only if it is", () =>
  assert.deepEqual([0, 1e-7, 0.004, 0.5, 0.9996, 1].map(percent),
    ["0 %", "0.00001 %", "0.4 %", "50 %", "99.96 %", "100 %"]));

test("Memory: the tree stays bounded among many IDs, and its sample estimates uneven sizes", () => {
  const tree = new PrefixTree(":");
  let [bytes, measured] = [0, 0];
  for (let id = 0; id < 200_000; id++) {
    const [prefix, own] = [tree.prefixOf(`user:${id}:cart`), 50 + (id * 7919) % 1009];
    const weight = prefix.count(50);
    bytes += own;
    measured += Math.sign(weight);
    if (weight > 0)
      prefix.record(weight, { bytes: own, isPersistent: true });
  }

  const [users] = tree.root.summary().children;
  assert.deepEqual([users.keys, users.children.length, users.isEstimate], [200_000, 500, true]);
  assert(measured < 5000, `${measured} keys were measured`);
  assert(Math.abs(users.bytes / bytes - 1) < 0.02, `${users.bytes} instead of ${bytes}`);
});
