"""Seeded nonsense at the gateway and at the port between the nodes of a real cluster; see ./run."""

import argparse
import contextlib
import hashlib
import os
import random
import re
import select
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import tempfile
import threading
import time

import files
import pdus
import peers

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
HOST = os.path.join(ROOT, "src/KvStore.Host/bin/Release/net11.0/KvStore.Host")
KV = os.path.join(ROOT, "src/KvStore.Cli/bin/Release/net11.0/kv")

MEGABYTE = 1 << 20
KEPT_KEYS = 500
# See HybridClock.cs.
CLOCK_COUNTER_BITS = 16
# Who is sent what: requests as RESP and as text, frames between nodes, records of TLS, requests within TLS, and HTTP.
KINDS = ("resp", "text", "peer", "resp", "tls", "https", "http")
# What one connection is sent, and what it may take. A server that does not answer by then is stuck.
STREAM_BYTES = 256 * 1024
STREAM_SECONDS = 20
# A server that reads nothing and says nothing for so long waits for more.
STREAM_PAUSE = 0.25
# A node of a few keys holds 150 MB. What clients may have it hold is bounded by kv.limits.input.
MEMORY_LIMIT = 700 * MEGABYTE
HANDLE_LIMIT = 60
THREAD_LIMIT = 60
# The machine may be busy with other things: this only tells a wait from a stop.
SLOWEST_ANSWER = 20.0
# The port between nodes answers strangers with next to nothing.
AMPLIFICATION = 2

ADMIN = "admin-secret"
# No command of this user reaches the kept keys, other clients, or the cluster.
FUZZ_RULES = "reset on >fuzz ~fuzz:* &fuzz:* +@all -@dangerous -@admin +info"


def encode(*words):
    parts = [b"*%d\r\n" % len(words)]
    for word in words:
        word = word if isinstance(word, bytes) else str(word).encode()
        parts.append(b"$%d\r\n%s\r\n" % (len(word), word))
    return b"".join(parts)


class Client:
    """A well-behaved client, as far as it is needed here."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")

    def ask(self, *words):
        self.socket.sendall(encode(*words))
        return self.read()

    def read(self):
        line = self.file.readline()
        if not line:
            raise ConnectionError("the node closed the connection")
        kind, rest = line[:1], line[1:-2]
        if kind == b"$":
            return None if rest == b"-1" else self.file.read(int(rest) + 2)[:-2]
        if kind == b"*":
            return [self.read() for _ in range(int(rest))]
        if kind == b"-":
            raise ValueError(rest.decode(errors="replace"))
        return int(rest) if kind == b":" else rest

    def close(self):
        self.file.close()
        self.socket.close()


class Node:
    """A node process, and what the system says of it."""

    def __init__(self, name, work, *more, data=None):
        self.name = name
        self.log = os.path.join(work, name + ".log")
        self.output = open(self.log, "w", encoding="utf-8")
        self.process = subprocess.Popen(
            [HOST, "node", "--name", name, "--gateway-port", "0", "--web-port", "0",
             "--set", f"kv.data-folder={data or work + '/data'}", *more],
            stdout=self.output, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL)
        self.port = int(self.wait_for(r"listening gateway=127\.0\.0\.1:(\d+) "))
        # Its peer is stopped, so it would only wait and then exit, which ShortenedLogTests checks.
        if self.wait_for(r"(ready: serving|for a peer to repair it from)") != "ready: serving":
            self.process.kill()
            self.process.wait()
            raise RuntimeError(self.text())
        self.peer_port = int(self.wait_for(r" remoting=127\.0\.0\.1:(\d+)"))
        self.ports = {"resp": self.port, "text": self.port}
        for kind, pattern in (("tls", r" tls=127\.0\.0\.1:(\d+)"), ("http", r" web=127\.0\.0\.1:(\d+)")):
            if found := re.search(pattern, self.text()):
                self.ports[kind] = int(found.group(1))
        self.ports["https"] = self.ports.get("tls")

    def wait_for(self, pattern):
        until = time.monotonic() + 60
        while time.monotonic() < until and self.process.poll() is None:
            if found := re.search(pattern, self.text()):
                return found.group(1)
            time.sleep(0.05)
        raise RuntimeError(f"'{pattern}' did not come:\n{self.text()}")

    def text(self):
        with open(self.log, encoding="utf-8") as log:
            return log.read()

    def crash(self):
        """The first exception in its log, with the place that it came from; None where there is none."""
        for entry in re.split(r"\n(?=\d{4}-\d\d-\d\dT)", self.text()):
            # Akka logs why a serializer has refused a message, and goes on.
            if "Serialization.Deserialize(" in entry and re.search(r"(Format|Serialization)Exception", entry):
                continue
            if found := re.search(r".*\n(?: +at System\..*\n)* +at KvStore\.(?!Engine\.Transport\.Guarded).*", entry):
                return found.group()
        return None

    def usage(self):
        """Resident bytes, open files, threads."""
        with open(f"/proc/{self.process.pid}/status", encoding="utf-8") as status:
            fields = dict(line.split(":", 1) for line in status)
        handles = len(os.listdir(f"/proc/{self.process.pid}/fd"))
        return int(fields["VmRSS"].split()[0]) * 1024, handles, int(fields["Threads"])

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        return self.process.wait(30)


class Watch(threading.Thread):
    """Another client: it asks all the time, and notes the longest wait."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node = node
        self.slowest = 0.0
        self.answers = 0
        self.memory = 0
        self.problem = None
        self.is_over = False

    def run(self):
        try:
            client = Client(self.node.port)
            client.ask("AUTH", ADMIN)
            while not self.is_over:
                key = self.answers % KEPT_KEYS
                began = time.monotonic()
                if client.ask("GET", f"kept:{key}") != value_of(key):
                    raise ValueError(f"kept:{key} has another value")
                self.slowest = max(self.slowest, time.monotonic() - began)
                self.answers += 1
                self.memory = max(self.memory, self.node.usage()[0])
                time.sleep(0.005)
        except (OSError, ValueError) as error:
            self.problem = str(error)


