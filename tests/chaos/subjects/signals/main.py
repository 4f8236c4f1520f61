"""What client libraries and tools see when a node stops, is killed or loses power.

Each library counts through the sentinels and behind ops/haproxy.cfg. StackExchange.Redis also gets all addresses, in
RESP3 and in RESP2. --control repeats a failure on Redis with two replicas and three Sentinels, and only reports it.
`.ci/long signals` installs the libraries; CLIENT_MODULES and CLIENT_PYTHON say where they are. Needs root.
"""

import contextlib
import pathlib
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator

from harness import faults
from harness.cluster import QUICK_DOWNING, Cluster, Layout
from harness.connection import GATEWAY_PORT, Connection
from harness.counters import PROGRAMS, ROUTES, Counter, await_progress, counting, haproxy, shipped_balancer
from harness.goals import measured
from harness.network import Network
from harness.sentinels import HOSTS, PRIMARY, SENTINEL_PORT, RedisWithSentinels, redis_version
from harness.subject import Scenarios, Subject, add_list
from harness.verdicts import Report, Verdict, say, together
from harness.waiting import holds_within, wait_until

from .tools import check_balancer, check_exporter, check_locks

SETTINGS = (f"kv.gateway.sentinel-offset={SENTINEL_PORT - GATEWAY_PORT}", QUICK_DOWNING)
# StackExchange.Redis gives up a silent connection after 20 s, also with Redis.
OUTAGE_GOAL_SECONDS, MAX_OUTAGE_SECONDS = 22, 30
RECOVERY_SECONDS = 90
MAX_QUOTE_CHARACTERS = 120
# At +switch-master it closes its connection, and sends the command in flight to the new master too.
RESENDS_AT_A_SWITCH = "node-redis, sentinel"

Servers = Cluster | RedisWithSentinels
SCENARIOS = Scenarios()


@contextlib.contextmanager
def whole_cluster(work: pathlib.Path) -> Iterator[Cluster]:
    with Cluster(Layout(level="default", settings=SETTINGS), work) as cluster:
        cluster.start(*HOSTS)
        cluster.await_whole()
        cluster.make_leader(PRIMARY)
        yield cluster


@contextlib.contextmanager
def counted_cluster(arguments: Namespace, work: pathlib.Path) -> Iterator[tuple[Cluster, list[Counter]]]:
    with whole_cluster(work) as cluster, haproxy(shipped_balancer(), work):
        with counting(arguments.libraries, arguments.routes, work) as counters:
            yield cluster, counters


def describe_failures(counter: Counter) -> str:
    failures = counter.failures()
    example = f", such as {failures[0][:MAX_QUOTE_CHARACTERS]}" if failures else ""
    return f"{len(failures)} failed calls{example}"


def fail_primary(servers: Servers, counters: list[Counter], has_power: bool) -> float:
    """Returns when it failed. It stays down."""
    began = time.time()
    with contextlib.ExitStack() as stack:
        if has_power:
            servers.nodes[PRIMARY].kill()
        else:
            stack.enter_context(faults.power_cut(servers, PRIMARY))
        since = time.time()
        holds_within(RECOVERY_SECONDS, lambda: all(counter.has_recovered(since) for counter in counters))
    return began


def run_control(arguments: Namespace, work: pathlib.Path, has_power: bool) -> None:
    work.mkdir()
    with RedisWithSentinels(work) as servers:
        servers.form()
        routes = [route for route in arguments.routes if route != "haproxy"]
        with counting(arguments.libraries, routes, work) as counters:
            began = fail_primary(servers, counters, has_power)
            for one in counters:
                say(f"Redis {redis_version()}: {one.name}: outage {one.outage(began):.2f} s; {describe_failures(one)}")


def run_failure(arguments: Namespace, work: pathlib.Path, has_power: bool) -> Iterator[Verdict]:
    with counted_cluster(arguments, work) as (cluster, counters):
        began = fail_primary(cluster, counters, has_power)
        for counter in counters:
            seconds = counter.outage(began)
            outage = measured(f"{counter.name}: outage", seconds, OUTAGE_GOAL_SECONDS, ceiling=MAX_OUTAGE_SECONDS)
            yield together(outage, (not counter.error_replies(), describe_failures(counter)))
    if arguments.control:
        run_control(arguments, work / "control", has_power)


@SCENARIOS.add()
def restart(arguments: Namespace, work: pathlib.Path) -> Iterator[Verdict]:
    """Each node is restarted as a follower and as the leader. No library gets an error reply or a wrong count."""
    with counted_cluster(arguments, work) as (cluster, counters):
        began = time.time()
        for host, leader in [(2, 1), (3, 1), (1, 1), (2, 2), (3, 3), (1, 3)]:
            cluster.make_leader(leader)
            await_progress(counters)
            yield cluster.stop(host) == 0, f"n{host} has stopped while n{leader} led"
            cluster.start(host)
            cluster.await_whole()
        await_progress(counters)
        for counter in counters:
            yield together(
                (not counter.error_replies(), f"{counter.name}: {describe_failures(counter)}"),
                (counter.is_exact() or counter.name == RESENDS_AT_A_SWITCH, f"{len(counter.served())} counts"),
                (True, f"pause {counter.pause(began):.2f} s"),
            )


@SCENARIOS.add()
def handover(arguments: Namespace, work: pathlib.Path) -> Iterator[Verdict]:
    """SENTINEL FAILOVER moves the leader, and no library gets an error reply."""
    with counted_cluster(arguments, work) as (cluster, counters):
        with Connection(Network.address(2), SENTINEL_PORT) as sentinel:
            sentinel.ask("SENTINEL FAILOVER mymaster")
            named = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster"
            wait_until("another node is named", lambda: sentinel.ask(named)[0] != cluster.nodes[PRIMARY].address)
        await_progress(counters)
        for counter in counters:
            yield not counter.error_replies(), f"{counter.name}: {describe_failures(counter)}"


@SCENARIOS.add()
def kill(arguments: Namespace, work: pathlib.Path) -> Iterator[Verdict]:
    """The leader is killed, and each library goes on at another node."""
    return run_failure(arguments, work, has_power=True)


@SCENARIOS.add()
def power_cut(arguments: Namespace, work: pathlib.Path) -> Iterator[Verdict]:
    """The leader's machine loses power, and each library leaves it."""
    return run_failure(arguments, work, has_power=False)


@SCENARIOS.add()
def replicas(_: Namespace, work: pathlib.Path) -> Iterator[Verdict]:
    """redis_exporter and HAProxy read the replicas, and a lock in Redisson's way has one holder across a partition."""
    with whole_cluster(work) as cluster:
        yield check_exporter(cluster)
        yield check_balancer(cluster)
        yield from check_locks(cluster)


def add_options(parser: ArgumentParser) -> None:
    add_list(parser, "--libraries", PROGRAMS, PROGRAMS)
    add_list(parser, "--routes", ROUTES, ROUTES)
    parser.add_argument("--control", action="store_true", help="also fail Redis, in kill and power-cut")
    parser.add_argument("--keep", metavar="FOLDER", help="leaves the logs there")


def run(arguments: Namespace, report: Report) -> None:
    for name in arguments.scenarios:
        say(name)
        with report.workspace(name, parent=arguments.keep) as work:
            report.each(SCENARIOS[name].steps(arguments, work))


SUBJECT = Subject(SCENARIOS, run, add_options)
