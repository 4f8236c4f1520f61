// Starts the console: keeps the header current, and shows the view that the URL's fragment names.
import { session } from "./lib/api.js";
import { cluster } from "./lib/cluster.js";
import { button, h, setText } from "./lib/dom.js";
import { duration } from "./lib/format.js";
import { activityView } from "./commands/activity.js";
import { commandsView } from "./commands/view.js";
import { deletionView } from "./deletion/view.js";
import { historyView } from "./history/view.js";
import { loadModuleTypes } from "./keys/types.js";
import { keysView } from "./keys/view.js";
import { loginView, refusalView } from "./login.js";
import { memoryView } from "./memory/view.js";
import { operationsView } from "./operations/view.js";
import { overviewView } from "./overview/view.js";
import { searchView } from "./search/view.js";

// A view takes the fragment's parameters and a signal that aborts when it is left, and returns its element.
const views = new Map([
  ["overview", overviewView],
  ["keys", keysView],
  ["delete", deletionView],
  ["memory", memoryView],
  ["search", searchView],
  ["commands", commandsView],
  ["activity", activityView],
  ["operations", operationsView],
  ["history", historyView],
]);

const byId = id => document.getElementById(id);
let shown = new AbortController();
let shownAccess;
let shownUser;

function showView() {
  shown.abort();
  shown = new AbortController();
  const [requested, query] = location.hash.slice(1).split("?");
  const name = views.has(requested) ? requested : "overview";
  for (const link of document.querySelectorAll("nav a")) link.ariaCurrent = link.hash === `#${name}` ? "page" : null;

  // The overview falls back to /status.json, which needs no login.
  const { refusal } = cluster;
  const gate = !refusal ? [] : [refusal.code === "NOAUTH" ? loginView() : refusalView(refusal)];
  const view = refusal && name !== "overview" ? [] : [views.get(name)(new URLSearchParams(query), shown.signal)];
  byId("view").replaceChildren(...gate, ...view);

  const account = session.user ? [h("span", {}, session.user), button("Log out", logOut, "quiet")] : [];
  byId("account").replaceChildren(...account);
}

async function logOut() {
  await session.end();
  await cluster.refresh();
}

function showHeader() {
  const { status, isStale } = cluster;
  const isReady = !isStale && status?.unready.length === 0;
  byId("ready").className = `state ${isReady ? "good" : "bad"}`;
  setText(byId("ready"), isStale ? "not responding" : isReady ? "ready" : "not ready");
  document.body.classList.toggle("stale", isStale);
  if (!status) return;
  document.title = `${status.name} – KvStore`;
  setText(byId("name"), status.name);
  const pending = status.protocolNewest > status.protocolActive ? ` (${status.protocolNewest} is not active yet)` : "";
  const protocol = `protocol ${status.protocolActive}${pending}`;
  setText(byId("about"), `KvStore ${status.version}, ${protocol}, up for ${duration(status.uptimeSeconds)}`);

  // Reloading drops whatever the views remember of a user whose session has ended.
  if (shownUser !== undefined && shownUser !== session.user) location.reload();
  shownUser = session.user;
  const access = JSON.stringify([cluster.refusal?.code, session.user]);
  if (access !== shownAccess) {
    shownAccess = access;
    if (cluster.refusal) showView();
    else loadModuleTypes().then(showView, showView);
  }
}

addEventListener("hashchange", () => cluster.status && showView());
cluster.addEventListener("change", showHeader);
cluster.start();
