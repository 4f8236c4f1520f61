// ioredis or node-redis increments a key until it is stopped. tests/chaos/harness/counters.py has the rules.
import { createRequire } from "node:module";
import { setTimeout } from "node:timers/promises";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const [library, route, key, ...addresses] = process.argv.slice(2);
const servers = addresses.map(address => ({ host: address.split(":")[0], port: Number(address.split(":")[1]) }));

function ioredis() {
  const Redis = require("ioredis");
  if (route !== "sentinel") return new Redis(servers[0]);
  return new Redis({ sentinels: servers, name: "mymaster", failoverDetector: true });
}

function nodeRedis() {
  const { createClient, createSentinel } = require("redis");
  if (route !== "sentinel") return createClient({ socket: servers[0] });
  // Without these, it waits for a dead machine until TCP gives up.
  const options = { pingInterval: 1000, socket: { socketTimeout: 5000, connectTimeout: 1000 } };
  return createSentinel({
    sentinelRootNodes: servers,
    name: "mymaster",
    nodeClientOptions: options,
    sentinelClientOptions: options,
  });
}

const client = library === "ioredis" ? ioredis() : nodeRedis();
client.on("error", () => {});
if (library !== "ioredis") await client.connect();

for (let i = 0; i < 100_000; i++) {
  const result = await client.incr(key).catch(error => `${error.constructor.name}: ${error.message}`);
  console.log(Date.now() / 1000, `${result}`);
  await setTimeout(20);
}
