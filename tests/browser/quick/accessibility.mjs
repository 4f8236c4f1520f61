import assert from "node:assert/strict";
import { test } from "node:test";
import { auditTour } from "../support/audit.mjs";
import { openNode } from "../support/nodes.mjs";
import { button, dialog, heading, link, openConsole, see, textbox } from "../support/pages.mjs";

/** More than any view has tab stops. */
const maxTabs = 40;

const hasFocus = target => target.evaluate(element => element === document.activeElement);

async function tabTo(page, target) {
  for (let tabs = 0; !await hasFocus(target); tabs++) {
    assert(tabs < maxTabs, `Tab does not reach ${target}`);
    await page.keyboard.press("Tab");
  }
}

test("A field is found and edited with the keyboard alone", async t => {
  const node = await openNode();
  await node.redis.pipeline().hset("user:1", "city", "Pune").set("other", "x").exec();
  const page = await openConsole(t, node, "overview");
  const { keyboard } = page;
  const activate = async target => {
    await tabTo(page, target);
    await keyboard.press("Enter");
  };

  await activate(link(page, "Keys"));
  await tabTo(page, page.getByRole("searchbox", { name: "Pattern" }));
  await keyboard.type("user:*\n");
  await see(page, "1 key on this page");
  await activate(button(page, /^user:1/));
  await activate(button(page, "Edit city"));
  await keyboard.press("Escape");
  await dialog(page).waitFor({ state: "detached" });
  assert(await hasFocus(button(page, "Edit city")));

  await keyboard.press("Enter");
  await tabTo(page, textbox(dialog(page), "Value"));
  await keyboard.press("ControlOrMeta+a");
  await keyboard.type("Oslo");
  await activate(button(dialog(page), "Save"));
  await see(page, "Saved.");

  assert.equal(await node.redis.hget("user:1", "city"), "Oslo");
  assert(await hasFocus(heading(page, "user:1")));
});

// The slow tests have the other looks.
test("Every view and dialog passes Axe and fits the width, dark at 375 px", t =>
  auditTour(t, { width: 375, colorScheme: "dark" }));
