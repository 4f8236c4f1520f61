"""Clients of registers on real nodes that are killed, stopped and cut off; see ./run."""

import argparse
import collections
import glob
import os
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time

from network import Network, is_permitted

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
NODE_FOLDER = os.environ.get("KV_NODE_FOLDER", os.path.join(ROOT, "src/KvStore.Host/bin/Release/net10.0"))
HOST = os.path.join(NODE_FOLDER, "KvStore.Host")
CHECK = ["dotnet", os.path.join(ROOT, "sim/KvStore.Simulator/bin/Release/net10.0/kv-sim.dll"), "check"]

# Sets the clock of one process, and not the machine's.
FAKETIME = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
MOST_SECONDS_OFF = 20

REGISTERS = 6
# Operations of unknown outcome stay open for ever, and the search for an order grows with them: new registers then.
REGISTER_SECONDS = 8
REPLY_SECONDS = 12
START_SECONDS = 60


class Node:
    def __init__(self, network, number, nodes, work, more=(), fakes_time=True, program=(HOST,), has_seeds=True):
        self.number = number
        self.name = f"n{number}"
        seeds = [word for i in range(1, nodes + 1) if has_seeds for word in ("--seed", f"{network.address(i)}:4053")]
        settings = (f'kv.data-folder="{work}"', f'akka.remote.dot-netty.tcp.hostname="{network.address(number)}"',
                    'kv.gateway.host="0.0.0.0"', "kv.protected-mode=off", "kv.web.enabled=off",
                    f"kv.consistency.voters={nodes}", "akka.cluster.split-brain-resolver.stable-after=8s", *more)
        self.command = ["ip", "netns", "exec", network.names[number], *program, "node", "--name", self.name, *seeds,
                        *(word for setting in settings for word in ("--set", setting))]
        self.log = os.path.join(work, self.name + ".log")
        self.clock = os.path.join(work, self.name + ".clock")
        self.process = None
        self.environment = dict(os.environ)
        if FAKETIME and fakes_time:
            self.environment |= {"LD_PRELOAD": FAKETIME[0], "FAKETIME_TIMESTAMP_FILE": self.clock,
                                 "FAKETIME_CACHE_DURATION": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
            # Otherwise libfaketime ends every timed wait on the monotonic clock at once, and the node's threads spin.
            self.environment["FAKETIME_FORCE_MONOTONIC_FIX"] = "0"
            self.set_clock(0)

    def start(self):
        with open(self.log, "a", encoding="utf-8") as output:
            self.process = subprocess.Popen(self.command, stdout=output, stderr=subprocess.STDOUT,
                                            stdin=subprocess.DEVNULL, env=self.environment)

    def await_serving(self):
        until = time.monotonic() + START_SECONDS
        while time.monotonic() < until:
            with open(self.log, encoding="utf-8") as log:
                if "ready: serving" in log.read():
                    return
            time.sleep(0.1)
        with open(self.log, encoding="utf-8") as log:
            raise RuntimeError(f"{self.name} is not serving after {START_SECONDS} s. Its log:\n{log.read()}")

    def set_clock(self, seconds):
        """Sets the clock on the wall so many seconds ahead of the machine's, within a second."""
        with open(self.clock + ".new", "w", encoding="utf-8") as file:
            file.write(f"{seconds:+.3f}")
        os.replace(self.clock + ".new", self.clock)

    def send(self, number):
        self.process.send_signal(number)

    def kill(self):
        self.process.kill()
        self.process.wait()


class History:
    """What clients have called and were answered, in the order in which it happened, for each register."""

    def __init__(self):
        self.lock = threading.Lock()
        self.events = {}
        self.outcomes = {":ok": 0, ":fail": 0, ":info": 0}

    def add(self, register, process, kind, call):
        with self.lock:
            self.events.setdefault(register, []).append(f"INFO  jepsen.util - {process}\t{kind}\t{call}\n")
            if kind in self.outcomes:
                self.outcomes[kind] += 1


class Client(threading.Thread):
    """One operation at a time on any node."""

    def __init__(self, number, network, nodes, level, history, numbers, seed):
        super().__init__(daemon=True)
        self.level = level
        self.number = number
        self.network = network
        self.nodes = nodes
        self.history = history
        self.numbers = numbers
        self.random = random.Random(seed)
        self.began = time.monotonic()
        self.connection = None
        self.node = None
        self.reads = collections.Counter()
        self.seen = {}
        self.is_over = False

    def run(self):
        self.network.enter(0)
        while not self.is_over:
            if self.connection is None and not self.connect():
                time.sleep(0.1)
                continue
            epoch = int((time.monotonic() - self.began) / REGISTER_SECONDS)
            self.operate(f"register:{epoch}:{self.random.randrange(REGISTERS)}")
            if self.random.random() < 0.05:
                self.leave()

    def connect(self):
        try:
            self.node = self.random.randrange(1, self.nodes + 1)
            self.connection = socket.create_connection((self.network.address(self.node), 6100), timeout=1)
            self.connection.settimeout(REPLY_SECONDS)
            return self.ask("CONSISTENCY", self.level) == b"+OK"
        except OSError:
            self.leave()
            return False

    def leave(self):
        if self.connection:
            self.connection.close()
        self.connection = None

    def ask(self, *words):
        self.connection.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(w), w.encode()) for w in words))
        reply = b""
        # A value is a line behind its length.
        while reply.count(b"\r\n") < (2 if reply[:1] == b"$" and reply[:3] != b"$-1" else 1):
            data = self.connection.recv(4096)
            if not data:
                raise ConnectionError("closed")
            reply += data
        return reply[:-2]

    def operate(self, register):
        draw = self.random.random()
        value = next(self.numbers)
        known = self.seen.get(register)
        if draw < 0.45:
            call, words = ":read\tnil", ("GET", register)
        elif draw < 0.7 or known is None:
            call, words = f":write\t{value}", ("SET", register, str(value))
        else:
            call, words = f":cas\t[{known} {value}]", ("CAS", register, str(known), str(value))
        self.history.add(register, self.number, ":invoke", call)
        kind, call = self.outcome(register, words, call)
        self.history.add(register, self.number, kind, call)

    def outcome(self, register, words, call):
        lost = call.split("\t")[0] + "\t:timed-out"
        try:
            reply = self.ask(*words)
        except OSError:
            self.leave()
            return ":info", lost
        if reply[:1] == b"-":
            # Only this says that it was executed; all others were refused before.
            is_unknown = reply.startswith(b"-TIMEOUT")
            self.leave()
            return (":info" if is_unknown else ":fail"), lost
        if words[0] == "GET":
            found = None if reply == b"$-1" else int(reply.split(b"\r\n")[1])
            self.seen[register] = found
            self.reads[self.node] += 1
            return ":ok", f":read\t{'nil' if found is None else found}"
        return (":fail" if reply == b":0" else ":ok"), call


