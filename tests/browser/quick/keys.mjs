// Finding keys, and editing strings and whole keys.
import assert from "node:assert/strict";
import { test } from "node:test";
import { numbered, setAll } from "../support/data.mjs";
import { openNode } from "../support/nodes.mjs";
import {
  answer, button, cell, complete, dialog, heading, listedKeys, openConsole, openKey, region, see, seeAlert, select,
  textbox,
} from "../support/pages.mjs";

async function openString(t, value, ...options) {
  const node = await openNode();
  await node.redis.set("k", value, ...options);
  const page = await openConsole(t, node, "keys");
  return { redis: node.redis, page, panel: await openKey(page, "k") };
}

async function save(panel, text) {
  await textbox(panel, "Value").fill(text);
  await button(panel, "Save").click();
}

test("A string is shown with its version, and keeps its expiry when it is edited", async t => {
  const { redis, panel } = await openString(t, "old", "EX", 9000);
  assert.equal(await textbox(panel, "Value").inputValue(), "old");
  await cell(region(panel, "Replicas"), "open").first().waitFor();
  const expiry = await redis.call("PEXPIRETIME", "k");

  await save(panel, "né\nw");

  await see(panel, "Saved.");
  assert.equal(await redis.get("k"), "né\nw");
  assert.equal(await redis.call("PEXPIRETIME", "k"), expiry);
});

test("JSON is shown formatted, and saved compact with a huge integer intact", async t => {
  const { redis, panel } = await openString(t, '{"id":12345678901234567890123,"tags":["a b"]}');
  const shown = await textbox(panel, "Value").inputValue();
  assert.equal(shown, '{\n  "id": 12345678901234567890123,\n  "tags": [\n    "a b"\n  ]\n}');

  await save(panel, `${shown},`);
  await seeAlert(panel, "not valid JSON");
  await save(panel, shown.replace("a b", "c d"));

  await see(panel, "Saved.");
  assert.equal(await redis.get("k"), '{"id":12345678901234567890123,"tags":["c d"]}');
});

test("A binary value is shown and edited in hex", async t => {
  const { redis, panel } = await openString(t, Buffer.of(0xff, 0, 0x41));
  assert.equal(await textbox(panel, "Value").inputValue(), "ff 00 41");

  await save(panel, "fe 0");
  await seeAlert(panel, "two digits");
  await save(panel, "fe 0d 0a");

  await see(panel, "Saved.");
  assert.deepEqual(await redis.getBuffer("k"), Buffer.of(0xfe, 13, 10));
});

test("An edit is refused if the value has changed since it was shown", async t => {
  const { redis, panel } = await openString(t, "old");
  await redis.set("k", "theirs");

  await save(panel, "mine");

  await seeAlert(panel, "nothing was saved");
  assert.equal(await redis.get("k"), "theirs");
  await button(panel, "Reload").click();
  await see(panel, "6 B, never expires");
  assert.equal(await textbox(panel, "Value").inputValue(), "theirs");
});

test("An expiry is set and removed", async t => {
  const { redis, page, panel } = await openString(t, "v");
  const amount = page.getByRole("spinbutton", { name: "Expires in" });

  await button(panel, "Change expiry").click();
  await amount.fill("10");
  await select(page, "Unit").selectOption("days");
  await complete(page, "Save");
  await see(panel, /expires in (9|10) days/);
  assert.equal(Math.round(await redis.ttl("k") / 86_400), 10);

  await button(panel, "Change expiry").click();
  await amount.clear();
  await complete(page, "Save");
  await see(panel, "never expires");
  assert.equal(await redis.ttl("k"), -1);
});

test("A key is created without overwriting another, and deleted after a confirmation", async t => {
  const { redis, page, panel } = await openString(t, "v");

  await button(page, "New key").click();
  await select(dialog(page), "Type").selectOption("hash");
  await answer(page, "Create", { Name: "k", Field: "f", Value: "new" });
  await seeAlert(page, "This key already exists.");
  await complete(page, "Create", { Name: "fresh" });
  await see(page, "2 keys on this page");
  assert.deepEqual(await redis.hgetall("fresh"), { f: "new" });

  await button(panel, "Delete").click();
  await complete(page, "Cancel");
  assert.equal(await redis.exists("fresh"), 1);
  await button(panel, "Delete").click();
  await complete(page, "Delete");
  await see(page, "1 key on this page");
  assert.deepEqual(await redis.keys("*"), ["k"]);
});

test("The pages of the key list have every key once", async t => {
  const node = await openNode();
  const keys = Array.from({ length: 130 }, (_, i) => `key:${i}`);
  await node.redis.mset(keys.flatMap(key => [key, "v"]));
  const page = await openConsole(t, node, "keys");
  const shownKeys = async number => {
    await see(page, `Page ${number}`);
    return (await listedKeys(page).allTextContents()).map(text => text.replace(/string$/, ""));
  };

  const pages = [await shownKeys(1)];
  while (await button(page, "Next").isEnabled()) {
    await button(page, "Next").click();
    pages.push(await shownKeys(pages.length + 1));
  }
  await button(page, "Previous").click();

  assert.deepEqual(pages.flat().sort(), keys.sort());
  assert.deepEqual(await shownKeys(pages.length - 1), pages.at(-2));
});

test("A short page of a search says that it is not the last", async t => {
  const node = await openNode();
  await setAll(node.redis, numbered(40_000, i => `key:${i}`));
  const page = await openConsole(t, node, "keys?match=key:[0-9]");

  await see(page, "More keys may match");
  assert(await listedKeys(page).count() < 10);
});

test("Keys are filtered by pattern, type and database, also after a reload", async t => {
  const node = await openNode();
  await node.redis.pipeline().mset("a:1", "v", "b:1", "v").sadd("a:2", "m").select(3).sadd("a:3", "m").select(0).exec();
  const page = await openConsole(t, node, "keys");
  const assertListed = async (...entries) => {
    await heading(page, /on this page$/).waitFor();
    assert.deepEqual(await listedKeys(page).allTextContents(), entries);
  };

  await assertListed("a:1string", "a:2set", "b:1string");
  await page.getByRole("searchbox", { name: "Pattern" }).fill("a:*");
  await button(page, "Search").click();
  await assertListed("a:1string", "a:2set");
  await select(page, "Type").selectOption("set");
  await assertListed("a:2set");
  await page.getByRole("spinbutton", { name: "Database" }).fill("3");
  await page.keyboard.press("Tab");
  await assertListed("a:3set");
  await page.reload();
  await assertListed("a:3set");
  await cell(await openKey(page, "a:3"), "m").waitFor();
});

test("Keys with a binary, an empty and a path-like name are edited", async t => {
  const node = await openNode();
  const path = "../a?b#%2f+";
  const keys = new Map([['"\\xff\\x00k"', Buffer.from("\xff\0k", "latin1")], ['""', ""], [path, path]]);
  await node.redis.mset([...keys.values()].flatMap(key => [key, "old"]));
  const page = await openConsole(t, node, "keys");

  for (const [shown, key] of keys) {
    const panel = await openKey(page, shown);
    await save(panel, shown);
    await see(panel, "Saved.");
    assert.equal(await node.redis.get(key), shown);
  }
  assert.equal(await node.redis.dbsize(), keys.size);
});
