"""Clients, and the checks of what they saw. None of them repeats a command."""

import collections
import itertools
import random
import threading
import time
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from .connection import Connection, ErrorReply
from .node import Node
from .verdicts import Verdict
from .waiting import PATIENCE_SECONDS, holds_within

# Leaves the nodes most of a small machine, and still nearly always has a command in flight.
THINK_SECONDS = 0.002
LEASE_MS = 1000
HOLD_SECONDS = 0.005
ACCOUNTS = [f"account:{number}" for number in range(200)]
NOT_APPLIED = ("NOQUORUM", "NOLEADER", "LOADING", "READONLY")


class Call(NamedTuple):
    start: float
    end: float
    error: str | None


class Client(threading.Thread):
    """Calls `step` again and again on one node, and connects again after an error."""

    def __init__(self, node: int | str, connect: Callable[[], Connection]) -> None:
        super().__init__(daemon=True)
        self.node, self.connect = node, connect
        self.calls: list[Call] = []
        self.results: list[Any] = []
        self.unknown = 0
        self.served_at = time.monotonic()
        self.is_over = False
        self.think_seconds = THINK_SECONDS
        self.level: str | None = None

    def step(self, connection: Connection) -> Any:
        raise NotImplementedError

    @staticmethod
    def check(clients: list["Client"], connection: Connection) -> Verdict:
        """Compares the results of all clients of this kind with the final data."""
        raise NotImplementedError

    def run(self) -> None:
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

    def call(self, connection: Connection) -> bool:
        start, error = time.monotonic(), None
        try:
            self.results.append(self.step(connection))
            self.served_at = time.monotonic()
        except (ErrorReply, OSError) as failure:
            error = str(failure)
            self.unknown += not any(code in error for code in NOT_APPLIED)
        self.calls.append(Call(start, time.monotonic(), error))
        return error is None


class Counter(Client):
    def step(self, connection: Connection) -> Any:
        return connection.ask("INCR counter")

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        values = [value for client in clients for value in client.results]
        final, unknown = int(connection.ask("GET counter")), sum(client.unknown for client in clients)
        repeated = len(values) - len(set(values))
        text = f"the counter is {final} after {len(values)} acknowledged increments and {unknown} of unknown outcome"
        holds = repeated == 0 and max(values) <= final <= len(values) + unknown
        return holds, f"{text}; {repeated} values were returned twice"


class Transactor(Client):
    """Counts in a shared key and in its own, which tells afterwards whether an unanswered transaction has run."""

    def step(self, connection: Connection) -> Any:
        return connection.ask("MULTI", "INCR total", f"INCR own:{self.node}", "EXEC")[1], self.unknown

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        wrong = owned = 0
        for client in clients:
            final = int(connection.ask(f"GET own:{client.node}"))
            steps = [(0, 0), *client.results, (final + 1, client.unknown)]
            wrong += sum(not 1 <= b[0] - a[0] <= 1 + b[1] - a[1] for a, b in itertools.pairwise(steps))
            owned += final
        total = int(connection.ask("GET total"))
        text = f"{total} transactions in the shared key, {owned} in the clients' own; {wrong} lost or repeated"
        return wrong == 0 and total == owned, text


class Transferrer(Client):
    """Moves 1 between two accounts, and records that in a ledger in the same transaction."""

    def step(self, connection: Connection) -> str:
        payer, payee = random.sample(ACCOUNTS, 2)
        entry = f"{self.node}-{len(self.calls)},{payer},{payee}"
        connection.ask("MULTI", f"DECR {payer}", f"INCR {payee}", f"RPUSH ledger {entry}", "EXEC")
        return entry

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        ledger, expected = connection.ask("LRANGE ledger 0 -1"), collections.Counter()
        for _, payer, payee in (entry.split(",") for entry in ledger):
            expected.update({payer: -1, payee: 1})
        balances = zip(ACCOUNTS, connection.ask(["MGET", *ACCOUNTS]), strict=True)
        torn = sum(int(balance or 0) != expected[account] for account, balance in balances)
        acknowledged = {entry for client in clients for entry in client.results}
        lost, repeated = len(acknowledged - set(ledger)), len(ledger) - len(set(ledger))
        text = f"{len(acknowledged)} transfers acknowledged, {lost} lost, {repeated} run twice"
        return lost == repeated == torn == 0, f"{text}, {torn} accounts differ from the ledger"


