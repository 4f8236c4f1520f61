// node-redis's client-side cache, which switches CLIENT TRACKING on when it connects. Prints ok.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { setTimeout } from "node:timers/promises";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const { createClient, BasicClientSideCache } = require("redis");

const urls = process.argv.slice(2).map((port) => `redis://127.0.0.1:${port}`);
const cache = new BasicClientSideCache();
const reader = await createClient({ url: urls[1], RESP: 3, clientSideCache: cache }).connect();
const writer = await createClient({ url: urls[0] }).connect();

// A cached read does no I/O, so the loop must yield for an invalidation to arrive.
async function eventually(condition) {
  const until = Date.now() + 10_000;
  while (!(await condition())) {
    assert(Date.now() < until, "the cache stayed stale");
    await setTimeout(1);
  }
}

assert.equal(await reader.get("csc:k"), null);
assert.equal(await reader.get("csc:k"), null);
assert.equal(cache.stats().hitCount, 1);

// Reads race with writes on another node; the last value must win.
let isWriting = true;
const reads = eventually(async () => (await reader.get("csc:k"), !isWriting));
for (let i = 1; i <= 200; i++) await writer.set("csc:k", String(i));
isWriting = false;
await reads;
await eventually(async () => (await reader.get("csc:k")) === "200");

assert.equal(await reader.hGet("csc:h", "name"), null);
await writer.hSet("csc:h", { name: "john", age: "25" });
await eventually(async () => (await reader.hGet("csc:h", "name")) === "john");

await writer.del(["csc:k", "csc:h"]);
await eventually(async () => (await reader.get("csc:k")) === null);
for (const client of [reader, writer]) client.destroy();
console.log("ok");
