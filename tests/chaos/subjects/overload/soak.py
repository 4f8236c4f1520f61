"""In each episode, heavy clients run while one node has a fault."""

import contextlib
import random
import time
from collections.abc import Iterator

from harness import faults
from harness.benchmarks import benchmarks
from harness.cluster import Cluster, names
from harness.connection import ErrorReply
from harness.load import Load
from harness.verdicts import Verdict, say, together
from harness.workloads import Counter

from . import clients as heavy

LOADS = {"page reads": heavy.PAGE_READS, "large writes": heavy.LARGE_WRITES, "deep pipelines": heavy.DEEP_PIPELINES}
LOADS |= {"messages": heavy.MESSAGES, "many clients": "-t incr -c 500"}
# The load begins before the fault, and goes on while the node returns.
MARGIN_SECONDS = 3


def persistent(cluster: Cluster, host: int, options: str) -> faults.Fault:
    """A benchmark that starts again after each error."""

    def run(over: faults.Event) -> None:
        with benchmarks(cluster, [host], options) as (benchmark,):
            while not over.wait(1) and not benchmark.has_failed():
                pass

    return faults.repeated(run)


def episode(cluster: Cluster, load: Load, kind: str, rng: random.Random) -> Verdict:
    host, name, seconds = rng.choice(cluster.hosts), rng.choice(list(LOADS)), rng.uniform(*faults.FAULT_SECONDS)
    peer = rng.choice([other for other in cluster.group_of(host) if other != host])
    loaded = sorted(rng.sample(cluster.hosts, rng.randint(1, len(cluster.hosts))))
    text, fault = faults.draw(kind, cluster, host, peer, rng)
    since, role, peak, dead = time.monotonic(), "node", 0, set()
    verdicts: list[Verdict] = []

    def inspect() -> None:
        nonlocal peak
        peak = max(peak, cluster.peak_bytes())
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
    repeated = load.repeated_numbers(Counter)
    verdicts += [load.judge_pause(load.healthy(kind, host, peer, since), since), (not dead, f"died: {names(dead)}")]
    verdicts += [(peak < heavy.MEMORY_BYTES, f"peak {peak >> 20} MiB"), (not repeated, f"{repeated} repeated numbers")]
    return together((True, f"{name} at {names(loaded)}, {role} n{host} {text} for {seconds:.0f} s"), *verdicts)


def soak(cluster: Cluster, load: Load, kinds: list[str], minutes: float, seed: int) -> Iterator[Verdict]:
    """Random overload with one sick node at a time, for --minutes (default: 30), half at each level."""
    say(f"seed {seed}, {minutes:g} minutes")
    rng, until = random.Random(f"{seed} {cluster.layout.level}"), time.monotonic() + 60 * minutes
    deck = faults.deck(kinds, rng)
    heavy.store_page(cluster)
    results: list[bool] = []
    while not results or time.monotonic() < until:
        holds, text = episode(cluster, load, next(deck), rng)
        results.append(holds)
        say(text, "" if holds else "[!]")
    yield all(results), f"{len(results)} episodes, {results.count(False)} failed"
