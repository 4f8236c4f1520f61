// A library with its default settings runs jobs. No job is added once the file ../end exists.
//   node jobs.mjs LIBRARY PRODUCER_PORT WORKER_PORT
// Each job is a line of the files "acknowledged" and "ran", and each error one of "failed".
import { appendFileSync, existsSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout } from "node:timers/promises";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const [library, ...ports] = process.argv.slice(2);
const [producer, worker] = ports.map(port => ({ host: "127.0.0.1", port: Number(port) }));
const intervalMs = 100;

const record = (file, line) => appendFileSync(file, `${line}\n`);
const ran = async job => record("ran", job);
const fail = error => record("failed", error);
process.on("unhandledRejection", fail);

// Each starts its workers, and returns the function that adds a job.
const libraries = {
  async bull() {
    const Queue = require("bull");
    const [adding, working] = [producer, worker].map(redis => new Queue("jobs", { redis }).on("error", fail));
    working.on("failed", (_, error) => fail(error)).process(job => ran(job.data.job));
    return job => adding.add({ job }, job % 5 ? {} : { delay: 200 });
  },

  async "bee-queue"() {
    const Queue = require("bee-queue");
    const adding = new Queue("jobs", { redis: producer, isWorker: false }).on("error", fail);
    const working = new Queue("jobs", { redis: worker, activateDelayedJobs: true }).on("error", fail);
    working.on("failed", (_, error) => fail(error)).process(job => ran(job.data.job));
    await working.checkStalledJobs(5000, error => error && fail(error));
    return job => adding.createJob({ job }).delayUntil(job % 5 ? 0 : Date.now() + 200).save();
  },

  async "node-resque"() {
    const { Queue, Scheduler, Worker } = require("node-resque");
    const jobs = { run: { perform: ran } };
    const queue = new Queue({ connection: producer }, jobs);
    const working = new Worker({ connection: worker, queues: ["jobs"], timeout: 200 }, jobs);
    const scheduler = new Scheduler({ connection: worker, timeout: 200 });
    for (const part of [queue, working, scheduler]) await part.on("error", fail).connect();
    working.on("failure", (_queue, _job, error) => fail(error)).start();
    scheduler.start();
    return job => (job % 5 ? queue.enqueue("jobs", "run", [job]) : queue.enqueueIn(1000, "jobs", "run", [job]));
  },

  async bottleneck() {
    const Bottleneck = require("bottleneck");
    const limiters = [producer, worker].map(
      clientOptions => new Bottleneck({ id: "jobs", datastore: "ioredis", maxConcurrent: 1, clientOptions }),
    );
    for (const limiter of limiters) limiter.on("error", fail);
    return job => limiters[job % 2].schedule(ran, job);
  },

  async keyv() {
    const [Keyv, KeyvRedis] = [require("keyv"), require("@keyv/redis")];
    const keyv = new Keyv({ store: new KeyvRedis(`redis://${producer.host}:${producer.port}`) }).on("error", fail);
    // Values are read back much later, so that some have moved in between.
    const kept = 20;
    const take = async job => {
      if ((await keyv.get(`${job}`)) === job && (await keyv.delete(`${job}`))) await ran(job);
    };
    finish = async last => {
      for (let job = Math.max(1, last - kept + 1); job <= last; job++) await take(job);
    };
    return async job => {
      await keyv.set(`${job}`, job);
      if (job > kept) await take(job - kept);
    };
  },
};

let finish = async () => {};
const add = await libraries[library]();
let job = 0;
while (!existsSync("../end")) {
  await add(++job).then(() => record("acknowledged", job), fail);
  await setTimeout(intervalMs);
}
await finish(job);
record("ended", job);
