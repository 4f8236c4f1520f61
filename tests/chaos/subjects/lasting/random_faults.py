"""The random mode of ./lasting: one node after another has a fault, and recovers without a command."""

import itertools
import random
import time
from collections.abc import Iterator

import lasting_faults as faults
from lasting_cluster import Cluster
from lasting_load import MAX_PAUSE_SECONDS, Load, Verdict

KINDS = ("loss", "slow-link", "flapping", "one-link", "one-way", "slow-disk", "hung-disk", "full-disk", "pause", "kill")
# Some faults end before the split brain resolver decides, and most after.
FAULT_SECONDS = (15, 55)


def draw(kind: str, cluster: Cluster, host: int, peer: int, rng: random.Random) -> tuple[str, faults.Fault]:
    match kind:
        case "loss":
            percent = rng.choice((10, 25, 40, 70))
            return f"loses {percent} % of its packets", faults.loss(cluster, host, percent)
        case "slow-link":
            kilobits = rng.choice((32, 128, 1000))
            return f"has a link of {kilobits} kbit/s", faults.slow_link(cluster, [host], kilobits)
        case "flapping":
            return "has flapping links", faults.flapping(cluster, host, rng.random())
        case "one-link":
            return f"is cut off from n{peer}", faults.cut(cluster, [host], [peer])
        case "one-way" if rng.random() < 0.5:
            return "cannot send", faults.cut(cluster, [host], cluster.others(host), one_way=True)
        case "one-way":
            return "cannot receive", faults.cut(cluster, cluster.others(host), [host], one_way=True)
        case "slow-disk":
            seconds = rng.choice((0.3, 1, 3))
            return f"syncs in {seconds} s", faults.slow_disk(cluster, host, seconds)
        case "hung-disk":
            calls = rng.choice((faults.SYNCS, faults.WRITES))
            return f"hangs in {calls}", faults.slow_disk(cluster, host, faults.HUNG_SECONDS, calls)
        case "full-disk":
            return "has a full disk", faults.full_disk(cluster, host)
        case "pause":
            return "is paused", faults.paused(cluster, host)
    return "is dead", faults.killed(cluster, host)


def disturb(cluster: Cluster, load: Load, kinds: list[str], minutes: float, seed: int) -> Iterator[Verdict]:
    rng, until = random.Random(seed), time.monotonic() + 60 * minutes
    deck = (kind for _ in itertools.count() for kind in rng.sample(kinds, len(kinds)))
    pauses: list[tuple[float, str]] = []
    while not pauses or time.monotonic() < until:
        kind, leader, seconds = next(deck), cluster.leader(seen_by=1) or 1, rng.uniform(*FAULT_SECONDS)
        host = rng.choice((leader, rng.choice(cluster.others(leader))))
        peer = rng.choice(cluster.others(host))
        text, fault = draw(kind, cluster, host, peer, rng)
        text = f"{'leader' if host == leader else 'follower'} n{host} {text} for {seconds:.0f} s"
        print(f"      {time.strftime('%T')} {text}: ", end="", flush=True)
        since = time.monotonic()
        try:
            with fault:
                time.sleep(seconds)
            cluster.await_whole()
            load.await_progress()
        finally:
            # Either end of a broken link forms a healthy majority with the other nodes.
            sick = max((host, peer), key=lambda end: load.pause([end], since)) if kind == "one-link" else host
            pauses.append((load.pause(cluster.others(sick), since)[0], text))
            print(f"{load.judge_pause(cluster.others(sick), since)[1]}, "
                  f"{time.monotonic() - since - seconds:.0f} s to recover", flush=True)
    longest, text = max(pauses)
    yield longest <= MAX_PAUSE_SECONDS, f"{len(pauses)} faults, longest pause {longest:.1f} s ({text})"
