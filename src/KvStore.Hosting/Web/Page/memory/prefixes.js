// Counts keys by prefix, and chooses the keys to measure. The counts are exact. Memory and expiry come from a
// stratified sample: each prefix is sampled by itself, so that millions of small keys do not hide a few large ones.
import { fromArray, toArray } from "../lib/bytes.js";

// Keys such as user:ID:cart have as many prefixes as IDs. A key whose prefix does not fit counts in a shorter one.
const maxDepth = 5;
const maxChildren = 500;
const maxPrefixesPerDepth = 2500;

/** Its pattern must fit in 1,024 bytes even if each byte is escaped. */
const maxPrefixBytes = 256;

/** Of the first so many keys of a prefix, all are measured. Of the next so many, every second is, and so on. */
const keysPerGap = 100;

const nothing = { keys: 0, bytes: 0, readable: 0, persistent: 0, denied: 0, isEstimate: false };

/** One character for each byte, so that text keys and binary keys share their prefixes. */
function byteString(bytes) {
  const isAscii = typeof bytes === "string" && !/\P{ASCII}/u.test(bytes);
  return isAscii ? bytes.slice(0, maxPrefixBytes) : String.fromCharCode(...toArray(bytes).subarray(0, maxPrefixBytes));
}

/** A prefix, with the figures of those keys that are in none of its children. */
class Prefix {
  children = new Map();
  #keys = 0;
  #skipped = 0;
  #measured = 0;
  #sums = { weight: 0, bytes: 0, readable: 0, persistent: 0, denied: 0 };

  constructor(bytes) {
    this.bytes = bytes;
  }

  /** Counts a key. Returns its weight, which is the number of keys that it represents, or 0 to skip it. */
  count(maxGap) {
    const gap = Math.min(maxGap, Math.ceil(++this.#keys / keysPerGap));
    const weight = this.#skipped + 1;
    this.#skipped = weight < gap ? weight : 0;
    return weight < gap ? 0 : weight;
  }

  /** Adds a measurement. A key that is denied, or has gone since the scan, has no `bytes`. */
  record(weight, { bytes, isPersistent, isDenied }) {
    const sums = this.#sums;
    this.#measured++;
    sums.weight += weight;
    if (isDenied) sums.denied += weight;
    if (bytes === undefined) return;
    sums.bytes += weight * bytes;
    sums.readable += weight;
    if (isPersistent) sums.persistent += weight;
  }

  /** The figures of all keys with this prefix, those of its `own` keys, and its children, largest first. */
  summary() {
    const { weight, bytes, readable, persistent, denied } = this.#sums;
    // The last keys were skipped without a later one that represents them.
    const scale = weight === 0 ? 0 : this.#keys / weight;
    const own = {
      keys: this.#keys,
      bytes: scale * bytes,
      readable: scale * readable,
      persistent: scale * persistent,
      denied: scale * denied,
      isEstimate: this.#measured < this.#keys,
    };
    const children = Array.from(this.children.values(), child => child.summary());
    children.sort((a, b) => b.bytes - a.bytes || b.keys - a.keys);
    return { prefix: this, own, children, ...total([own, ...children]) };
  }
}

export class PrefixTree {
  root = new Prefix("");
  #separator;
  #prefixesAtDepth = Array(maxDepth).fill(0);

  constructor(separator) {
    this.#separator = byteString(separator);
  }

  /** The longest prefix of a key that the tree has room for. */
  prefixOf(key) {
    const text = byteString(key);
    let prefix = this.root;
    for (let depth = 0, end = 0; depth < maxDepth; depth++) {
      const found = text.indexOf(this.#separator, end);
      if (found < 0) break;
      end = found + this.#separator.length;
      const start = text.slice(0, end);
      const child = prefix.children.get(start) ?? this.#add(prefix, start, depth);
      if (!child) break;
      prefix = child;
    }
    return prefix;
  }

  // Room never comes back, so a prefix has either all of its keys or is absent.
  #add(parent, start, depth) {
    if (parent.children.size === maxChildren || this.#prefixesAtDepth[depth] === maxPrefixesPerDepth) return null;
    this.#prefixesAtDepth[depth]++;
    const child = new Prefix(fromArray(Uint8Array.from(start, character => character.charCodeAt(0))));
    // Unlike `start`, this copy does not keep a long key in memory.
    parent.children.set(byteString(child.bytes), child);
    return child;
  }
}

/** Adds up figures. */
export const total = parts =>
  parts.reduce(
    (sum, part) => ({
      keys: sum.keys + part.keys,
      bytes: sum.bytes + part.bytes,
      readable: sum.readable + part.readable,
      persistent: sum.persistent + part.persistent,
      denied: sum.denied + part.denied,
      isEstimate: sum.isEstimate || part.isEstimate,
    }),
    nothing,
  );
