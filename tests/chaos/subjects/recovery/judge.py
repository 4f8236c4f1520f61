"""The keys, the clients that write them during a recovery, and the one judge of all procedures."""

import contextlib
import dataclasses
import random
import threading
from collections.abc import Callable, Iterator
from typing import Any

from harness.connection import Command, Connection, ErrorReply, encode
from harness.node import Node
from harness.verdicts import Verdict
from harness.waiting import PATIENCE_SECONDS

PIPELINE = 500
LARGE = 100
OLD_COUNT = 1_000_000
WRITE_SECONDS = 0.002


@dataclasses.dataclass(frozen=True)
class Key:
    """A client writes it at most once in a trial, so that no later write hides a lost one."""

    kind: str
    name: str
    members: int = 1

    def fill(self) -> Iterator[Command]:
        if self.kind in ("string", "counter"):
            yield ["SET", self.name, OLD_COUNT]
        for first in range(0, self.members if self.kind not in ("string", "counter") else 0, 10_000):
            yield self.add(*range(first, min(first + 10_000, self.members)))

    def add(self, *members: object) -> Command:
        match self.kind:
            case "string":
                return ["SET", self.name, *members]
            case "counter":
                return ["INCR", self.name]
            case "hash" | "zset":
                pairs = ((member, 1) if self.kind == "hash" else (1, member) for member in members)
                return ["HSET" if self.kind == "hash" else "ZADD", self.name, *(word for two in pairs for word in two)]
        return [{"list": "RPUSH", "set": "SADD", "filter": "BF.MADD"}[self.kind], self.name, *members]

    def reads(self) -> list[str]:
        size, has = {
            "list": ("LLEN K", "LPOS K mine"),
            "set": ("SCARD K", "SISMEMBER K mine"),
            "hash": ("HLEN K", "HEXISTS K mine"),
            "zset": ("ZCARD K", "ZSCORE K mine"),
            "filter": ("BF.EXISTS K 0", "BF.EXISTS K mine"),
        }.get(self.kind, ("GET K", "GET K"))
        return [command.replace(" K", f" {self.name}") for command in (size, has, "PEXPIRETIME K")]

    def state(self, size: Any, has: Any) -> tuple[int, bool]:
        """How many of the old members it has, and whether it has the client's write."""
        if self.kind == "string":
            return int(size == str(OLD_COUNT)), size == "mine"
        if self.kind == "counter":
            return int(size or 0) // OLD_COUNT, int(size or 0) % OLD_COUNT > 0
        is_written = has is not None if self.kind == "list" else bool(has)
        return size - (is_written and self.kind != "filter"), is_written


def keys_of(strings: int, members: int) -> list[Key]:
    keys = [Key("string", f"s:{n}") for n in range(strings)]
    for kind, size in ("counter", 1), ("filter", 1), ("hash", 5), ("list", 5):
        keys += [Key(kind, f"{kind}:{n}", size) for n in range(strings // 20)]
    for kind, size in ("list", members), ("set", members // 3), ("hash", members // 3), ("zset", members // 3):
        keys += [Key(kind, f"large-{kind}:{n}", size) for n in range(2)]
    return keys


def ask_all(connection: Connection, commands: list[Command]) -> list[Any]:
    replies = []
    for first in range(0, len(commands), PIPELINE):
        connection.socket.sendall(b"".join(map(encode, commands[first : first + PIPELINE])))
        replies += [connection.read() for _ in commands[first : first + PIPELINE]]
    return replies


class Judge:
    """No acknowledged write is gone unless the operator chose that, no key is partial, and exit 0 means done."""

    def __init__(self, keys: list[Key], nodes: Callable[[], list[Node]], rng: random.Random) -> None:
        self.keys, self.nodes, self.rng = keys, nodes, rng
        self.sent: set[Key] = set()
        self.acknowledged: set[Key] = set()
        self.lock = threading.Lock()

    def forgive(self) -> None:
        """The operator has chosen to overwrite all writes so far."""
        self.acknowledged.clear()

    @contextlib.contextmanager
    def writing(self) -> Iterator[None]:
        """A client writes random keys through changing nodes, except while `lock` is held."""
        over = threading.Event()
        unsent = [key for key in self.keys if key not in self.sent]
        unwritten = [key for key in unsent if key.members < LARGE]
        self.rng.shuffle(unwritten)
        # One of each pair of large keys stays the procedure's alone, and the other is written early.
        for key in (key for key in unsent if key.members >= LARGE and key.name.endswith(":0")):
            unwritten.insert(max(0, len(unwritten) - self.rng.randrange(2000)), key)

        def write() -> None:
            while unwritten and not over.wait(WRITE_SECONDS):
                with contextlib.suppress(OSError, ErrorReply), random.choice(self.nodes()).connect() as connection:
                    for _ in range(min(100, len(unwritten))):
                        with self.lock:
                            self.sent.add(key := unwritten.pop())
                            connection.ask(key.add("mine"))
                            self.acknowledged.add(key)
                        if over.wait(WRITE_SECONDS):
                            return

        thread = threading.Thread(target=write, daemon=True)
        thread.start()
        try:
            yield
        finally:
            over.set()
            thread.join()

    def faults(self, is_done: bool) -> list[str]:
        """Call it while nobody writes."""
        with self.rng.choice(self.nodes()).connect(PATIENCE_SECONDS) as connection:
            replies = ask_all(connection, [read for key in self.keys for read in key.reads()])
        faults = []
        for key, size, has, deadline in zip(self.keys, replies[::3], replies[1::3], replies[2::3], strict=True):
            old, is_written = key.state(size, has)
            if key in self.acknowledged and not is_written:
                faults.append(f"the write to {key.name} is gone")
            elif old not in (0, key.members) or deadline > 0:
                faults.append(f"{key.name} has {old} of {key.members} members, and the deadline {deadline}")
            elif is_done and not old and not (is_written and key in self.sent):
                faults.append(f"{key.name} is missing after exit code 0")
        return faults

    def verdict(self, is_done: bool, note: str) -> Verdict:
        faults = self.faults(is_done)
        found = f"{len(faults)} faults, such as: {faults[0]}" if faults else f"{len(self.acknowledged)} writes kept"
        return not faults, f"{note}, {found}"
