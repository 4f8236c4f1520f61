import assert from "node:assert/strict";
import { test } from "node:test";
import { audit } from "../support/audit.mjs";
import { startCluster } from "../support/nodes.mjs";
import { button, card, link, openConsole, operate, region, see, warning } from "../support/pages.mjs";

test("The leader is moved, killed and replaced, and the killed node is marked as down from its warning", async t => {
  // Otherwise the resolver could remove the node before the test does.
  const settings = { "akka.cluster.split-brain-resolver.stable-after": "10m" };
  const [first, second, third] = await startCluster(t, ["g1", "g1", "g1"], settings);
  const page = await openConsole(t, first, "operations");

  await operate(page, "Make n3 leader", "Move the leader", "n3 is the leader.");
  await link(page, "Overview").click();
  await see(card(page, third), "leader");

  await third.kill();
  const unreachable = warning(page, "n3 can't be reached");
  await unreachable.waitFor();
  await see(card(page, third), "unreachable");
  await see(card(page, first).or(card(page, second)), "leader");
  assert.equal(await region(page, "Cluster").getByText("leader", { exact: true }).count(), 1);
  await audit(page);

  await operate(page, "Mark n3 as down", "Mark as down", "n3 is no longer a member.");
  await unreachable.waitFor({ state: "detached" });
  await see(card(page, third), "away");
});

test("A node leaves, exits, and is forgotten", async t => {
  const [first, second] = await startCluster(t, ["g1", "g1"]);
  const page = await openConsole(t, first, "operations");

  await operate(page, "Let n2 leave", "Leave", "n2 has left the cluster.");
  assert.equal(await second.exited, 0);
  await button(page, "Forget n2").waitFor();
  await audit(page);
  await operate(page, "Forget n2", "Forget", "n2 is forgotten.");

  await region(page, "Nodes").getByText("n2", { exact: true }).waitFor({ state: "detached" });
});

test("Nodes are removed, also the one that serves the page, but not the last", async t => {
  const [first, second, third] = await startCluster(t, ["g1", "g1", "g1"]);
  const page = await openConsole(t, first, "operations");

  await operate(page, "Remove n3", "Remove", "n3 is removed.");
  assert.equal(await third.exited, 0);
  await region(page, "Nodes").getByText("n3", { exact: true }).waitFor({ state: "detached" });
  await operate(page, "Remove n1", "Remove", "n1 no longer serves this page.");
  assert.equal(await first.exited, 0);

  const last = await openConsole(t, second, "operations");
  await button(last, "Remove n2").click();
  await see(last.getByRole("dialog"), "n2 is the last node");
});
