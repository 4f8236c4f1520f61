"""The clients. Each is the only writer of its keys, so it knows what they may contain.

A write is acknowledged, refused, or of unknown outcome. The last kind may take effect once, at any later time.
"""

import collections
import itertools
import random
import threading
import time

from harness.connection import ErrorReply, fields
from harness.verdicts import Failure, require
from harness.workloads import NOT_APPLIED

REFUSALS = (*NOT_APPLIED, "CLUSTERDOWN", "TRYAGAIN", "UNAVAILABLE", "MISCONF", "EXECABORT")
# A client then audits its keys through another node.
STEPS_PER_CONNECTION = 50


def code_of(error):
    return str(error).split()[0] if isinstance(error, ErrorReply) else "disconnected"


def begin(connection, *commands):
    # In one pipeline, the commands could run singly after a refused MULTI.
    connection.ask("MULTI")
    connection.ask(*commands)


def transact(connection, *commands):
    begin(connection, *commands)
    return connection.ask("EXEC")


class Client(threading.Thread):
    """Calls `audit`, and then `step` a number of times, on one node after the other."""

    # While it is set, no client waits between its steps.
    hurry = threading.Event()

    def __init__(self, name, cluster, seed, think_seconds):
        super().__init__(name=name, daemon=True)
        self.cluster = cluster
        self.random = random.Random(f"{seed} {name}")
        self.think_seconds = think_seconds
        self.numbers = itertools.count()
        self.errors = collections.Counter()
        self.acknowledged = self.unknown = 0
        self.audited_at = self.stepped_at = self.audit_after = 0
        self.failure = None
        self.is_over = False

    def run(self):
        while not self.is_over and not self.failure:
            node = self.random.choice(self.cluster.running())
            try:
                with node.connect() as connection:
                    self.visit(connection)
            except (ErrorReply, OSError) as error:
                self.errors[code_of(error)] += 1
                if code_of(error) not in (*REFUSALS, "TIMEOUT", "disconnected"):
                    self.failure = f"{self.name} through {node.name}: {error}"
                time.sleep(self.think_seconds)
            except Failure as failure:
                self.failure = f"{self.name} through {node.name}: {failure}"

    def visit(self, connection):
        began = time.monotonic()
        self.audit(connection)
        self.audited_at = began
        for _ in range(STEPS_PER_CONNECTION):
            if self.is_over or self.audit_after > began:
                return
            self.step(connection)
            self.stepped_at = time.monotonic()
            self.hurry.wait(self.random.uniform(0, 2 * self.think_seconds))

    def write(self, connection, command, if_unknown):
        try:
            reply = connection.ask(command)
        except (ErrorReply, OSError) as error:
            if code_of(error) not in REFUSALS:
                self.unknown += 1
                if_unknown()
            raise
        self.acknowledged += 1
        return reply


Transfer = collections.namedtuple("Transfer", "payer payee amount acknowledged_at")


class Bank(Client):
    """Each transfer also counts in its series, which ends at one of unknown outcome. The counts give each balance."""

    ACCOUNTS = 10
    OPENING_BALANCE = 1000

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.accounts = [f"{{{self.name}}}:account:{i}" for i in range(self.ACCOUNTS)]
        self.counts = f"{{{self.name}}}:transfers"
        self.series = [[]]
        # Held during a transfer, which a backup can contain before it is in `series`.
        self.lock = threading.Lock()

    def open(self, connection):
        connection.ask("MSETNX " + " ".join(f"{account} {self.OPENING_BALANCE}" for account in self.accounts))

    def step(self, connection):
        (payer, payee), amount = self.random.sample(self.accounts, 2), self.random.randint(1, 100)
        series = self.series[-1]

        def end_series():
            series.append(Transfer(payer, payee, amount, float("inf")))
            self.series.append([])

        begin(
            connection,
            f"DECRBY {payer} {amount}",
            f"HINCRBY {self.counts} {len(self.series) - 1} 1",
            f"INCRBY {payee} {amount}",
        )
        with self.lock:
            reply = self.write(connection, "EXEC", end_series)
            series.append(Transfer(payer, payee, amount, time.monotonic()))
        require(reply and reply[1] == len(series), f"transfer {len(series)} of its series got the reply {reply}")

    def audit(self, connection, as_of=None):
        """Requires whole transfers, among them all that were acknowledged until `as_of`, or until now."""
        as_of = as_of or time.monotonic()
        balances, counts = transact(connection, ["MGET", *self.accounts], f"HGETALL {self.counts}")
        require(None not in balances, f"accounts are missing: {balances}")
        balances, counts = [int(balance) for balance in balances], fields(counts)
        require(sum(balances) == self.ACCOUNTS * self.OPENING_BALANCE, f"the total is {sum(balances)}")
        expected = dict.fromkeys(self.accounts, self.OPENING_BALANCE)
        with self.lock:
            for number, series in enumerate(self.series):
                count, least = int(counts.get(str(number), 0)), sum(one.acknowledged_at <= as_of for one in series)
                require(
                    least <= count <= len(series),
                    f"series {number} has {count} transfers, not {least} to {len(series)}",
                )
                for transfer in series[:count]:
                    expected[transfer.payer] -= transfer.amount
                    expected[transfer.payee] += transfer.amount
        require(balances == list(expected.values()), f"the balances are {balances}, not {list(expected.values())}")


