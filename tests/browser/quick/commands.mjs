// The command line, the slow log and the clients.
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { openNode } from "../support/nodes.mjs";
import { button, cell, complete, enter, openConsole, see, select } from "../support/pages.mjs";

test("Tab completes commands and keys, with a hint, and the arrow keys recall lines", async t => {
  const node = await openNode();
  await node.redis.hset("user:1", "city", "Pune");
  const page = await openConsole(t, node, "commands");
  const input = select(page, "Command");

  for (const [typed, offered] of [["hgeta", "HGETALL"], ["us", "user:1"]]) {
    await input.pressSequentially(typed);
    await page.getByRole("option", { name: offered }).waitFor();
    await input.press("Tab");
    await see(page, "HGETALL key");
  }
  assert.equal(await input.inputValue(), "HGETALL user:1 ");
  await input.press("Enter");
  await see(page.getByRole("log"), '1# "city" => "Pune"');
  assert.equal(await enter(page, "PING"), "PONG");

  const recalled = [];
  for (const key of ["ArrowUp", "ArrowUp", "ArrowDown", "ArrowDown"]) {
    await input.press(key);
    recalled.push(await input.inputValue());
  }
  assert.deepEqual(recalled, ["PING", "HGETALL user:1", "PING", ""]);
});

test("Commands after MULTI run together at EXEC", async t => {
  const node = await openNode();
  const page = await openConsole(t, node, "commands");

  assert.equal(await enter(page, "MULTI"), "OK");
  assert.equal(await enter(page, 'SET "a b" 9007199254740992'), "QUEUED");
  assert.equal(await enter(page, 'INCR "a b"'), "QUEUED");
  assert.equal(await node.redis.exists("a b"), 0);
  assert.equal(await enter(page, "EXEC"), '1) "OK"\n2) (integer) 9007199254740993');
});

test("Commands run at the chosen consistency level and in the chosen database", async t => {
  const node = await openNode();
  await node.redis.set("k", "v");
  const page = await openConsole(t, node, "commands");

  await select(page, "Consistency").selectOption("quorum");
  assert.match(await enter(page, "CONSISTENCY"), /quorum/);
  assert.equal(await enter(page, "CONSISTENCY linearizable"), "OK");
  assert.equal(await select(page, "Consistency").inputValue(), "linearizable");
  assert.equal(await enter(page, "INCR n"), "(integer) 1");
  assert.equal(await enter(page, "CONSISTENCY read default write default conditional leader"), "OK");
  assert.match(await enter(page, "CONSISTENCY"), /default.*default.*leader/s);

  assert.equal(await enter(page, "SELECT 2"), "OK");
  assert.equal(await page.getByRole("spinbutton", { name: "Database" }).inputValue(), "2");
  assert.equal(await enter(page, "GET k"), "(nil)");
});

test("FLUSHALL runs only after a confirmation", async t => {
  const node = await openNode();
  await node.redis.set("k", "v");
  const page = await openConsole(t, node, "commands");

  for (const [verb, reply, keys] of [["Cancel", "(cancelled)", 1], ["Run", "OK", 0]]) {
    assert.equal((await Promise.all([enter(page, "flushall"), complete(page, verb)]))[0], reply);
    assert.equal(await node.redis.dbsize(), keys);
  }
});

test("The slow log and the clients are listed, and a client is disconnected", async t => {
  const node = await openNode();
  const client = node.client({ connectionName: "worker" });
  await client.config("SET", "slowlog-log-slower-than", 0);
  await client.set("slow", "one");
  await client.config("SET", "slowlog-log-slower-than", 10_000);
  const page = await openConsole(t, node, "activity");
  const row = page.getByRole("row").filter({ hasText: "worker" });

  await cell(row, "set slow one").waitFor();
  await button(page, "Clients").click();
  await button(row, /^Disconnect/).click();
  await Promise.all([once(client, "end"), complete(page, "Disconnect")]);

  await see(page, /^\d+ clients?$/);
  await row.waitFor({ state: "detached" });
});
