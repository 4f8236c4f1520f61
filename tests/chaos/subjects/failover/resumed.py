"""The leader fails again and again, and no client of kv proxy or KvClient notices, although all use the leader."""

import contextlib
import itertools
import signal
import subprocess
import time

from harness import faults
from harness.build import output_of
from harness.cluster import Cluster, Layout
from harness.connection import GATEWAY_PORT
from harness.network import Network
from harness.proxy import proxy_of
from harness.verdicts import attempt, say
from harness.waiting import holds_within, wait_until
from harness.workloads import (
    Consumer,
    Counter,
    Locker,
    Producer,
    Transactor,
    Writer,
    check_clients,
    progress,
    stop_clients,
)

from .jobs import Incidents, await_jobs, judge_jobs
from .libraries import DRAIN_SECONDS, Library

FAILURES = ("kill", "power-cut", "cut-off", "freeze", "restarts")
COUNTER = output_of("tests/clients/counters/dotnet") / "Counter"
PROGRESS = 20


class DotNetCounter:
    """Increments a key of its own with overlapping calls, and prints each result or exception."""

    def __init__(self, name, words, work):
        self.name, self.log = name, work / f"{name}.log"
        with self.log.open("w") as log:
            self.process = subprocess.Popen([COUNTER, words[0], name, *words[1:]], stdout=log, stderr=log)

    @property
    def results(self):
        return [line.partition(" ")[2] for line in self.log.read_text().split("\n")[:-1]]

    def check(self):
        numbers = sorted(int(result) for result in self.results if result.isdigit())
        errors = [result for result in self.results if not result.isdigit()]
        wrong = sum(b != a + 1 for a, b in itertools.pairwise(numbers))
        text = f"{self.name}: {len(numbers)} increments, {wrong} missing or repeated, {len(errors)} errors"
        return bool(numbers) and not wrong and not errors, " ".join([text, *errors[:1]])

    def close(self):
        self.process.kill()
        self.process.wait()


def fail(cluster, leader, failure, await_progress):
    """The node returns only once the clients go on, so that its return cannot be what ends the pause."""
    if failure == "restarts":
        for host in cluster.hosts:
            cluster.nodes[host].stop(signal.SIGTERM)
            await_progress()
            cluster.start(host)
            cluster.await_whole()
        return
    fault = {
        "kill": lambda: faults.killed(cluster, leader),
        "power-cut": lambda: faults.power_cut(cluster, leader),
        "cut-off": lambda: faults.cut(cluster, [leader], cluster.others(leader)),
        "freeze": lambda: faults.paused(cluster, leader),
    }
    with fault[failure]():
        await_progress()
    if failure == "power-cut":
        cluster.start(leader)


def run_rounds(cluster, clients, counters, incidents, arguments):
    def await_progress():
        if not progress([*clients, *counters], PROGRESS):
            raise TimeoutError("the clients make no progress")
        await_jobs(incidents.libraries)

    await_progress()
    for turn, failure in itertools.product(range(1, arguments.rounds + 1), arguments.failures or FAILURES):
        began = time.monotonic()
        witness = cluster.hosts[turn % arguments.groups * cluster.layout.size]
        fail(cluster, wait_until("a node leads", lambda at=witness: cluster.leader(at)), failure, await_progress)
        cluster.await_whole()
        await_progress()
        calls = [call for one in clients if not isinstance(one, Consumer) for call in one.calls if call.end >= began]
        say(f"{failure} {turn}: the proxy's clients paused for {max(call.end - call.start for call in calls):.2f} s")
        errors = [call.error for one in clients for call in one.calls if call.error and call.end >= began]
        yield not errors, " ".join([f"{failure} {turn}: {len(errors)} errors", *errors[:1]])
        if incidents.libraries:
            yield incidents.judge(f"{failure} {turn}, the job queues")


def run_resumed(arguments, work):
    with Cluster(Layout(groups=arguments.groups, level="default"), work) as cluster, contextlib.ExitStack() as stack:
        cluster.start(*cluster.hosts)
        cluster.await_whole()
        if arguments.groups > 1:
            error = cluster.nodes[1].move_slots()
            yield not error, f"the slots are spread over {arguments.groups} groups{f': {error}' if error else ''}"
        nodes = [f"{Network.address(host)}:{GATEWAY_PORT}" for host in cluster.hosts]
        proxy = stack.enter_context(proxy_of(cluster))
        # The others use several slots at once.
        kinds = (Counter, Locker, *((Transactor, Producer, Consumer) if arguments.groups == 1 else (Writer,)))
        clients = [kind(number, proxy.connect) for kind in kinds for number in (1, 2)]
        for client in clients:
            client.start()
        stack.callback(stop_clients, clients)
        programs = {"KvClient": ["kvclient", *nodes], "StackExchange.Redis": ["resp2", f"127.0.0.1:{GATEWAY_PORT}"]}
        counters = [stack.enter_context(contextlib.closing(DotNetCounter(*one, work))) for one in programs.items()]
        libraries = [
            stack.enter_context(contextlib.closing(Library(name, cluster.network, work, 0, (0, 0), is_paced=True)))
            for name in arguments.libraries
        ]
        yield from attempt(run_rounds(cluster, clients, counters, Incidents(libraries), arguments))
        stop_clients(clients)
        yield from check_clients(clients, proxy)
        yield from (counter.check() for counter in counters)
        for library in libraries:
            library.stop_producer()
        holds_within(DRAIN_SECONDS, lambda: not any(one.lost() or one.pending(proxy) for one in libraries))
        yield from (judge_jobs(library, proxy) for library in libraries)
