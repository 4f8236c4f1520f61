import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { audit } from "../support/audit.mjs";
import { startNode } from "../support/nodes.mjs";
import { answer, button, complete, dialog, openConsole, operate, see, warning } from "../support/pages.mjs";

test("One of two databases is kept, and the other is merged without its older values, and then deleted", async t => {
  const older = await startNode(t, "n1");
  await older.redis.mset("only", "aside", "both", "aside");
  const alone = await startNode(t, "n2");
  await alone.redis.set("both", "newer");
  await alone.stop();
  const younger = await startNode(t, "n2", {
    settings: { "kv.data-folder": alone.folder }, words: ["--seed", older.remoting], waitsUntilReady: false,
  });
  const setAsideFiles = () => readdirSync(join(older.folder, "n1")).filter(name => name.startsWith("set-aside"));

  const keeping = await openConsole(t, younger, "overview");
  await operate(keeping, "Keep the database of n2", "Keep this database", "One database is left.");

  const page = await openConsole(t, older, "overview");
  const setAside = warning(page, "data was set aside");
  await setAside.waitFor();
  await page.getByRole("status").getByText("ready", { exact: true }).waitFor();
  await audit(page);
  await button(setAside, `Merge ${setAsideFiles()[0]}`).click();
  await answer(page, "Merge");
  await see(dialog(page), "Merged 1 key; 1 were newer here");
  await audit(page);
  assert.deepEqual(await older.redis.mget("only", "both"), ["aside", "newer"]);

  await answer(page, "Delete the file");
  await see(dialog(page), "The file is deleted.");
  await complete(page, "Close");
  await setAside.waitFor({ state: "detached" });
  assert.deepEqual(setAsideFiles(), []);
});
