"""Each scenario gets a cluster and its load before their start. n1 is the first leader."""

import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from harness import faults
from harness.cluster import Cluster
from harness.connection import GATEWAY_PORT, Connection, ErrorReply, parse_info
from harness.counters import BALANCER_PORT, ROUTES_OF_ALL, Counter, counting, haproxy, shipped_balancer
from harness.goals import STUCK_SECONDS, short_pause
from harness.load import Load
from harness.node import LOOPBACK
from harness.sentinels import SENTINEL_PORT
from harness.subject import Scenario, Scenarios
from harness.trial import begin_trial, end_trial
from harness.verdicts import Verdict, together
from harness.waiting import holds_within, wait_until
from harness.workloads import Transferrer, progress

from .machines import sidecar, try_blackout

# After a fault of this length, even a busy node has noticed that it has no majority.
NOTICE_SECONDS = 8
# Longer than a first seed waits for the other seeds.
ALONE_SECONDS = 12
PROXY_DOWN_SECONDS = 0.3
UNSYNCED_TRANSFERS = 10
# Enough to touch most accounts again.
LATER_TRANSFERS = 50

SCENARIOS = Scenarios()
scenario = SCENARIOS.add


def pulled_cable(cluster: Cluster, *hosts: int) -> faults.Fault:
    return faults.cut(cluster, list(hosts), cluster.others(*hosts))


def deaf(cluster: Cluster, host: int) -> faults.Fault:
    return faults.cut(cluster, cluster.others(host), [host], one_way=True)


def mute(cluster: Cluster, host: int) -> faults.Fault:
    return faults.cut(cluster, [host], cluster.others(host), one_way=True)


def refuses(cluster: Cluster, host: int) -> Verdict:
    """A node without a majority is not ready, and answers no read from its stale data."""
    is_ready = cluster.is_ready(host)
    try:
        reply = f"the value {cluster.ask(host, 'GET counter')}"
    except (ErrorReply, OSError) as error:
        reply = str(error).partition(":")[0][:60]
    holds = not is_ready and reply.startswith(("READONLY", "LOADING"))
    return holds, f"n{host} is {'' if is_ready else 'not '}ready, and answers GET with {reply}"


def served(load: Load, majority: list[int], since: float) -> Iterator[Verdict]:
    yield load.judge_pause(majority, since)
    yield load.judge_errors(majority, since)


def rejoin(cluster: Cluster, load: Load) -> None:
    cluster.await_whole()
    load.await_progress()


class Row(NamedTuple):
    """Some nodes have a fault, once for each of `seconds`. The others are judged until all have rejoined."""

    text: str
    fault: Callable[..., faults.Fault]
    minority: list[int]
    seconds: list[float]
    min_replicas: int = 0
    size: int = 3

    def scenario(self) -> Scenario:
        def steps(cluster: Cluster, load: Load) -> Iterator[Verdict]:
            begin_trial(cluster, load)
            since = time.monotonic()
            for seconds in self.seconds:
                with self.fault(cluster, *self.minority):
                    time.sleep(seconds)
                    if seconds >= NOTICE_SECONDS:
                        yield from (refuses(cluster, host) for host in self.minority)
                rejoin(cluster, load)
            yield from served(load, cluster.others(*self.minority), since)
            yield from end_trial(cluster, load)

        steps.__doc__ = f"{self.text} for {' and '.join(map(str, self.seconds))} s."
        settings = [f"kv.consistency.min-replicas-to-write={self.min_replicas}"] * (self.min_replicas > 0)
        return Scenario(steps, {"settings": tuple(settings), "size": self.size})


ROWS = {
    "cut-follower": Row("A follower is cut off", pulled_cable, [3], [8]),
    "cut-leader": Row("The leader is cut off", pulled_cable, [1], [3]),
    "deaf-leader": Row("The leader can only send", deaf, [1], [8]),
    "mute-leader": Row("The leader can only receive", mute, [1], [8]),
    # TCP sends again after about 3.3 and 6.7 s. So the node resumes in a silence that outlasts the leader timeout.
    "frozen-follower": Row("A follower's machine is paused", faults.frozen, [3], [3.4, 3.6, 3.8]),
    "frozen-leader": Row("The leader's machine is paused", faults.frozen, [1], [3.5]),
    "minimum": Row("With min-replicas-to-write 1, a follower is cut off", pulled_cable, [3], [8], 1),
    "minimum-of-five": Row("With 2, the leader and another of five are cut off", pulled_cable, [1, 2], [8], 2, 5),
}
SCENARIOS.update((name, row.scenario()) for name, row in ROWS.items())


