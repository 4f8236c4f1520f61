"""Two groups of three nodes look after themselves under a light load, without a repair command.

Banks, queues and sessions run at level linearizable, on loopback. Nothing acknowledged may be lost or applied twice,
each group must return to three voters, memory must stay level, and every scheduled backup must restore exactly.
"""

import collections
import os
import pathlib
import random
import shutil
import time

from harness.connection import ErrorReply, fields
from harness.loopback import GROUP_SIZE, GROUPS_OF_THREE, LIGHT, LoopbackCluster, add_loopback_options
from harness.subject import Scenarios, Subject, add_list, add_seed
from harness.verdicts import Failure, require, say
from harness.workloads import stop_clients

from .checks import PATIENCE_SECONDS, Backups, Memory
from .workloads import Archive, Bank, Client, Queue, Sessions

FAULTS = ("replace", "empty", "kill", "return", "return_late", "rebalance")
CLIENTS = {Bank: 6, Queue: 4, Sessions: 2}
# Longer than the 20 s for which slots wait, so that both rules are used.
FORGET_SECONDS = 40
# Keys per second: a move then takes long enough to be disturbed.
THROTTLE = 150
MAX_REST_SECONDS = 8
# The clients write at full speed just before a kill, so that it meets commands in flight.
BURST_SECONDS = 0.3
# The backlog and the log are small, so that a light load fills the one and compacts the other.
SETTINGS = (*LIGHT, *GROUPS_OF_THREE, "kv.consistency.level=linearizable", "kv.log.fsync=always")
SETTINGS += ("kv.replication.backlog=1m", "kv.log.segment=1m", "kv.log.snapshot-after=1m")
SETTINGS += ("akka.cluster.split-brain-resolver.stable-after=10s",)
SCENARIOS = Scenarios()


class UpgradedCluster(LoopbackCluster):
    def start(self, node):
        """A founder first runs the previous build, which would stop at a setting that it does not know."""
        if self.arguments.previous and not node.process and len(self.nodes) <= GROUP_SIZE:
            node.configure(self.arguments.previous, SETTINGS, self.running() or [node]).start()
        else:
            super().start(node)