def value_of(key):
    return b"value %d" % key


# Behind these a connection executes next to nothing: they stand last, where they stand at all.
ENDING = (b"quit", b"exit", b"reset", b"monitor", b"subscribe", b"psubscribe", b"ssubscribe", b"wait", b"auth", b"hello",
          b"shutdown")


class Nonsense:
    """What is sent: requests that make sense, and then changes to their bytes."""

    WORDS = [b"", b"0", b"-1", b"1", b"10", b"9223372036854775807", b"-9223372036854775808", b"1e308", b"nan", b"*",
             b"EX", b"NX", b"GET", b"MATCH", b"COUNT", b"WITHVALUES", b"\x00\xff\r\n", b"fuzz:" + b"k" * 70000]

    def __init__(self, seed, commands, forges=False):
        self.forges = forges
        self.random = random.Random(seed)
        self.commands = sorted(c for c in commands if c.lower() not in ENDING)

    def word(self):
        draw = self.random.random()
        if draw < 0.5:
            return b"fuzz:%d" % self.random.randrange(50)
        if draw < 0.5003:
            return self.WORDS[-1]
        return self.random.choice(self.WORDS[:-1]) if draw < 0.9 else self.random.randbytes(self.random.randrange(40))

    def requests(self, is_text):
        parts = []
        size = 0
        while size < STREAM_BYTES:
            words = [self.random.choice(self.commands), *(self.word() for _ in range(self.random.randrange(6)))]
            parts.append(b" ".join(w.replace(b"\n", b"") for w in words) + b"\n" if is_text else encode(*words))
            size += len(parts[-1])
        if self.random.random() < 0.3:
            parts.append(encode(self.random.choice(ENDING), self.word(), self.word()))
        return b"".join(parts)

    def mutated(self, data, most):
        data = bytearray(data)
        for _ in range(self.random.randrange(most + 1)):
            at = self.random.randrange(len(data)) if data else 0
            length = self.random.choice((1, 1, 2, 4, 64, 4096))
            kind = self.random.randrange(5)
            if kind == 0:
                data[at:at + 1] = self.random.randbytes(1)
            elif kind == 1:
                del data[at:at + length]
            elif kind == 2:
                data[at:at] = data[at:at + length]
            elif kind == 3:
                data[at:at + 4] = self.random.choice((b"\xff" * 4, b"\x00" * 4, b"\x7f\xff\xff\xff", b"$99999999\r\n"))
            else:
                del data[at + length:]
        return bytes(data)

    def stream(self, kind):
        if kind == "http":
            return b"".join(self.mutated(self.page(), 2) for _ in range(200))
        if kind == "tls":
            # A hello that asks for little, and then records that are none.
            hello = bytes.fromhex("16030100310100002d0303") + bytes(32) + bytes.fromhex("000004130113020100")
            return self.mutated(hello, 2) + self.mutated(b"\x17\x03\x03\x40\x00" + self.random.randbytes(16384), 3)
        greeting = b"" if self.random.random() < 0.1 else encode("AUTH", "fuzz", "fuzz")
        return greeting + self.mutated(self.requests(kind == "text"), 3)

    def page(self):
        path = self.random.choice((b"/", b"/metrics", b"/health/ready", b"/status.json",
                                   b"/" + b"a" * 9000, b"/%00%ff../..",
                                   b"/api/v1/keys?match=%ff*&count=2", b"/api/v1/keys/web%2F%ff?ttlMs=9",
                                   b"/api/v1/key?name=web%00&db=1", b"/api/v1/commands", b"/api/v1/session",
                                   b"/api/v1/overview", b"/api/v1/history?since=1"))
        method = self.random.choice((b"GET", b"POST", b"HEAD", b"PUT", b"DELETE", b"\xff"))
        host = self.random.choice((b"127.0.0.1", b"localhost", b"elsewhere.example"))
        body = self.random.choice((b"abc", b'{"user":"fuzz","password":"fuzz"}',
                                   b'{"watch":["web"],"commands":[["MULTI"],["GET",{"base64":"/w=="}],["EXEC"]]}'))
        login = b"Authorization: Basic ZnV6ejpmdXp6\r\n"  # fuzz:fuzz
        return (method + b" " + path + b" HTTP/1.1\r\nHost: " + host + b"\r\n" + login
                + b"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n" % len(body) + body)


