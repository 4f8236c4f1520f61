"""A full cache stays near its limit, and a node without a limit within its container.

Needs root and redis-benchmark.
"""

import functools
from argparse import Namespace
from collections.abc import Iterator

from harness.benchmarks import benchmarks
from harness.cluster import Cluster
from harness.connection import ErrorReply
from harness.goals import PAUSE_GOAL_SECONDS, reached
from harness.load import Load
from harness.subject import Scenarios, Subject
from harness.trial import add_trial_options, run_trial
from harness.verdicts import Report, Verdict
from harness.waiting import wait_until

LIMIT_BYTES = 256 << 20
MAX_GROWTH = 1.15
CONTAINER_BYTES = 512 << 20
VALUE = "x" * 1000
WRITES = f"-P 16 -r 100000000 SET bulk:__rand_int__ {VALUE} EX 3600"
SCENARIOS = Scenarios()
memory = functools.partial(SCENARIOS.add, level="default")


def refuses(cluster: Cluster, host: int) -> bool:
    try:
        cluster.ask(host, ["APPEND", "probe", VALUE])
    except ErrorReply as error:
        return str(error).startswith("OOM")
    return False


# A volatile policy spares the keys of the light load.
@memory(f"kv.limits.memory={LIMIT_BYTES}", "kv.limits.eviction=volatile-lru")
def full_cache(cluster: Cluster, _: Load) -> Iterator[Verdict]:
    """50 clients write twice the limit to a cache of 256 MiB."""
    empty = {host: cluster.peak_bytes(host) for host in cluster.hosts}
    with benchmarks(cluster, [1], WRITES) as (writers,):
        turnover = LIMIT_BYTES / len(VALUE)
        wait_until("a turnover", lambda: writers.has_failed() or int(cluster.info(1)["evicted_keys"]) > turnover)
        yield not writers.has_failed(), "no write is refused"
    for host, before in empty.items():
        growth = (cluster.peak_bytes(host) - before) / LIMIT_BYTES
        yield growth <= MAX_GROWTH, f"n{host} peaks at {before >> 20} MiB + {growth:.2f} x the limit"


@memory()
def full_container(cluster: Cluster, _: Load) -> Iterator[Verdict]:
    """No limit is set, n3 has 512 MiB, and clients of the other nodes write until they are refused."""

    def restart_small_node() -> None:
        cluster.stop(3)
        cluster.start(3)
        cluster.await_whole()

    cluster.nodes[3].environment["DOTNET_GCTotalPhysicalMemory"] = f"{CONTAINER_BYTES:x}"
    restart_small_node()
    spare = [f"spare:{number}" for number in range(100)]
    cluster.ask(1, *(["SET", key, VALUE * 300] for key in spare))
    with benchmarks(cluster, [1, 2], WRITES) as writers:
        wait_until("OOM", lambda: all(one.has_failed() for one in writers) or cluster.peak_bytes(3) > CONTAINER_BYTES)
    for host in cluster.hosts:
        yield reached(f"OOM from n{host}", lambda at=host: refuses(cluster, at), PAUSE_GOAL_SECONDS)
    data, peak = int(cluster.info(3)["used_memory_dataset"]), cluster.peak_bytes(3)
    yield data > 0.6 * CONTAINER_BYTES and peak < CONTAINER_BYTES, f"{data >> 20} MiB of data, peak {peak >> 20} MiB"
    yield cluster.ask(3, "CONFIG GET maxmemory")[1] == "0", "maxmemory is 0"
    yield "the memory of n3 has room" in cluster.doctor(1), "the doctor names n3"
    restart_small_node()
    yield cluster.ask(3, ["EXISTS", *spare]) == cluster.ask(3, ["DEL", *spare]) == len(spare), "n3 restarts and deletes"
    nodes = cluster.nodes.values()
    yield reached("writes resume", lambda: all(node.ask("SET probe 1") for node in nodes), PAUSE_GOAL_SECONDS)


def run(arguments: Namespace, report: Report) -> None:
    for name in arguments.scenarios:
        run_trial(name, SCENARIOS[name], arguments, report)


SUBJECT = Subject(SCENARIOS, run, add_trial_options)
