// ioredis writes through a proxy until a file appears, while nodes are restarted. Prints how many keys it has written.
//   node ioredis_restarts.mjs SOCKET FILE
import { existsSync } from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const Redis = require("ioredis");
const [path, end] = process.argv.slice(2);

const redis = new Redis({ path });
// The library mends a broken connection itself; a command that fails ends this program.
redis.on("error", () => {});

const until = Date.now() + 300_000;
let written = 0;
while (!existsSync(end) && Date.now() < until) await redis.set(`ioredis:${written++}`, "value");
redis.disconnect();
console.log(String(written));
