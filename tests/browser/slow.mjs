// The tests that are too slow for the gate.
import "./slow/replicas.mjs";
import "./slow/membership.mjs";
import "./slow/rebalance.mjs";
import "./slow/deletion.mjs";
import "./slow/set-aside.mjs";
import "./slow/accessibility.mjs";
