// The cards of the Overview.
import assert from "node:assert/strict";
import { test } from "node:test";
import { addressOf } from "../../../src/KvStore.Hosting/Web/Page/lib/format.js";

test("Overview: a node that listens on every interface is shown at the host of its peer port", () => {
  const members = [
    ["0.0.0.0:6100", "akka.tcp://kvstore@db1:4053"],
    ["[::]:6100", "akka.tcp://kvstore@[::1]:4053"],
    ["127.0.0.2:6100", "akka.tcp://kvstore@db1:4053"],
    ["", "akka.tcp://kvstore@db1:4053"],
  ];
  assert.deepEqual(members.map(([gateway, address]) => addressOf({ gateway, address })),
    ["db1:6100", "[::1]:6100", "127.0.0.2:6100", "akka.tcp://kvstore@db1:4053"]);
});
