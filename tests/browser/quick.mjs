// The tests of the gate. They run in one process, so that they share a browser and two nodes.
import "./quick/lint.mjs";
import "./quick/advice.mjs";
import "./quick/overview.mjs";
import "./quick/bytes.mjs";
import "./quick/keys.mjs";
import "./quick/members.mjs";
import "./quick/streams.mjs";
import "./quick/modules.mjs";
import "./quick/memory.mjs";
import "./quick/deletion.mjs";
import "./quick/search.mjs";
import "./quick/commands.mjs";
import "./quick/backup.mjs";
import "./quick/history.mjs";
import "./quick/access.mjs";
import "./quick/accessibility.mjs";
