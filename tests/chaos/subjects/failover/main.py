"""The leader of three nodes fails again and again, under counters, locks and job queues.

No acknowledged write may be lost or applied twice, the lock may never have two holders, and a client of the other two
nodes may see no error. At level leader the run fails. --libraries adds the programs of tests/clients/queues on those
two nodes; `jobs` has all four by default. .ci/long installs what they need. Needs root.
"""

import collections
import itertools
import random
import signal
import statistics
import time

from harness.cluster import QUICK_DOWNING, Cluster, Layout
from harness.goals import short_pause
from harness.subject import Scenarios, Subject, add_list, add_seed
from harness.verdicts import say
from harness.waiting import PATIENCE_SECONDS, holds_within, wait_until
from harness.workloads import (
    Consumer,
    Counter,
    FencedLocker,
    Locker,
    Producer,
    Transactor,
    check_clients,
    progress,
    stop_clients,
)

from .jobs import FAILURES, run_jobs
from .libraries import PROGRAMS, Library
from .lost_machine import lose_machines
from .messages import lose_messages
from .resumed import FAILURES as RESUMED_FAILURES
from .resumed import run_resumed
from .tail import drop_tail

HOSTS = (1, 2, 3)
FAULTS = ("kill", "pause", "isolate", "one-way")
# Enough calls for each client to overlap with the others.
PROGRESS = 20
# A fault lasts up to this much longer than its failover, so that some outlast kv.consistency.timeout.
MAX_EXTRA_SECONDS = 4

Round = collections.namedtuple("Round", "fault victim start end")
SCENARIOS = Scenarios()


class Run(Cluster):
    def __init__(self, arguments, work):
        settings = [f"kv.consistency.{kind}={arguments.level}" for kind in ("read", "write", "conditional")]
        super().__init__(Layout(len(HOSTS), level="mixed", settings=(QUICK_DOWNING, *settings)), work)
        self.random = random.Random(arguments.seed)
        fenced = [] if arguments.level in ("one", "leader") else [FencedLocker]
        kinds = (Counter, Transactor, Locker, *fenced, Producer, Consumer)
        self.clients = [kind(host, node.connect) for kind in kinds for host, node in self.nodes.items()]
        self.libraries, self.rounds = [], []

    def __exit__(self, *_):
        for library in self.libraries:
            library.close()
        super().__exit__()

    def common_leader(self):
        """The leader's host, once all nodes are members and follow it."""
        views = {(info.get("leader"), info.get("kvstore_members_reachable")) for info in map(self.info, HOSTS)}
        return next((host for host in HOSTS if views == {(f"n{host}", str(len(HOSTS)))}), None)

    def await_progress(self, except_on=None):
        if not progress((client for client in self.clients if client.node != except_on), PROGRESS):
            raise TimeoutError("the clients make no progress")

    def start_load(self):
        self.start(*HOSTS)
        self.await_whole()
        wait_until("writes succeed", lambda: all(self.ask(host, "SET ready 1") for host in HOSTS))
        for client in self.clients:
            client.start()

    def choose_victim(self):
        # The libraries know one address each, so their nodes must stay.
        if self.libraries:
            self.make_leader(1)
        self.await_progress()
        return wait_until("the nodes agree on a leader", self.common_leader)

    def fail_leader(self, fault, turn):
        victim = self.choose_victim()
        node, sides = self.nodes[victim], [[victim], self.others(victim)]
        start = time.monotonic()
        if fault == "kill":
            node.kill()
        elif fault == "pause":
            node.send(signal.SIGSTOP)
        elif fault == "isolate":
            self.network.cut(*sides)
        else:
            self.network.cut_one_way(*(sides if turn % 2 else reversed(sides)))
        try:
            self.await_progress(except_on=victim)
            if fault == "kill":
                node.start()
            else:
                time.sleep(self.random.uniform(0, MAX_EXTRA_SECONDS))
                node.send(signal.SIGCONT)
                self.network.heal()
            self.await_progress()
            wait_until(f"{node.name} is back", self.common_leader)
        finally:
            self.rounds.append(Round(fault, victim, start, time.monotonic()))

    def pause_in(self, one):
        """The longest call of a client of the majority. A consumer's includes its wait for a job."""
        clients = [client for client in self.clients if client.node != one.victim and not isinstance(client, Consumer)]
        calls = [call for client in clients for call in client.calls if call.end >= one.start and call.start <= one.end]
        return max((call.end - call.start for call in calls), default=0)

    def check_errors(self):
        errors = collections.Counter()
        for client in self.clients:
            for call in (call for call in client.calls if call.error):
                during = [one for one in self.rounds if call.end >= one.start and call.start <= one.end]
                if all(one.victim != client.node for one in during):
                    errors[f"\n      {during[0].fault if during else 'no fault'}, n{client.node}: {call.error}"] += 1
        details = "".join(f"{error} ({count} times)" for error, count in errors.items())
        return not errors, f"{sum(errors.values())} errors at clients of the majority{details}"

    def check(self):
        for library in self.libraries:
            library.producer.terminate()
        stop_clients(self.clients)
        yield self.check_errors()
        yield from check_clients(self.clients, self.nodes[1])
        holds_within(PATIENCE_SECONDS, lambda: not any(library.lost() for library in self.libraries))
        for library in self.libraries:
            yield library.check()
            library.close()
        wait_until("the nodes converge", lambda: len({self.ask(host, "DEBUG DIGEST") for host in HOSTS}) == 1)
        yield True, "the nodes converge"


