"""Grows and shrinks a cluster under a judged load; see ./resize."""

import argparse
import math
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from chaos import HOST, ROOT
from lasting_cluster import PATIENCE_SECONDS, wait_until
from lasting_load import LINEARIZABLE, MAX_PAUSE_SECONDS, LeaderCounter, Verdict, Writer
from soak_cluster import LIGHT, LOOPBACK, Cluster, Failure, Node, require, require_free_ports
from workloads import Client, Connection, ErrorReply

# The first node has neither these nor seeds.
OF_LATER_NODES = ("kv.consistency.voters=3", "kv.cluster.wait-for-majority=on")
UNUSABLE_FOLDER = 4


class ExactLeaderCounter(LeaderCounter):
    """Unlike a failover, a removal loses no increment at the default levels."""

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        values = [value for client in clients for value in client.results]
        is_bounded, text = LeaderCounter.check(clients, connection)
        is_exact = len(set(values)) == len(values) and max(values) <= int(connection.ask("GET visits"))
        return is_bounded and is_exact, f"{text}; {len(values)} acknowledged, {len(set(values))} distinct"


KINDS = [*LINEARIZABLE, Writer, ExactLeaderCounter]


class Walk(Cluster):
    def __init__(self, arguments: argparse.Namespace) -> None:
        super().__init__(arguments, (*LIGHT, *arguments.set))
        self.clients: list[Client] = []
        self.removed_at: dict[str, float] = {}

    def start(self, node: Node, is_old: bool = False) -> None:
        seeds = [] if node is self.nodes[0] else self.nodes[:1]
        node.start(self.arguments.host, (*(OF_LATER_NODES if seeds else ()), *self.new_settings), seeds)

    def load(self, node: Node) -> None:
        wait_until(f"{node.name} serves", lambda: node.info()["loading"] == "0")
        for kind in KINDS:
            client = kind(None, node.name)
            client.connect, client.think_seconds = node.connect, self.arguments.think_ms / 1000
            client.level = "linearizable" if kind in LINEARIZABLE else None
            client.start()
            self.clients.append(client)

    def is_whole(self) -> bool:
        try:
            self.require_whole({"g1": len(self.running())})
        except Failure:
            return False
        return True

    def settle(self) -> None:
        wait_until("exactly the running nodes vote", self.is_whole)
        goals = [(client, len(client.results) + 10) for client in self.clients if not client.is_over]
        wait_until("all clients are served", lambda: all(len(client.results) >= goal for client, goal in goals))

    def grow(self, count: int) -> None:
        for node in [self.add() for _ in range(count)]:
            self.load(node)
        self.settle()

    def ask_to_remove(self, node: Node, at: Node) -> subprocess.CompletedProcess:
        command = [self.arguments.kv, "cluster", "remove", node.name, "--yes", "--at", f"{LOOPBACK}:{at.port}"]
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
                              text=True, timeout=PATIENCE_SECONDS, check=False)

    def remove(self, node: Node, at: Node, as_leader: bool = False) -> None:
        if as_leader:
            wait_until(f"{node.name} leads",
                       lambda: at.ask(f"KVCLUSTER LEADER {node.name}") and at.ask("KVCLUSTER LEADER") == node.name)
        self.removed_at[node.name] = time.monotonic()
        result = self.ask_to_remove(node, at)
        require(result.returncode == 0, result.stdout)
        self.require_exit(node, 0)
        for client in self.clients:
            client.is_over |= client.node == node.name
        self.settle()

    @staticmethod
    def require_exit(node: Node, expected: int) -> None:
        code, node.process = node.process.wait(PATIENCE_SECONDS), None
        require(code == expected, f"{node.name} exited with {code} instead of {expected}")

    def judge_calls(self, title: str, since: float) -> Verdict:
        calls = [(client, call) for client in self.clients for call in client.calls
                 if since <= call.end < self.removed_at.get(client.node, math.inf)]
        errors = [f"{type(client).__name__} on {client.node}: {call.error}" for client, call in calls if call.error]
        longest = max((call.end - call.start for _, call in calls), default=0)
        text = (f"{title} in {time.monotonic() - since:.0f} s: {len(calls)} calls, {len(errors)} errors, "
                f"the longest took {longest:.1f} s")
        return not errors and longest <= MAX_PAUSE_SECONDS, "\n        ".join([text, *errors[:5]])

    def stop_load(self) -> None:
        for client in self.clients:
            client.is_over = True
        for client in self.clients:
            client.join()

    def judge_data(self, node: Node) -> list[Verdict]:
        with node.connect() as connection:
            return [kind.check([one for one in self.clients if type(one) is kind], connection) for kind in KINDS]