def send(port, data, context=None):
    """Sends all, takes what comes, and ends when the server closes or says nothing more; how much went and came."""
    sent = received = 0
    until = time.monotonic() + STREAM_SECONDS
    try:
        with socket.create_connection(("127.0.0.1", port), timeout=STREAM_SECONDS) as plain, \
                (context.wrap_socket(plain) if context else plain) as end:
            end.setblocking(False)
            while time.monotonic() < until:
                readable, writable, _ = select.select([end], [end] if sent < len(data) else [], [], STREAM_PAUSE)
                try:
                    if readable:
                        chunk = end.recv(256 * 1024)
                        if not chunk:
                            break
                        received += len(chunk)
                    if writable:
                        sent += end.send(data[sent:sent + 64 * 1024])
                except (ssl.SSLWantReadError, ssl.SSLWantWriteError):
                    # It has a part of a record.
                    pass
                if not readable and not writable:
                    break
    except (ConnectionError, TimeoutError, ssl.SSLError):
        pass
    return sent, received


def attack(nonsense, port, kind, context, total, deadline, result):
    # Counting what is made up, not what the node takes, keeps the inputs independent of timing.
    made = sent = received = 0
    while made < total and time.monotonic() < deadline:
        data = nonsense.stream(kind)
        went, came = send(port, data, context)
        made += max(len(data), 1)
        sent += went
        received += came
    result.append((kind, sent, received))


def attack_peer_port(caller, total, deadline, result):
    sent = received = 0
    while sent < total and time.monotonic() < deadline:
        call = caller.call()
        received += caller.port.make(call)
        sent += sum(map(len, call))
    result.append(("peer", sent, received))


def check_inputs(report, arguments, port, sources):
    """Whether the calls reached Akka. Equal fingerprints mean equal inputs, apart from ports, uids and the clock."""
    detail = f"{port.associated} of {port.calls} calls"
    if arguments.secret:
        report.check("no call passed the handshake", port.calls > 0 and port.associated == 0, detail)
    else:
        report.check("calls passed the handshake", port.associated > 0, detail)
    states = repr([source.random.getstate() for source in sources])
    print(f"inputs {hashlib.sha256(states.encode()).hexdigest()[:16]}", flush=True)


