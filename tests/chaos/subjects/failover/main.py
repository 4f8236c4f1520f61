"""Fails the leader under load, and reports what the clients saw; see ./failover."""

import argparse
import collections
import os
import random
import shutil
import signal
import statistics
import sys
import tempfile
import time

from chaos import Node
from libraries import PROGRAMS, Library
from network import Network, is_permitted
from workloads import Connection, Consumer, ErrorReply, workloads_at

HOSTS = (1, 2, 3)
FAULTS = ("kill", "pause", "isolate", "one-way")
PATIENCE_SECONDS = 120
# Enough calls for each client to overlap with the others.
PROGRESS = 20
# A fault lasts up to this much longer than its failover, so that some outlast kv.consistency.timeout.
MAX_EXTRA_SECONDS = 4

Round = collections.namedtuple("Round", "fault victim start end")


def holds_in_time(condition):
    until = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < until:
        try:
            if condition():
                return True
        except (OSError, ErrorReply):
            pass
        time.sleep(0.1)
    return False


def wait_until(condition, expectation):
    if not holds_in_time(condition):
        raise TimeoutError(f"not within {PATIENCE_SECONDS} s: {expectation}")


class Run:
    def __init__(self, arguments, network, work):
        self.random = random.Random(arguments.seed)
        self.network = network
        settings = [f"kv.consistency.{kind}={arguments.level}" for kind in ("read", "write", "conditional")]
        self.nodes = [Node(network, host, len(HOSTS), work, settings, fakes_time=False) for host in HOSTS]
        self.workloads = {kind: [kind(network, host) for host in HOSTS] for kind in workloads_at(arguments.level)}
        self.clients = [client for clients in self.workloads.values() for client in clients]
        self.libraries = []
        self.rounds = []

    def ask(self, host, command):
        with Connection(self.network.address(host)) as connection:
            return connection.ask(command)

    def leader(self):
        """The leader's host, once all nodes are members and follow it."""
        infos = [dict(line.partition(":")[::2] for line in self.ask(host, "INFO").splitlines()) for host in HOSTS]
        views = {(info.get("leader"), info.get("kvstore_members_reachable")) for info in infos}
        return next((node.number for node in self.nodes if views == {(node.name, str(len(HOSTS)))}), None)

    def await_progress(self, except_on=None):
        goals = [(client, len(client.results) + PROGRESS) for client in self.clients if client.node != except_on]
        wait_until(lambda: all(len(client.results) >= goal for client, goal in goals), "the clients make progress")

    def start(self):
        for node in self.nodes:
            node.start()
        for node in self.nodes:
            node.await_serving()
        wait_until(lambda: self.leader() and all(self.ask(host, "SET ready 1") for host in HOSTS), "writes succeed")
        for client in self.clients:
            client.start()

    def choose_victim(self):
        # The libraries know one address each, so their nodes must stay.
        if self.libraries:
            wait_until(lambda: self.leader() == 1 or not self.ask(1, "KVCLUSTER LEADER n1"), "n1 leads")
        self.await_progress()
        leaders = []
        wait_until(lambda: leaders.append(self.leader()) or leaders[-1], "the nodes agree on a leader")
        return self.nodes[leaders[-1] - 1]

    def fail_leader(self, fault, turn):
        victim = self.choose_victim()
        sides = [[victim.number], [host for host in HOSTS if host != victim.number]]
        start = time.monotonic()
        if fault == "kill":
            victim.kill()
        elif fault == "pause":
            victim.send(signal.SIGSTOP)
        elif fault == "isolate":
            self.network.cut(*sides)
        else:
            self.network.cut_one_way(*(sides if turn % 2 else reversed(sides)))
        try:
            self.await_progress(except_on=victim.number)
            if fault == "kill":
                victim.start()
            else:
                time.sleep(self.random.uniform(0, MAX_EXTRA_SECONDS))
                victim.send(signal.SIGCONT)
                self.network.heal()
            self.await_progress()
            wait_until(self.leader, f"{victim.name} is back")
        finally:
            self.rounds.append(Round(fault, victim.number, start, time.monotonic()))

    def pause_in(self, one):
        """The longest call of a client of the majority. A consumer's includes its wait for a job."""
        return max((call.end - call.start
                    for client in self.clients if client.node != one.victim and not isinstance(client, Consumer)
                    for call in reversed(client.calls) if call.end >= one.start and call.start <= one.end), default=0)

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
        for client in self.clients:
            client.is_over = True
        for library in self.libraries:
            library.producer.terminate()
        for client in self.clients:
            client.join()
        yield self.check_errors()
        with Connection(self.network.address(1)) as connection:
            for kind, clients in self.workloads.items():
                yield kind.check(clients, connection)
        holds_in_time(lambda: not any(library.lost() for library in self.libraries))
        for library in self.libraries:
            yield library.check()
            library.close()
        yield holds_in_time(lambda: len({self.ask(host, "DEBUG DIGEST") for host in HOSTS}) == 1), "the nodes converge"

    def close(self):
        for library in self.libraries:
            library.close()
        for node in self.nodes:
            if node.process:
                node.kill()