class Queue(Client):
    """Pushes a job, moves the oldest to a second list, and removes it from there."""

    # Jobs wait long enough to live through a fault.
    DEPTH = 50

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self.waiting, self.taken = f"{{{self.name}}}:waiting", f"{{{self.name}}}:taken"
        self.stored, self.doubtful, self.delivered = set(), set(), set()
        self.unanswered_moves = self.length = 0

    def step(self, connection):
        if self.delivered:
            self.finish(connection, min(self.delivered))
        elif self.length > self.DEPTH:
            self.take(connection)
        else:
            job = str(next(self.numbers))
            self.length = self.write(connection, f"RPUSH {self.waiting} {job}", lambda: self.doubtful.add(job))
            self.stored.add(job)

    def take(self, connection):
        def count():
            self.unanswered_moves += 1

        job = self.write(connection, f"LMOVE {self.waiting} {self.taken} LEFT RIGHT", count)
        require(job in self.stored | self.doubtful, f"job {job} was delivered, but is finished or was refused")
        self.delivered.add(job)
        self.length -= 1

    def finish(self, connection, job):
        removed = self.write(connection, f"LREM {self.taken} 0 {job}", lambda: self.doubtful.add(job))
        require(removed == 1 or removed == 0 and job in self.doubtful, f"job {job} was stored {removed} times")
        for jobs in (self.stored, self.doubtful, self.delivered):
            jobs.discard(job)

    def audit(self, connection):
        waiting, taken = transact(connection, f"LRANGE {self.waiting} 0 -1", f"LRANGE {self.taken} 0 -1")
        found = {*waiting, *taken}
        require(len(found) == len(waiting) + len(taken), f"a job is stored twice: {waiting}, {taken}")
        lost, extra = self.stored - self.doubtful - found, found - self.stored - self.doubtful
        require(not lost, f"jobs are lost: {sorted(lost)}")
        require(not extra, f"finished or refused jobs are stored: {sorted(extra)}")
        require(self.delivered.isdisjoint(waiting), f"delivered jobs wait again: {self.delivered}")
        order = [int(job) for job in waiting if job not in self.doubtful]
        require(order == sorted(order), f"the jobs are out of order: {order}")
        self.unanswered_moves -= len(set(taken) - self.delivered)
        require(self.unanswered_moves >= 0, f"jobs were taken by no call: {taken}")
        self.delivered.update(taken)
        self.length = len(waiting)


class Sessions(Client):
    """Writes each key once, in any slot. Half of them expire soon, and the others are deleted later."""

    SHORT_SECONDS = (2, 30)
    LONG_SECONDS = 86400
    LOGGED_IN = 100
    # Ended sessions are audited for some minutes, which is longer than a node stays away.
    REMEMBERED = 600
    # The nodes' clocks are not the monotonic one.
    SLACK_SECONDS = 1

    def __init__(self, *arguments):
        super().__init__(*arguments)
        # For each key, until when it must exist and from when it must not.
        self.bounds = {}
        self.logged_in, self.ending = collections.deque(), collections.deque()
        self.wall_origin = time.time() - time.monotonic()

    def stepped_seconds(self):
        """The steps of this machine's wall clock, as after a suspension. They shift an expiry by at most as much."""
        return abs(time.time() - time.monotonic() - self.wall_origin)

    @staticmethod
    def value_of(key):
        return key * 8

    def step(self, connection):
        if len(self.logged_in) > self.LOGGED_IN:
            self.log_out(connection)
        elif self.random.random() < 0.5:
            self.logged_in.append(self.log_in(connection, self.LONG_SECONDS))
        else:
            self.ending.append(self.log_in(connection, self.random.randint(*self.SHORT_SECONDS)))
        if len(self.ending) > self.REMEMBERED:
            del self.bounds[self.ending.popleft()]

    def log_in(self, connection, seconds):
        key, sent = f"{self.name}:{next(self.numbers)}", time.monotonic()
        self.write(connection, f"SET {key} {self.value_of(key)} EX {seconds}", lambda: None)
        self.bounds[key] = (sent + seconds - self.SLACK_SECONDS, time.monotonic() + seconds + self.SLACK_SECONDS)
        return key

    def log_out(self, connection):
        key = self.logged_in[0]
        removed = self.write(connection, f"DEL {key}", lambda: self.bounds.update({key: (0, float("inf"))}))
        require(removed or self.bounds[key][0] < time.monotonic(), f"{key} is lost")
        self.bounds[key] = (0, 0)
        self.ending.append(self.logged_in.popleft())

    def audit(self, connection):
        sent = time.monotonic()
        values = connection.ask(["MGET", *self.bounds]) if self.bounds else []
        for (key, (exists_until, gone_from)), value in zip(self.bounds.items(), values, strict=True):
            if value is None:
                require(exists_until < time.monotonic() + self.stepped_seconds(), f"{key} is lost")
            else:
                require(gone_from, f"{key} exists after its deletion")
                require(sent < gone_from + self.stepped_seconds(), f"{key} exists after its expiry")
                require(value == self.value_of(key), f"{key} has the value {value}")


class Archive:
    """Keys all over the slots that are written only at the start, and so outlive the nodes that took them."""

    KEYS = [f"archive:{i}" for i in range(2000)]

    @classmethod
    def open(cls, connection):
        connection.ask(["MSET", *(word for key in cls.KEYS for word in (key, key))])

    @classmethod
    def lost(cls, connection):
        values = connection.ask(["MGET", *cls.KEYS])
        return [key for key, value in zip(cls.KEYS, values, strict=True) if value != key]
