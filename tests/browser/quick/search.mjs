import assert from "node:assert/strict";
import { test } from "node:test";
import { splitWords } from "../../../src/KvStore.Hosting/Web/Page/lib/bytes.js";
import { openNode, securedNode } from "../support/nodes.mjs";
import { button, cell, heading, link, logIn, openConsole, region, see, seeAlert, select } from "../support/pages.mjs";

const queryBox = page => page.getByRole("searchbox", { name: "Query" });
const hitKeys = page => region(page, "Query").getByRole("link").allTextContents();

async function search(page, query) {
  await queryBox(page).fill(query);
  await queryBox(page).press("Enter");
}

test("The search page without indexes gives an example that works", async t => {
  const node = await openNode();
  const page = await openConsole(t, node, "search");
  const example = await region(page, "No indexes yet").locator("pre").textContent();
  t.after(() => node.redis.call("FT.DROPINDEX", "products"));
  for (const line of example.split("\n"))
    await node.redis.call(...splitWords(line));

  await page.reload();
  await cell(page, "Red running shoes").waitFor();
});

test("The search page sorts and pages hits, links to their keys, and shows errors", async t => {
  const node = await openNode();
  await node.createIndex(t, "empty", "ON JSON SCHEMA $.a AS a TAG");
  await node.createIndex(t, "items", "PREFIX 1 item: SCHEMA name TEXT price NUMERIC");
  await Promise.all(Array.from({ length: 30 }, (_, i) => node.redis.hset(`item:${i}`, "name", "boots", "price", i)));
  await node.redis.hset("item:bad", "price", "cheap");
  const page = await openConsole(t, node, "search");
  await see(page, /^0 hits/);
  await link(page, "items").click();
  await see(page, "30 hits");
  await page.getByRole("row", { name: /^items ready 30 [\d.]+ \w*B 1$/ }).waitFor();
  await cell(region(page, "Schema"), "NUMERIC").waitFor();
  await link(region(page, "Schema"), "item:bad").waitFor();

  await search(page, "@price:[8");
  await seeAlert(page, /Syntax error/);
  await search(page, "boot @price:[8 +inf]");
  await select(page, "Sort by").selectOption("price");
  await select(page, "Order").selectOption("descending");
  await button(page, "Next").click();
  await see(page, "Page 2");
  assert.deepEqual(await hitKeys(page), ["item:9", "item:8"]);
  assert(await button(page, "Next").isDisabled());

  await link(page, "item:9").click();
  await cell(region(page, "Selected key"), "boots").waitFor();
  await page.goBack();
  await see(page, "22 hits");
  assert.equal((await hitKeys(page))[0], "item:29");
});

test("The search page shows the first of many indexes, and finds the others by name", async t => {
  const node = await openNode();
  await Promise.all(Array.from({ length: 102 }, (_, i) => node.createIndex(t, `t${100 + i}`, "SCHEMA a TAG")));
  const page = await openConsole(t, node, "search");
  await see(page, "100 of 102 indexes");

  const filter = page.getByRole("searchbox", { name: "Name contains" });
  await filter.fill("201");
  await filter.press("Enter");
  await link(page, "t201").click();
  await see(page, "101 of 102 indexes");
});

test("The search page follows the progress of indexing", async t => {
  const node = await openNode();
  await node.createIndex(t, "slow", "SCHEMA a TAG");
  const page = await openConsole(t, node, "overview");
  // A real index of a test's size is complete before the page has loaded.
  await page.route("**/api/v1/commands", async route => {
    const body = (await (await route.fetch()).text())
      .replace(/"indexing",[^\]]+/, '"indexing",1').replace(/"percent_indexed",[^\]]+/, '"percent_indexed","0.25"');
    await route.fulfill({ body });
  });
  try {
    await link(page, "Search").click();
    await see(page, "indexing, 25 %");
  } finally {
    await page.unrouteAll({ behavior: "wait" });
  }
  await cell(page, "ready").waitFor();
});

test("The search page shows markup and binary values as text", async t => {
  const node = await openNode();
  const markup = "<img/src=x>&?#";
  await node.createIndex(
    t, markup, `SCHEMA ${markup} TEXT raw TAG constructor TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2`);
  const binary = Buffer.of(0, 0, 0x80, 0x3f);
  await node.redis.hset(Buffer.from(`${markup}\xff`, "latin1"), markup, markup, "raw", binary, "v", binary);
  const key = `"${markup}\\xff"`;
  const page = await openConsole(t, node, "search");
  await see(page, "1 hit");

  const cells = await region(page, "Query").getByRole("cell").allTextContents();
  assert.deepEqual(cells, [key, markup, "hex 00 00 80 3f", ""]);
  assert.equal(await page.locator("img").count(), 0);
  await link(page, key).click();
  await heading(page, key).waitFor();
  await cell(region(page, "Selected key"), "raw").waitFor();
});

test("The search page shows only what the user may read", async t => {
  const node = await securedNode();
  await node.createIndex(t, "notes", "SCHEMA text TEXT n NUMERIC");
  await node.redis.pipeline()
    .hset("ann:1", "text", "mine").hset("bob:1", "text", "private").hset("bob:2", "n", "not a number")
    .acl("SETUSER", "ann", "on", ">secret", "~ann:*", "+@all", "-@admin")
    .exec();
  t.after(() => node.redis.acl("DELUSER", "ann"));
  const page = await openConsole(t, node, "search");
  await logIn(page, "ann", "secret");
  await see(page, "1 hit");
  assert.deepEqual(await hitKeys(page), ["ann:1"]);
  assert.equal(await region(page, "Schema").getByRole("link").count(), 0);

  await node.redis.acl("SETUSER", "ann", "-ft.search", "-ft._list");
  await search(page, "private");
  await seeAlert(region(page, "Query"), "Not permitted");
  await seeAlert(region(page, "Indexes"), "Not permitted");
});
