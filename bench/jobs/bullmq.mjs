// BullMQ's side of JobLoad.cs, which describes the input and output.
import { createRequire } from "node:module";
import { createInterface } from "node:readline";

const { Queue, Worker } = createRequire(`${process.env.CLIENT_MODULES}/`)("bullmq");
const concurrency = Number(process.env.CONCURRENCY);
const connection = { url: process.env.REDIS_URL };
let sample;

function fail(error) {
  console.error(error);
  process.exit(1);
}

const queue = new Queue("jobs", { connection }).on("error", fail);

async function addNext() {
  if (sample.added++ < sample.count) await queue.add("run", { addedMs: performance.now() }, { removeOnComplete: true });
}

const worker = new Worker("jobs", addNext, { connection, concurrency })
  .on("error", fail)
  .on("failed", (_, error) => fail(error))
  .on("completed", (job) => {
    if (sample.latencies.push(performance.now() - job.data.addedMs) === sample.count)
      console.log(performance.now() - sample.startMs, sample.latencies.join(" "));
  });

await worker.waitUntilReady();
for await (const line of createInterface({ input: process.stdin })) {
  const [count, inFlight] = line.split(" ").map(Number);
  sample = { count, added: 0, latencies: [], startMs: performance.now() };
  await Promise.all(Array.from({ length: inFlight }, addNext));
}
process.exit(0);
