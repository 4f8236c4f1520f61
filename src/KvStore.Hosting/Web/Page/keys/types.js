// How each type is shown and changed. A row is an array with one value for each column. `add`, `change` and `remove`
// return commands without the key. `guard` is a read and the reply that it must give for the row to be unchanged.
import { call } from "../lib/api.js";
import { areEqual, fromArray, name, preview } from "../lib/bytes.js";
import { select } from "../lib/dom.js";
import { moment } from "../lib/format.js";

const renamed = (old, row, remove) => (areEqual(old[0], row[0]) ? [] : [[remove, old[0]]]);

export const types = new Map(
  Object.entries({
    string: {
      title: "string",
      inputs: [{ label: "Value", isLong: true }],
      add: ([value]) => [["SET", value]],
      guard: ([value]) => [["GET"], value],
      change: (_, [value]) => [["SET", value, "KEEPTTL"]],
    },
    hash: {
      title: "hash",
      noun: "field",
      columns: ["Field", "Value"],
      inputs: [{ label: "Field" }, { label: "Value", isLong: true }],
      rows: value => value,
      cells: ([field, value]) => [name(field), preview(value)],
      guard: ([field, value]) => [["HGET", field], value],
      absent: ([field]) => [["HEXISTS", field], 0],
      add: row => [["HSET", ...row]],
      change: (old, row) => [["HSET", ...row], ...renamed(old, row, "HDEL")],
      remove: ([field]) => [["HDEL", field]],
    },
    list: {
      title: "list",
      noun: "element",
      columns: ["Index", "Element"],
      inputs: [{ label: "Element", isLong: true }],
      rows: (value, cursor) => value.map((element, i) => [element, Number(cursor) + i]),
      cells: ([element, index]) => [`${index}`, preview(element)],
      guard: ([element, index]) => [["LINDEX", index], element],
      add: ([element]) => [["RPUSH", element]],
      change: ([, index], [element]) => [["LSET", index, element]],
      // No command removes by index, and the value may occur more than once.
      remove: ([, index]) => {
        const marker = fromArray(crypto.getRandomValues(new Uint8Array(16)));
        return [
          ["LSET", index, marker],
          ["LREM", 1, marker],
        ];
      },
    },
    set: {
      title: "set",
      noun: "member",
      columns: ["Member"],
      inputs: [{ label: "Member", isLong: true }],
      rows: value => value.map(member => [member]),
      cells: ([member]) => [preview(member)],
      guard: ([member]) => [["SISMEMBER", member], 1],
      add: ([member]) => [["SADD", member]],
      change: (old, row) => [["SADD", row[0]], ...renamed(old, row, "SREM")],
      remove: ([member]) => [["SREM", member]],
    },
    zset: {
      title: "sorted set",
      noun: "member",
      columns: ["Member", "Score"],
      inputs: [
        { label: "Member", isLong: true },
        { label: "Score", check: checkScore },
      ],
      rows: value => value,
      cells: ([member, score]) => [preview(member), score],
      guard: ([member, score]) => [["ZSCORE", member], score],
      absent: ([member]) => [["ZSCORE", member], null],
      add: ([member, score]) => [["ZADD", score, member]],
      change: (old, row) => [["ZADD", row[1], row[0]], ...renamed(old, row, "ZREM")],
      remove: ([member]) => [["ZREM", member]],
    },
    // Entries cannot be changed, only added and removed.
    stream: {
      title: "stream",
      noun: "entry",
      plural: "entries",
      columns: ["ID", "Fields"],
      inputs: [{ label: "Field" }, { label: "Value", isLong: true }],
      isRepeatable: true,
      rows: value => value,
      cells: ([id, fields]) => [id, fields.map(([field, value]) => `${name(field)}: ${preview(value)}`).join("\n")],
      add: fields => [["XADD", "*", ...fields]],
      remove: ([id]) => [["XDEL", id]],
    },
    "ReJSON-RL": {
      title: "JSON",
      inputs: [{ label: "Value", isLong: true }],
      add: ([value]) => [["JSON.SET", "$", value]],
      guard: ([value]) => [["JSON.GET"], value],
      change: (_, [value]) => [["JSON.SET", "$", value]],
    },
  }),
);

/** A filter for a scan; its value is empty for any type. */
export const typeSelect = selected =>
  select([["", "any"], ...[...types].map(([value, { title }]) => [value, title])], selected);

/** Adds the types of the node's modules. Their rows are figures that describe a value. */
export async function loadModuleTypes() {
  for (const { type, title, noun, add, addCreates, counts, lookUp, times } of await call("/types")) {
    const [command, ...labels] = add;
    const text = (label, value) => (times.includes(label) ? time(value) : figure(value));
    types.set(type, {
      title,
      noun,
      isUncounted: !counts,
      isMadeByCommand: !addCreates,
      columns: ["Property", "Value"],
      inputs: labels.map(label => ({ label })),
      rows: value => value,
      cells: ([property, value]) => [property, text(property, value)],
      text,
      lookUp: lookUp.length > 0 && lookUp,
      add: command && (row => [[command, ...row]]),
    });
  }
}

// A timestamp need not be a time: it may be 0 in an empty series, or beyond the calendar.
function time(unixMs) {
  const isTime = Number(unixMs) > 0 && !Number.isNaN(new Date(Number(unixMs)).getTime());
  return isTime ? `${moment(unixMs)} (${unixMs})` : `${unixMs}`;
}

function figure(value) {
  if (Array.isArray(value)) return value.map(figure).join(value.some(Array.isArray) ? "; " : " ");
  if (value?.map) return figure(value.map);
  return value?.base64 ? name(value) : `${value ?? "none"}`;
}

// A transaction does not roll back, so a bad score would still remove the member that it was to rename.
function checkScore(score) {
  const isDecimal = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(score) && Number.isFinite(Number(score));
  if (!isDecimal && !/^[+-]?inf$/i.test(score))
    throw new Error("The score must be a number, such as 1.5, or inf or -inf.");
}
