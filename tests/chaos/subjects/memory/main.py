"""Fills the memory of healthy nodes, beside the light load of ./lasting; see ./memory."""

import functools
import sys
from collections.abc import Iterator

import lasting
from lasting_cluster import Cluster, holds_within, names, wait_until
from lasting_load import MAX_PAUSE_SECONDS, Load, Verdict
from lasting_scenarios import Scenario, scenario
from overload_clients import benchmarks, peak_bytes
from workloads import ErrorReply

LIMIT_BYTES = 256 << 20
MAX_GROWTH = 1.15
CONTAINER_BYTES = 512 << 20
VALUE = "x" * 1000
WRITES = f"-P 16 -r 100000000 SET bulk:__rand_int__ {VALUE} EX 3600"
SCENARIOS: dict[str, Scenario] = {}

memory = functools.partial(scenario, level="default", registry=SCENARIOS)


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
    empty = {host: peak_bytes(cluster, host) for host in cluster.hosts}
    with benchmarks(cluster, [1], WRITES) as (writers,):
        wait_until("the cache has turned over", lambda: writers.has_failed()
                   or int(cluster.info(1)["evicted_keys"]) > LIMIT_BYTES / len(VALUE))
        yield not writers.has_failed(), "no write is refused"
    for host, before in empty.items():
        growth = (peak_bytes(cluster, host) - before) / LIMIT_BYTES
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
        wait_until("the writers are refused", lambda: all(one.has_failed() for one in writers)
                   or peak_bytes(cluster, 3) > CONTAINER_BYTES)
    full = [host for host in cluster.hosts if holds_within(MAX_PAUSE_SECONDS, lambda at=host: refuses(cluster, at))]
    yield full == cluster.hosts, f"OOM from {names(full)}"
    data, peak = int(cluster.info(3)["used_memory_dataset"]), peak_bytes(cluster, 3)
    yield data > 0.6 * CONTAINER_BYTES and peak < CONTAINER_BYTES, f"{data >> 20} MiB of data, peak {peak >> 20} MiB"
    yield cluster.ask(3, "CONFIG GET maxmemory")[1] == "0", "maxmemory is 0"
    yield "that n3 has room for" in cluster.doctor(1), "the doctor names n3"
    restart_small_node()
    yield cluster.ask(3, ["EXISTS", *spare]) == cluster.ask(3, ["DEL", *spare]) == len(spare), "n3 restarts and deletes"
    yield holds_within(MAX_PAUSE_SECONDS, lambda: all(cluster.ask(host, "SET probe 1") for host in cluster.hosts)), \
        "writes resume"


def main() -> int:
    arguments = lasting.parse(lasting.parser_of(SCENARIOS), list(SCENARIOS))
    chosen = (item for item in SCENARIOS.items() if {"all", item[0]} & set(arguments.scenarios))
    return lasting.run_all(chosen, arguments)


if __name__ == "__main__":
    sys.exit(main())
