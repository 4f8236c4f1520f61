// node-redis writes through a proxy until a file appears, while nodes are restarted. Prints how many keys it has written.
//   node node_redis_restarts.mjs SOCKET FILE
import { existsSync } from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const { createClient, ErrorReply } = require("redis");
const [path, end] = process.argv.slice(2);

const redis = await createClient({ socket: { path } }).on("error", () => {}).connect();

const until = Date.now() + 300_000;
let written = 0;
while (!existsSync(end) && Date.now() < until) {
  try {
    await redis.set(`node-redis:${written}`, "value");
    written++;
  } catch (error) {
    // The library connects again by itself, but leaves it to its caller to send a command again.
    if (error instanceof ErrorReply) throw error;
  }
}
redis.destroy();
console.log(String(written));
