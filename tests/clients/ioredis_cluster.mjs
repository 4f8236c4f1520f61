// ioredis's Cluster, unchanged, until a file appears. Prints ok if no command failed and every counter is exact.
//   node ioredis_cluster.mjs PORT END_FILE
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const { Cluster } = require("ioredis");
const [port, end] = process.argv.slice(2);
// Its default of one second is too short on a busy machine.
const cluster = new Cluster([{ host: "127.0.0.1", port: Number(port) }], { slotsRefreshTimeout: 30_000 });
const keys = Array.from({ length: 100 }, (_, i) => `js:${i}`);

const subscriber = cluster.duplicate();
const heard = new Promise((resolve) => subscriber.on("message", (_, message) => resolve(message)));
await subscriber.subscribe("js:news");
assert.equal(await cluster.publish("js:news", "hello"), 1);
assert.equal(await heard, "hello");
// socket.io's adapter counts its servers in this way.
const counts = await Promise.all(cluster.nodes().map((node) => node.pubsub("NUMSUB", "js:news")));
assert.equal(counts.reduce((sum, [, count]) => sum + count, 0), 1);
subscriber.disconnect();

cluster.defineCommand("raise", { numberOfKeys: 1, lua: "return redis.call('incr', KEYS[1])" });
let round = 0;
do {
  round++;
  for (const count of await Promise.all(keys.map((key) => cluster.incr(key)))) assert.equal(count, round);
  const tag = `{js${round}}`;
  assert.deepEqual(await cluster.multi().set(`${tag}a`, 1).incr(`${tag}b`).exec(), [[null, "OK"], [null, 1]]);
  assert.equal(await cluster.raise(`${tag}b`), 2);
} while (!existsSync(end));

const found = await Promise.all(cluster.nodes("master").map((node) => node.keys("js:*")));
assert.deepEqual(found.flat().sort(), keys.sort());
cluster.disconnect();
console.log("ok");
