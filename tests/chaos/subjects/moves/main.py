"""A rebalance ends without an error for any client, while a large key is renewed or rewritten.

Runs two groups of three on loopback.
"""

import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator

from harness.loopback import GROUPS_OF_THREE, LoopbackCluster, add_loopback_options
from harness.node import Node
from harness.repeater import Repeater
from harness.subject import Scenarios, Subject
from harness.verdicts import Report, Verdict
from harness.waiting import PATIENCE_SECONDS

# Its slot, 15,495, is in the half that a second group gets.
TAG = "{a}"
BATCH_MEMBERS = 5_000
SCENARIOS = Scenarios()


def fill(node: Node, key: str, members: int) -> None:
    with node.connect(PATIENCE_SECONDS) as connection:
        for first in range(0, members, BATCH_MEMBERS):
            connection.ask(f"ZADD {key} " + " ".join(f"{n} m{n}" for n in range(first, first + BATCH_MEMBERS)))


def expect(cluster: LoopbackCluster, command: str, expected: int) -> Verdict:
    found = cluster.nodes[0].ask("CONSISTENCY leader", command, seconds=PATIENCE_SECONDS)
    return str(found) == str(expected), f"{command.split()[0]} {found} of {expected}"


def rebalance(cluster: LoopbackCluster, plan: str, heavy: Repeater) -> Iterator[Verdict]:
    counter, began = f"{TAG}counter{cluster.nodes[0].rebalance()['number']}", time.monotonic()
    with Repeater(cluster.nodes[2], 0.05, lambda connection, _: connection.ask(f"INCR {counter}")) as light, heavy:
        error = cluster.nodes[0].move_slots(plan)
    yield not error, error or f"moved in {time.monotonic() - began:.0f} s"
    for name, client in (("the other key", light), ("the large key", heavy)):
        yield not client.error, f"{name} waited {client.longest:.1f} s{client.error}"
    yield expect(cluster, f"GET {counter}", light.calls)


@SCENARIOS.add()
def renewed(cluster: LoopbackCluster) -> Iterator[Verdict]:
    """A sorted set of a million members moves to a second group while its expiry is renewed."""
    key, deadline = TAG + "board", int(time.time()) + 3600
    fill(cluster.nodes[0], key, 1_000_000)
    heavy = Repeater(
        cluster.nodes[1], 0.2, lambda to, n: to.ask(f"ZINCRBY {key} 1 m0", f"EXPIREAT {key} {deadline + n}")
    )
    yield from rebalance(cluster, "", heavy)
    yield expect(cluster, f"ZCARD {key}", 1_000_000)
    yield expect(cluster, f"ZSCORE {key} m0", heavy.calls)
    yield expect(cluster, f"EXPIRETIME {key}", deadline + heavy.calls)
    cluster.nodes[0].ask(f"DEL {key}")


@SCENARIOS.add()
def rewritten(cluster: LoopbackCluster) -> Iterator[Verdict]:
    """One of 300,000 members moves back while ZUNIONSTORE replaces it again and again."""
    source, key = TAG + "source", TAG + "union"
    fill(cluster.nodes[0], source, 300_000)
    period = cluster.arguments.rewrite_seconds
    heavy = Repeater(cluster.nodes[1], period, lambda to, n: to.ask(f"ZUNIONSTORE {key} 1 {source} WEIGHTS {n}"))
    yield from rebalance(cluster, "DRAIN g2", heavy)
    yield expect(cluster, f"ZCARD {key}", 300_000)
    yield expect(cluster, f"ZSCORE {key} m1", heavy.calls)


def add_options(parser: ArgumentParser) -> None:
    add_loopback_options(parser)
    parser.add_argument("--level", help="kv.consistency.level")
    parser.add_argument("--rewrite-seconds", type=float, default=5, help="the period of ZUNIONSTORE")


def run(arguments: Namespace, report: Report) -> None:
    level = [f"kv.consistency.level={arguments.level}"] if arguments.level else []
    with report.workspace("moves") as work, LoopbackCluster(arguments, work, *GROUPS_OF_THREE, *level) as cluster:
        cluster.add_group()
        cluster.add_group()
        for name in arguments.scenarios:
            report.line(name, SCENARIOS[name].steps(cluster))


SUBJECT = Subject(SCENARIOS, run, add_options, needs_root=False, is_sequence=True)
