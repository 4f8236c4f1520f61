// The search commands of node-redis on a log of trips, in RESP2 and RESP3. Prints ok.
import assert from "node:assert/strict";
import { withConnections } from "./connections.mjs";

const cities = ["lima", "oslo", "new york"];
const trips = Array.from({ length: 30 }, (_, km) => ({
  km,
  city: cities[km % 3],
  note: km % 10 ? "Arrived on time" : "Delayed by heavy traffic",
  driver: { name: `driver${km % 5}` },
  route: [km, 1],
}));
const blob = (...elements) => Buffer.from(new Float32Array(elements).buffer);
const values = (reply, name) => reply.documents.map(({ value }) => Number(value[name]));
const rows = (reply) => reply.results.map((row) => ({ ...row }));

async function searches(ft) {
  const delayed = await ft.search("trips", "delays", { SORTBY: { BY: "km", DIRECTION: "DESC" } });
  assert.deepEqual(delayed.documents.map(({ id }) => id), ["trip:20", "trip:10", "trip:0"]);
  assert.deepEqual(delayed.documents[0].value.driver, trips[20].driver);
  assert.equal((await ft.search("trips", "delays", { VERBATIM: true })).total, 0);
  assert.equal((await ft.search("trips", "delayed traffic", { SLOP: 1, INORDER: true })).total, 3);
  assert.deepEqual((await ft.searchNoContent("trips", '"heavy traffic" @city:{oslo}')).documents, ["trip:10"]);

  const marked = await ft.search("trips", "delays", { RETURN: ["note"], HIGHLIGHT: true, SUMMARIZE: { LEN: 4 } });
  assert.equal(marked.documents[0].value.note, "<b>Delayed</b> by heavy... ");

  const page = await ft.search("trips", "@city:{$city} @km:[$least +inf]", {
    PARAMS: { city: "new york", least: 10 },
    RETURN: ["km"],
    SORTBY: "km",
    LIMIT: { from: 1, size: 2 },
  });
  assert.deepEqual([page.total, values(page, "km")], [7, [14, 17]]);

  const near = { PARAMS: { route: blob(13, 1) }, SORTBY: "distance", RETURN: ["km", "distance"] };
  const nearest = await ft.search("trips", "@city:{lima}=>[KNN 3 @route $route AS distance]", near);
  assert.deepEqual([values(nearest, "km"), values(nearest, "distance")], [[12, 15, 9], [1, 4, 16]]);
  const within = await ft.search("trips", "@route:[VECTOR_RANGE 2 $route]=>{$YIELD_DISTANCE_AS: distance}", near);
  assert.deepEqual(values(within, "distance"), [0, 1, 1]);
}

async function aggregates(ft) {
  const reducers = [{ type: "COUNT", AS: "trips" }, { type: "SUM", property: "@km", AS: "total" }];
  const totals = await ft.aggregate("trips", "*", {
    STEPS: [
      { type: "GROUPBY", properties: "@city", REDUCE: reducers },
      { type: "APPLY", expression: "@total / @trips", AS: "mean" },
      { type: "FILTER", expression: "@mean > 14" },
      { type: "SORTBY", BY: { BY: "@total", DIRECTION: "DESC" } },
    ],
  });
  assert.deepEqual(rows(totals), [
    { city: "new york", trips: "10", total: "155", mean: "15.5" },
    { city: "oslo", trips: "10", total: "145", mean: "14.5" },
  ]);

  const first = await ft.aggregateWithCursor("trips", "*", { LOAD: "@__key", COUNT: 20 });
  const second = await ft.cursorRead("trips", first.cursor);
  assert.deepEqual([first.results.length, second.results.length, second.cursor], [20, 10, 0]);
  assert.equal(new Set([first, second].flatMap(rows).map((row) => row.__key)).size, trips.length);
}

for (const RESP of [2, 3]) {
  await withConnections("redis", { RESP }, async (writer, reader) => {
    const schema = {
      "$.km": { type: "NUMERIC", AS: "km", SORTABLE: true },
      "$.city": { type: "TAG", AS: "city" },
      "$.note": { type: "TEXT", AS: "note" },
      "$.route": { type: "VECTOR", AS: "route", ALGORITHM: "FLAT", TYPE: "FLOAT32", DIM: 2, DISTANCE_METRIC: "L2" },
    };
    await writer.ft.create("trips", schema, { ON: "JSON", PREFIX: "trip:" });
    await assert.rejects(writer.ft.create("trips", schema, { ON: "JSON" }), /Index already exists/);
    await Promise.all(trips.map((trip) => writer.json.set(`trip:${trip.km}`, "$", trip)));
    await searches(reader.ft);
    await aggregates(reader.ft);

    await writer.json.set("trip:bad", "$", { km: "far" });
    const info = await reader.ft.info("trips");
    assert.deepEqual([info.num_docs, info.hash_indexing_failures, info.percent_indexed], [30, 1, 1]);
    assert.deepEqual(info.attributes.map(({ attribute }) => attribute), ["km", "city", "note", "route"]);
    assert.equal(await writer.del("trip:bad"), 1);
    assert.deepEqual((await reader.ft.tagVals("trips", "city")).sort(), [...cities].sort());

    await writer.ft.alter("trips", { "$.driver.name": { type: "TAG", AS: "driver" } });
    await writer.ft.aliasAdd("rides", "trips");
    assert.equal((await reader.ft.search("rides", "@driver:{driver3}")).total, 6);
    await writer.ft.aliasDel("rides");

    assert.ok((await reader.ft._list()).includes("trips"));
    await writer.ft.dropIndex("trips", { DD: true });
    assert.ok(!(await reader.ft._list()).includes("trips"));
    for (const { km } of trips) assert.equal(await reader.exists(`trip:${km}`), 0);
  });
}
console.log("ok");
