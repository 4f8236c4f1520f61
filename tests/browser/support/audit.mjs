// Checks accessibility and layout, and leads through every view and dialog of one node.
import assert from "node:assert/strict";
import { require } from "./modules.mjs";
import { password, securedNode } from "./nodes.mjs";
import {
  answer, button, dialog, enter, link, logIn, openConsole, openKey, see, seeAlert, select, textbox,
} from "./pages.mjs";

const { AxeBuilder } = require("@axe-core/playwright");

export const looks = [1280, 375].flatMap(width => ["light", "dark"].map(colorScheme => ({ width, colorScheme })));

async function adopt(page, { width, colorScheme }) {
  await page.emulateMedia({ colorScheme });
  await page.setViewportSize({ width, height: 800 });
}

/** Axe's serious and critical violations, and anything but a table that scrolls sideways. */
async function findFaults(page) {
  // The default mode opens a second page for each run, which only pages with frames need.
  const axe = new AxeBuilder({ page }).setLegacyMode().options({ resultTypes: ["violations"] });
  const { violations } = await axe.analyze();
  const tooWide = await page.evaluate(() => [...document.querySelectorAll("html, dialog")]
    .filter(element => element.scrollWidth > element.clientWidth)
    .map(element => `${element.localName} scrolls sideways: ${element.scrollWidth} px`));
  return violations
    .filter(({ impact }) => impact === "serious" || impact === "critical")
    .flatMap(({ id, nodes }) => nodes.map(({ target, failureSummary }) => `${id} at ${target}: ${failureSummary}`))
    .concat(tooWide);
}

/** Checks the page as it is now in every look. */
export async function audit(page) {
  for (const look of looks.toReversed()) {
    await adopt(page, look);
    assert.deepEqual({ ...look, faults: await findFaults(page) }, { ...look, faults: [] });
  }
}

/** Checks every view and dialog that a single node has, in one look. */
export async function auditTour(test, look) {
  const node = await securedNode();
  const long = "long".repeat(40);
  await node.createIndex(test, long, `SCHEMA ${long} TEXT`);
  await node.redis.pipeline()
    .config("SET", "slowlog-log-slower-than", 0)
    .set(long, `{"${long}":1}`, "EX", 9000).hset("hash", long, long).xadd("stream", "1-1", long, long)
    .config("SET", "slowlog-log-slower-than", 10_000)
    .xgroup("CREATE", "stream", long, 0).xreadgroup("GROUP", long, long, "STREAMS", "stream", ">")
    .select(1).mset(`${long}:a:1`, long, `${long}:b:1`, long, "plain", "v").select(0)
    .exec();
  const page = await openConsole(test, node, "overview");
  await adopt(page, look);
  const faults = [];
  const check = async place => faults.push(...(await findFaults(page)).map(fault => `${place}: ${fault}`));
  const checkDialog = async name => {
    await button(page, name).first().click();
    await dialog(page).waitFor();
    await check(`dialog ${name}`);
    await page.keyboard.press("Escape");
    await dialog(page).waitFor({ state: "detached" });
  };

  await logIn(page, "default", "wrong");
  await seeAlert(page, /password/);
  await check("login");
  await logIn(page, "default", password);
  await see(page, "Execution time");
  await check("overview");
  for (const tour of [tourKeys, tourMemory, tourSearch, tourCommands, tourOperations])
    await tour(page, { check, checkDialog, long });
  assert.deepEqual(faults, []);
}

async function tourKeys(page, { check, checkDialog, long }) {
  await link(page, "Keys").click();
  await see(page, "3 keys on this page");
  await check("keys");
  await checkDialog("New key");
  const dialogs = { [long]: ["Change expiry", "Delete"], hash: [/^Edit/, /^Remove/], stream: [/^View/] };
  for (const [key, buttons] of Object.entries(dialogs)) {
    await see(await openKey(page, key), "Digest");
    if (key === "stream") {
      await button(page, /^Inspect/).click();
      await see(page, "Deliveries");
    }
    await check(`key ${key}`);
    for (const name of buttons)
      await checkDialog(name);
    if (await button(page, /All keys/).isVisible())
      await button(page, /All keys/).click();
  }
}

async function tourMemory(page, { check, long }) {
  await link(page, "Memory").click();
  await page.getByRole("spinbutton", { name: "Database" }).fill("1");
  await button(page, "Analyze").click();
  await button(page, `${long}:`).click();
  await check("memory");
  await link(page, `Delete ${long}:`).click();
  await see(page, "2 keys in database 1");
  await check("deletion");
}

async function tourSearch(page, { check }) {
  await link(page, "Search").click();
  await see(page, "1 hit");
  await check("search");
}

async function tourCommands(page, { check, long }) {
  await link(page, "Commands").click();
  await enter(page, `GET ${long}`);
  await enter(page, "NOSUCH");
  await select(page, "Command").fill("SET");
  await page.getByRole("option", { name: "SETEX", exact: true }).waitFor();
  await page.keyboard.press("ArrowDown");
  await check("commands");

  await link(page, "Activity").click();
  for (const [tab, text] of [["Slow log", "Took"], ["Conflicts", "No write has lost"], ["Clients", "Last command"]]) {
    await button(page, tab).click();
    await see(page, text);
    await check(tab);
  }
}

async function tourOperations(page, { check, checkDialog }) {
  await checkDialog(/^Disconnect/);
  await link(page, "History").click();
  await textbox(page, "Time").fill("latest");
  await button(page, "Preview").click();
  await button(page, "Restore").waitFor();
  await check("history");
  await link(page, "Operations").click();
  await button(page, "Repair replicas").waitFor();
  await check("operations");
  for (const name of ["Repair replicas", "Plan a rebalance", "Let secured leave", "Download a backup"])
    await checkDialog(name);
  await button(page, "Download a backup").click();
  await answer(page, "Download");
  await see(page, "Saved kvstore-backup.kvb");
  await check("progress");
}
