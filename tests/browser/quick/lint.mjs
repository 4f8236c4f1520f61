import assert from "node:assert/strict";
import { test } from "node:test";
import { require } from "../support/modules.mjs";

test("ESLint finds nothing in the console and its tests", async () => {
  const eslint = new (require("eslint").ESLint)({ overrideConfigFile: "tests/browser/eslint.config.mjs" });
  const results = await eslint.lintFiles(["src/KvStore.Host/Web/Page", "tests/browser"]);
  const findings = results.flatMap(({ filePath, messages }) =>
    messages.map(({ line, message, ruleId }) => `${filePath}:${line}: ${message} (${ruleId})`));
  assert.deepEqual(findings, []);
});
