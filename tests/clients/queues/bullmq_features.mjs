// BullMQ's kinds of jobs, with the producer, the worker and QueueEvents each on its own node. Prints "ok".
//   node bullmq_features.mjs PORT PORT PORT
import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const { FlowProducer, Queue, QueueEvents, Worker } = require("bullmq");
const [producing, working, listening] = process.argv.slice(2)
  .map((port) => ({ connection: { host: "127.0.0.1", port: Number(port) } }));

async function withQueue(name, processor, test) {
  const queue = new Queue(name, producing);
  const events = new QueueEvents(name, { ...listening, lastEventId: "0" });
  const worker = new Worker(name, processor, { ...working, autorun: false });
  await events.waitUntilReady();
  await test({ queue, events, start: () => void worker.run(), result: (job) => job.waitUntilFinished(events, 60_000) });
  await Promise.all([worker.close(), events.close()]);
  await queue.obliterate({ force: true });
  await queue.close();
}

await withQueue("delayed", async () => Date.now(), async ({ queue, start, result }) => {
  start();
  const job = await queue.add("soon", {}, { delay: 500 });
  const distant = await queue.add("distant", {}, { delay: 3_600_000 });
  assert.ok(await result(job) >= job.timestamp + 500);
  assert.equal(await distant.getState(), "delayed");
  await distant.promote();
  await result(distant);
});

const order = [];
await withQueue("prioritized", async (job) => order.push(job.name), async ({ queue, start, result }) => {
  const priorities = { last: 2_097_151, second: 5, first: 1, third: 5 };
  const bulk = Object.entries(priorities).map(([name, priority]) => ({ name, opts: { priority } }));
  const jobs = await queue.addBulk(bulk);
  start();
  await Promise.all(jobs.map(result));
  assert.deepEqual(order, ["first", "second", "third", "last"]);
});

async function failTwice(job) {
  if (job.attemptsMade < 2) throw new Error("not yet");
  return job.attemptsMade;
}
await withQueue("retried", failTwice, async ({ queue, start, result }) => {
  start();
  assert.equal(await result(await queue.add("a", {}, { attempts: 3, backoff: { type: "exponential", delay: 50 } })), 2);
  await assert.rejects(result(await queue.add("b", {}, { attempts: 2 })), /not yet/);
  assert.deepEqual(await queue.getJobCounts("completed", "failed"), { completed: 1, failed: 1 });
});

const sum = async (job) => Object.values(await job.getChildrenValues()).reduce((a, b) => a + b, job.data.value);
await withQueue("flow", sum, async ({ start, result }) => {
  const flows = new FlowProducer(producing);
  const node = (value, ...children) => ({ name: "sum", queueName: "flow", data: { value }, children });
  const { job } = await flows.add(node(1, node(2, node(4), node(8)), node(16)));
  assert.equal(await job.getState(), "waiting-children");
  start();
  assert.equal(await result(job), 31);
  await flows.close();
});

const data = { text: "żółć \u{1F600} \"/\\", numbers: [0.1, -1, 2 ** 53 - 1], nothing: null, empty: [{}, []] };
await withQueue("events", (job) => job.updateProgress(50).then(() => job.data), async ({ queue, events, start }) => {
  const seen = [];
  for (const name of ["added", "waiting", "deduplicated", "active", "progress"]) events.on(name, () => seen.push(name));
  const completed = once(events, "completed");
  for (let i = 0; i < 2; i++) await queue.add("echo", data, { deduplication: { id: "one" }, removeOnComplete: true });
  start();
  assert.deepEqual((await completed)[0].returnvalue, data);
  assert.deepEqual(seen, ["added", "waiting", "deduplicated", "active", "progress"]);
});

console.log("ok");