def run(walk: Walk) -> Iterator[Verdict]:
    nodes = walk.nodes
    stages = {
        "1 node": lambda: walk.grow(1),
        "1 -> 3": lambda: walk.grow(2),
        "3 -> 5": lambda: walk.grow(2),
        "5 -> 4, a follower": lambda: walk.remove(nodes[4], at=nodes[2]),
        "4 -> 3, the leader and only seed, asked there": lambda: walk.remove(nodes[0], at=nodes[0], as_leader=True),
        "3 -> 2, asked there": lambda: walk.remove(nodes[3], at=nodes[3]),
        "2 -> 1, the leader": lambda: walk.remove(nodes[1], at=nodes[2], as_leader=True),
        "the load ends": walk.stop_load,
    }
    since = time.monotonic()
    for title, stage in stages.items():
        stage()
        began, since = since, time.monotonic()
        yield walk.judge_calls(title, began)
    removed, survivor = nodes[1:3]
    yield walk.ask_to_remove(removed, survivor).returncode == 0, "a repeated removal succeeds"
    yield "is the last node" in walk.ask_to_remove(survivor, survivor).stdout, "the last node is refused"
    walk.start(removed)
    walk.require_exit(removed, UNUSABLE_FOLDER)

    survivor.kill()
    walk.start(survivor)
    wait_until("the survivor commits alone", lambda: commit(survivor))
    yield from walk.judge_data(survivor)

    shutil.rmtree(removed.folder)
    removed.start(walk.arguments.host, (*OF_LATER_NODES, *walk.new_settings), [survivor])
    walk.settle()
    yield commit(removed), "a removed node joins again with an empty folder"


def commit(node: Node) -> bool:
    with node.connect() as connection:
        return connection.ask("CONSISTENCY linearizable", "SET probe 1") == "OK"


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--host", default=os.path.dirname(HOST), help="the folder of KvStore.Host")
    parser.add_argument("--kv", default=os.path.join(ROOT, "src/KvStore.Cli/bin/Release/net10.0/kv"), help="its path")
    parser.add_argument("--port", type=int, default=23600, help="the first of the ports")
    parser.add_argument("--think-ms", type=float, default=10, help="each client's pause between two calls")
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="a setting for all nodes")
    arguments = parser.parse_args()
    require_free_ports(arguments.port)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    arguments.work = tempfile.mkdtemp(prefix="kvstore-resize-")
    walk, results = Walk(arguments), []

    def report(holds: bool, text: str) -> None:
        results.append(holds)
        print("ok   " if holds else "FAIL ", text, flush=True)

    try:
        for verdict in run(walk):
            report(*verdict)
    except (Failure, OSError, ErrorReply, subprocess.TimeoutExpired) as error:
        report(False, f"{error} {getattr(error, 'output', '')}")
        walk.save_state()
    finally:
        for node in walk.nodes:
            node.kill()
    failed = results.count(False)
    if failed:
        print(f"logs in {arguments.work}")
    else:
        shutil.rmtree(arguments.work)
    print(f"{len(results) - failed} passed, {failed} failed")
    return min(failed, 1)


if __name__ == "__main__":
    sys.exit(main())
