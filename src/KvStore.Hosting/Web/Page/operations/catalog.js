// All operations, by the names that warnings use. `label` and `start` take the node or file that one applies to.
import { errorDialog, operationDialog } from "../lib/dialog.js";
import * as data from "./data.js";
import * as nodes from "./nodes.js";
import * as slots from "./slots.js";

// `describe` returns the options of `operationDialog`, and may ask the node for them.
const operation = (label, describe) => ({
  label,
  async start(target) {
    try {
      await operationDialog({ title: label(target), ...(await describe(target)) });
    } catch (error) {
      errorDialog(label(target), error);
    }
  },
});

export const operations = new Map(
  Object.entries({
    leader: operation(node => `Make ${node} leader`, nodes.moveLeader),
    leave: operation(node => `Let ${node} leave`, nodes.leave),
    remove: operation(node => `Remove ${node}`, nodes.remove),
    down: operation(node => `Mark ${node} as down`, nodes.down),
    forget: operation(node => `Forget ${node}`, nodes.forget),
    heal: operation(() => "Merge the clusters", nodes.heal),
    keep: operation(node => `Keep the database of ${node}`, data.keep),
    repair: operation(() => "Repair replicas", data.repair),
    snapshot: operation(() => "Take a snapshot", data.snapshot),
    backup: operation(() => "Download a backup", data.backup),
    merge: operation(file => `Merge ${file}`, data.merge),
    rebalance: operation(() => "Plan a rebalance", slots.rebalance),
    throttle: operation(() => "Change the speed", slots.throttle),
    cancel: operation(() => "Cancel the rebalance", slots.cancel),
  }),
);
