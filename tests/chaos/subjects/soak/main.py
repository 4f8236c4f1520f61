"""The course of the soak and its faults; see ./soak."""

import argparse
import collections
import os
import random
import shutil
import signal
import sys
import tempfile
import time

from chaos import NODE_FOLDER, ROOT
from failover import list_of
from soak_checks import PATIENCE_SECONDS, Backups, Memory, say
from soak_cluster import GROUP_SIZE, PORTS, Cluster, Failure, fields, require, require_free_ports
from soak_workloads import Archive, Bank, Client, Queue, Sessions
from workloads import ErrorReply

FAULTS = ("replace", "empty", "kill", "return", "return_late", "rebalance")
CLIENTS = {Bank: 6, Queue: 4, Sessions: 2}
# Longer than the 20 s for which slots wait, so that both rules are used.
FORGET_SECONDS = 40
# Keys per second: a move then takes long enough to be disturbed.
THROTTLE = 150
MAX_PAUSE_SECONDS = 8
# The clients write at full speed just before a kill, so that it meets commands in flight.
BURST_SECONDS = 0.3


class Soak:
    def __init__(self, arguments):
        self.arguments = arguments
        self.random = random.Random(arguments.seed)
        self.backups = Backups(arguments) if arguments.backup_seconds else None
        self.cluster = Cluster(arguments, (f"kv.replication.forget-after={FORGET_SECONDS}s",
                                           *(self.backups.settings if self.backups else ())))
        self.clients = [kind(f"{kind.__name__.lower()}{i}", self.cluster, arguments.seed,
                             sum(CLIENTS.values()) / arguments.rate)
                        for kind, count in CLIENTS.items() for i in range(count)]
        self.banks = [client for client in self.clients if isinstance(client, Bank)]
        self.memory = Memory(self.cluster, arguments.work)
        self.threads = [*self.clients, self.memory, *filter(None, [self.backups])]
        self.sizes = {"g1": GROUP_SIZE}
        self.spared = None

    def require_no_failure(self):
        for thread in self.threads:
            has_crashed = thread.ident and not thread.is_alive() and not thread.is_over
            require(not thread.failure and not has_crashed, thread.failure or f"{thread.name} has crashed")
        for node in self.cluster.running():
            require(node.process.poll() is None, f"{node.name} exited with {node.process.returncode}; see {node.log}")

    def eventually(self, action, seconds=PATIENCE_SECONDS):
        """Repeats an action until it raises nothing, and returns its result."""
        until = time.monotonic() + seconds
        while True:
            self.require_no_failure()
            try:
                return action()
            except (Failure, OSError, ErrorReply) as error:
                require(time.monotonic() < until, f"after {seconds} s: {error}")
            time.sleep(1)

    def with_connection(self, action):
        def attempt():
            with self.spared.connect() as connection:
                return action(connection)
        return self.eventually(attempt)

    def pause(self):
        time.sleep(self.random.uniform(1, MAX_PAUSE_SECONDS))

    def await_whole(self, **sizes):
        self.eventually(lambda: self.cluster.require_whole(self.sizes | sizes))

    def audit(self):
        """Waits until each client has audited its keys and has written again."""
        now = time.monotonic()
        for client in self.clients:
            client.audit_after = now
        for one in self.clients:
            self.eventually(lambda: require(one.stepped_at > one.audited_at > now,
                                            f"{one.name} makes no progress: {dict(one.errors)}"))
        lost = self.with_connection(Archive.lost)
        require(not lost, f"{len(lost)} keys are lost, such as {lost[:3]}")

    def found(self):
        for _ in range(GROUP_SIZE):
            self.cluster.add(is_old=bool(self.arguments.previous))
        # A leak shows only in a process that lives long.
        self.spared = self.cluster.nodes[-1]
        self.await_whole()
        for data in (Archive, *self.banks):
            self.with_connection(data.open)
        for thread in (*self.clients, self.memory):
            thread.start()
        if self.backups:
            self.backups.start_scratch()
            self.eventually(lambda: self.backups.scratch.ask("DBSIZE"))
            self.backups.watch(self.banks)

    def protocols(self):
        return {int(node.info()["protocol_active"]) for node in self.cluster.running()}

    def upgrade(self):
        old = max(self.eventually(self.protocols))
        for node in self.random.sample(self.cluster.running(), GROUP_SIZE):
            require(self.eventually(self.protocols) == {old}, f"the protocol has changed before {node.name} is new")
            say(f"upgrading {node.name}")
            node.stop(PATIENCE_SECONDS)
            self.cluster.start(node)
            self.await_whole()
            self.audit()
            self.pause()
        new = int(self.eventually(self.cluster.running()[0].info)["protocol_newest"])
        self.eventually(lambda: require(self.protocols() == {new}, f"protocol {new} is not active"))
        say(f"the active protocol was {old}, and is {new}")

    def grow(self):
        for _ in range(GROUP_SIZE):
            self.add_spare()
        self.sizes["g2"] = GROUP_SIZE
        self.await_whole()
        self.move_slots()

    def add_spare(self):
        node = self.cluster.add()
        say(f"started the spare {node.name} at port {node.port}")

    def move_slots(self, plan="", meanwhile=lambda: None):
        def state():
            return fields(self.cluster.shards()["rebalance"])

        def finished():
            now = state()
            require(now["number"] > before and (now["error"] or not now["running"]), f"the rebalance is at {now}")
            return now

        before = self.eventually(state)["number"]
        start = f"KVSHARDS START THROTTLE {THROTTLE} {plan}"
        self.eventually(lambda: state()["number"] > before or self.spared.ask(start))
        say(f"started a rebalance {plan}".strip())
        meanwhile()
        error = self.eventually(finished)["error"]
        require(not error, f"the rebalance has failed: {error}")
        slots = {group["name"]: group["slots"] for group in map(fields, self.eventually(self.cluster.shards)["groups"])}
        require(all(slots.values()) != plan.startswith("DRAIN"), f"the rebalance has left the slots at {slots}")
        say(f"the slots have moved: {slots}")

    def kill_in(self, group):
        node = self.random.choice([one for one in self.eventually(self.cluster.groups)[group] if one != self.spared])
        # Otherwise the spared node would soon lead for good.
        if self.random.random() < 0.5:
            self.eventually(lambda: require(
                node.info()["is_leader"] == "1" or not node.ask(f"KVCLUSTER LEADER {node.name}"),
                f"{node.name} does not become the leader"))
        role = "the leader" if self.eventually(node.info)["is_leader"] == "1" else "a follower"
        Client.hurry.set()
        time.sleep(BURST_SECONDS)
        node.kill()
        Client.hurry.clear()
        say(f"killed {node.name}, {role} of {group}")
        return node

    def restart(self, node):
        self.cluster.start(node)
        say(f"started {node.name} again")

    def fault_kill(self, group):
        node = self.kill_in(group)
        self.pause()
        self.restart(node)

    def fault_empty(self, group):
        node = self.kill_in(group)
        os.rename(node.folder, f"{node.folder}-until-{time.strftime('%d-%H%M%S')}")
        say(f"emptied the disk of {node.name}")
        self.pause()
        self.restart(node)

    def fault_replace(self, group):
        is_spare_early = self.random.random() < 0.5
        if is_spare_early:
            self.add_spare()
            self.eventually(lambda: require(self.cluster.shards()["spares"], "the spare has not joined"))
        node = self.kill_in(group)
        self.audit()
        if not is_spare_early:
            self.add_spare()
        return node

    def fault_return(self, group):
        node = self.kill_in(group)
        self.await_whole(**{group: GROUP_SIZE - 1})
        say(f"{node.name} is forgotten")
        self.audit()
        self.pause()
        self.restart(node)

    def fault_return_late(self, group):
        """The node returns when a spare has its place. That makes four, of which one then dies."""
        node = self.fault_replace(group)
        self.await_whole()
        self.restart(node)
        self.await_whole(**{group: GROUP_SIZE + 1})
        self.audit()
        self.kill_in(group)

    def fault_rebalance(self, group):
        """Moves the slots of g2 away and back. A node dies during one of the moves, and is down until that ends."""
        plans, dead = ("DRAIN g2", "UNDRAIN g2"), []
        disturbed = self.random.choice(plans)
        for plan in plans:
            self.move_slots(plan, lambda: plan == disturbed and dead.append(self.kill_in(group)))
            if plan == disturbed and self.random.random() < 0.5:
                self.restart(dead[0])
            elif plan == disturbed:
                self.add_spare()
                # A spare does not fill a drained group, so it waits for the second move.
                if group == "g2":
                    continue
            self.await_whole()

    def perform(self, name, action, *arguments):
        began, errors = time.monotonic(), self.errors()
        say(f"{name} begins")
        action(*arguments)
        self.await_whole()
        self.audit()
        return True, (f"{name}: three voters a group and all data after {time.monotonic() - began:.0f} s; "
                      f"errors: {dict(self.errors() - errors) or 'none'}")

    def errors(self):
        return sum((collections.Counter(dict(client.errors)) for client in self.clients), collections.Counter())

    def execute(self):
        """Yields each check as (passed, text)."""
        until = time.monotonic() + 60 * self.arguments.minutes
        require_free_ports(self.arguments.port)
        yield self.perform("founding", self.found)
        if self.arguments.previous:
            yield self.perform("upgrade", self.upgrade)
        yield self.perform("second group", self.grow)
        faults, done = list(self.arguments.faults), 0
        while done < len(faults) or time.monotonic() < until:
            if done % len(faults) == 0:
                self.random.shuffle(faults)
            fault = faults[done % len(faults)]
            self.pause()
            yield self.perform(fault, getattr(self, f"fault_{fault}"), self.random.choice(list(self.sizes)))
            done += 1
        yield from self.check()

    def check(self):
        if self.backups:
            before = self.backups.restored
            self.eventually(lambda: require(self.backups.restored > before, "no backup follows the last fault"),
                            self.backups.max_gap)
        self.stop_threads()
        self.require_no_failure()
        for kind in CLIENTS:
            clients = [client for client in self.clients if isinstance(client, kind)]
            for client in clients:
                with self.spared.connect() as connection:
                    client.audit(connection)
            yield True, (f"{kind.__name__}: {sum(one.acknowledged for one in clients)} acknowledged writes and "
                         f"{sum(one.unknown for one in clients)} of unknown outcome; none is lost or repeated")
        self.eventually(self.cluster.require_converged)
        yield True, "the nodes converge, and collect every tombstone"
        yield from self.memory.check()
        if self.backups:
            yield True, f"all {self.backups.restored} backups restore exactly"

    def stop_threads(self):
        for thread in self.threads:
            thread.is_over = True
        for thread in self.threads:
            thread.join()

    def close(self):
        for thread in self.threads:
            thread.is_over = True
        for node in (*self.cluster.nodes, *([self.backups.scratch] if self.backups else [])):
            node.kill()


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/chaos/soak")
    add = parser.add_argument
    add("--minutes", type=float, default=60, help="no fault begins later, but each runs at least once")
    add("--seed", type=int, default=random.randrange(1 << 30))
    add("--faults", type=list_of(FAULTS), default=FAULTS, help=",".join(FAULTS))
    add("--rate", type=int, default=8, help="writes per second, of all clients together")
    add("--host", default=NODE_FOLDER, help="the folder of KvStore.Host")
    add("--previous", help="the folder of an earlier release; without it, there is no upgrade")
    add("--kv", default=os.path.join(ROOT, "src/KvStore.Cli/bin/Release/net10.0/kv"))
    add("--backup-seconds", type=int, default=180, help="the interval of each node's backups; 0 turns them off")
    add("--port", type=int, default=23200, help=f"the first of {PORTS} free ports")
    add("--work", help="keeps logs and data in a new folder there; by default only a failed run keeps them")
    arguments = parser.parse_args()
    if arguments.rate < 1 or arguments.backup_seconds < 0:
        parser.error("--rate must be at least 1, and --backup-seconds at least 0")
    hosts = [os.path.join(folder, "KvStore.Host") for folder in (arguments.host, arguments.previous) if folder]
    for program in (*hosts, *([arguments.kv] if arguments.backup_seconds else [])):
        if not shutil.which(program):
            parser.error(f"{program} is not a program; build it first")
    return arguments


def main():
    arguments = parse_arguments()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    keep = arguments.work and os.path.abspath(arguments.work)
    if keep:
        os.makedirs(keep, exist_ok=True)
    arguments.work = tempfile.mkdtemp(prefix="kvstore-soak-", dir=keep)
    print(f"seed {arguments.seed}, {arguments.minutes:g} minutes, in {arguments.work}", flush=True)
    soak, verdicts, began = Soak(arguments), collections.Counter(), time.monotonic()
    try:
        for passed, text in soak.execute():
            say(text, "ok" if passed else "FAIL")
            verdicts[passed] += 1
    except (Failure, OSError, ErrorReply) as failure:
        say(failure, "FAIL")
        verdicts[False] += 1
        soak.cluster.save_state()
    finally:
        soak.close()
    say(f"all processes together used {sum(os.times()[:4]) / (time.monotonic() - began):.2f} cores")
    if not keep and not verdicts[False]:
        shutil.rmtree(arguments.work)
    print(f"{verdicts[True]} passed, {verdicts[False]} failed")
    return 1 if verdicts[False] else 0


if __name__ == "__main__":
    sys.exit(main())
