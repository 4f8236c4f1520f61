// BullMQ with its default settings. Records jobs as records.py does.
//   node bullmq_jobs.mjs work PORT NAME | produce PORT PREFIX COUNT
import { appendFileSync } from "node:fs";
import { createRequire } from "node:module";
import { setTimeout as pause } from "node:timers/promises";

const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);
const { Queue, Worker } = require("bullmq");
const [role, port, prefix, count] = process.argv.slice(2);
const connection = { host: "127.0.0.1", port: Number(port) };
const record = (file, job) => appendFileSync(file, `${job}\n`);
const log = (error) => console.error(new Date().toISOString(), error.message);

if (role === "work") {
  const worker = new Worker("jobs", async (job) => record("ran", job.data.job), { connection, concurrency: 4 });
  worker.on("error", log);
  worker.on("stalled", (id) => log({ message: `job ${id} stalled` }));
} else {
  const queue = new Queue("jobs", { connection }).on("error", log);
  for (let attempt = 1, left = Number(count); left > 0; attempt++) {
    const job = `${prefix}-${attempt}`;
    try {
      await queue.add("run", { job });
      record("acknowledged", job);
      left--;
      if (process.env.JOB_INTERVAL_MS) await pause(Number(process.env.JOB_INTERVAL_MS));
    } catch (error) {
      log(error);
      record("failed", job);
      await pause(200);
    }
  }
  await queue.close();
}
