// Real node processes on free loopback ports, each with a temporary data folder.
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after } from "node:test";
import { promisify } from "node:util";
import { require } from "./modules.mjs";

const Redis = require("ioredis");

/** The limit of every wait. It is long because a busy machine must not fail a test. */
export const patienceMs = 60_000;

export const password = "open sesame";

const running = new Set();
after(() => Promise.all([...running].map(node => node.kill())));
process.on("exit", () => running.forEach(node => node.kill()));
for (const signal of ["SIGHUP", "SIGINT", "SIGTERM"])
  process.on(signal, () => process.exit(1));

export const temporaryFolder = () => mkdtempSync(join(tmpdir(), "browser-"));

class Node {
  /** The console's origin. */
  url;

  /** A client of the gateway, to prepare and check data without the console. */
  redis;

  output = "";
  #process;

  constructor(name, settings, words) {
    const ports = ["gateway", "remoting", "web"].flatMap(port => [`--${port}-port`, "0"]);
    const sets = Object.entries(settings).flatMap(pair => ["--set", pair.join("=")]);
    Object.assign(this, { name, folder: settings["kv.data-folder"], password: settings["kv.clients.password"] });
    this.#process = spawn(
      `${process.env.KV_NODE_FOLDER ?? "src/KvStore.Host/bin/Release/net11.0"}/KvStore.Host`,
      ["node", "--name", name, ...ports, ...sets, ...words]);
    this.exited = once(this.#process, "close").then(([code]) => code);
    for (const stream of [this.#process.stdout, this.#process.stderr])
      stream.on("data", text => this.output += text);
    running.add(this);
  }

  async connect(waitsUntilReady = true) {
    const [, gateway, remoting, web] = await this.#printed(/^listening gateway=(\S+) remoting=(\S+) web=(\S+)\s/m);
    if (waitsUntilReady)
      await this.#printed(/ready: serving/);
    Object.assign(this, { gateway, remoting, url: new URL(web.includes("//") ? web : `http://${web}`).origin });
    this.redis = this.client();
    return this;
  }

  client(options = {}) {
    return new Redis(this.gateway, { password: this.password, retryStrategy: null, ...options }).on("error", () => {});
  }

  /** Runs the command-line tool against this node, and returns its output. */
  async kv(...words) {
    const options = { timeout: patienceMs };
    const path = "src/KvStore.Cli/bin/Release/net11.0/kv";
    return (await promisify(execFile)(path, [...words, "--at", this.gateway], options)).stdout;
  }

  /** Creates an index for one test. */
  async createIndex(test, name, definition) {
    await this.redis.call("FT.CREATE", name, ...definition.split(" "));
    test.after(() => this.redis.call("FT.DROPINDEX", name));
  }

  async stop() {
    this.#process.kill("SIGTERM");
    await this.exited;
  }

  async kill() {
    running.delete(this);
    this.#process.kill("SIGKILL");
    await this.exited;
  }

  #printed(pattern) {
    return new Promise((resolve, reject) => {
      const fail = () => reject(new Error(`${this.name} did not print ${pattern}:\n${this.output}`));
      const check = () => pattern.test(this.output) && resolve(pattern.exec(this.output));
      setTimeout(fail, patienceMs).unref();
      this.exited.then(fail, reject);
      this.#process.stdout.on("data", check);
      check();
    });
  }
}

const launch = (name, settings, words = []) =>
  new Node(name, { "kv.data-folder": temporaryFolder(), ...settings }, words);

/** Starts a node for one test. `words` are further arguments. */
export function startNode(test, name, { settings = {}, words, waitsUntilReady = true } = {}) {
  const node = launch(name, settings, words);
  test.after(() => node.kill());
  return node.connect(waitsUntilReady);
}

/** Starts n1, n2 and so on for one test, each in the group that is given for it. */
export async function startCluster(test, groups, settings) {
  const start = (group, index, ...words) =>
    startNode(test, `n${index + 1}`, { settings, words: ["--group", group, ...words] });
  const first = await start(groups[0], 0);
  const others = groups.slice(1).map((group, index) => start(group, index + 1, "--seed", first.remoting));
  return [first, ...await Promise.all(others)];
}

/** A shared node without a password, and without keys. */
export const openNode = shared("open", {});

/** A shared node with `password`, and a user `reader` who cannot write. */
export const securedNode = shared("secured", {
  "kv.clients.password": password,
  "kv.clients.users": '["reader on >secret ~* +@read +@connection +@transaction"]',
});

function shared(name, settings) {
  let started;
  return async () => {
    const node = await (started ??= launch(name, settings).connect());
    await node.redis.flushall();
    return node;
  };
}

/** Repeats a request to a node until its result is true, and returns that. */
export async function eventually(request) {
  for (const deadline = performance.now() + patienceMs; performance.now() < deadline;) {
    const result = await request();
    if (result)
      return result;
  }
  throw new Error(`This never became true: ${request}`);
}
