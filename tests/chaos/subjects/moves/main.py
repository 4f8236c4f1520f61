"""Moves a large key that is in constant use to a second group, and another one back; see ./moves."""

import argparse
import contextlib
import os
import shutil
import signal
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from chaos import HOST
from lasting_cluster import PATIENCE_SECONDS, wait_until
from lasting_load import Verdict
from soak_cluster import GROUP_SIZE, LIGHT, Cluster, Failure, Node, fields, require_free_ports
from workloads import Connection, ErrorReply

# Its slot, 15,495, is in the half that a second group gets.
TAG = "{a}"
BATCH_MEMBERS = 5_000


class TwoGroups(Cluster):
    def start(self, node: Node, is_old: bool = False) -> None:
        node.start(self.arguments.host, self.new_settings, self.running() or [node])

    def is_whole(self, *groups: str) -> bool:
        with contextlib.suppress(Failure):
            self.require_whole(dict.fromkeys(groups, GROUP_SIZE))
            return True
        return False

    def grow(self, *groups: str) -> None:
        for _ in range(GROUP_SIZE):
            self.add()
        wait_until(f"{groups[-1]} is complete", lambda: self.is_whole(*groups))


class Repeater(threading.Thread):
    """Makes numbered calls until it is stopped, or gets an error."""

    def __init__(self, node: Node, seconds: float, call: Callable[[Connection, int], object]) -> None:
        super().__init__(daemon=True)
        self.node, self.seconds, self.call = node, seconds, call
        self.calls, self.longest, self.error = 0, 0.0, ""
        self.stopped = threading.Event()

    def run(self) -> None:
        try:
            with connect(self.node) as connection:
                while not self.stopped.is_set():
                    began = time.monotonic()
                    self.call(connection, self.calls + 1)
                    self.calls += 1
                    self.longest = max(self.longest, time.monotonic() - began)
                    self.stopped.wait(began + self.seconds - time.monotonic())
        except (OSError, ErrorReply) as error:
            self.error = f", {error}"


def connect(node: Node) -> Connection:
    connection = node.connect()
    connection.socket.settimeout(PATIENCE_SECONDS)
    return connection


def fill(node: Node, key: str, members: int) -> None:
    with connect(node) as connection:
        for first in range(0, members, BATCH_MEMBERS):
            connection.ask(f"ZADD {key} " + " ".join(f"{n} m{n}" for n in range(first, first + BATCH_MEMBERS)))


def expect(cluster: Cluster, command: str, expected: int) -> Verdict:
    with connect(cluster.nodes[0]) as connection:
        found = connection.ask("CONSISTENCY leader", command)
    return str(found) == str(expected), f"{command.split()[0]} {found} of {expected}"


def rebalance(cluster: Cluster, plan: str, heavy: Repeater) -> Iterator[Verdict]:
    def state() -> dict:
        return fields(cluster.shards()["rebalance"])

    before, began = state()["number"], time.monotonic()
    counter = f"{TAG}counter{before}"
    light = Repeater(cluster.nodes[2], 0.05, lambda connection, _: connection.ask(f"INCR {counter}"))
    clients = {"the other key": light, "the large key": heavy}
    for client in clients.values():
        client.start()
    try:
        wait_until("the rebalance starts",
                   lambda: state()["number"] > before or cluster.nodes[0].ask(f"KVSHARDS START {plan}"))
        wait_until("the rebalance ends", lambda: (now := state())["number"] > before and not now["running"])
    finally:
        for client in clients.values():
            client.stopped.set()
            client.join()
    error = state()["error"]
    yield not error, error or f"moved in {time.monotonic() - began:.0f} s"
    for name, client in clients.items():
        yield not client.error, f"{name} waited {client.longest:.1f} s{client.error}"
    yield expect(cluster, f"GET {counter}", light.calls)


def renewed(cluster: Cluster) -> Iterator[Verdict]:
    key, deadline = TAG + "board", int(time.time()) + 3600
    fill(cluster.nodes[0], key, 1_000_000)
    heavy = Repeater(cluster.nodes[1], 0.2,
                     lambda connection, n: connection.ask(f"ZINCRBY {key} 1 m0", f"EXPIREAT {key} {deadline + n}"))
    yield from rebalance(cluster, "", heavy)
    yield expect(cluster, f"ZCARD {key}", 1_000_000)
    yield expect(cluster, f"ZSCORE {key} m0", heavy.calls)
    yield expect(cluster, f"EXPIRETIME {key}", deadline + heavy.calls)
    cluster.nodes[0].ask(f"DEL {key}")


def rewritten(cluster: Cluster) -> Iterator[Verdict]:
    source, key = TAG + "source", TAG + "union"
    fill(cluster.nodes[0], source, 300_000)
    heavy = Repeater(cluster.nodes[1], cluster.arguments.rewrite_seconds,
                     lambda connection, n: connection.ask(f"ZUNIONSTORE {key} 1 {source} WEIGHTS {n}"))
    yield from rebalance(cluster, "DRAIN g2", heavy)
    yield expect(cluster, f"ZCARD {key}", 300_000)
    yield expect(cluster, f"ZSCORE {key} m1", heavy.calls)


def run(scenario: Callable[[Cluster], Iterator[Verdict]], cluster: Cluster) -> bool:
    try:
        verdicts = list(scenario(cluster))
    except (OSError, ErrorReply) as error:
        verdicts = [(False, str(error))]
    passed = all(holds for holds, _ in verdicts)
    print("ok   " if passed else "FAIL ", f"{scenario.__name__} (load average {os.getloadavg()[0]:.0f}):",
          "; ".join(text if holds else f"[!] {text}" for holds, text in verdicts), flush=True)
    return passed


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--host", default=os.path.dirname(HOST), help="the folder of KvStore.Host")
    parser.add_argument("--port", type=int, default=23400, help="the first of the ports")
    parser.add_argument("--level", help="kv.consistency.level")
    parser.add_argument("--rewrite-seconds", type=float, default=5, help="the period of ZUNIONSTORE")
    arguments = parser.parse_args()
    require_free_ports(arguments.port)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    arguments.work = tempfile.mkdtemp(prefix="kvstore-moves-")
    level = [f"kv.consistency.level={arguments.level}"] if arguments.level else []
    cluster = TwoGroups(
        arguments, (*LIGHT, *level, f"kv.consistency.voters={GROUP_SIZE}", f"kv.replication-factor={GROUP_SIZE}"))
    try:
        cluster.grow("g1")
        cluster.grow("g1", "g2")
        results = [run(scenario, cluster) for scenario in (renewed, rewritten)]
    finally:
        for node in cluster.nodes:
            node.kill()
    if all(results):
        shutil.rmtree(arguments.work)
    else:
        print(f"logs in {arguments.work}")
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
