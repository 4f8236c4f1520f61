// The two walks of a deletion. A selection is {db, match, type}. The node does the matching in both.
import { pipeline, plain } from "../lib/api.js";
import { count } from "../lib/format.js";
import { batches, databaseSize, isKeyDenied, scan } from "../lib/scan.js";

/** Enough to notice a pattern that matches too much. */
const maxExamples = 10;

/** Returns the number of `keys` that match, and some `examples`. */
export async function countKeys(selection, { report, signal }) {
  const size = await databaseSize(selection.db, signal);
  const found = { keys: 0, examples: [] };
  for await (const { keys, passed } of scan(selection, signal)) {
    found.keys += keys.length;
    found.examples.push(...keys.slice(0, maxExamples - found.examples.length));
    report(`Found ${count(found.keys, "key")} so far`, passed, size);
  }
  return found;
}

/**
 * Returns how many keys were `deleted` and `denied`, whether it `isComplete`, and the `error` that ended it.
 * With `isUncertain`, the last request may have deleted more.
 */
export async function deleteKeys(selection, expected, { report, signal }) {
  const tally = { deleted: 0, denied: 0 };
  try {
    for await (const { keys } of scan(selection, signal)) {
      for (const batch of batches(keys)) {
        signal.throwIfAborted();
        await deleteBatch(batch, selection.db, tally);
        report(`Deleted ${count(tally.deleted, "key")} so far`, tally.deleted + tally.denied, expected);
      }
    }
    return { ...tally, isComplete: true };
  } catch (error) {
    const isStop = signal.aborted && !tally.isUncertain;
    return { ...tally, isComplete: false, error: isStop ? undefined : error };
  }
}

// The request takes no signal, because the node would delete the keys anyway, and they would not be counted.
async function deleteBatch(keys, db, tally) {
  // One denied key would fail a DEL of several.
  const commands = keys.map(key => ["DEL", key]);
  tally.isUncertain = true;
  const replies = await pipeline(commands, { db });
  tally.deleted += replies.filter(reply => reply === 1).length;
  tally.denied += replies.filter(isKeyDenied).length;
  // A DEL that has timed out may still have run.
  tally.isUncertain = replies.some(reply => reply.error?.startsWith("TIMEOUT"));
  plain(replies.filter(reply => !isKeyDenied(reply)));
}
