// node-redis, and what web applications put on it: sessions, rate limits. All unchanged. Prints ok.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import http from "node:http";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const { createClient } = require("redis");
// It exports only to `import`, which cannot be told where the modules are.
const { RedisStore: SessionStore } = require("./node_modules/connect-redis/dist/connect-redis.js");
const session = require("express-session");
const { RateLimiterRedis } = require("rate-limiter-flexible");
const { RedisStore: LimitStore } = require("rate-limit-redis");
const { rateLimit } = require("express-rate-limit");

const urls = process.argv.slice(2).map((port) => `redis://127.0.0.1:${port}`);
const [one, two, three] = await Promise.all(urls.map((url) => createClient({ url }).connect()));

async function eventually(condition) {
  const until = Date.now() + 10_000;
  while (!(await condition())) assert(Date.now() < until, "a write did not reach its peer");
}

assert.deepEqual(await one.multi().set("nr:a", "1").incr("nr:a").get("nr:a").exec(), ["OK", 2, "2"]);
assert.equal(await one.setEx("nr:s", 100, "v"), "OK");
await one.hSet("nr:h", { name: "john", age: "25" });
await eventually(async () => (await two.hGet("nr:h", "name")) === "john");
assert.deepEqual({ ...(await one.hGetAll("nr:h")) }, { name: "john", age: "25" });
const found = [];
for await (const keys of one.scanIterator({ MATCH: "nr:*", COUNT: 100 })) found.push(...keys);
assert.deepEqual([...new Set(found)].sort(), ["nr:a", "nr:h", "nr:s"]);
const sixth = await createClient({ url: urls[0], database: 6 }).connect();
await sixth.set("nr:a", "sixth");
assert.equal(await one.get("nr:a"), "2");
await sixth.flushDb();

const subscriber = await three.duplicate().connect();
let heard = 0;
await subscriber.subscribe("nr:news", () => heard++);
await eventually(async () => (await one.publish("nr:news", "hello"), heard > 0));

// A session that one node has given is known to the next one.
const sessions = urls.map((_, i) =>
  session({ store: new SessionStore({ client: [one, two, three][i], prefix: "nr:sess:" }), secret: "s", resave: false, saveUninitialized: false }));
const limit = rateLimit({
  windowMs: 60_000, limit: 5, validate: false,
  store: new LimitStore({ sendCommand: (...command) => one.sendCommand(command), prefix: "nr:rl:" }),
});
const server = http.createServer((request, response) => {
  request.ip = "client";
  response.status = (code) => ((response.statusCode = code), response);
  response.send = (body) => response.end(String(body));
  const answer = () => {
    request.session.visits = (request.session.visits ?? 0) + 1;
    response.end(String(request.session.visits));
  };
  if (request.url === "/limited") limit(request, response, () => response.end("in"));
  else sessions[Number(request.url[1])](request, response, answer);
});
await new Promise((ready) => server.listen(0, "127.0.0.1", ready));
const ask = (path, cookie) => fetch(`http://127.0.0.1:${server.address().port}${path}`, { headers: cookie ? { cookie } : {} });
const first = await ask("/0");
const cookie = first.headers.get("set-cookie").split(";")[0];
assert.equal(await first.text(), "1");
await eventually(async () => Number(await (await ask("/1", cookie)).text()) > 1);
const codes = [];
for (let i = 0; i < 7; i++) codes.push((await ask("/limited")).status);
assert.deepEqual(codes, [200, 200, 200, 200, 200, 429, 429]);
server.close();
server.closeAllConnections();

const limiter = new RateLimiterRedis({ storeClient: one, keyPrefix: "nr:flex", points: 3, duration: 60, useRedisPackage: true });
for (let i = 0; i < 3; i++) await limiter.consume("client");
await assert.rejects(limiter.consume("client"), (refusal) => refusal.remainingPoints === 0);

await one.del(await one.keys("nr:*"));
for (const client of [one, two, three, sixth, subscriber]) client.destroy();
console.log("ok");
