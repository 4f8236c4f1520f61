// Editing the members of each type of collection.
import assert from "node:assert/strict";
import { test } from "node:test";
import { openNode } from "../support/nodes.mjs";
import { answer, button, cell, complete, openConsole, openKey, see, seeAlert, textbox } from "../support/pages.mjs";

/** Opens the key `k` after a command has created it. `edit` presses a button, and completes its dialog. */
async function openCollection(t, command, ...words) {
  const node = await openNode();
  await node.redis.call(command, "k", ...words);
  const page = await openConsole(t, node, "keys");
  const panel = await openKey(page, "k");
  const edit = async (name, verb, texts) => {
    await button(panel, name).click();
    await complete(page, verb, texts);
    await see(panel, /^(Saved|Removed)\.$/);
  };
  return { redis: node.redis, page, panel, edit };
}

test("A JSON document is edited as a whole, and keeps its type", async t => {
  const { redis, panel } = await openCollection(t, "JSON.SET", "$", '{"a":1}');

  await textbox(panel, "Value").fill('{ "a": 2 }');
  await button(panel, "Save").click();

  await see(panel, "Saved.");
  assert.equal(await redis.call("JSON.GET", "k", "$.a"), "[2]");
});

test("A hash's fields are renamed, added and removed", async t => {
  const { redis, panel, edit } = await openCollection(t, "HSET", "a", "1", "b", "2");

  await edit("Edit a", "Save", { Field: "c", Value: "3" });
  await edit("Add field", "Add", { Field: "d", Value: "4" });
  await edit("Remove b", "Remove");

  await cell(panel, "4").waitFor();
  assert.deepEqual(await redis.hgetall("k"), { c: "3", d: "4" });
});

test("An edit of a field overwrites neither another field nor a newer value", async t => {
  const { redis, page, panel } = await openCollection(t, "HSET", "a", "1", "b", "2");
  await button(panel, "Edit a").click();

  await answer(page, "Save", { Field: "b" });
  await seeAlert(page, "This field already exists.");
  await redis.hset("k", "a", "theirs");
  await answer(page, "Save", { Field: "a", Value: "mine" });
  await seeAlert(page, "nothing was saved");

  assert.deepEqual(await redis.hgetall("k"), { a: "theirs", b: "2" });
});

test("A list's elements are changed and removed by index, also on its second page", async t => {
  const firstPage = Array(50).fill("same");
  const { redis, panel, edit } = await openCollection(t, "RPUSH", ...firstPage, "b", "same", "c");
  await button(panel, "Next").click();

  await edit("Edit 50", "Save", { Element: "B" });
  await edit("Remove 51", "Remove");
  await edit("Add element", "Add", { Element: "d" });

  assert.deepEqual(await redis.lrange("k", 0, -1), [...firstPage, "B", "c", "d"]);
});

test("A set's members are changed, added and removed", async t => {
  const { redis, edit } = await openCollection(t, "SADD", "a", "b");

  await edit("Edit a", "Save", { Member: "c" });
  await edit("Add member", "Add", { Member: "d" });
  await edit("Remove b", "Remove");

  assert.deepEqual((await redis.smembers("k")).sort(), ["c", "d"]);
});

test("A sorted set's members are scored, added and removed, and a bad score changes nothing", async t => {
  const { redis, page, panel, edit } = await openCollection(t, "ZADD", 0.1, "a", "inf", "b");

  await button(panel, "Edit a").click();
  await answer(page, "Save", { Member: "renamed", Score: "many" });
  await seeAlert(page, "must be a number");
  await complete(page, "Cancel");
  await edit("Edit a", "Save", { Score: "2.5" });
  await edit("Add member", "Add", { Member: "c", Score: "-inf" });
  await edit("Remove b", "Remove");

  assert.deepEqual(await redis.zrange("k", 0, -1, "WITHSCORES"), ["c", "-inf", "a", "2.5"]);
});

test("A stream's entries are copied, added and removed", async t => {
  const { redis, page, panel, edit } = await openCollection(t, "XADD", "1-1", "f", "v");

  await edit("View 1-1", "Add as a new entry", { Value: "copy" });
  await edit("Remove 1-1", "Remove");
  await button(panel, "Add entry").click();
  await button(page, "Another field").click();
  for (const index of [0, 1]) {
    await textbox(page, "Field").nth(index).fill(`f${index}`);
    await textbox(page, "Value").nth(index).fill(`v${index}`);
  }
  await complete(page, "Add");

  const entries = await redis.xrange("k", "-", "+");
  assert.deepEqual(entries.map(([, fields]) => fields), [["f", "copy"], ["f0", "v0", "f1", "v1"]]);
});
