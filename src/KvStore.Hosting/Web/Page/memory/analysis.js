// One walk over a database. It reads every name, because the first keys of a SCAN are no fair sample: they come by
// slot, and so have either all keys of a hash tag or none.
import { pipeline, plain } from "../lib/api.js";
import { areEqual } from "../lib/bytes.js";
import { batches, databaseSize, isKeyDenied, scan } from "../lib/scan.js";
import { PrefixTree } from "./prefixes.js";

/** The least size of a sample. It takes about a second, so a smaller database is measured whole. */
const sampleKeys = 20_000;

/** As many as a reader compares at a glance. */
const maxLargest = 20;

export class Analysis {
  /** The size of the database at the start; undefined if the user may not ask. */
  expected;
  listed = 0;
  measured = 0;

  /** The largest of the measured keys, each with `key`, `bytes`, `ttlMs` and `type`. */
  largest = [];

  /** When the walk was complete, in Unix milliseconds; undefined until then. */
  endedAtMs;

  constructor({ db, separator, measuresAll }) {
    Object.assign(this, { db, measuresAll, tree: new PrefixTree(separator) });
  }

  /** Calls `onProgress` after each step. Throws if `signal` aborts; the figures so far remain valid. */
  async run(onProgress, signal) {
    const { db } = this;
    this.expected = await databaseSize(db, signal);
    const maxGap = this.measuresAll ? 1 : Math.max(1, Math.floor((this.expected ?? 0) / sampleKeys));
    for await (const { keys } of scan({ db }, signal)) {
      this.listed += keys.length;
      for (const batch of batches(this.#choose(keys, maxGap), ({ key }) => key)) await this.#measure(batch, signal);
      await this.#readTypes(signal);
      onProgress();
    }
    this.endedAtMs = Date.now();
  }

  #choose(keys, maxGap) {
    const chosen = [];
    for (const key of keys) {
      const prefix = this.tree.prefixOf(key);
      const weight = prefix.count(maxGap);
      if (weight > 0) chosen.push({ key, prefix, weight });
    }
    return chosen;
  }

  async #measure(batch, signal) {
    const commands = batch.flatMap(({ key }) => [
      ["MEMORY", "USAGE", key],
      ["PTTL", key],
    ]);
    const replies = await pipeline(commands, { db: this.db, signal });
    for (const [index, { key, prefix, weight }] of batch.entries()) {
      const measurement = measurementOf(replies[2 * index], replies[2 * index + 1]);
      prefix.record(weight, measurement);
      this.measured++;
      if (measurement.bytes !== undefined) this.#rank(key, measurement);
    }
  }

  #rank(key, { bytes, ttlMs }) {
    const { largest } = this;
    if (largest.length === maxLargest && bytes <= largest.at(-1).bytes) return;
    // SCAN may repeat a key.
    if (largest.some(known => areEqual(known.key, key))) return;
    this.largest = [...largest, { key, bytes, ttlMs }].sort((a, b) => b.bytes - a.bytes).slice(0, maxLargest);
  }

  async #readTypes(signal) {
    const untyped = this.largest.filter(({ type }) => type === undefined);
    for (const batch of batches(untyped, ({ key }) => key)) {
      const commands = batch.map(({ key }) => ["TYPE", key]);
      const replies = await pipeline(commands, { db: this.db, signal });
      batch.forEach((line, index) => (line.type = replies[index].error ? null : replies[index]));
    }
  }
}

function measurementOf(usage, ttl) {
  if (isKeyDenied(usage) || isKeyDenied(ttl)) return { isDenied: true };
  const [bytes, ttlMs] = plain([usage, ttl]);
  const hasGone = bytes === null || ttlMs === -2;
  if (hasGone) return {};
  return { bytes, isPersistent: ttlMs === -1, ttlMs: ttlMs === -1 ? null : Number(ttlMs) };
}