class Rudeness(threading.Thread):
    """Connections that come and go, and others that stay and do not behave."""

    STAYING = 20

    def __init__(self, port, connections):
        super().__init__(daemon=True)
        self.port = port
        self.connections = connections
        self.came = 0
        self.is_over = False

    def run(self):
        slow = [self.connect() for _ in range(self.STAYING)]
        greedy = [self.connect() for _ in range(self.STAYING)]
        # They ask for more than fits on the way, and read none of it.
        for one in filter(None, greedy):
            one.setblocking(False)
            self.attempt(lambda one=one: one.send(encode("AUTH", "fuzz", "fuzz") + encode("COMMAND") * 40))
        request = encode("SET", "fuzz:slow", "x" * 10_000)
        while not self.is_over:
            # A byte now and then of a request that never ends.
            for one in filter(None, slow):
                at = self.came // 100 % len(request)
                self.attempt(lambda one=one, at=at: one.send(request[at:at + 1]))
            for _ in range(10 if self.came < self.connections else 0):
                self.come_and_go()
            time.sleep(0.01)
        for one in filter(None, slow + greedy):
            one.close()

    def connect(self):
        return self.attempt(lambda: socket.create_connection(("127.0.0.1", self.port), timeout=5))

    def come_and_go(self):
        one = self.connect()
        if not one:
            return
        self.came += 1
        if self.came % 3 == 0:
            self.attempt(lambda: one.send(b"PING\r\n"))
        if self.came % 2 == 0:
            # Reset instead of closed.
            one.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        one.close()

    @staticmethod
    def attempt(action):
        try:
            return action()
        except OSError:
            return None


class Report:
    def __init__(self):
        self.passed = self.failed = 0

    def check(self, name, is_true, detail):
        self.passed += bool(is_true)
        self.failed += not is_true
        print(f"{'ok   ' if is_true else 'FAIL '} {name}: {detail}", flush=True)


def prepare(first, second):
    admin = Client(first.port)
    commands = [c for c in admin.ask("COMMAND", "LIST") if b"|" not in c]
    for key in range(KEPT_KEYS):
        admin.ask("SET", f"kept:{key}", value_of(key))
    admin.ask("ACL", "SETUSER", "fuzz", *FUZZ_RULES.split())
    admin.ask("ACL", "SETUSER", "default", "resetpass", ">" + ADMIN)
    wait_until(lambda: is_known(second), "the users did not reach the second node")
    return commands


def is_known(node):
    client = Client(node.port)
    try:
        client.ask("AUTH", ADMIN)
        return client.ask("GET", f"kept:{KEPT_KEYS - 1}") == value_of(KEPT_KEYS - 1)
    except ValueError:
        return False
    finally:
        client.close()


def origin_of(node):
    """The incarnation under which the node numbers its mutations; those of an unknown one are ignored."""
    client = Client(node.port)
    client.ask("AUTH", ADMIN)

    def own():
        replicas = [dict(zip(fields[::2], fields[1::2])) for fields in client.ask("KVDATA", "REPLICAS")]
        return [int(replica[b"start"], 16) for replica in replicas if replica[b"name"] == node.name.encode()]

    with contextlib.closing(client):
        wait_until(own, f"{node.name} did not register")
        return own()[0]


def what_is_wrong(node):
    """The first key whose value is another than was written; a key may be gone with what was damaged."""
    client = Client(node.port)
    try:
        client.ask("AUTH", ADMIN)
        kept = client.ask("MGET", *(f"kept:{k}" for k in range(KEPT_KEYS)))
        return next((f"kept:{k} is {v}" for k, v in enumerate(kept) if v not in (None, value_of(k))), None)
    except ValueError as error:
        # Its users may be gone as well.
        return None if "NOAUTH" in str(error) or "WRONGPASS" in str(error) or "AUTH" in str(error) else str(error)
    finally:
        client.close()


def wait_until(condition, problem, seconds=60):
    until = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > until:
            raise RuntimeError(problem)
        time.sleep(0.1)


def contents(node):
    client = Client(node.port)
    client.ask("AUTH", ADMIN)
    kept = client.ask("MGET", *(f"kept:{k}" for k in range(KEPT_KEYS)))
    digest = client.ask("DEBUG", "DIGEST")
    info = client.ask("INFO", "stats").decode() + client.ask("INFO", "replication").decode()
    client.close()
    return kept, digest, dict(line.split(":", 1) for line in info.splitlines() if ":" in line)