class Locker(Client):
    """Holds the lock from the reply until it releases it, or until the lease that it asked for may have ended."""

    RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end"

    def __init__(self, node: int | str, connect: Callable[[], Connection]) -> None:
        super().__init__(node, connect)
        self.grants: list[tuple[float, float, Any]] = []

    def acquire(self, connection: Connection) -> Any:
        token = f"{self.node}-{len(self.calls)}"
        return connection.ask(f"SET mutex {token} NX PX {LEASE_MS}") and token

    def release(self, connection: Connection, token: Any) -> None:
        connection.ask(["EVAL", self.RELEASE, "1", "mutex", token])

    def step(self, connection: Connection) -> Any:
        asked = time.monotonic()
        token = self.acquire(connection)
        if token is not None:
            granted = time.monotonic()
            time.sleep(HOLD_SECONDS)
            if granted < asked + LEASE_MS / 1000:
                self.grants.append((granted, min(time.monotonic(), asked + LEASE_MS / 1000), token))
            self.release(connection, token)

    @staticmethod
    def check(clients: list[Client], _: Connection) -> Verdict:
        held = sorted(grant for client in clients for grant in client.grants)
        overlaps = sum(b[0] < a[1] for a, b in itertools.pairwise(held))
        return bool(held) and overlaps == 0, f"{len(held)} lock grants, {overlaps} overlapping"


class FencedLocker(Locker):
    def acquire(self, connection: Connection) -> Any:
        return connection.ask(f"LOCK lock {LEASE_MS}")

    def release(self, connection: Connection, token: Any) -> None:
        connection.ask(f"UNLOCK lock {token}")

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        passed, text = Locker.check(clients, connection)
        tokens = [grant[2] for grant in sorted(grant for client in clients for grant in client.grants)]
        falls = sum(b <= a for a, b in itertools.pairwise(tokens))
        return passed and falls == 0, f"LOCK: {text}, {falls} with a token that did not grow"


class Producer(Client):
    def step(self, connection: Connection) -> Any:
        job = f"{self.node}-{len(self.calls)}"
        connection.ask(f"RPUSH jobs {job}")
        return job

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        stored = connection.ask("MULTI", "LRANGE taken 0 -1", "LRANGE jobs 0 -1", "EXEC")
        jobs = [job for part in stored for job in part]
        acknowledged = {job for client in clients for job in client.results}
        lost, repeated = len(acknowledged - set(jobs)), len(jobs) - len(set(jobs))
        return lost == repeated == 0, f"{len(acknowledged)} jobs acknowledged, {lost} lost, {repeated} stored twice"


class Consumer(Client):
    def step(self, connection: Connection) -> Any:
        return connection.ask("BLMOVE jobs taken LEFT RIGHT 2")

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        delivered = [job for client in clients for job in client.results if job is not None]
        taken, unknown = set(connection.ask("LRANGE taken 0 -1")), sum(client.unknown for client in clients)
        repeated, unseen = len(delivered) - len(set(delivered)), len(taken - set(delivered))
        text = f"{len(delivered)} jobs delivered, {repeated} twice; {unseen} taken without a reply"
        holds = repeated == 0 and unseen <= unknown and taken.issuperset(delivered)
        return holds, f"{text}, by {unknown} calls of unknown outcome"


class Writer(Client):
    """At the default levels, sets a new key, and deletes every second one again."""

    def step(self, connection: Connection) -> tuple[str, bool]:
        key, is_kept = f"key:{self.node}:{len(self.calls)}", len(self.calls) % 2 == 0
        connection.ask(f"SET {key} 1", *([] if is_kept else [f"DEL {key}"]))
        return key, is_kept

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        stored = set(connection.ask("KEYS key:*"))
        results = [result for client in clients for result in client.results]
        lost = [key for key, is_kept in results if is_kept and key not in stored]
        back = [key for key, is_kept in results if not is_kept and key in stored]
        text = f"{len(results)} keys written, {len(lost)} lost, {len(back)} resurrected"
        return not lost and not back, " ".join([text, *lost[:3], *back[:3]])


class LeaderCounter(Client):
    """At the default levels a failover may lose increments, but none may count twice."""

    def step(self, connection: Connection) -> Any:
        return connection.ask("INCR visits")

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        final, sent = int(connection.ask("GET visits")), sum(len(client.results) + client.unknown for client in clients)
        return final <= sent, f"the counter at level leader is {final} after at most {sent} increments"


LINEARIZABLE_CLIENTS: list[type[Client]] = [Counter, Transactor, FencedLocker, Producer]
DEFAULT_CLIENTS: list[type[Client]] = [Writer, LeaderCounter]


def progress(clients: Iterable[Client], steps: int, seconds: float = PATIENCE_SECONDS) -> bool:
    """Whether each client makes this many more steps in time."""
    goals = [(client, len(client.results) + steps) for client in clients]
    return holds_within(seconds, lambda: all(len(client.results) >= goal for client, goal in goals))


def stop_clients(clients: list[Client]) -> None:
    for client in clients:
        client.is_over = True
    for client in clients:
        client.join()


def check_clients(clients: list[Client], node: Node) -> list[Verdict]:
    """Compares what each kind of client saw with the data of a node."""
    with node.connect() as connection:
        kinds = dict.fromkeys(map(type, clients))
        return [kind.check([one for one in clients if type(one) is kind], connection) for kind in kinds]
