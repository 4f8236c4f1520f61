import assert from "node:assert/strict";
import { test } from "node:test";
import { audit } from "../support/audit.mjs";
import { eventually, startCluster } from "../support/nodes.mjs";
import { answer, button, cell, dialog, link, openConsole, openKey, region, see, select } from "../support/pages.mjs";

test("Two replicas show a key's versions and a conflict's values, and are repaired", async t => {
  const nodes = await startCluster(t, ["g1", "g1"], { "kv.consistency.local": "all" });
  const [first, second] = nodes;
  // Writes are concurrent only if both are made before either arrives.
  await eventually(async () => {
    await Promise.all(nodes.map(node => node.redis.set("k", `from ${node.name}`)));
    const journals = await Promise.all(nodes.map(node => node.redis.call("CONFLICTS")));
    return journals.every(journal => journal.length > 0);
  });
  await eventually(async () => await first.redis.get("k") === await second.redis.get("k"));
  const page = await openConsole(t, first, "keys");

  const replicas = region(await openKey(page, "k"), "Replicas");
  await see(replicas, "2 replicas agree.");
  for (const node of nodes)
    await replicas.getByRole("row", { name: new RegExp(`^${node.name} `) }).waitFor();
  await audit(page);

  await link(page, "Activity").click();
  await button(page, "Conflicts").click();
  for (const node of nodes) {
    await select(page, "Node").selectOption(node.name);
    await cell(page, "from n1 by n1, 7 B").first().waitFor();
    const [, key, ...sides] = await page.getByRole("row").nth(1).getByRole("cell").allTextContents();
    assert.match(key, /^kdatabase 0/);
    assert.deepEqual(sides.sort(), ["from n1by n1, 7 B", "from n2by n2, 7 B"]);
  }
  await audit(page);

  await link(page, "Operations").click();
  await button(page, "Repair replicas").click();
  await answer(page, "Repair");
  await cell(dialog(page), /^identical to n[12]$/).waitFor();
  await audit(page);
});
