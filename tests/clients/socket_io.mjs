// socket.io with its Redis adapter: a server on each node, and a browser on each server. Prints ok.
import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import { createRequire } from "node:module";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const Redis = require("ioredis");
const { Server } = require("socket.io");
const { io: connect } = require("socket.io-client");
const { createAdapter } = require("@socket.io/redis-adapter");

const patienceMs = 60_000;

async function start(port, name) {
  const publisher = new Redis({ port: Number(port), host: "127.0.0.1" });
  const subscriber = publisher.duplicate();
  const listener = http.createServer().listen(0, "127.0.0.1");
  await once(listener, "listening");
  const server = new Server(listener, { adapter: createAdapter(publisher, subscriber, { requestsTimeout: patienceMs }) });
  // The adapter does not wait for its subscriptions. This reply follows theirs.
  await subscriber.ping();
  server.on("name", (answer) => answer(name));
  server.on("connection", (socket) => (socket.data.name = name));
  const browser = connect(`http://127.0.0.1:${listener.address().port}`, { transports: ["websocket"] });
  browser.on("name", (answer) => answer(name));
  await once(server, "connection");
  return { name, server };
}

const names = ["n1", "n2", "n3"];
const instances = await Promise.all(process.argv.slice(2).map((port, i) => start(port, names[i])));

// Each of these calls waits for as many answers as PUBSUB NUMSUB has counted servers.
for (const { name, server } of instances) {
  assert.deepEqual((await server.fetchSockets()).map((socket) => socket.data.name).sort(), names);
  assert.deepEqual((await server.serverSideEmitWithAck("name")).sort(), names.filter((other) => other !== name));
  assert.deepEqual((await server.timeout(patienceMs).emitWithAck("name")).sort(), names);
}
console.log("ok");
process.exit();
