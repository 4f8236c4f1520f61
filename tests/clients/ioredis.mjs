// ioredis, unchanged, against the gateways of a cluster. Prints ok.
import assert from "node:assert/strict";
import { createRequire } from "node:module";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const Redis = require("ioredis");
const [one, two, three] = process.argv.slice(2).map((port) => new Redis({ port: Number(port), host: "127.0.0.1" }));

async function eventually(condition) {
  const until = Date.now() + 10_000;
  while (!(await condition())) assert(Date.now() < until, "a write did not reach its peer");
}

assert.equal(await one.ping(), "PONG");
assert.equal(await one.set("js:k", "v", "PX", 100_000, "NX"), "OK");
assert.equal(await one.set("js:k", "v", "NX"), null);
await eventually(async () => (await two.get("js:k")) === "v");
await one.mset(Object.fromEntries(Array.from({ length: 100 }, (_, i) => [`js:${i}`, i])));
await eventually(async () => (await three.mget("js:0", "js:99", "js:none")).join() === "0,99,");
const replies = await one.pipeline().set("js:p", "1").incr("js:p").append("js:p", "0").get("js:p").pttl("js:p").exec();
assert.deepEqual(replies.map(([error, reply]) => error ?? reply), ["OK", 2, 2, "20", -1]);
const found = [];
for await (const keys of one.scanStream({ match: "js:1?" })) found.push(...keys);
assert.deepEqual([...new Set(found)].sort(), Array.from({ length: 10 }, (_, i) => `js:1${i}`));
await assert.rejects(one.call("NOSUCH"), /unknown command/);
await assert.rejects(one.incr("js:k"), /not an integer/);
const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
await one.set("js:bytes", bytes);
assert.deepEqual(await one.getBuffer("js:bytes"), bytes);
assert.deepEqual(await one.multi().set("js:t", 1).incr("js:t").exec(), [[null, "OK"], [null, 2]]);
const second = new Redis({ port: one.options.port, host: "127.0.0.1", db: 1 });
await second.set("js:k", "second");
assert.equal(await one.get("js:k"), "v");
await second.flushdb();
second.disconnect();
await one.hset("js:h", { name: "john", age: 25 });
assert.deepEqual(await one.hgetall("js:h"), { name: "john", age: "25" });
one.defineCommand("raise", { numberOfKeys: 1, lua: "return redis.call('incrby', KEYS[1], ARGV[1]) * 2" });
assert.equal(await one.raise("js:t", 3), 10);
const subscriber = three.duplicate();
const heard = new Promise((resolve) => subscriber.on("message", (channel, message) => resolve(`${channel} ${message}`)));
await subscriber.subscribe("js:news");
await eventually(async () => (await one.publish("js:news", "hello"), (await Promise.race([heard, null])) !== null));
assert.equal(await heard, "js:news hello");
subscriber.disconnect();
assert.match(await one.info("server"), /redis_version:7\.4\.0/);
assert((await one.del(await one.keys("js:*"))) >= 100);
for (const client of [one, two, three]) client.disconnect();
console.log("ok");
