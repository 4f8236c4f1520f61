"""A cluster grows and shrinks under load, without a lost write or an error at the nodes that stay.

Runs on loopback.
"""

import math
import pathlib
import shutil
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator

from harness.build import run_program
from harness.connection import Connection
from harness.goals import short_pause
from harness.loopback import LoopbackCluster, add_loopback_options
from harness.node import LOOPBACK, Node
from harness.subject import Scenarios, Subject, add_settings
from harness.verdicts import Report, Verdict, require, together
from harness.waiting import wait_until
from harness.workloads import LINEARIZABLE_CLIENTS, Client, LeaderCounter, Writer, check_clients, progress, stop_clients

# The first node has neither these nor seeds.
OF_LATER_NODES = ("kv.consistency.voters=3", "kv.cluster.wait-for-majority=on")
UNUSABLE_FOLDER = 4
SCENARIOS = Scenarios()


class ExactLeaderCounter(LeaderCounter):
    """Unlike a failover, a removal loses no increment at the default levels."""

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        values = [value for client in clients for value in client.results]
        is_bounded, text = LeaderCounter.check(clients, connection)
        is_exact = len(set(values)) == len(values) and max(values) <= int(connection.ask("GET visits"))
        return is_bounded and is_exact, f"{text}; {len(values)} acknowledged, {len(set(values))} distinct"


KINDS = [*LINEARIZABLE_CLIENTS, Writer, ExactLeaderCounter]


class Walk(LoopbackCluster):
    def __init__(self, arguments: Namespace, work: pathlib.Path) -> None:
        super().__init__(arguments, work, *arguments.set)
        self.clients: list[Client] = []
        self.removed_at: dict[str, float] = {}

    def start(self, node: Node) -> None:
        seeds = [] if node is self.nodes[0] else self.nodes[:1]
        node.configure(self.arguments.host, (*(OF_LATER_NODES if seeds else ()), *self.settings), seeds).start()

    def load(self, node: Node) -> None:
        wait_until(f"{node.name} serves", lambda: node.info()["loading"] == "0")
        for kind in KINDS:
            client = kind(node.name, node.connect)
            client.think_seconds = self.arguments.think_ms / 1000
            client.level = "linearizable" if kind in LINEARIZABLE_CLIENTS else None
            client.start()
            self.clients.append(client)

    def settle(self) -> None:
        wait_until("exactly the running nodes vote", lambda: self.is_whole({"g1": len(self.running())}))
        require(progress((client for client in self.clients if not client.is_over), 10), "some clients are not served")

    def grow(self, count: int) -> None:
        for node in [self.add() for _ in range(count)]:
            self.load(node)
        self.settle()

    def ask_to_remove(self, node: Node, at: Node) -> tuple[int, str]:
        return run_program(self.arguments.kv, "cluster", "remove", node.name, "--yes", "--at", f"{LOOPBACK}:{at.port}")

    def remove(self, node: Node, at: Node, as_leader: bool = False) -> None:
        if as_leader:
            lead = f"KVCLUSTER LEADER {node.name}"
            wait_until(f"{node.name} leads", lambda: at.ask(lead) and at.ask("KVCLUSTER LEADER") == node.name)
        self.removed_at[node.name] = time.monotonic()
        code, text = self.ask_to_remove(node, at)
        require(code == 0, text)
        self.require_exit(node, 0)
        for client in self.clients:
            client.is_over |= client.node == node.name
        self.settle()

    @staticmethod
    def require_exit(node: Node, expected: int) -> None:
        code = node.await_exit()
        require(code == expected, f"{node.name} exited with {code} instead of {expected}")

    def judge_calls(self, title: str, since: float) -> Verdict:
        calls = [(client, call) for client in self.clients for call in client.calls if since <= call.end]
        calls = [(client, call) for client, call in calls if call.end < self.removed_at.get(client.node, math.inf)]
        errors = [f"{type(client).__name__} on {client.node}: {call.error}" for client, call in calls if call.error]
        longest = max((call.end - call.start for _, call in calls), default=0)
        text = f"{title} in {time.monotonic() - since:.0f} s: {len(calls)} calls, {len(errors)} errors"
        return together((not errors, ", ".join([text, *errors[:5]])), short_pause("the longest took", longest))


@SCENARIOS.add()
def up_and_down(walk: Walk) -> Iterator[Verdict]:
    """From one node to three and five, and back one by one. The survivor restarts, and a removed node joins it."""
    nodes = walk.nodes
    stages = {
        "1 node": lambda: walk.grow(1),
        "1 -> 3": lambda: walk.grow(2),
        "3 -> 5": lambda: walk.grow(2),
        "5 -> 4, a follower": lambda: walk.remove(nodes[4], at=nodes[2]),
        "4 -> 3, the leader and only seed, asked there": lambda: walk.remove(nodes[0], at=nodes[0], as_leader=True),
        "3 -> 2, asked there": lambda: walk.remove(nodes[3], at=nodes[3]),
        "2 -> 1, the leader": lambda: walk.remove(nodes[1], at=nodes[2], as_leader=True),
        "the load ends": lambda: stop_clients(walk.clients),
    }
    since = time.monotonic()
    for title, stage in stages.items():
        stage()
        began, since = since, time.monotonic()
        yield walk.judge_calls(title, began)
    removed, survivor = nodes[1:3]
    yield walk.ask_to_remove(removed, survivor)[0] == 0, "a repeated removal succeeds"
    yield "is the last node" in walk.ask_to_remove(survivor, survivor)[1], "the last node is refused"
    walk.start(removed)
    walk.require_exit(removed, UNUSABLE_FOLDER)

    survivor.kill()
    walk.start(survivor)
    wait_until("the survivor commits alone", lambda: commit(survivor))
    yield from check_clients(walk.clients, survivor)

    shutil.rmtree(removed.volume)
    removed.configure(walk.arguments.host, (*OF_LATER_NODES, *walk.settings), [survivor]).start()
    walk.settle()
    yield commit(removed), "a removed node joins again with an empty folder"


def commit(node: Node) -> bool:
    return node.ask("CONSISTENCY linearizable", "SET probe 1") == "OK"


def add_options(parser: ArgumentParser) -> None:
    add_loopback_options(parser)
    add_settings(parser)
    parser.add_argument("--think-ms", type=float, default=10, help="each client's pause between two calls")


def run(arguments: Namespace, report: Report) -> None:
    with report.workspace("resize") as work, Walk(arguments, work) as walk:
        report.each(up_and_down(walk))
        if report.failed:
            walk.save_state()


SUBJECT = Subject(SCENARIOS, run, add_options, needs_root=False)
