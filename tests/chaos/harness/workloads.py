"""The clients of ./failover, and the checks of what they saw. None of them repeats a command."""

import collections
import socket
import threading
import time

# Longer than any fault, so that a connection ends only if its node ends it.
REPLY_SECONDS = 60
# Leaves the nodes most of a small machine, and still nearly always has a command in flight.
THINK_SECONDS = 0.002
LEASE_MS = 1000
HOLD_SECONDS = 0.005
NOT_APPLIED = ("NOQUORUM", "NOLEADER", "LOADING")

Call = collections.namedtuple("Call", "start end error")


class ErrorReply(Exception):
    pass


class Connection:
    def __init__(self, address, port=6100):
        self.socket = socket.create_connection((address, port), timeout=REPLY_SECONDS)
        self.replies = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.replies.close()
        self.socket.close()

    def ask(self, *commands):
        """Sends commands together, each a line or a list of words, and returns the last reply."""
        self.socket.sendall("".join(f"{command}\r\n" for command in map(self.encode, commands)).encode())
        return [self.read() for _ in commands][-1]

    @staticmethod
    def encode(command):
        words = command.split() if isinstance(command, str) else command
        return "\r\n".join([f"*{len(words)}", *(f"${len(word)}\r\n{word}" for word in words)])

    def read(self):
        line = self.replies.readline().decode()
        if not line.endswith("\r\n"):
            raise ConnectionError("the connection was closed")
        kind, text = line[0], line[1:-2]
        if kind == "-":
            raise ErrorReply(text)
        if kind == "+":
            return text
        if kind == ":":
            return int(text)
        if text == "-1":
            return None
        if kind == "*":
            return [self.read() for _ in range(int(text))]
        data = self.replies.read(int(text) + 2)
        if len(data) < int(text) + 2:
            raise ConnectionError("the connection was closed")
        return data[:-2].decode()


class Client(threading.Thread):
    """Calls `step` again and again on one node, and connects again after an error."""

    def __init__(self, network, node):
        super().__init__(daemon=True)
        self.network = network
        self.node = node
        self.calls = []
        self.results = []
        self.unknown = 0
        self.is_over = False
        self.think_seconds = THINK_SECONDS
        self.level = None

    def connect(self):
        return Connection(self.network.address(self.node))

    def run(self):
        if self.network:
            self.network.enter(0)
        while not self.is_over:
            try:
                with self.connect() as connection:
                    if self.level:
                        connection.ask(f"CONSISTENCY {self.level}")
                    while not self.is_over and self.call(connection):
                        time.sleep(self.think_seconds)
            except (ErrorReply, OSError) as error:
                self.calls.append(Call(time.monotonic(), time.monotonic(), str(error)))
            time.sleep(0.1)

    def call(self, connection):
        start, error = time.monotonic(), None
        try:
            self.results.append(self.step(connection))
        except (ErrorReply, OSError) as failure:
            error = str(failure)
            self.unknown += not any(code in error for code in NOT_APPLIED)
        self.calls.append(Call(start, time.monotonic(), error))
        return error is None


class Counter(Client):
    def step(self, connection):
        return connection.ask("INCR counter")

    @staticmethod
    def check(clients, connection):
        values = [value for client in clients for value in client.results]
        final, unknown = int(connection.ask("GET counter")), sum(client.unknown for client in clients)
        repeated = len(values) - len(set(values))
        return (repeated == 0 and max(values) <= final <= len(values) + unknown,
                f"the counter is {final} after {len(values)} acknowledged increments and {unknown} of unknown outcome; "
                f"{repeated} values were returned twice")


class Transactor(Client):
    """Counts in a shared key and in its own, which tells afterwards whether an unanswered transaction has run."""

    def step(self, connection):
        return connection.ask("MULTI", "INCR total", f"INCR own:{self.node}", "EXEC")[1], self.unknown

    @staticmethod
    def check(clients, connection):
        wrong = owned = 0
        for client in clients:
            final = int(connection.ask(f"GET own:{client.node}"))
            steps = [(0, 0), *client.results, (final + 1, client.unknown)]
            wrong += sum(not 1 <= b[0] - a[0] <= 1 + b[1] - a[1] for a, b in zip(steps, steps[1:]))
            owned += final
        total = int(connection.ask("GET total"))
        return (wrong == 0 and total == owned,
                f"{total} transactions in the shared key, {owned} in the clients' own; {wrong} lost or repeated")


class Locker(Client):
    """Holds the lock from the reply until it releases it, or until the lease that it asked for may have ended."""

    RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end"

    def __init__(self, network, node):
        super().__init__(network, node)
        self.grants = []

    def acquire(self, connection):
        token = f"{self.node}-{len(self.calls)}"
        return connection.ask(f"SET mutex {token} NX PX {LEASE_MS}") and token

    def release(self, connection, token):
        connection.ask(["EVAL", self.RELEASE, "1", "mutex", token])

    def step(self, connection):
        asked = time.monotonic()
        token = self.acquire(connection)
        if token is not None:
            granted = time.monotonic()
            time.sleep(HOLD_SECONDS)
            if granted < asked + LEASE_MS / 1000:
                self.grants.append((granted, min(time.monotonic(), asked + LEASE_MS / 1000), token))
            self.release(connection, token)

    @staticmethod
    def check(clients, _):
        held = sorted(grant for client in clients for grant in client.grants)
        overlaps = sum(b[0] < a[1] for a, b in zip(held, held[1:]))
        return bool(held) and overlaps == 0, f"{len(held)} lock grants, {overlaps} overlapping"


class FencedLocker(Locker):
    def acquire(self, connection):
        return connection.ask(f"LOCK lock {LEASE_MS}")

    def release(self, connection, token):
        connection.ask(f"UNLOCK lock {token}")

    @staticmethod
    def check(clients, connection):
        passed, text = Locker.check(clients, connection)
        tokens = [grant[2] for grant in sorted(grant for client in clients for grant in client.grants)]
        falls = sum(b <= a for a, b in zip(tokens, tokens[1:]))
        return passed and falls == 0, f"LOCK: {text}, {falls} with a token that did not grow"


class Producer(Client):
    def step(self, connection):
        job = f"{self.node}-{len(self.calls)}"
        connection.ask(f"RPUSH jobs {job}")
        return job

    @staticmethod
    def check(clients, connection):
        stored = connection.ask("MULTI", "LRANGE taken 0 -1", "LRANGE jobs 0 -1", "EXEC")
        jobs = [job for part in stored for job in part]
        acknowledged = {job for client in clients for job in client.results}
        lost, repeated = len(acknowledged - set(jobs)), len(jobs) - len(set(jobs))
        return lost == repeated == 0, f"{len(acknowledged)} jobs acknowledged, {lost} lost, {repeated} stored twice"


class Consumer(Client):
    def step(self, connection):
        return connection.ask("BLMOVE jobs taken LEFT RIGHT 2")

    @staticmethod
    def check(clients, connection):
        delivered = [job for client in clients for job in client.results if job is not None]
        taken, unknown = set(connection.ask("LRANGE taken 0 -1")), sum(client.unknown for client in clients)
        repeated, unseen = len(delivered) - len(set(delivered)), len(taken - set(delivered))
        return (repeated == 0 and unseen <= unknown and taken.issuperset(delivered),
                f"{len(delivered)} jobs delivered, {repeated} twice; {unseen} taken without a reply, "
                f"by {unknown} calls of unknown outcome")


def workloads_at(level):
    return [Counter, Transactor, Locker, *([] if level in ("one", "leader") else [FencedLocker]), Producer, Consumer]
