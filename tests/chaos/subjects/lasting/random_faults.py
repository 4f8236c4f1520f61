"""One node after another has a fault, and recovers without a command."""

import random
import time
from argparse import Namespace
from collections.abc import Iterator

from harness import faults
from harness.cluster import Cluster
from harness.goals import short_pause
from harness.load import Load
from harness.verdicts import Verdict, say

from .scenarios import scenario


@scenario(level="mixed")
def random_faults(cluster: Cluster, load: Load, arguments: Namespace) -> Iterator[Verdict]:
    """One node after another has a random fault, for --minutes (default: 30)."""
    minutes = 30 if arguments.minutes is None else arguments.minutes
    say(f"seed {arguments.seed}, {minutes:g} minutes")
    rng, until = random.Random(arguments.seed), time.monotonic() + 60 * minutes
    deck = faults.deck(arguments.faults, rng)
    pauses: list[tuple[float, str]] = []
    while not pauses or time.monotonic() < until:
        kind, leader, seconds = next(deck), cluster.leader(seen_by=1) or 1, rng.uniform(*faults.FAULT_SECONDS)
        host = rng.choice((leader, rng.choice(cluster.others(leader))))
        peer = rng.choice(cluster.others(host))
        text, fault = faults.draw(kind, cluster, host, peer, rng)
        text = f"{'leader' if host == leader else 'follower'} n{host} {text} for {seconds:.0f} s"
        print(f"      {time.strftime('%T')} {text}: ", end="", flush=True)
        since = time.monotonic()
        try:
            with fault:
                time.sleep(seconds)
            cluster.await_whole()
            load.await_progress()
        finally:
            recovery, healthy = time.monotonic() - since - seconds, load.healthy(kind, host, peer, since)
            pauses.append((load.pause(healthy, since)[0], text))
            print(f"{load.judge_pause(healthy, since)[1]}, {recovery:.0f} s to recover", flush=True)
    longest, text = max(pauses)
    yield short_pause(f"{len(pauses)} faults; {text}, with the longest pause of", longest)
