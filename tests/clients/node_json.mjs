// The JSON API of node-redis, and entities of redis-om, both unchanged. Prints ok.
import assert from "node:assert/strict";
import { createRequire } from "node:module";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const { createClient } = require("redis");
const { EntityId, Repository, Schema } = require("redis-om");
// redis-om depends on node-redis 4.
const redis4 = createRequire(require.resolve("redis-om"))("redis");

const urls = process.argv.slice(2).map((port) => `redis://127.0.0.1:${port}`);
const clients = await Promise.all(urls.map((url) => createClient({ url }).connect()));

for (const { json } of clients) {
  const user = { name: "Zoë 😀", age: 25, admin: false, pets: [{ kind: "cat" }] };
  assert.equal(await json.set("nj:a", "$", user), "OK");
  assert.equal(await json.set("nj:a", "$", 1, { NX: true }), null);
  assert.deepEqual(await json.get("nj:a"), user);
  assert.deepEqual(await json.get("nj:a", { path: "$.pets[?(@.kind=='cat')]" }), user.pets);
  assert.deepEqual(await json.numIncrBy("nj:a", "$.age", 1), [26]);
  // In RESP3, which this version speaks, even a legacy path gets an array.
  assert.deepEqual(await json.numMultBy("nj:a", ".age", 0.25), [6.5]);
  assert.deepEqual(await json.toggle("nj:a", "$.admin"), [1]);
  assert.deepEqual(await json.strAppend("nj:a", "!", { path: "$.name" }), [10]);
  assert.equal(await json.strLen("nj:a", { path: ".name" }), 10);
  assert.deepEqual(await json.arrAppend("nj:a", "$.pets", "dog", null), [3]);
  assert.deepEqual(await json.arrInsert("nj:a", "$.pets", 0, 7), [4]);
  assert.deepEqual(await json.arrIndex("nj:a", "$.pets", "dog"), [2]);
  assert.deepEqual(await json.arrTrim("nj:a", "$.pets", 0, 1), [2]);
  assert.deepEqual(await json.arrPop("nj:a", { path: "$.pets" }), user.pets);
  assert.equal(await json.clear("nj:a", { path: "$.pets" }), 1);
  assert.deepEqual(await json.arrLen("nj:a", { path: "$.pets" }), [0]);
  assert.equal(await json.merge("nj:a", "$", { pets: null, city: "Oslo" }), "OK");
  assert.deepEqual(await json.objKeys("nj:a"), ["name", "age", "admin", "city"]);
  assert.equal(await json.objLen("nj:a"), 4);
  assert.equal(await json.type("nj:a"), "object");
  assert.equal(await json.mSet([{ key: "nj:b", path: "$", value: { age: 1 } }]), "OK");
  assert.deepEqual(await json.mGet(["nj:a", "nj:b", "nj:none"], "$.age"), [[6.5], [1], null]);
  assert.equal(await json.debugMemory("nj:b"), 9);
  assert.equal(await json.del("nj:a"), 1);
}

const increments = clients.flatMap(({ json }) => Array.from({ length: 100 }, () => json.numIncrBy("nj:b", "age", 1)));
assert.equal(new Set(await Promise.all(increments)).size, increments.length);

const schema = new Schema("nj:album", {
  title: { type: "text" },
  genres: { type: "string[]" },
  released: { type: "date" },
  studio: { type: "point" },
  price: { type: "number", path: "$.offer.price" },
});
const connection = await redis4.createClient({ url: urls.at(-1) }).connect();
const albums = new Repository(schema, connection);
const saved = await albums.save({
  title: "Blue",
  genres: ["folk", "pop"],
  released: new Date("1971-06-22"),
  studio: { longitude: -118.34, latitude: 34.09 },
  offer: { price: 9.99 },
});
assert.deepEqual(await albums.fetch(saved[EntityId]), saved);
await albums.remove(saved[EntityId]);
assert.deepEqual(Object.keys(await albums.fetch(saved[EntityId])), []);

await Promise.all([connection.quit(), ...clients.map((client) => client.close())]);
console.log("ok");
