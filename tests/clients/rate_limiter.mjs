// rate-limiter-flexible with a limit of 100, and one limiter on each node. Prints how many of 600 requests passed, first
// through ioredis and then through node-redis.
import { createRequire } from "node:module";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const Redis = require("ioredis");
const { createClient } = require("redis");
const { RateLimiterRedis, RateLimiterRes } = require("rate-limiter-flexible");

const urls = process.argv.slice(2).map((port) => `redis://127.0.0.1:${port}`);

async function countPassed(clients, options) {
  let passed = 0;
  await Promise.all(clients.map(async (storeClient) => {
    const limiter = new RateLimiterRedis({ storeClient, points: 100, duration: 600, ...options });
    for (let i = 0; i < 200; i++) {
      try {
        await limiter.consume("client");
        passed++;
      } catch (refusal) {
        if (!(refusal instanceof RateLimiterRes)) throw refusal;
      }
    }
  }));
  await clients[0].del(`${options.keyPrefix}:client`);
  await Promise.all(clients.map((client) => client.quit()));
  return passed;
}

const ioredis = urls.map((url) => new Redis(url));
await Promise.all(ioredis.map((client) => client.ping()));
const nodeRedis = await Promise.all(urls.map((url) => createClient({ url }).connect()));
const passed = [
  await countPassed(ioredis, { keyPrefix: "limit:ioredis" }),
  await countPassed(nodeRedis, { keyPrefix: "limit:node-redis", useRedisPackage: true }),
];
console.log(passed.join(" "));
