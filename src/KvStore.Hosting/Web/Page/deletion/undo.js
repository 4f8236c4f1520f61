// How a deletion can be undone: by a restore to the moment before it, in the History view.
import { ask, send } from "../lib/api.js";
import { name } from "../lib/bytes.js";
import { pause } from "../lib/cluster.js";
import { empty, h, panel } from "../lib/dom.js";

/** Each node dates its log by its own clock. One that is behind by less than this still logs after the moment. */
const clockSkewMs = 500;

const limits = "History lasts up to an hour by default, and only minutes under heavy writes.";

/** Says before a deletion whether it can be undone. `isPossible` is false only if it certainly cannot. */
export async function undoOutlook(signal) {
  try {
    await ask(["KVHISTORY", "FILES"], { signal });
    return { isPossible: true, text: `You can undo this in the History view, for a limited time. ${limits}` };
  } catch (error) {
    if (error.message.includes("keeps no history"))
      return { isPossible: false, text: `This cannot be undone, except from a backup. ${error.message}.` };
    return { isPossible: true, text: `An administrator can undo this only if the nodes keep history. ${limits}` };
  }
}

/** Returns a time of the node's clock that precedes whatever is written afterwards. */
export async function markMoment(signal) {
  const unixMs = await ask(["TIME"], { signal }).then(
    ([seconds, microseconds]) => 1000 * seconds + Math.floor(microseconds / 1000),
    // A confined user may lack TIME. The header lags by a second or two, but the browser's clock could be ahead.
    async () => Date.parse((await send("/types", { signal })).headers.get("Date")),
  );
  await pause(clockSkewMs);
  return new Date(unixMs).toISOString();
}

export function undoPanel({ db, match }, moment) {
  // A restore takes its pattern as plain text.
  const isPlain = name(match) === match;
  const query = new URLSearchParams({ until: moment, db, ...(isPlain && { match }) });
  const keys = isPlain ? ["the keys that match ", h("code", {}, match)] : "all keys";
  return panel(
    "Undo",
    h(
      "p",
      {},
      ["A restore to ", h("code", {}, moment), " brings back ", keys, ` in database ${db} `],
      "that existed then and are missing now, unless they have expired. They get the values that they had then.",
    ),
    !isPlain && empty("A restore cannot take this pattern, so check its preview for keys that others have deleted."),
    empty(`${limits} A restore needs an administrator. If it is too large for the console, use kv restore --until.`),
    h("a", { href: `#history?${query}` }, "Preview the restore"),
  );
}
