// Walks over a database with SCAN. One short request runs at a time, so other clients are served in between.
import { ask } from "./api.js";

/** The node serves other clients during a SCAN, so this only has to keep a reply near 100 KiB. */
const keysPerStep = 5000;

/** The API takes 1,000 commands in a request, and a key needs up to two. */
const maxBatchKeys = 500;

/** It also takes only 16 MiB, and JSON needs up to six bytes for a character. */
const maxBatchCharacters = 1 << 20;

/** The number of keys in a database, for progress; undefined if the user may not ask. */
export const databaseSize = (db, signal) =>
  ask(["DBSIZE"], { db, signal }).catch(error => (error.code === "NOPERM" ? undefined : Promise.reject(error)));

/** Yields the `keys` of each step, and about how many the node has `passed` so far, matching or not. */
export async function* scan({ db, match = "*", type }, signal) {
  const filter = ["MATCH", match, ...(type ? ["TYPE", type] : [])];
  let [cursor, count, passed] = ["0", keysPerStep, 0];
  for (;;) {
    const page = await ask(["SCAN", cursor, "COUNT", count, ...filter], { db, signal }).catch(error => {
      if (error.code !== "TOOLARGE" || count === 1) throw error;
    });
    // Very long names can exceed the API's limit on a reply.
    if (!page) {
      count = Math.ceil(count / 10);
      continue;
    }
    [cursor, passed] = [page[0], passed + count];
    yield { keys: page[1], passed };
    if (cursor === "0") return;
  }
}

/** Divides items into lists that fit one request each. */
export function* batches(items, keyOf = item => item) {
  let [batch, characters] = [[], 0];
  for (const item of items) {
    const { length } = keyOf(item).base64 ?? keyOf(item);
    const isFull = batch.length === maxBatchKeys || characters + length > maxBatchCharacters;
    if (isFull && batch.length > 0) {
      yield batch;
      [batch, characters] = [[], 0];
    }
    batch.push(item);
    characters += length;
  }
  if (batch.length > 0) yield batch;
}

/** True if the user may run the command, but not on this key. SCAN lists such keys too, as in Redis. */
export const isKeyDenied = reply => /^NOPERM .*permissions to access (a|the .*) key$/s.test(reply?.error ?? "");
