import { createRequire } from "node:module";

export const require = createRequire(process.env.CLIENT_MODULES ? process.env.CLIENT_MODULES + "/" : import.meta.url);

// Runs a check with a writer and a reader, on the version of node-redis that the library depends on.
export async function withConnections(library, options, check) {
  const { createClient } = createRequire(require.resolve(library))("redis");
  const connect = (port) => createClient({ url: `redis://127.0.0.1:${port}`, ...options }).connect();
  const [writePort, readPort] = process.argv.slice(2);
  const writer = await connect(writePort);
  const reader = readPort === writePort ? writer : await connect(readPort);
  await check(writer, reader);
  for (const client of new Set([writer, reader])) await client.quit();
}
