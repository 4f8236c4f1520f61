// Keys and users for the tests of the Memory view and of deletion by pattern.
import { securedNode } from "./nodes.mjs";
import { logIn, openConsole } from "./pages.mjs";

/** Keeps each command well below the limit of a request. */
const keysPerCommand = 5000;

export const numbered = (count, nameOf) => Array.from({ length: count }, (_, index) => nameOf(index));

export async function setAll(redis, keys, value = "v") {
  for (let start = 0; start < keys.length; start += keysPerCommand)
    await redis.mset(keys.slice(start, start + keysPerCommand).flatMap(key => [key, value]));
}

/** A client of another database, for one test. */
export function clientOf(test, node, db) {
  const client = node.client({ db });
  test.after(() => client.disconnect());
  return client;
}

/** Opens a view as a user who has only the keys `own:*` of database 5, and two of them beside three of others. */
export async function openAsTenant(test, view) {
  const node = await securedNode();
  await node.redis.acl("SETUSER", "tenant", "on", ">secret", "~own:*", "db=5", "+@read", "+@write", "+@connection");
  test.after(() => node.redis.acl("DELUSER", "tenant"));
  const redis = clientOf(test, node, 5);
  await setAll(redis, ["own:1", "own:2"]);
  await setAll(redis, ["their:1", "their:2", "their:3"], "x".repeat(5000));
  const page = await openConsole(test, node, view);
  await logIn(page, "tenant", "secret");
  return { page, redis };
}

/** Lets `passing` requests with a command through, and holds the next one until `release` is called. */
export async function holdRequest(test, page, command, passing) {
  const [held, released] = [Promise.withResolvers(), Promise.withResolvers()];
  let seen = 0;
  await page.route("**/api/v1/commands*", async route => {
    if (route.request().postDataJSON().commands[0][0] === command && seen++ === passing) {
      held.resolve();
      await released.promise;
    }
    await route.continue();
  });
  test.after(() => page.unrouteAll({ behavior: "ignoreErrors" }));
  return { held: held.promise, release: released.resolve };
}
