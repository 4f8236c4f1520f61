// ioredis or node-redis counts through the sentinels until it is stopped, and prints each longer pause in seconds.
import { createRequire } from "node:module";
import { setTimeout } from "node:timers/promises";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const [library, ...ports] = process.argv.slice(2);
const sentinels = ports.map(port => ({ host: "127.0.0.1", port: Number(port) }));

// Otherwise node-redis hangs if a node dies during its handshake, or waits for a dead master that a sentinel has named.
const options = { disableClientInfo: true, socket: { reconnectStrategy: false } };
const safeOptions = { nodeClientOptions: options, sentinelClientOptions: options };
const client =
  library === "ioredis"
    ? new (require("ioredis"))({ sentinels, name: "mymaster" })
    : require("redis").createSentinel({ sentinelRootNodes: sentinels, name: "mymaster", ...safeOptions });
client.on("error", () => {});
if (library !== "ioredis") await client.connect();

let [last, longest] = [0, 0];
for (let i = 0; i < 100_000; i++) {
  if (await client.incr(`count:${library}`).catch(() => 0)) {
    if (last > 0 && Date.now() - last > longest) console.log((longest = Date.now() - last) / 1000);
    last = Date.now();
  }
  await setTimeout(10);
}
