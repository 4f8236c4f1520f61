// Opens the console in Chromium, and finds its parts by role and name, as a screen reader does.
import assert from "node:assert/strict";
import { after } from "node:test";
import { require } from "./modules.mjs";
import { patienceMs } from "./nodes.mjs";

let launched;
after(async () => (await launched)?.context().browser().close());

async function launch() {
  const browser = await require("playwright-core").chromium.launch({
    executablePath: process.env.CHROMIUM,
    args: ["--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update"],
  });
  const context = await browser.newContext();
  context.setDefaultTimeout(patienceMs);
  return context.newPage();
}

/** An empty page without a login. It is always the same one, because opening a window takes longer than most tests. */
export async function blankPage() {
  const page = await (launched ??= launch());
  for (const event of ["pageerror", "console", "request"])
    page.removeAllListeners(event);
  if (page.url().startsWith("http"))
    await page.evaluate(() => origin !== "null" && localStorage.clear());
  await page.goto("about:blank");
  await page.context().clearCookies();
  await page.emulateMedia({ colorScheme: "light" });
  await page.setViewportSize({ width: 1280, height: 800 });
  return page;
}

/** Opens a view. The test fails on a script error, a violation of the CSP, or a request to another origin. */
export async function openConsole(test, node, view) {
  const page = await blankPage();
  const faults = [];
  const isOwn = url => url.startsWith("data:") || new URL(url).origin === node.url;
  // Chromium also logs the API's error responses, and the polls that a stopped node does not answer.
  const isNormal = message =>
    message.text().startsWith("Failed to load") && /\/api\/|\/status\.json/.test(message.location().url);
  page.on("pageerror", error => faults.push(error.stack));
  page.on("console", message => message.type() === "error" && !isNormal(message) && faults.push(message.text()));
  page.on("request", request => isOwn(request.url()) || faults.push(`a request to ${request.url()}`));
  test.after(() => assert.deepEqual(faults, []));
  await page.goto(`${node.url}/#${view}`);
  return page;
}

const byRole = role => (scope, name) => scope.getByRole(role, { name, exact: true });

export const [button, cell, dialog, heading, link, region, select, textbox] =
  ["button", "cell", "dialog", "heading", "link", "region", "combobox", "textbox"].map(byRole);

/** Waits until an element within `scope` shows this text. */
export const see = (scope, text) => scope.getByText(text).filter({ visible: true }).first().waitFor();

export const seeAlert = (scope, text) => scope.getByRole("alert").filter({ hasText: text }).waitFor();

export const warning = (page, text) =>
  page.getByRole("list", { name: "Warnings" }).getByRole("listitem").filter({ hasText: text });

/** A node's card in the overview. */
export const card = (page, node) => region(page, "Cluster").getByRole("listitem", { name: node.name, exact: true });

export async function logIn(page, user, password) {
  await textbox(page, "User").fill(user);
  await textbox(page, "Password").fill(password);
  await button(page, "Log in").click();
}

/** The entries of the key list; each reads as name, expiry and type. */
export const listedKeys = page => region(page, "Keys").getByRole("listitem");

/** The texts of a table's cells, row by row, once the table is there. */
export function rowsOf(scope, name) {
  return scope.getByRole("group", { name, exact: true }).locator("tbody")
    .evaluate(body => [...body.rows].map(row => [...row.cells].map(({ textContent }) => textContent)));
}

/** Confirms a deletion by pattern, once it has counted this number of keys. */
export async function confirmDeletion(page, number) {
  await textbox(page, "Type the number of keys to confirm").fill(number);
  await button(page, new RegExp(`^Delete ${number} keys?$`)).click();
}

/** Selects a key by its shown name, and returns its panel when that has loaded. */
export async function openKey(page, name) {
  await listedKeys(page).filter({ has: page.getByText(name, { exact: true }) }).getByRole("button").click();
  const panel = region(page, "Selected key");
  await heading(panel, name).waitFor();
  await region(panel, "Replicas").waitFor();
  return panel;
}

/** Fills in the open dialog's text boxes by their labels, and presses a button. */
export async function answer(page, verb, texts = {}) {
  for (const [label, text] of Object.entries(texts))
    await textbox(dialog(page), label).fill(text);
  await button(dialog(page), verb).click();
}

/** Like `answer`, and waits until the dialog has closed, which it does on success. */
export async function complete(page, verb, texts) {
  await answer(page, verb, texts);
  await dialog(page).waitFor({ state: "detached" });
}

/** Starts an operation, confirms it, and waits for its result. */
export async function operate(page, name, verb, result) {
  await button(page, name).click();
  await answer(page, verb);
  await see(dialog(page), result);
  await complete(page, "Close");
}

/** Enters a line at the command line, and returns its reply. */
export async function enter(page, line) {
  const entries = page.getByRole("log").locator("> *");
  await select(page, "Command").fill(line);
  const entry = entries.nth(await entries.count());
  await select(page, "Command").press("Enter");
  return (await entry.filter({ hasNotText: /…$/ }).textContent()).slice(`> ${line}`.length);
}
