// The command line.
import { splitWords } from "../lib/bytes.js";
import { formDialog } from "../lib/dialog.js";
import { button, databaseInput, field, fill, h, select, submit } from "../lib/dom.js";
import { Prompt } from "./prompt.js";
import { printReply } from "./replies.js";
import { levels, Shell } from "./shell.js";

const maxEntries = 200;
const destructive = new Map([
  ["FLUSHALL", "This deletes every key in every database, on all nodes."],
  ["FLUSHDB", "This deletes every key in this database, on all nodes."],
  ["SHUTDOWN", "This stops the node that serves this page."],
]);

// They outlive the view, so that a look at another one loses nothing.
const shell = new Shell();
const transcript = h("div", { class: "transcript", role: "log", "aria-label": "Replies", tabindex: 0 });
let previous = Promise.resolve();

export function commandsView() {
  const db = databaseInput(shell.db);
  db.onchange = () => (shell.db = db.value);
  const level = select([["", "not set"], ...levels], shell.consistency, {
    onchange: () => (shell.consistency = level.value),
  });
  const prompt = new Prompt(() => shell.db);

  const onsubmit = event => {
    event.preventDefault();
    const line = prompt.take();
    if (line === "") return;
    const output = h("pre", { class: "soft" }, "…");
    append(h("div", {}, h("pre", { class: "sent" }, `> ${line}`), output));
    // Lines run in the order in which they were typed.
    previous = previous.then(async () => {
      await run(line, output);
      [db.value, level.value] = [shell.db, shell.consistency];
      transcript.scrollTop = transcript.scrollHeight;
    });
  };
  return h(
    "section",
    { class: "panel stack", "aria-label": "Command line" },
    h(
      "div",
      { class: "buttons spread" },
      h("div", { class: "buttons" }, field("Database", db), field("Consistency", level)),
      button("Clear", () => fill(transcript)),
    ),
    transcript,
    h("form", { class: "prompt", onsubmit }, prompt.element, submit("Run")),
    prompt.hint,
  );
}

async function run(line, output) {
  const show = (text, isError) => Object.assign(fill(output, text), { className: isError ? "bad" : "" });
  try {
    const words = splitWords(line);
    if (!(await isConfirmed(`${words[0]}`.toUpperCase()))) return show("(cancelled)");
    const reply = await shell.run(words);
    return show(printReply(reply), reply?.error !== undefined);
  } catch (error) {
    return show(`(error) ${error.message}`, true);
  }
}

function isConfirmed(name) {
  const body = h("p", {}, destructive.get(name));
  return (
    !destructive.has(name) ||
    formDialog({ title: `Run ${name}?`, body, verb: "Run", isDangerous: true, action: async () => {} })
  );
}

function append(entry) {
  transcript.append(entry);
  if (transcript.childElementCount > maxEntries) transcript.firstElementChild.remove();
  transcript.scrollTop = transcript.scrollHeight;
}