def execute(arguments, network, work):
    """Yields each check as (passed, text)."""
    run = Run(arguments, network, work)
    try:
        run.start()
        run.libraries.extend(Library(name, network, work) for name in arguments.libraries)
        wait_until(lambda: all(library.jobs("ran") for library in run.libraries), "each library runs a job")
        for turn in range(arguments.rounds):
            for fault in arguments.faults:
                run.fail_leader(fault, turn)
                last = run.rounds[-1]
                print(f"      {time.strftime('%T')} {fault} of n{last.victim}: a pause of {run.pause_in(last):.2f} s, "
                      f"whole again after {last.end - last.start:.1f} s", flush=True)
        for fault in arguments.faults:
            pauses = [run.pause_in(one) for one in run.rounds if one.fault == fault]
            print(f"      {fault}, {len(pauses)} times: the majority paused for {min(pauses):.2f} to "
                  f"{max(pauses):.2f} s, median {statistics.median(pauses):.2f} s")
        yield from run.check()
    except TimeoutError as error:
        yield run.check_errors()
        yield False, str(error)
    finally:
        run.close()


def list_of(choices):
    def parse(text):
        if not set(text.split(",")) <= set(choices):
            raise argparse.ArgumentTypeError(f"'{text}' is not a list of {','.join(choices)}")
        return text.split(",")
    return parse


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--faults", type=list_of(FAULTS), default=FAULTS)
    parser.add_argument("--libraries", type=list_of(PROGRAMS), default=())
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--level", default="linearizable")
    parser.add_argument("--keep")
    arguments = parser.parse_args()
    if not is_permitted():
        print("skipped: network namespaces are not permitted here: run as root, with --cap-add SYS_ADMIN,NET_ADMIN")
        print("0 passed, 0 failed")
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if arguments.keep:
        os.makedirs(arguments.keep, exist_ok=True)
    work = tempfile.mkdtemp(prefix="kvstore-failover-", dir=arguments.keep and os.path.abspath(arguments.keep))
    print(f"seed {arguments.seed}, level {arguments.level}, {arguments.rounds} rounds, in {work}", flush=True)
    network, verdicts = Network(len(HOSTS) + 1), collections.Counter()
    try:
        network.enter(0)
        for passed, text in execute(arguments, network, work):
            print("ok   " if passed else "FAIL ", text, flush=True)
            verdicts[passed] += 1
    finally:
        network.close()
        if not arguments.keep:
            shutil.rmtree(work, ignore_errors=True)
    print(f"{verdicts[True]} passed, {verdicts[False]} failed")
    return 1 if verdicts[False] else 0


if __name__ == "__main__":
    sys.exit(main())