def judge(report, nodes, watches, before, results, began):
    for watch in watches:
        watch.is_over = True
        watch.join(30)
    for kind in sorted(set(KINDS)):
        sent = sum(s for k, s, _ in results if k == kind)
        received = sum(r for k, _, r in results if k == kind)
        report.check(f"{kind} was sent", sent > 0, f"{sent / MEGABYTE:.1f} MB, {received / MEGABYTE:.1f} MB came back")
        if kind == "peer":
            report.check("a stranger gets little", received <= AMPLIFICATION * sent + MEGABYTE, f"{received} bytes")
    try:
        wait_until(lambda: contents(nodes[0])[1] == contents(nodes[1])[1], "")
        report.check("the nodes hold the same", True, contents(nodes[0])[1].decode())
    except RuntimeError:
        report.check("the nodes hold the same", False, "their digests differ")
    for node, watch, (memory, handles, threads) in zip(nodes, watches, before):
        name = node.name
        report.check(f"{name} lives", node.process.poll() is None, f"for {time.monotonic() - began:.0f} s")
        kept, _, info = contents(node)
        report.check(f"{name} has what was there", kept == [value_of(k) for k in range(KEPT_KEYS)], f"{len(kept)} keys")
        for counter in ("internal_errors", "diverged"):
            report.check(f"{name} has counted no {counter}", info[counter] == "0", info[counter])
        report.check(
            f"{name} served another client", watch.problem is None and watch.slowest < SLOWEST_ANSWER,
            watch.problem or f"{watch.answers} answers, the slowest in {watch.slowest * 1000:.0f} ms")
        now = node.usage()
        report.check(f"{name} memory", watch.memory < MEMORY_LIMIT, f"{watch.memory >> 20} MB, before {memory >> 20} MB")
        report.check(f"{name} handles", now[1] <= handles + HANDLE_LIMIT, f"{now[1]}, before {handles}")
        report.check(f"{name} threads", now[2] <= threads + THREAD_LIMIT, f"{now[2]}, before {threads}")


def forge(report, nodes, caller, arguments):
    """A member that lies can have the others leave, or forget what they hold. None of them may crash of it."""
    results = []
    attack_peer_port(caller, arguments.mb * MEGABYTE, time.monotonic() + arguments.seconds, results)
    report.check("frames were forged", results[0][1] > 0, f"{results[0][1] / MEGABYTE:.1f} MB")
    check_inputs(report, arguments, caller.port, [caller])
    for node in nodes:
        crash, code = node.crash(), node.process.poll()
        report.check(f"{node.name} has not crashed", not crash and not code, crash or f"exit {code}")


