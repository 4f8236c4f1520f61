"""The random mode of ./overload: in each episode, heavy clients run while one node has a fault."""

import contextlib
import itertools
import random
import time
from collections.abc import Iterator

import lasting_faults as faults
import overload_clients as heavy
from lasting_cluster import Cluster, names
from lasting_load import Load, Verdict
from lasting_random import FAULT_SECONDS, draw
from workloads import Counter, ErrorReply

LOADS = {"page reads": heavy.PAGE_READS, "large writes": heavy.LARGE_WRITES, "deep pipelines": heavy.DEEP_PIPELINES,
         "messages": heavy.MESSAGES, "many clients": "-t incr -c 500"}
# The load begins before the fault, and goes on while the node returns.
MARGIN_SECONDS = 3


def persistent(cluster: Cluster, host: int, options: str) -> faults.Fault:
    """A benchmark that starts again after each error."""
    def run(over: faults.Event) -> None:
        with heavy.benchmarks(cluster, [host], options) as (benchmark,):
            while not over.wait(1) and not benchmark.has_failed():
                pass

    return faults.repeated(run)


def episode(cluster: Cluster, load: Load, kind: str, rng: random.Random) -> tuple[str, list[Verdict]]:
    host, name, seconds = rng.choice(cluster.hosts), rng.choice(list(LOADS)), rng.uniform(*FAULT_SECONDS)
    peer = rng.choice([other for other in cluster.group_of(host) if other != host])
    loaded = sorted(rng.sample(cluster.hosts, rng.randint(1, len(cluster.hosts))))
    text, fault = draw(kind, cluster, host, peer, rng)
    since, role, peak, dead = time.monotonic(), "node", 0, set()
    verdicts: list[Verdict] = []

    def inspect() -> None:
        nonlocal peak
        peak = max(peak, heavy.peak_bytes(cluster))
        dead.update(cluster.others(*cluster.running()))

    try:
        role = "leader" if cluster.leader(seen_by=host) == host else "follower"
        with contextlib.ExitStack() as stack:
            stack.enter_context(heavy.slow_subscribers(cluster.hosts if name == "messages" else []))
            for one in loaded:
                stack.enter_context(persistent(cluster, one, LOADS[name]))
            time.sleep(MARGIN_SECONDS)
            inspect()
            with fault:
                time.sleep(seconds)
            time.sleep(MARGIN_SECONDS)
    except (OSError, ErrorReply) as error:
        verdicts.append((False, f"interrupted: {error}"))
    try:
        inspect()
        cluster.start(*cluster.others(*cluster.running()))
        cluster.await_whole()
        load.await_progress()
    except (OSError, ErrorReply) as error:
        verdicts.append((False, f"not recovered: {error}"))
    inspect()
    # Either end of a broken link forms a healthy majority with the other nodes.
    sick = max((host, peer), key=lambda end: load.pause([end], since)) if kind == "one-link" else host
    repeated = load.repeated_numbers(Counter)
    return f"{name} at {names(loaded)}, {role} n{host} {text} for {seconds:.0f} s", [
        *verdicts, load.judge_pause(cluster.others(sick), since), (not dead, f"died: {names(sorted(dead))}"),
        (peak < heavy.MEMORY_BYTES, f"peak {peak >> 20} MiB"), (not repeated, f"{repeated} repeated numbers")]


def soak(cluster: Cluster, load: Load, kinds: list[str], minutes: float, seed: int) -> Iterator[Verdict]:
    rng, until = random.Random(f"{seed} {cluster.layout.level}"), time.monotonic() + 60 * minutes
    deck = (kind for _ in itertools.count() for kind in rng.sample(kinds, len(kinds)))
    heavy.store_page(cluster)
    results: list[bool] = []
    while not results or time.monotonic() < until:
        began = time.strftime("%T")
        what, verdicts = episode(cluster, load, next(deck), rng)
        results.append(all(holds for holds, _ in verdicts))
        print(f"      {began} {'ok  ' if results[-1] else 'MISS'} {what}:",
              "; ".join(text if holds else f"[!] {text}" for holds, text in verdicts), flush=True)
    yield all(results), f"{len(results)} episodes, {results.count(False)} missed"