class Soak:
    def __init__(self, cluster):
        self.cluster, self.arguments = cluster, cluster.arguments
        seed, think_seconds = self.arguments.seed, sum(CLIENTS.values()) / self.arguments.rate
        self.random = random.Random(seed)
        self.backups = Backups(cluster) if self.arguments.backup_seconds else None
        cluster.settings += self.backups.settings if self.backups else ()
        numbered = [(kind, i) for kind, count in CLIENTS.items() for i in range(count)]
        self.clients = [kind(f"{kind.__name__.lower()}{i}", cluster, seed, think_seconds) for kind, i in numbered]
        self.banks = [client for client in self.clients if isinstance(client, Bank)]
        self.memory = Memory(cluster)
        self.threads = [*self.clients, self.memory, *filter(None, [self.backups])]
        self.sizes = {"g1": GROUP_SIZE}
        self.spared = None

    def require_no_failure(self):
        for thread in self.threads:
            has_crashed = thread.ident and not thread.is_alive() and not thread.is_over
            require(not thread.failure and not has_crashed, thread.failure or f"{thread.name} has crashed")
        for node in self.cluster.running():
            require(node.is_alive(), f"{node.name} exited with {node.process.returncode}; see {node.log}")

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
        time.sleep(self.random.uniform(1, MAX_REST_SECONDS))

    def await_whole(self, **sizes):
        self.eventually(lambda: self.cluster.require_whole(self.sizes | sizes))

    def audit(self):
        """Waits until each client has audited its keys and has written again."""
        now = time.monotonic()
        for client in self.clients:
            client.audit_after = now
        for one in self.clients:
            self.eventually(
                lambda one=one: require(
                    one.stepped_at > one.audited_at > now, f"{one.name} makes no progress: {dict(one.errors)}"
                )
            )
        lost = self.with_connection(Archive.lost)
        require(not lost, f"{len(lost)} keys are lost, such as {lost[:3]}")

    def found(self):
        for _ in range(GROUP_SIZE):
            self.cluster.add()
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
            require(node.stop() == 0, f"{node.name} did not stop cleanly; see {node.log}")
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
        def finished():
            now = self.spared.rebalance()
            require(now["number"] > before and (now["error"] or not now["running"]), f"the rebalance is at {now}")
            return now

        before = self.eventually(self.spared.rebalance)["number"]
        start = f"KVSHARDS START THROTTLE {THROTTLE} {plan}"
        self.eventually(lambda: self.spared.rebalance()["number"] > before or self.spared.ask(start))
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
            self.eventually(
                lambda: require(
                    node.info()["is_leader"] == "1" or not node.ask(f"KVCLUSTER LEADER {node.name}"),
                    f"{node.name} does not become the leader",
                )
            )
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
        os.rename(node.volume, f"{node.volume}-until-{time.strftime('%d-%H%M%S')}")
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
            self.move_slots(plan, lambda now=plan: now == disturbed and dead.append(self.kill_in(group)))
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
        return True, (
            f"{name}: three voters a group and all data after {time.monotonic() - began:.0f} s; "
            f"errors: {dict(self.errors() - errors) or 'none'}"
        )

    def errors(self):
        return sum((collections.Counter(dict(client.errors)) for client in self.clients), collections.Counter())

    @SCENARIOS.add()
    def upgrade_and_faults(self):
        """Three nodes are upgraded and get a second group. Then nodes are killed, replaced, emptied and return late."""
        until = time.monotonic() + 60 * self.arguments.minutes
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
            self.eventually(
                lambda: require(self.backups.restored > before, "no backup follows the last fault"),
                self.backups.max_gap,
            )
        stop_clients(self.threads)
        self.require_no_failure()
        for kind in CLIENTS:
            clients = [client for client in self.clients if isinstance(client, kind)]
            for client in clients:
                with self.spared.connect() as connection:
                    client.audit(connection)
            yield (
                True,
                (
                    f"{kind.__name__}: {sum(one.acknowledged for one in clients)} acknowledged writes and "
                    f"{sum(one.unknown for one in clients)} of unknown outcome; none is lost or repeated"
                ),
            )
        self.eventually(self.cluster.require_converged)
        yield True, "the nodes converge, and collect every tombstone"
        yield from self.memory.check()
        if self.backups:
            yield True, f"all {self.backups.restored} backups restore exactly"


def add_options(parser):
    add_loopback_options(parser)
    add_seed(parser)
    add_list(parser, "--faults", FAULTS, FAULTS)
    add = parser.add_argument
    add("--minutes", type=float, default=60, help="no fault begins later, but each runs at least once")
    add("--rate", type=int, default=8, help="writes per second, of all clients together")
    add("--previous", type=pathlib.Path, help="the folder of an earlier release; without it, there is no upgrade")
    add("--backup-seconds", type=int, default=180, help="the interval of each node's backups; 0 turns them off")
    add("--work", help="keeps logs and data in a new folder there; by default only a failed run keeps them")


def run(arguments, report):
    require(arguments.rate >= 1, "--rate must be at least 1")
    require(arguments.backup_seconds >= 0, "--backup-seconds must be at least 0")
    hosts = [folder / "KvStore.Host" for folder in (arguments.host, arguments.previous) if folder]
    for program in (*hosts, *([arguments.kv] if arguments.backup_seconds else [])):
        require(shutil.which(program), f"{program} is not a program; build it first")
    began, forget = time.monotonic(), f"kv.replication.forget-after={FORGET_SECONDS}s"
    with report.workspace("soak", parent=arguments.work) as work:
        say(f"seed {arguments.seed}, {arguments.minutes:g} minutes, in {work}")
        with UpgradedCluster(arguments, work, *SETTINGS, forget) as cluster:
            soak = Soak(cluster)
            report.each(soak.upgrade_and_faults())
            for thread in soak.threads:
                thread.is_over = True
            if report.failed:
                cluster.save_state()
    say(f"all processes together used {sum(os.times()[:4]) / (time.monotonic() - began):.2f} cores")


SUBJECT = Subject(SCENARIOS, run, add_options, needs_root=False)
