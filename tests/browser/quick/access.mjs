// Logins, permissions, other sites' pages, and data that looks like markup.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "node:test";
import { openNode, password, securedNode } from "../support/nodes.mjs";
import {
  answer, blankPage, button, card, cell, complete, dialog, enter, heading, link, logIn, openConsole, openKey, see,
  seeAlert, textbox,
} from "../support/pages.mjs";

test("The status needs no login, and keys need the right password until the user logs out", async t => {
  const node = await securedNode();
  await node.redis.set("private", "v");
  const page = await openConsole(t, node, "overview");
  await see(card(page, node), "ready");
  await link(page, "Keys").click();
  await card(page, node).waitFor({ state: "detached" });

  await logIn(page, "default", "wrong");
  await seeAlert(page, /password/);
  await logIn(page, "default", password);
  await see(page, "private");
  await page.reload();
  await see(page, "private");
  const cookies = await page.context().cookies();
  assert.deepEqual(cookies.map(({ httpOnly, sameSite }) => [httpOnly, sameSite]), [[true, "Strict"]]);

  await button(page, "Log out").click();
  await heading(page, "Log in").waitFor();
  assert.equal(await page.getByText("private").count(), 0);
  assert.equal((await page.request.get(`${node.url}/api/v1/keys`)).status(), 401);
});

test("The login form says why a session that another node issued has ended", async t => {
  const page = await openConsole(t, await securedNode(), "keys");
  await page.evaluate(() => localStorage.setItem("kvstore-session", JSON.stringify({ user: "default", token: "x" })));
  await page.reload();
  await see(page, "The login was made at another node");
  await logIn(page, "default", password);
  await button(page, "Log out").click();
  await see(page, "need a user of this cluster");
});

test("A read-only user sees a key, and is refused edits, writing commands and operations", async t => {
  const node = await securedNode();
  await node.redis.set("k", "old");
  const page = await openConsole(t, node, "keys");
  await logIn(page, "reader", "secret");
  const panel = await openKey(page, "k");
  assert.equal(await textbox(panel, "Value").inputValue(), "old");

  await textbox(panel, "Value").fill("new");
  await button(panel, "Save").click();
  await seeAlert(panel, /Not permitted.*'set'/);
  await button(panel, "Delete").click();
  await answer(page, "Delete");
  await seeAlert(dialog(page), "Not permitted");
  await complete(page, "Cancel");

  await link(page, "Commands").click();
  assert.match(await enter(page, "SET k new"), /^\(error\) NOPERM/);

  await link(page, "Operations").click();
  for (const [operation, verb] of [["Download a backup", "Download"], ["Let secured leave", "Leave"]]) {
    await button(page, operation).click();
    await answer(page, verb);
    await seeAlert(dialog(page), "Not permitted");
    await complete(page, "Close");
  }
  assert.equal(await node.redis.get("k"), "old");
});

test("A page of another origin can neither read nor write on a node without a password", async t => {
  const node = await openNode();
  await node.redis.set("k", "private");
  const api = `${node.url}/api/v1`;
  // As text/plain, this form's body is valid JSON.
  const form = `<form method="post" enctype="text/plain" action="${api}/commands">
    <input name='{"commands":[["SET","k","form"]],"x":"' value='"}'><button>Send</button></form>`;
  const server = createServer((_, response) => response.setHeader("Content-Type", "text/html").end(form));
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  const page = await blankPage();
  const body = JSON.stringify({ commands: [["SET", "k", "fetch"]] });
  const requests = [
    ["/keys/k", {}],
    ["/backup", {}],
    ["/keys/k", { method: "PUT", body: "put" }],
    ["/keys/k", { method: "DELETE" }],
    ["/commands", { method: "POST", body, headers: { "Content-Type": "application/json" } }],
    ["/commands", { method: "POST", body, mode: "no-cors" }],
  ];
  const read = (path, options) => page.evaluate(
    ([url, init]) => fetch(url, init).then(response => response.text(), () => ""), [api + path, options]);

  // Another port is another origin of the same site; another name is another site.
  for (const host of ["127.0.0.1", "localhost"]) {
    await page.goto(`http://${host}:${server.address().port}/`);
    for (const [path, options] of requests)
      assert.equal(await read(path, options), "");
    await button(page, "Send").click();
    await see(page, "pages of other sites are refused");
    assert.equal(await node.redis.get("k"), "private");
  }

  // The node's own page may make the same requests.
  await page.goto(node.url);
  assert.match(await read(...requests[0]), /private/);
  await read(...requests[4]);
  assert.equal(await node.redis.get("k"), "fetch");
});

test("A key, field, value and client name that look like markup are shown as text", async t => {
  const node = await openNode();
  const [key, field, value, name] = ["key", "field", "value", "name"].map(word => `<script>alert("${word}")</script>`);
  const client = node.client({ connectionName: name });
  t.after(() => client.disconnect());
  await client.hset(key, field, value);
  const page = await openConsole(t, node, "keys");

  const panel = await openKey(page, key);
  await cell(panel, field).waitFor();
  await cell(panel, value).waitFor();
  await button(panel, "Delete").click();
  await see(dialog(page), key);
  await complete(page, "Cancel");
  await link(page, "Commands").click();
  assert.equal(await enter(page, `HGET ${key} ${field}`), value);
  await link(page, "Activity").click();
  await button(page, "Clients").click();
  await cell(page, name).waitFor();

  assert.equal(await page.locator("body script").count(), 0);
});