@SCENARIOS.add()
def rounds(run, arguments):
    """In each of --rounds, the leader is killed, paused, isolated and cut off in one direction."""
    try:
        run.start_load()
        run.libraries.extend(Library(name, run.network, run.work) for name in arguments.libraries)
        wait_until("each library runs a job", lambda: all(library.jobs("ran") for library in run.libraries))
        for turn, fault in itertools.product(range(arguments.rounds), arguments.faults):
            run.fail_leader(fault, turn)
            last = run.rounds[-1]
            say(f"{fault} of n{last.victim}: pause {run.pause_in(last):.2f} s, whole in {last.end - last.start:.1f} s")
    except TimeoutError:
        yield run.check_errors()
        raise
    for fault in arguments.faults:
        pauses = [run.pause_in(one) for one in run.rounds if one.fault == fault]
        text = (
            f"{fault}, {len(pauses)} times: pauses from {min(pauses):.2f} s, median {statistics.median(pauses):.2f} s"
        )
        yield short_pause(f"{text}, longest", max(pauses))
    yield from run.check()


@SCENARIOS.add()
def lost_machine(arguments, work):
    """In each of --rounds, the leader is muted and killed under job queues. Every other time it loses its disk."""
    return lose_machines(arguments, work)


@SCENARIOS.add()
def jobs(arguments, work):
    """In each of --rounds, the leader is killed and loses power. Job queues at its followers notice nothing."""
    return run_jobs(arguments, work)


@SCENARIOS.add()
def resumed(arguments, work):
    """In each of --rounds, the leader has five kinds of faults. Clients of kv proxy and KvClient notice nothing."""
    return run_resumed(arguments, work)


@SCENARIOS.add()
def messages(_, work):
    """A follower's links are reset, and then cut. Its subscriber misses no message."""
    return lose_messages(work)


@SCENARIOS.add()
def tail(arguments, work):
    """A leader with --keys keys loses power amid writes. Its return costs only those writes."""
    return drop_tail(arguments, work)


def add_options(parser):
    add_seed(parser)
    add_list(parser, "--faults", FAULTS, FAULTS)
    add_list(parser, "--failures", sorted({*FAILURES, *RESUMED_FAILURES}), ())
    add_list(parser, "--libraries", PROGRAMS, ())
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--groups", type=int, default=1, help="for resumed; their leaders fail in turn")
    parser.add_argument("--keys", type=int, default=1_000_000, help="for tail")
    parser.add_argument("--level", default="linearizable")
    parser.add_argument("--wait-for-copy", choices=("auto", "on", "off"), default="auto", help="unless in rounds")
    parser.add_argument("--keep", metavar="FOLDER", help="leaves the logs there")


def run(arguments, report):
    if "rounds" in arguments.scenarios:
        say(f"seed {arguments.seed}, level {arguments.level}, {arguments.rounds} rounds")
        with report.workspace("failover", parent=arguments.keep) as work, Run(arguments, work) as cluster:
            report.each(rounds(cluster, arguments))
    others = {"lost-machine": lost_machine, "jobs": jobs, "resumed": resumed, "messages": messages, "tail": tail}
    for name, scenario in others.items():
        if name in arguments.scenarios:
            with report.workspace(name, parent=arguments.keep) as work:
                report.each(scenario(arguments, work))


SUBJECT = Subject(SCENARIOS, run, add_options)