def run(arguments, work, report):
    print(f"seed {arguments.seed}, {arguments.mb} MB", flush=True)
    tcp = "akka.remote.dot-netty.tcp"
    subprocess.run([KV, "certs", "create", f"{work}/certs", "127.0.0.1"], check=True, stdout=subprocess.DEVNULL)
    pem, key, authority = (f"{work}/certs/{n}" for n in ("127.0.0.1.pem", "127.0.0.1.key", "ca.pem"))
    common = ["--set", "kv.gateway.tls.port=0", "--set", f"kv.gateway.tls.certificate-path={pem}",
              "--set", f"kv.gateway.tls.key-path={key}"]
    if arguments.tls:
        common += ["--set", f"{tcp}.enable-ssl=true", "--set", f"{tcp}.ssl.certificate.path={pem}",
                   "--set", f"{tcp}.ssl.certificate.key-path={key}",
                   "--set", f"{tcp}.ssl.trusted-certificates-path={authority}"]
    if arguments.secret:
        with open(f"{work}/secret", "w", encoding="ascii") as secret:
            secret.write(os.urandom(32).hex())
        common += ["--set", f"kv.cluster.secret-file={work}/secret"]
    identity = (pem, key) if arguments.tls else None
    contexts = {"https": peers.tls_context(ssl.PROTOCOL_TLS_CLIENT)}
    # Reserves the address that the stranger gives as its own, since nodes dial it. It does not listen.
    own = socket.socket()
    own.bind(("127.0.0.1", 0))
    stranger = pdus.Identity(own.getsockname()[1], 1)
    nodes = []
    try:
        nodes.append(Node("first", work, "--remoting-port", "0", *common))
        nodes.append(Node("second", work, "--remoting-port", "0", "--seed", f"127.0.0.1:{nodes[0].peer_port}", *common))
        commands = prepare(*nodes)
        ports = [peers.Port(node.peer_port, identity) for node in nodes]
        members = [pdus.Identity(p.port, 1 if arguments.secret else p.uid(stranger)) for p in ports]
        sources = [Nonsense(arguments.seed * len(KINDS) + i, commands, arguments.forge) for i in range(len(KINDS))]
        cluster = pdus.Cluster(members, origin_of(nodes[1]), int(time.time() * 1000) << CLOCK_COUNTER_BITS)
        caller = peers.Caller(sources[KINDS.index("peer")], ports[0], stranger.port, cluster)
        if arguments.forge:
            forge(report, nodes, caller, arguments)
            return
        before = [n.usage() for n in nodes]
        watches = [Watch(n) for n in nodes]
        for watch in watches:
            watch.start()
        began = time.monotonic()
        results = []
        share = (arguments.mb * MEGABYTE // len(KINDS), began + arguments.seconds, results)
        attackers = [
            threading.Thread(target=attack_peer_port, args=(caller, *share)) if kind == "peer" else
            threading.Thread(target=attack, args=(source, nodes[0].ports[kind], kind, contexts.get(kind), *share))
            for source, kind in zip(sources, KINDS)]
        half_open = peers.open_half(nodes[0].peer_port, ports[0].hello(peers.CONTROL, stranger))
        rude = Rudeness(nodes[0].port, min(max(500 * arguments.mb, 1000), 10_000))
        rude.start()
        # What they ask for first keeps the node busy for a moment, in which others would give up.
        wait_until(lambda: rude.came >= 1000, "connections are not taken")
        for attacker in attackers:
            attacker.start()
        for attacker in attackers:
            attacker.join()
        wait_until(lambda: rude.came >= rude.connections, "connections are no longer taken", seconds=180)
        rude.is_over = True
        rude.join(60)
        report.check("connections came and went", not rude.is_alive(), f"{rude.came}, and {2 * rude.STAYING} stayed")
        report.check("half-open peers are closed", all(map(peers.is_closed_by_node, half_open)), len(half_open))
        check_inputs(report, arguments, ports[0], sources)
        judge(report, nodes, watches, before, results, began)
        # The files that are damaged below are a snapshot and what was logged behind it.
        admin = Client(nodes[0].port)
        admin.ask("AUTH", ADMIN)
        admin.ask("SAVE")
        for key in range(0, KEPT_KEYS, 5):
            admin.ask("SET", f"kept:{key}", value_of(key))
        admin.close()
        for node in reversed(nodes):
            code = node.stop()
            report.check(f"{node.name} stops in order", code == 0, f"exit {code}")
        nonsense = Nonsense(arguments.seed, commands)
        files.check_configurations(report, nonsense, HOST, os.path.join(ROOT, "hocon"), work, arguments.files)
        files.check_damaged(
            report, nonsense, lambda data: Node("first", work, "--remoting-port", "0", data=data), what_is_wrong,
            f"{work}/data", work, arguments.files // 2)
    except (OSError, RuntimeError, ValueError) as error:
        report.check("the run came to its end", False, f"{error}; exit codes {[n.process.poll() for n in nodes]}")
    finally:
        own.close()
        for node in nodes:
            if node.process.poll() is None:
                node.process.kill()
            if report.failed:
                print(node.crash() or node.text()[-4000:])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--mb", type=int, default=20)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--seconds", type=int, default=600)
    parser.add_argument("--files", type=int, default=20)
    parser.add_argument("--tls", action="store_true")
    parser.add_argument("--secret", action="store_true")
    parser.add_argument("--forge", action="store_true")
    arguments = parser.parse_args()
    report = Report()
    work = tempfile.mkdtemp(prefix="kvstore-fuzz-")
    try:
        run(arguments, work, report)
    finally:
        shutil.rmtree(work, ignore_errors=True)
    print(f"{report.passed} passed, {report.failed} failed")
    return 1 if report.failed or not report.passed else 0


if __name__ == "__main__":
    sys.exit(main())
