"""Light clients get exact answers without a pause, while heavy ones overload nodes of 1 GB.

Each scenario runs at two levels, with one group and with two, unless the options choose. KV_LOAD_SECONDS shortens its
20 s of load. Needs root, redis-benchmark and an idle machine.
"""

import itertools
import os
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator

from harness import faults
from harness.benchmarks import benchmarks
from harness.cluster import Cluster, names
from harness.connection import Connection, encode
from harness.goals import PAUSE_GOAL_SECONDS, measured, reached
from harness.load import Load
from harness.network import Network
from harness.subject import Scenarios, Subject
from harness.trial import add_random_options, run_trial
from harness.verdicts import Report, Verdict
from harness.waiting import holds_within
from harness.workloads import Counter, LeaderCounter

from . import clients as heavy
from .soak import soak

LOAD_SECONDS = float(os.environ.get("KV_LOAD_SECONDS", "20"))
COMMANDS = 600_000
# The fewest clients that reach this share of the peak rate saturate the cluster.
SATURATED_SHARE = 0.9
SLOWDOWN_GOAL = 1.25
# Up to this many saturated nodes on a core keep their leaders.
NODES_PER_CORE = 2
LIGHT_PAUSE_GOAL_SECONDS = 1
JOIN_GOAL_SECONDS = 60
SCENARIOS = Scenarios()
overload = SCENARIOS.add


def endures(
    cluster: Cluster,
    load: Load,
    work: Iterator[Verdict],
    goal: float = LIGHT_PAUSE_GOAL_SECONDS,
    may_hand_over: bool = False,
) -> Iterator[Verdict]:
    """Judges the nodes and their light clients while some work is done."""

    def leader_changes() -> int:
        return sum(cluster.log(host).count("command leader:") for host in cluster.hosts)

    since, before = time.monotonic(), leader_changes()
    yield from work
    yield load.judge_pause(cluster.hosts, since, goal)
    yield cluster.running() == cluster.hosts, f"running: {names(cluster.running())}"
    peak = cluster.peak_bytes()
    yield peak < heavy.MEMORY_BYTES, f"peak {peak >> 20} MiB"
    changes = leader_changes() - before
    yield changes == 0 or may_hand_over, f"{changes} changes of a node's leader"
    errors = sum(bool(call.error) for client in load.clients for call in client.calls if call.end >= since)
    repeated = load.repeated_numbers(LeaderCounter) + load.repeated_numbers(Counter)
    yield errors + repeated == 0, f"{errors} errors, {repeated} repeated numbers"


def measure(cluster: Cluster, hosts: list[int], options: str, seconds: float) -> tuple[float, int]:
    """The total rate of one benchmark at each host, and how many of them failed."""
    with benchmarks(cluster, hosts, options) as running:
        # Thousands of clients take a while to connect.
        holds_within(30, lambda: all(one.rate() or one.has_failed() for one in running))
        time.sleep(seconds)
        return sum(one.rate() for one in running), sum(one.has_failed() for one in running)


def flood(cluster: Cluster, hosts: list[int], options: str) -> Iterator[Verdict]:
    rate, failed = measure(cluster, hosts, options, LOAD_SECONDS)
    yield rate > 0 and not failed, f"{rate:.0f} requests/s, {failed} benchmarks failed"


def pipeline(commands: list[str], expected: list[object]) -> Iterator[Verdict]:
    """Sends all commands to a follower before it reads a reply."""
    requests, began = b"".join(map(encode, commands)), time.monotonic()
    with Connection(Network.address(2)) as connection:
        connection.socket.sendall(requests)
        wrong = sum(connection.read() != reply for reply in expected)
    yield not wrong, f"{len(expected)} replies in {time.monotonic() - began:.1f} s, {wrong} wrong"


