// Retrieval with both of LangChain's Redis vector stores. Prints ok.
import assert from "node:assert/strict";
import { require, withConnections } from "./connections.mjs";

const { FluentRedisVectorStore, Geo, Num, RedisVectorStore, Tag, Text } = require("@langchain/redis");

// In place of a model, an embedding counts these words.
const vocabulary = ["cat", "dog", "rain", "sun"];
const embed = (text) => vocabulary.map((word) => text.split(word).length - 1);
const embeddings = { embedQuery: async (text) => embed(text), embedDocuments: async (texts) => texts.map(embed) };

// In order of their distance from the question.
const question = "where is the cat?";
const documents = [
  ["a cat sleeps", ["pets", "home"], 2020, "our sleeping animals", "10.75,59.91"],
  ["a cat chases a dog", ["pets", "day-out"], 2021, "our running animals", "-0.13,51.51"],
  ["a cat and a dog in the rain", ["weather", "day-out"], 2022, "one wet afternoon", "10.76,59.92"],
  ["sun follows rain", ["weather", "news"], 2023, "the weekly forecast", "2.35,48.86"],
].map(([pageContent, topics, year, title, place]) => ({ pageContent, metadata: { topics, year, title, place } }));
const positions = (found) => found.map((hit) => documents.findIndex((d) => d.pageContent === hit.pageContent));
const search = async (store, filter) => positions(await store.similaritySearch(question, 4, filter));

async function plainStore(open) {
  const [writer, reader] = open(RedisVectorStore, { indexName: "notes" });
  assert.equal(await reader.checkIndexExists(), false);
  // The library numbers its keys from FT.INFO's num_docs, so a stale count would overwrite a document.
  for (const document of documents) await writer.addDocuments([document]);
  const scored = await reader.similaritySearchWithScore(question, 4);
  assert.deepEqual(scored.map(([{ pageContent, metadata }]) => ({ pageContent, metadata })), documents);
  assert.deepEqual(scored.map(([, distance]) => Math.round(Math.abs(distance) * 1000)), [0, 293, 423, 1000]);
  assert.deepEqual(await search(reader, ["wet", "weekly"]), [2, 3]);
  assert.deepEqual(positions(await reader.asRetriever(1).invoke("will the sun shine?")), [3]);

  await writer.delete({ ids: ["0", "2"] });
  assert.deepEqual(await search(reader), [1, 3]);
  await writer.delete({ deleteAll: true });
  assert.equal(await reader.checkIndexExists(), false);
}

async function storeWithSchema(open) {
  const customSchema = { topics: { type: "TAG" }, year: { type: "NUMERIC", SORTABLE: true }, title: { type: "TEXT" } };
  const indexOptions = { ALGORITHM: "FLAT", DISTANCE_METRIC: "L2" };
  const [writer, reader] = open(RedisVectorStore, { indexName: "articles", customSchema, indexOptions, ttl: 3600 });
  await writer.addDocuments(documents);
  for (const [filter, expected] of [
    [{ topics: "day-out", year: { min: 2022 } }, [2]],
    [{ topics: ["home", "news"] }, [0, 3]],
    [{ title: "animal" }, [0, 1]],
  ]) {
    const scored = await reader.similaritySearchVectorWithScoreAndMetadata(embed(question), 4, filter);
    assert.deepEqual(positions(scored.map(([document]) => document)), expected, JSON.stringify(filter));
  }
  assert.ok(await writer.dropIndex(true));
}

async function fluentStore(open) {
  const types = { topics: "tag", year: "numeric", title: "text", place: "geo" };
  const customSchema = Object.entries(types).map(([name, type]) => ({ name, type }));
  const [writer, reader] = open(FluentRedisVectorStore, { indexName: "posts", customSchema });
  await writer.addDocuments(documents);
  assert.equal(await reader.checkIndexState(), "default");
  for (const [filter, expected] of [
    [Tag("topics").eq(["home", "day-out"]), [0, 1, 2]],
    [Tag("topics").ne("pets").and(Num("year").lt(2023)), [2]],
    [Num("year").eq(2020).or(Text("title").eq("weekly forecast")), [0, 3]],
    [Text("title").match("animal runs"), [1]],
    [Text("title").wildcard("*noon"), [2]],
    [Text("title").fuzzy("forcast"), [3]],
    [Geo("place").outside(10.75, 59.91, 10), [1, 3]],
  ]) {
    assert.deepEqual(await search(reader, filter), expected, filter.toString());
  }
  assert.ok(await writer.dropIndex(true));
}

await withConnections("@langchain/redis", {}, async (...clients) => {
  const open = (Store, options) => clients.map((redisClient) => new Store(embeddings, { redisClient, ...options }));
  await plainStore(open);
  await storeWithSchema(open);
  await fluentStore(open);
});
console.log("ok");
