// A stream's order, and its consumer groups.
import assert from "node:assert/strict";
import { test } from "node:test";
import { clientOf, numbered } from "../support/data.mjs";
import { openNode } from "../support/nodes.mjs";
import { button, cell, openConsole, openKey, region, rowsOf, see } from "../support/pages.mjs";

async function openStream(t, prepare = () => {}) {
  const node = await openNode();
  const redis = clientOf(t, node, 3);
  await redis.pipeline(numbered(60, i => ["xadd", "jobs", `${i + 1}-0`, "n", i + 1])).exec();
  await prepare(redis);
  return openKey(await openConsole(t, node, "keys?db=3"), "jobs");
}

const idsOf = async (scope, table) => (await rowsOf(scope, table)).map(([id]) => parseInt(id));

test("Streams: the newest entry comes first, and the oldest on request", async t => {
  const panel = await openStream(t);
  await see(panel, "no consumer groups");
  assert.deepEqual(await idsOf(panel, "Members"), numbered(50, i => 60 - i));

  await button(panel, "Next").click();
  await see(panel, "Page 2");
  assert.deepEqual(await idsOf(panel, "Members"), numbered(10, i => 10 - i));

  await button(panel, "Oldest first").click();
  await see(panel, "Page 1");
  assert.deepEqual(await idsOf(panel, "Members"), numbered(50, i => i + 1));
});

test("Streams: a group shows its lag, its consumers and its pending entries", async t => {
  const [markup, binary] = ["<i>mail</i>", Buffer.of(0xff)];
  const panel = await openStream(t, redis => redis.pipeline()
    .xgroup("CREATE", "jobs", markup, 0).xgroup("CREATE", "jobs", binary, "$")
    .xreadgroup("GROUP", markup, "ann", "COUNT", 25, "STREAMS", "jobs", ">")
    .xack("jobs", markup, "1-0", "2-0").xclaim("jobs", markup, binary, 0, "3-0")
    .exec());
  const groups = region(panel, "Consumer groups");

  await button(groups, `Inspect ${markup}`).click();
  await cell(groups, "3-0").waitFor();
  assert.deepEqual(await rowsOf(groups, "Groups"), [
    [markup, "2", "35", "23", "25-0", "Inspect"],
    ['"\\xff"', "0", "0", "0", "60-0", "Inspect"],
  ]);
  assert.deepEqual((await rowsOf(groups, "Consumers")).map(row => row.slice(0, 2)), [["ann", "22"], ['"\\xff"', "1"]]);
  const [[id, consumer, , deliveries]] = await rowsOf(groups, "Pending entries");
  assert.deepEqual([id, consumer, deliveries], ["3-0", '"\\xff"', "2"]);
  await button(groups, "Next").click();
  await see(groups, "Page 2");
  assert.deepEqual(await idsOf(groups, "Pending entries"), [23, 24, 25]);
  assert.equal(await groups.locator("i").count(), 0);

  await button(groups, 'Inspect "\\xff"').click();
  await see(groups, "No entries are pending");
});

test("Streams: the API still starts at the oldest entry, and refuses an unknown order", async () => {
  const node = await openNode();
  await node.redis.pipeline().xadd("s", "1-0", "f", "v").xadd("s", "2-0", "f", "v").exec();
  const read = async query => (await fetch(`${node.url}/api/v1/keys/s?count=1${query}`)).json();

  const [usual, newest] = [await read(""), await read("&order=newest")];

  assert.deepEqual([usual, newest].map(({ value, cursor }) => [value[0][0], cursor]), [["1-0", "2-0"], ["2-0", "1-0"]]);
  assert.equal((await read("&order=sideways")).code, "INVALID");
});