@overload()
def popular_page(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """300 clients of each node but the first pipeline reads of one value of 500 kB."""
    heavy.store_page(cluster)
    return endures(cluster, load, flood(cluster, cluster.others(1), heavy.PAGE_READS))


@overload()
def large_writers(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """50 clients of each node write values of 500 kB."""
    return endures(cluster, load, flood(cluster, cluster.hosts, heavy.LARGE_WRITES))


@overload()
def deep_pipelines(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """50 clients of each node pipeline 200 small writes."""
    return endures(cluster, load, flood(cluster, cluster.hosts, heavy.DEEP_PIPELINES))


@overload()
def narrow_links(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """50 clients of the leader write values of 100 kB, and each node can send 200 Mbit/s."""
    with faults.slow_link(cluster, cluster.hosts, kilobits=200_000, only_sending=True):
        yield from endures(cluster, load, flood(cluster, [1], "-t set -c 50 -d 100000"))


@overload()
def long_pipeline(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """A client sends 600,000 GETs before it reads."""
    cluster.ask(2, ["SET", "line", "x" * 100])
    return endures(cluster, load, pipeline(["GET line"] * COMMANDS, ["x" * 100] * COMMANDS))


@overload()
def long_transaction(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """MULTI, 600,000 SETs and EXEC. It is atomic, so the others have a goal of 5 s."""
    commands = ["MULTI", *(f"SET {{job}}{number} 1" for number in range(COMMANDS)), "EXEC"]
    replies: list[object] = ["OK", *["QUEUED"] * COMMANDS, ["OK"] * COMMANDS]
    return endures(cluster, load, pipeline(commands, replies), PAUSE_GOAL_SECONDS)


@overload()
def slow_subscribers(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """20 clients of each node publish messages of 10 kB, which ten subscribers of each hardly read."""
    with heavy.slow_subscribers(cluster.hosts):
        yield from endures(cluster, load, flood(cluster, cluster.hosts, heavy.MESSAGES))


@overload()
def many_clients(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The rate of SET at ten times the saturating number of clients, compared with the peak."""

    def rate(clients: int) -> float:
        total, failed = measure(cluster, cluster.hosts, f"-t set -c {clients}", LOAD_SECONDS / 5)
        if failed or not total:
            raise ChildProcessError(f"a benchmark with {clients} clients failed")
        return total

    def compare() -> Iterator[Verdict]:
        measure(cluster, cluster.hosts, "-t set -c 16", LOAD_SECONDS / 2)  # warms the nodes up
        rates = {clients: rate(clients) for clients in (4, 8, 16, 32, 64, 128, 256)}
        peak = max(rates.values())
        enough = min(clients for clients, total in rates.items() if total >= SATURATED_SHARE * peak)
        slowdown = peak / rate(10 * enough)
        yield measured(f"10 x {enough} clients a node divide {peak:.0f}/s by", slowdown, SLOWDOWN_GOAL, "x")

    # A leader that gets too little of a core is slow, and should hand over. No client may get an error from that.
    shares_cores = len(cluster.hosts) > NODES_PER_CORE * len(os.sched_getaffinity(0))
    return endures(cluster, load, compare(), may_hand_over=shares_cores)


@overload()
def crowd(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """1,280 clients of each node connect at once, and write small values."""
    measure(cluster, cluster.hosts, "-t set -c 16", 10)  # warms the nodes up
    return endures(cluster, load, flood(cluster, cluster.hosts, "-t set -c 1280"))


@overload("kv.consistency.local=all", level="mixed")
def cut_followers(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """Two followers write values of 100 kB locally, on links of 200 Mbit/s, and are cut from each other twice."""
    with (
        faults.slow_link(cluster, cluster.hosts, kilobits=200_000, only_sending=True),
        benchmarks(cluster, [2, 3], "-t set -c 50 -d 100000"),
    ):
        for seconds in (3, LOAD_SECONDS):
            time.sleep(3)
            since = time.monotonic()
            with faults.cut(cluster, [2], [3]):
                time.sleep(seconds)
            time.sleep(LOAD_SECONDS / 2)
            yield load.judge_pause([1], since)


@overload()
def joining_node(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """An empty node loads 100 MB, which 50 clients of each other node keep overwriting."""
    for number in range(1000):
        cluster.ask(1, ["SET", f"key:{number:012}", "x" * 100_000])
    cluster.stop(3)
    cluster.wipe(3)
    with benchmarks(cluster, cluster.others(3), "-t set -c 50 -d 100000 -r 1000") as running:
        since = time.monotonic()
        cluster.start(3)
        yield reached("n3 is ready", lambda: cluster.is_ready(3), JOIN_GOAL_SECONDS)
        time.sleep(LOAD_SECONDS / 4)
        failed = sum(one.has_failed() for one in running)
        yield not failed, f"{failed} benchmarks failed"
        yield load.judge_pause(cluster.others(3), since)
    yield cluster.running() == cluster.hosts, f"running: {names(cluster.running())}"
    yield (peak := cluster.peak_bytes()) < heavy.MEMORY_BYTES, f"peak {peak >> 20} MiB"


overload()(soak)


def add_options(parser: ArgumentParser) -> None:
    add_random_options(parser)
    parser.add_argument("--groups", type=int, choices=(1, 2), help="default: both, and 1 for 'soak'")


def run(arguments: Namespace, report: Report) -> None:
    os.environ["DOTNET_GCTotalPhysicalMemory"] = f"{heavy.MEMORY_BYTES:x}"
    for name in arguments.scenarios:
        is_soak = name == "soak"
        levels = [arguments.level] if arguments.level else ["mixed" if is_soak else "default", "linearizable"]
        sizes = [arguments.groups] if arguments.groups else [1] if is_soak else [1, 2]
        if level := SCENARIOS[name].layout.get("level"):
            levels, sizes = [level], [1]
        minutes = (30 if arguments.minutes is None else arguments.minutes) / len(levels)
        more = (arguments.faults, minutes, arguments.seed) if is_soak else ()
        for groups, level in itertools.product(sizes, levels):
            run_trial(name, SCENARIOS[name], arguments, report, *more, groups=groups, level=level)


SUBJECT = Subject(SCENARIOS, run, add_options, open_ended="soak")
