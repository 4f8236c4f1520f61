// A rate limiter's side of JobLoad.cs, which describes the input and output. A job is one check of a client's limit.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const require = createRequire(`${process.env.CLIENT_MODULES}/`);
const Redis = require("ioredis");
const { RateLimiterRedis } = require("rate-limiter-flexible");
const CLIENTS = 100;
const limiter = new RateLimiterRedis({ storeClient: new Redis(process.env.REDIS_URL), points: 1e9, duration: 60 });

async function checkUntil(count, sample) {
  while (sample.started < count) {
    const startMs = performance.now();
    await limiter.consume(`client-${sample.started++ % CLIENTS}`);
    sample.latencies.push(performance.now() - startMs);
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  const [count, inFlight] = line.split(" ").map(Number);
  const sample = { started: 0, latencies: [], startMs: performance.now() };
  await Promise.all(Array.from({ length: inFlight }, () => checkUntil(count, sample)));
  console.log(performance.now() - sample.startMs, sample.latencies.join(" "));
}
process.exit(0);