def disturb(network, nodes, rng, until, faults):
    """One fault after the other, with a rest between them."""
    kinds = ("kill", "stop", "isolate", "halves", *(["clock"] if FAKETIME else []))
    while time.monotonic() < until:
        time.sleep(rng.uniform(1, 4))
        victim = rng.choice(nodes)
        kind = rng.choice(kinds)
        seconds = rng.uniform(1, 7)
        faults.append(f"{kind} {victim.name} for {seconds:.1f} s")
        if kind == "kill":
            victim.kill()
            time.sleep(seconds / 2)
            victim.start()
        elif kind == "stop":
            victim.send(signal.SIGSTOP)
            time.sleep(seconds)
            victim.send(signal.SIGCONT)
        elif kind == "clock":
            victim.set_clock(rng.uniform(-MOST_SECONDS_OFF, MOST_SECONDS_OFF))
        else:
            hosts = list(range(1, len(nodes) + 1))
            rng.shuffle(hosts)
            size = 1 if kind == "isolate" else len(hosts) // 2
            network.cut(hosts[:size], hosts[size:])
            time.sleep(seconds)
            network.heal()


class Numbers:
    def __init__(self):
        self.lock = threading.Lock()
        self.last = 0

    def __next__(self):
        with self.lock:
            self.last += 1
            return self.last


def judge(history, folder):
    """Writes a file for each register, and has kv-sim check them; those that are not linearizable, and how many are."""
    files = []
    for register, events in history.events.items():
        path = os.path.join(folder, re.sub(r"\W", "-", register) + ".log")
        with open(path, "w", encoding="utf-8") as file:
            file.writelines(events)
        files.append(path)
    checked = subprocess.run([*CHECK, *files], capture_output=True, text=True, check=False)
    bad = [line for line in checked.stdout.splitlines() if not line.endswith(" linearizable")]
    return len(files), bad, checked.stderr


def run(arguments, work, folder):
    rng = random.Random(arguments.seed)
    network = Network(arguments.nodes + 1)
    nodes = [Node(network, i, arguments.nodes, work) for i in range(1, arguments.nodes + 1)]
    try:
        for node in nodes:
            node.start()
        for node in nodes:
            node.await_serving()
        history, numbers, faults = History(), Numbers(), []
        clients = [Client(i, network, arguments.nodes, arguments.level, history, numbers, rng.random())
                   for i in range(arguments.clients)]
        for client in clients:
            client.start()
        disturb(network, nodes, rng, time.monotonic() + arguments.seconds, faults)
        for client in clients:
            client.is_over = True
        for client in clients:
            client.join(2 * REPLY_SECONDS)
        count, bad, why = judge(history, folder)
        print(f"{len(faults)} faults, {history.outcomes[':ok']} operations done, {history.outcomes[':fail']} refused, "
              f"{history.outcomes[':info']} of unknown outcome")
        reads = {node.name: sum(client.reads[node.number] for client in clients) for node in nodes}
        print("reads answered:", ", ".join(f"{count} by {name}" for name, count in reads.items()))
        for line in bad:
            print(line)
        if bad:
            print(why[:4000])
            print("\n".join(faults))
        return count - len(bad), len(bad) + (not all(reads.values()))
    finally:
        for node in nodes:
            if node.process and node.process.poll() is None:
                node.send(signal.SIGCONT)
                node.kill()
        network.close()


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=300)
    parser.add_argument("--clients", type=int, default=8)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--level", default="linearizable")
    parser.add_argument("--keep")
    arguments = parser.parse_args()
    if not is_permitted():
        print("skipped: network namespaces are not permitted here: run as root, with --cap-add SYS_ADMIN,NET_ADMIN")
        print("0 passed, 0 failed")
        return 0
    work = tempfile.mkdtemp(prefix="kvstore-chaos-")
    folder = arguments.keep or work
    os.makedirs(folder, exist_ok=True)
    print(f"seed {arguments.seed}, {arguments.nodes} nodes, {arguments.seconds} s", flush=True)
    try:
        passed, failed = run(arguments, work, folder)
    finally:
        shutil.rmtree(work, ignore_errors=True)
    print(f"{passed} passed, {failed} failed")
    return 1 if failed or not passed else 0


if __name__ == "__main__":
    sys.exit(main())