@scenario()
def proxy_restart(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """A proxy between the leader and its peers restarts, so each side sees the other's port closed."""
    with sidecar(cluster, 1) as proxy:
        begin_trial(cluster, load)
        since = time.monotonic()
        proxy.kill()
        time.sleep(PROXY_DOWN_SECONDS)
        proxy.start()
        rejoin(cluster, load)
        yield from served(load, cluster.others(1), since)
        yield from end_trial(cluster, load)


@scenario()
def stalest_first(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The nodes stop in order, and the first to stop starts alone."""
    begin_trial(cluster, load)
    since = time.monotonic()
    cluster.stop(1)
    load.progresses(cluster.others(1), STUCK_SECONDS)
    yield from served(load, cluster.others(1), since)
    cluster.stop(2)
    cluster.stop(3)
    since = time.monotonic()
    cluster.start(1)
    time.sleep(ALONE_SECONDS)
    yield refuses(cluster, 1)
    answered = sum(not call.error for call in load.calls([1], since))
    yield answered == 0, f"{answered} calls served by n1 alone"
    cluster.start(*cluster.others(1))
    rejoin(cluster, load)
    yield from end_trial(cluster, load)


# Only the check of transfers can allow for the documented loss of the last second.
@scenario(kinds=[Transferrer])
def late_start(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """All nodes lose power. The leader has synced the most, and starts after the others have served."""

    def has_surplus(since: float) -> bool:
        return sum(not call.error for call in load.calls(cluster.hosts, since)) >= UNSYNCED_TRANSFERS

    begin_trial(cluster, load)
    began = wait_until("the power fails between two syncs", lambda: try_blackout(cluster, [2, 3], has_surplus))
    wait_until("the clients have noticed", lambda: all(client.calls[-1].error for client in load.clients))
    for client in load.clients:
        del client.results[sum(call.end < began and not call.error for call in client.calls) :]
    cluster.start(2, 3)
    is_short, pause = load.judge_pause([2, 3], time.monotonic())
    yield is_short, f"after the recovery of n2 and n3, {pause}"
    since = time.monotonic()
    progress([client for client in load.clients if client.node != 1], LATER_TRANSFERS, STUCK_SECONDS)
    cluster.start(1)
    rejoin(cluster, load)
    yield from served(load, [2, 3], since)
    yield from end_trial(cluster, load)


@scenario(size=5)
def second_leader(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader of five nodes is killed, and the next one when the first has been removed."""
    begin_trial(cluster, load)
    since = time.monotonic()
    cluster.kill(1)
    wait_until("n1 is removed", lambda: all(cluster.info(host)["kvstore_members"] == "4" for host in cluster.others(1)))
    cluster.kill(wait_until("another node leads", lambda: cluster.leader(2) != 1 and cluster.leader(2)))
    load.progresses(cluster.running(), STUCK_SECONDS)
    yield from served(load, cluster.running(), since)
    yield from end_trial(cluster, load)


def role_behind_balancer() -> str:
    with Connection(LOOPBACK, BALANCER_PORT) as connection:
        return parse_info(connection.ask("INFO"))["role"]


def counts_at(cluster: Cluster, host: int, counter: Counter, since: float) -> Verdict:
    """The counts of a library's program have only grown, and a node has the last of them."""
    counts = [int(call.result) for call in counter.served()]
    repeated, stored = len(counts) - len(set(counts)), int(cluster.ask(host, ["GET", counter.key]))
    return together(
        short_pause(f"{counter.name}: outage", counter.outage(since)),
        (repeated == 0 and stored >= max(counts), f"counted to {max(counts)}, {repeated} twice, n{host} has {stored}"),
    )


@scenario(f"kv.gateway.sentinel-offset={SENTINEL_PORT - GATEWAY_PORT}")
def routes(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader stays cut off. redis-py reaches the majority through the sentinels, and through ops/haproxy.cfg."""
    begin_trial(cluster, load)
    with haproxy(shipped_balancer(), cluster.work):
        wait_until("HAProxy prefers the leader", lambda: role_behind_balancer() == "master")
        with counting(["redis-py"], ROUTES_OF_ALL, cluster.work) as counters, pulled_cable(cluster, 1):
            since, began = time.monotonic(), time.time()
            holds_within(2 * STUCK_SECONDS, lambda: all(counter.has_recovered(began) for counter in counters))
            yield from (counts_at(cluster, 2, counter, began) for counter in counters)
    rejoin(cluster, load)
    yield from served(load, cluster.others(1), since)
    yield from end_trial(cluster, load)
