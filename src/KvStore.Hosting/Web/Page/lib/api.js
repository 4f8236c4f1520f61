// Calls the node's JSON API; /api/v1/openapi.json describes it.
import { percentEncoded } from "./bytes.js";

const storageKey = "kvstore-session";
const endKey = "kvstore-session-end";
const stored = () => JSON.parse(localStorage.getItem(storageKey));

/** An error of the API or of a command. */
export class ApiError extends Error {
  constructor(code, message) {
    super(code === "NOPERM" ? `Not permitted: ${message}` : message.replace(/^[a-z]+ /, capitalize));
    this.code = code;
  }
}

/** The login. The anti-forgery token is kept here; the other half is an HttpOnly cookie. */
export const session = {
  get user() {
    return stored()?.user;
  },
  /** Why the node ended the last session. It is stored, because the page reloads then. */
  get endReason() {
    return sessionStorage.getItem(endKey);
  },
  async start(user, password) {
    sessionStorage.removeItem(endKey);
    localStorage.setItem(storageKey, JSON.stringify(await call("/session", { json: { user, password } })));
  },
  async end() {
    await send("/session", { method: "DELETE" }).catch(() => {});
    localStorage.removeItem(storageKey);
  },
};

/** Returns the response if it is a success. The values of `query` may be bytes. */
export async function send(path, { query = {}, json, method = json ? "POST" : "GET", headers, signal } = {}) {
  const parameters = Object.entries(query)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => `${name}=${percentEncoded(typeof value === "number" ? `${value}` : value)}`);
  const token = stored()?.token;
  const response = await fetch(`/api/v1${path}${parameters.length ? "?" : ""}${parameters.join("&")}`, {
    method,
    signal,
    body: JSON.stringify(json),
    headers: {
      ...headers,
      ...(json && { "Content-Type": "application/json" }),
      ...(token && { "KvStore-Token": token }),
    },
  }).catch(() => {
    throw new ApiError("OFFLINE", "the node does not respond");
  });
  if (response.ok) return response;
  const error = await response.json().catch(() => ({ code: "HTTP", message: `HTTP status ${response.status}` }));
  const failure = new ApiError(error.code, error.message);
  if (error.code === "NOAUTH" && token && token === stored()?.token) {
    localStorage.removeItem(storageKey);
    sessionStorage.setItem(endKey, failure.message);
  }
  throw failure;
}

/** Returns the JSON of a response. Integers beyond 2^53 become BigInts. */
export async function call(path, options) {
  const exact = (_, value, context) =>
    typeof value === "number" && !Number.isSafeInteger(value) && /^-?\d+$/.test(context?.source)
      ? BigInt(context.source)
      : value;
  return JSON.parse(await (await send(path, options)).text(), exact);
}

/** Yields the values of a response in JSON Lines as they arrive. */
export async function* jsonLines(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = "", chunk; !(chunk = await reader.read()).done;) {
    const lines = (rest + chunk.value).split("\n");
    rest = lines.pop();
    yield* lines.map(line => JSON.parse(line));
  }
}

/** Runs commands on one connection, and returns their replies, errors included. */
export async function pipeline(commands, { db, consistency, signal } = {}) {
  return (await call("/commands", { json: { commands }, query: { db, consistency }, signal })).replies;
}

/** Runs one command, and returns its reply with maps as objects. An error reply is thrown. */
export async function ask(command, options) {
  return plain((await pipeline([command], options))[0]);
}

/** Runs one command on another node. */
export const askNode = (node, command, options) => ask(["KVCLUSTER", "ON", node, ...command], options);

/** Turns the maps in a reply into objects, and throws the first error in it. */
export function plain(reply) {
  if (reply?.error !== undefined) {
    const [, code, message] = /^(\S*) ?(.*)$/s.exec(reply.error);
    throw new ApiError(code, code === "ERR" || code === "NOPERM" ? message : reply.error);
  }
  if (Array.isArray(reply)) return reply.map(plain);
  return reply?.map ? Object.fromEntries(reply.map.map(([name, value]) => [name, plain(value)])) : reply;
}

function capitalize(word) {
  return word[0].toUpperCase() + word.slice(1);
}
