"""Registers are linearizable while nodes are killed, paused and cut off, and their clocks are set.

Clients of all nodes read, write and swap registers, and kv-sim judges the histories. At level one the run fails.
Needs root. Clocks are set only if libfaketime is installed.
"""

import collections
import itertools
import pathlib
import random
import subprocess
import threading
import time

from harness import faults
from harness.build import output_of
from harness.cluster import QUICK_DOWNING, Cluster, Layout, names
from harness.connection import ErrorReply
from harness.node import FAKETIME
from harness.subject import Scenarios, Subject, add_seed
from harness.verdicts import say
from harness.workloads import stop_clients

CHECK = ["dotnet", output_of("sim/KvStore.Simulator") / "kv-sim.dll", "check"]
MOST_SECONDS_OFF = 20

REGISTERS = 6
# Operations of unknown outcome stay open for ever, and the search for an order grows with them: new registers then.
REGISTER_SECONDS = 8
REPLY_SECONDS = 12
SCENARIOS = Scenarios()


class History:
    """What clients have called and were answered, in the order in which it happened, for each register."""

    def __init__(self):
        self.lock = threading.Lock()
        self.numbers = itertools.count(1)
        self.events = {}
        self.outcomes = {":ok": 0, ":fail": 0, ":info": 0}

    def add(self, register, process, kind, call):
        with self.lock:
            self.events.setdefault(register, []).append(f"INFO  jepsen.util - {process}\t{kind}\t{call}\n")
            if kind in self.outcomes:
                self.outcomes[kind] += 1


class Client(threading.Thread):
    """One operation at a time on any node."""

    def __init__(self, number, nodes, level, history, seed):
        super().__init__(daemon=True)
        self.number, self.nodes, self.level, self.history = number, nodes, level, history
        self.random = random.Random(seed)
        self.began = time.monotonic()
        self.reads = collections.Counter()
        self.seen = {}
        self.is_over = False

    def run(self):
        while not self.is_over:
            try:
                self.visit(self.random.choice(self.nodes))
            except (OSError, ErrorReply):
                time.sleep(0.1)

    def visit(self, node):
        with node.connect(seconds=1) as connection:
            connection.socket.settimeout(REPLY_SECONDS)
            connection.ask(f"CONSISTENCY {self.level}")
            while not self.is_over:
                epoch = int((time.monotonic() - self.began) / REGISTER_SECONDS)
                register = f"register:{epoch}:{self.random.randrange(REGISTERS)}"
                if not self.operate(node, connection, register) or self.random.random() < 0.05:
                    return

    def operate(self, node, connection, register):
        """Returns whether the operation was answered."""
        draw = self.random.random()
        value = next(self.history.numbers)
        known = self.seen.get(register)
        if draw < 0.45:
            call, words = ":read\tnil", ("GET", register)
        elif draw < 0.7 or known is None:
            call, words = f":write\t{value}", ("SET", register, str(value))
        else:
            call, words = f":cas\t[{known} {value}]", ("CAS", register, str(known), str(value))
        self.history.add(register, self.number, ":invoke", call)
        try:
            reply = connection.ask(words)
        except (OSError, ErrorReply) as error:
            # Of the error replies, only this one may follow the command's execution.
            is_unknown = isinstance(error, OSError) or str(error).startswith("TIMEOUT")
            lost = call.split("\t")[0] + "\t:timed-out"
            self.history.add(register, self.number, ":info" if is_unknown else ":fail", lost)
            return False
        if words[0] == "GET":
            self.seen[register] = reply
            self.reads[node.name] += 1
            call = f":read\t{'nil' if reply is None else int(reply)}"
        self.history.add(register, self.number, ":fail" if reply == 0 else ":ok", call)
        return True


def disturb(cluster, rng, until):
    """One fault after the other, with a rest between them. Yields their descriptions."""
    kinds = ("kill", "stop", "isolate", "halves", *(["clock"] if FAKETIME else []))
    while time.monotonic() < until and not cluster.died():
        time.sleep(rng.uniform(1, 4))
        host, kind, seconds = rng.choice(cluster.hosts), rng.choice(kinds), rng.uniform(1, 7)
        yield f"{kind} n{host} for {seconds:.1f} s"
        if kind == "kill":
            cluster.kill(host)
            time.sleep(seconds / 2)
            cluster.nodes[host].start()
        elif kind == "stop":
            with faults.paused(cluster, host):
                time.sleep(seconds)
        elif kind == "clock":
            cluster.nodes[host].set_clock(rng.uniform(-MOST_SECONDS_OFF, MOST_SECONDS_OFF))
        else:
            hosts = list(cluster.hosts)
            rng.shuffle(hosts)
            size = 1 if kind == "isolate" else len(hosts) // 2
            with faults.cut(cluster, hosts[:size], hosts[size:]):
                time.sleep(seconds)


def judge(history, folder):
    """Writes a file for each register, and has kv-sim check them."""
    files = [folder / f"{register.replace(':', '-')}.log" for register in history.events]
    for path, events in zip(files, history.events.values(), strict=True):
        path.write_text("".join(events))
    checked = subprocess.run([*CHECK, *files], capture_output=True, text=True, check=False)
    lines = checked.stdout.splitlines()
    bad = [line for line in lines if not line.endswith(" linearizable")]
    text = f"{len(lines) - len(bad)} of {len(files)} registers are linearizable"
    if bad or len(lines) != len(files) or not files:
        return False, "\n".join([text, *bad, checked.stderr[:4000]])
    return True, text


@SCENARIOS.add()
def random_faults(cluster, arguments):
    """One short fault after another, for --seconds."""
    rng, history, nodes = random.Random(arguments.seed), History(), list(cluster.nodes.values())
    cluster.start(*cluster.hosts)
    cluster.await_whole()
    clients = [Client(number, nodes, arguments.level, history, rng.random()) for number in range(arguments.clients)]
    for client in clients:
        client.start()
    done = list(disturb(cluster, rng, time.monotonic() + arguments.seconds))
    (cluster.work / "faults.log").write_text("\n".join(done))
    stop_clients(clients)
    yield not cluster.died(), f"{len(done)} faults; died by themselves: {names(cluster.died())}"
    say("{} operations done, {} refused, {} of unknown outcome".format(*history.outcomes.values()))
    reads = {node.name: sum(client.reads[node.name] for client in clients) for node in nodes}
    yield all(reads.values()), "reads answered: " + ", ".join(f"{count} by {name}" for name, count in reads.items())
    folder = pathlib.Path(arguments.keep or cluster.work)
    folder.mkdir(parents=True, exist_ok=True)
    yield judge(history, folder)


def add_options(parser):
    add_seed(parser)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=300)
    parser.add_argument("--clients", type=int, default=8)
    parser.add_argument("--level", default="linearizable")
    parser.add_argument("--keep", metavar="FOLDER", help="leaves the histories there, as Jepsen logs registers")


def run(arguments, report):
    say(f"seed {arguments.seed}, {arguments.nodes} nodes, {arguments.seconds} s")
    layout = Layout(arguments.nodes, level="mixed", settings=(QUICK_DOWNING,), fakes_time=bool(FAKETIME))
    with report.workspace("registers") as work, Cluster(layout, work) as cluster:
        report.each(random_faults(cluster, arguments))


SUBJECT = Subject(SCENARIOS, run, add_options)
