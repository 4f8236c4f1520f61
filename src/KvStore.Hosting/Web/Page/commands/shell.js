import { pipeline } from "../lib/api.js";

export const levels = ["default", "one", "leader", "quorum", "all", "linearizable"];

/** The API's limit, less MULTI and EXEC. */
const maxQueued = 998;

const refusal = text => ({ error: `ERR ${text}` });

/** Each request has its own connection, so this keeps what a connection would: database, level and transaction. */
export class Shell {
  db = "0";
  consistency = "";

  /** The commands since MULTI; null outside a transaction. */
  queued = null;

  /** Returns the reply to one command. */
  async run(words, signal) {
    const name = `${words[0]}`.toUpperCase();
    if (name === "WATCH" || (name === "SESSION" && words.length > 1))
      return refusal(`${name} needs a connection that stays open; use kv`);
    if (this.queued !== null) return this.#runInTransaction(name, words, signal);
    if (name === "CONSISTENCY" && words.length > 2) return this.#chooseLevels(words, signal);
    const [reply] = await this.#send([words], signal);
    if (reply?.error !== undefined) return reply;
    if (name === "MULTI") this.queued = [];
    else if (name === "SELECT") this.db = `${Number(words[1])}`;
    else if (name === "CONSISTENCY" && words.length === 2) this.consistency = words[1].toLowerCase();
    return reply;
  }

  /** The node's report combines these levels with the earlier ones. */
  async #chooseLevels(words, signal) {
    const [reply, report] = await this.#send([words, ["CONSISTENCY"]], signal);
    if (reply?.error === undefined) this.consistency = report.map.flat().join(" ");
    return reply;
  }

  async #runInTransaction(name, words, signal) {
    const { queued } = this;
    if (name !== "EXEC" && name !== "DISCARD") {
      if (queued.length === maxQueued) return refusal(`here a transaction has at most ${maxQueued} commands`);
      queued.push(words);
      return "QUEUED";
    }
    this.queued = null;
    if (name === "DISCARD") return "OK";
    const replies = await this.#send([["MULTI"], ...queued, words], signal);
    const errors = replies.filter(reply => reply?.error !== undefined);
    return errors.length > 0 ? { error: errors.map(({ error }) => error).join("\n") } : replies.at(-1);
  }

  #send(commands, signal) {
    return pipeline(commands, { db: this.db, consistency: this.consistency, signal });
  }
}
