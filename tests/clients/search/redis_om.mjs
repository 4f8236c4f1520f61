// A record shop on redis-om, with hashes and with JSON. Prints ok.
import assert from "node:assert/strict";
import { require, withConnections } from "./connections.mjs";

const { EntityId, Repository, Schema, SearchError } = require("redis-om");

const titles = ["Songs of the River", "Dancing Shadows", "The River Dances", "Quiet Mornings"];
const artists = ["Zoë & Co.", "AC/DC", "The B-52's"];
const london = { longitude: -0.1276, latitude: 51.5072 };
const oslo = { longitude: 10.7522, latitude: 59.9139 };
const albums = Array.from({ length: 35 }, (_, number) => ({
  number,
  title: titles[number % 4],
  artist: artists[number % 3],
  genres: number % 5 ? ["rock", "hip hop"] : ["folk"],
  price: 5 + number / 4,
  inStock: number % 2 === 0,
  released: new Date(Date.UTC(1960 + number, 5, 1)),
  studio: number % 7 ? london : oslo,
}));
const fields = {
  number: { type: "number", sortable: true },
  title: { type: "text", weight: 2 },
  artist: { type: "string" },
  genres: { type: "string[]" },
  price: { type: "number", sortable: true },
  inStock: { type: "boolean" },
  released: { type: "date", sortable: true },
  studio: { type: "point" },
};
const numbers = (entities) => entities.map((album) => album.number);

async function finds(search, predicate) {
  const expected = numbers(albums.filter(predicate));
  assert.deepEqual(numbers(await search.return.all()).sort((a, b) => a - b), expected, search.query);
  assert.equal(await search.return.count(), expected.length, search.query);
}

async function filters(shop) {
  const where = (field) => shop.search().where(field);
  await finds(shop.search(), () => true);
  for (const artist of artists) await finds(where("artist").eq(artist.toUpperCase()), (a) => a.artist === artist);
  await finds(where("artist").not.eq("AC/DC"), (a) => a.artist !== "AC/DC");
  await finds(where("artist").eq("The*"), (a) => a.artist.startsWith("The"));
  await finds(where("genres").containsOneOf("jazz", "hip hop"), (a) => a.genres.includes("hip hop"));
  await finds(where("price").gt(6).and("price").lte(8.25), (a) => a.price > 6 && a.price <= 8.25);
  await finds(where("price").not.between(6, 9).or("inStock").false(), (a) => a.price < 6 || a.price > 9 || !a.inStock);
  await finds(
    where("inStock").true().and((search) => search.where("genres").contains("folk").or("number").eq(2)),
    (a) => a.number % 10 === 0 || a.number === 2,
  );
  await finds(where("released").before("1965-06-01"), (a) => a.number < 5);
  await finds(where("studio").inRadius((area) => area.origin(10.7, 59.9).radius(5).miles), (a) => a.studio === oslo);
  await finds(where("title").matches("dance"), (a) => a.title.includes("Danc"));
  await finds(where("title").matches("river song"), (a) => a.title === titles[0]);
  await finds(where("title").matches("morn*"), (a) => a.title === titles[3]);
  await finds(where("title").matches("rover", { fuzzyMatching: true }), (a) => a.title.includes("River"));
  await finds(where("title").matchesExactly("river dances"), (a) => a.title === titles[2]);
  await finds(shop.searchRaw("@number:[3 9] -@title:quiet"), (a) => [4, 5, 6, 8, 9].includes(a.number));
  await assert.rejects(shop.searchRaw("@number:[3").return.all(), SearchError);
}

await withConnections("redis-om", {}, async (writer, reader) => {
  for (const dataStructure of ["HASH", "JSON"]) {
    const open = (client, definition) => new Repository(new Schema("album", definition, { dataStructure }), client);
    const stock = open(writer, fields);
    const shop = open(reader, fields);
    await stock.createIndex();
    const saved = await Promise.all(albums.map((album) => stock.save(album)));
    await filters(shop);

    assert.deepEqual(numbers(await shop.search().sortDescending("released").return.page(3, 4)), [31, 30, 29, 28]);
    assert.deepEqual(await shop.search().return.max("price"), saved.at(-1));
    assert.equal(await shop.search().return.minId("price"), saved[0][EntityId]);

    await stock.save({ ...saved[1], price: 99, label: "Island" });
    await stock.remove(saved[34][EntityId]);
    await finds(shop.search().where("price").gte(13.5), (a) => a.number === 1);

    // A changed schema makes the library drop the index and create it again, over the existing keys.
    const labelled = { ...fields, label: { type: "string" } };
    await open(writer, labelled).createIndex();
    await finds(open(reader, labelled).search().where("label").eq("Island"), (a) => a.number === 1);

    await stock.remove(await shop.search().return.allIds());
    await finds(shop.search(), () => false);
    await stock.dropIndex();
  }
});
console.log("ok");
