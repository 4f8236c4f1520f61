// Deletion by pattern: the count, the confirmation, stopping and undoing.
import assert from "node:assert/strict";
import { test } from "node:test";
import { whole } from "../../../src/KvStore.Hosting/Web/Page/lib/format.js";
import { clientOf, holdRequest, numbered, openAsTenant, setAll } from "../support/data.mjs";
import { openNode, securedNode } from "../support/nodes.mjs";
import {
  button, confirmDeletion, link, logIn, openConsole, operate, region, see, seeAlert, textbox,
} from "../support/pages.mjs";

const confirmation = page => textbox(page, "Type the number of keys to confirm");

test("Deletion: it needs the counted number, keeps to its type and database, and can be undone", async t => {
  const node = await openNode();
  const redis = clientOf(t, node, 3);
  const carts = numbered(1200, i => `cart:${i}`);
  await node.redis.set("cart:1", "of database 0");
  await setAll(redis, [...carts, "carts", "gone"]);
  await redis.hset("cart:hash", "f", "v");
  const page = await openConsole(t, node, "keys?match=cart:*&type=string&db=3");

  await button(page, "Delete by pattern…").click();
  await see(page, "1,200 keys of type string in database 3 match cart:*");
  await see(page, "You can undo this");
  for (const typed of ["", "120"]) {
    await confirmation(page).fill(typed);
    await confirmation(page).press("Enter");
    await seeAlert(page, "Nothing was deleted");
  }
  await textbox(page, "Pattern").fill("*");
  await confirmation(page).waitFor({ state: "detached" });
  assert.equal(await redis.dbsize(), 1203);

  await textbox(page, "Pattern").fill("cart:*");
  await button(page, "Count").click();
  await confirmDeletion(page, "1,200");
  await see(page, "Deleted 1,200 keys.");
  assert.deepEqual((await redis.keys("*")).sort(), ["cart:hash", "carts", "gone"]);
  assert.equal(await node.redis.exists("cart:1"), 1);

  await redis.del("gone");
  await page.reload();
  await see(page, "No keys match");
  await link(page, "Preview the restore").click();
  await operate(page, "Restore", "Restore", "Restored 1,200 keys, and deleted 0.");
  assert.deepEqual([await redis.exists(carts), await redis.exists("gone")], [1200, 0]);
});

test("Deletion: a prefix with glob characters and binary bytes loses only its own keys", async t => {
  const node = await openNode();
  const key = text => Buffer.from(text, "latin1");
  const doomed = ["\xff*[a]?\\<b>:1", "\xff*[a]?\\<b>:\x00"].map(key);
  // Each would match if one character were not escaped, or if the first byte were replaced.
  const others =
    ["\xffx[a]?\\<b>:1", "\xff*a?\\<b>:1", "\xff*[a]x\\<b>:1", "\xff*[a]?<b>:1", "\xfe*[a]?\\<b>:1"].map(key);
  await setAll(node.redis, [...doomed, ...others]);
  const page = await openConsole(t, node, "memory");

  await link(page, 'Delete "\\xff*[a]?\\\\<b>:"').click();
  await confirmDeletion(page, "2");
  await see(page, "Deleted 2 keys.");
  assert.deepEqual([await node.redis.exists(doomed), await node.redis.exists(others)], [0, 5]);
  assert.equal(await page.locator("main b").count(), 0);

  await page.goBack();
  await see(page, "Counted 5 keys");
  await page.goForward();
  await see(region(page, "Undo"), "brings back all keys in database 0");
  await link(page, "Preview the restore").click();
  await operate(page, "Restore", "Restore", "Restored 2 keys, and deleted 0.");
  assert.equal(await node.redis.exists(doomed), 2);
});

test("Deletion: it stops after the request in flight, says how far it came, and is resumed and undone", async t => {
  const node = await openNode();
  await setAll(node.redis, numbered(1800, i => `k:${i}`));
  const page = await openConsole(t, node, "delete?match=k:*");
  const { held, release } = await holdRequest(t, page, "DEL", 1);

  await confirmDeletion(page, "1,800");
  await held;
  await see(page, /Deleted \d+ keys so far/);
  assert(await textbox(page, "Pattern").isDisabled());
  await button(page, "Stop").click();
  release();

  await see(page, "Stopped after");
  const left = await node.redis.dbsize();
  assert(left >= 800, `two requests of up to 500 keys left ${left}`);
  await see(page, `Stopped after deleting ${whole(1800 - left)} keys.`);

  await button(page, "Count").click();
  await confirmDeletion(page, whole(left));
  await see(page, `Deleted ${whole(left)} keys.`);
  await link(page, "Preview the restore").last().click();
  await operate(page, "Restore", "Restore", "Restored 1,800 keys, and deleted 0.");
});

test("Deletion: a confined user deletes only the own keys", async t => {
  const { page, redis } = await openAsTenant(t, "delete?match=*&db=5");
  await see(page, "An administrator can undo this only if");

  await confirmDeletion(page, "5");

  await see(page, "Deleted 2 keys. Kept 3 keys that you may not write.");
  assert.deepEqual((await redis.keys("*")).sort(), ["their:1", "their:2", "their:3"]);
  const moment = await region(page, "Undo").locator("code").first().textContent();
  assert(Math.abs(Date.parse(moment) - Date.now()) < 120_000, moment);
});

test("Deletion: a read-only user is refused", async t => {
  const node = await securedNode();
  await setAll(node.redis, ["a", "b"]);
  const page = await openConsole(t, node, "delete?match=*");
  await logIn(page, "reader", "secret");

  await confirmDeletion(page, "2");

  await seeAlert(page, /Not permitted.*'del'/);
  assert.equal(await node.redis.dbsize(), 2);
});
