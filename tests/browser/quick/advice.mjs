// Findings that are not problems.
import assert from "node:assert/strict";
import { test } from "node:test";
import { openNode } from "../support/nodes.mjs";
import { openConsole, warning } from "../support/pages.mjs";

test("a missing memory limit is advice, and no warning", async t => {
  const page = await openConsole(t, await openNode(), "overview");
  await page.getByRole("list", { name: "Advice" }).getByText("no memory limit is set").waitFor();
  assert.equal(await warning(page, "memory limit").count(), 0);
});
