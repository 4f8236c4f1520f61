// The API's bytes are a string if they are valid UTF-8, and {base64} otherwise.

// Control characters, and those that reorder or hide the text around them.
const unprintable = /[\p{Cc}\p{Zl}\p{Zp}\u200b\u200e\u200f\u202a-\u202e\u2066-\u2069\ufeff]/u;
const named = new Map([
  ["\n", "n"],
  ["\r", "r"],
  ["\t", "t"],
  ['"', '"'],
  ["\\", "\\"],
]);
const unnamed = new Map([...named].map(([character, name]) => [name, character]));
const hexByte = byte => byte.toString(16).padStart(2, "0");

export const toArray = bytes =>
  typeof bytes === "string"
    ? new TextEncoder().encode(bytes)
    : Uint8Array.from(atob(bytes.base64), character => character.charCodeAt(0));

export function fromArray(array) {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(array);
  } catch {
    return { base64: btoa(Array.from(array, byte => String.fromCharCode(byte)).join("")) };
  }
}

export const areEqual = (a, b) => a === b || (a?.base64 !== undefined && a.base64 === b?.base64);

/** True if a text area shows the bytes, and returns them unchanged. It would turn CRLF into LF. */
export const isText = bytes => typeof bytes === "string" && !unprintable.test(bytes.replace(/[\n\t]/g, ""));

export const percentEncoded = bytes => Array.from(toArray(bytes), byte => `%${hexByte(byte)}`).join("");

export const toHex = bytes => Array.from(toArray(bytes), hexByte).join(" ");

export function fromHex(text) {
  const digits = text.replace(/\s/g, "");
  if (/[^0-9a-f]/i.test(digits) || digits.length % 2 === 1)
    throw new Error("Hex needs two digits, 0-9 or a-f, for each byte.");
  return fromArray(Uint8Array.from(digits.match(/../g) ?? [], pair => parseInt(pair, 16)));
}

/** The bytes in double quotes with escapes, as the command line reads them. */
export function quoted(bytes) {
  const escapeBytes = array => Array.from(array, byte => `\\x${hexByte(byte)}`).join("");
  const escape = character =>
    named.has(character)
      ? `\\${named.get(character)}`
      : unprintable.test(character)
        ? escapeBytes(toArray(character))
        : character;
  const parts =
    typeof bytes === "string"
      ? Array.from(bytes, escape)
      : Array.from(toArray(bytes), byte => (byte < 0x80 ? escape(String.fromCharCode(byte)) : escapeBytes([byte])));
  return `"${parts.join("")}"`;
}

/** A key, field or member on one line: quoted only where it could be mistaken for another. */
export const name = bytes =>
  typeof bytes === "string" && !/^$|^["\s]|\s$/.test(bytes) && !unprintable.test(bytes) ? bytes : quoted(bytes);

/** The reverse of `name`. */
export const fromName = text => (/^".*"$/.test(text) && splitWords(text).length === 1 ? splitWords(text)[0] : text);

/** The glob pattern for exactly the keys that start with these bytes. */
export function prefixPattern(prefix) {
  const [escape, star, ...others] = toArray("\\*?[]");
  const special = new Set([escape, star, ...others]);
  const escaped = [...toArray(prefix)].flatMap(byte => (special.has(byte) ? [escape, byte] : [byte]));
  return fromArray(Uint8Array.from([...escaped, star]));
}

/** The start of a value on one line; binary values in hex. */
export function preview(bytes, limit = 200) {
  const isBinary = typeof bytes !== "string" || /[^\P{Cc}\s]/u.test(bytes.slice(0, limit));
  const start = typeof bytes === "string" ? bytes.slice(0, limit + 1) : { base64: bytes.base64.slice(0, limit * 4) };
  const text = isBinary ? `hex ${toHex(start)}` : name(start);
  return text.length > limit ? `${text.slice(0, limit)}…` : text;
}

/** Splits a command line at spaces. Double quotes allow \n, \r, \t, \xHH and \"; single quotes allow only \'. */
export function splitWords(line) {
  const word = /\s*(?:"((?:[^"\\]|\\.)*)"|'((?:\\'|[^'])*)'|([^\s"']\S*))(?=\s|$)/sy;
  const words = [];
  for (const text = line.trimEnd(); word.lastIndex < text.length;) {
    const [, double, single, bare] = word.exec(text) ?? fail("A quote is not closed, or is not followed by a space.");
    words.push(double === undefined ? (single?.replaceAll("\\'", "'") ?? bare) : unescape(double));
  }
  return words;
}

function unescape(text) {
  const parts = [...text.matchAll(/\\x([0-9a-f]{2})|\\(.)|[^\\]+/gisu)].flatMap(([plain, hex, escaped]) =>
    hex ? [parseInt(hex, 16)] : [...toArray(escaped ? (unnamed.get(escaped) ?? escaped) : plain)],
  );
  return fromArray(Uint8Array.from(parts));
}

function fail(message) {
  throw new Error(message);
}
