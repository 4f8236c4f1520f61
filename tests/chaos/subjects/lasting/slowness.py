"""The scenarios in which nodes are slow, although their disks work and their links are up."""

import contextlib
import time
from collections.abc import Iterator

from harness import faults
from harness.cluster import Cluster
from harness.connection import ErrorReply
from harness.goals import reached
from harness.load import Load
from harness.verdicts import Verdict
from harness.waiting import holds_within

from .scenarios import doctor_names, scenario

WATCH_SECONDS = 25


def limps(cluster: Cluster, load: Load, running_ms: int, period_ms: int) -> Iterator[Verdict]:
    with faults.starved(cluster, 1, running_ms, period_ms):
        since = time.monotonic()
        yield reached("another leader", lambda: cluster.leader(seen_by=2) in cluster.others(1), WATCH_SECONDS)
        time.sleep(5)
        yield load.judge_pause(cluster.others(1), since)
        yield doctor_names(cluster, 1, "lagging")


@scenario(level="mixed")
def short_quota(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader runs for 5 ms in 100."""
    return limps(cluster, load, 5, 100)


@scenario(level="mixed")
def long_quota(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader runs for 50 ms in 700."""
    return limps(cluster, load, 50, 700)


@scenario()
def all_slow(cluster: Cluster, _: Load) -> Iterator[Verdict]:
    """Every node runs for 5 ms in 100."""
    with contextlib.ExitStack() as stack:
        for host in cluster.hosts:
            stack.enter_context(faults.starved(cluster, host, 5, 100))
            time.sleep(0.03)
        has_moved = holds_within(WATCH_SECONDS, lambda: cluster.leader(seen_by=2) != 1)
    yield not has_moved, "the leader changed" if has_moved else "the leader stayed"


def sends_slowly(cluster: Cluster, load: Load, host: int) -> Iterator[Verdict]:
    def write(_: faults.Event) -> None:
        due = time.monotonic() + 1
        with contextlib.suppress(ErrorReply, OSError):
            cluster.ask(host, ["SET", "page", "x" * 100_000])
        time.sleep(max(0, due - time.monotonic()))

    with contextlib.ExitStack() as stack:
        for _ in range(10):
            stack.enter_context(faults.repeated(write))
            time.sleep(0.1)
        with faults.slow_link(cluster, [1], kilobits=5_000, only_sending=True):
            since = time.monotonic()
            time.sleep(WATCH_SECONDS)
            yield load.judge_pause(cluster.others(1), since)
            leader = cluster.leader(seen_by=2)
            yield leader in cluster.others(1), f"leader n{leader}"


@scenario()
def thin_link(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader can send 5 Mbit/s, and a follower's clients write 1 MB/s through it."""
    return sends_slowly(cluster, load, host=2)


@scenario(level="mixed")
def thin_origin(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader can send 5 Mbit/s, and its own clients write 1 MB/s at level one."""
    return sends_slowly(cluster, load, host=1)
