"""The nodes, and the ways to load and measure them."""

import contextlib
import pathlib
import subprocess
import time
from collections.abc import Callable, Iterable, Iterator

from harness.connection import Command, Connection, ErrorReply, encode
from harness.loopback import LoopbackCluster
from harness.node import LOOPBACK, Node
from harness.repeater import Repeater
from harness.verdicts import Verdict, require
from harness.waiting import wait_until
from harness.workloads import THINK_SECONDS

BUILD_SECONDS = 3600
MIB = 1 << 20


@contextlib.contextmanager
def bystanders(
    nodes: list[Node], commands: list[Command], is_right: Callable[[list], bool]
) -> Iterator[list[Repeater]]:
    """One client on each node repeats some commands, and checks the last reply."""
    request = b"".join(map(encode, commands))

    def call(connection: Connection, _: int) -> None:
        connection.socket.sendall(request)
        if not is_right(reply := [connection.read() for _ in commands][-1]):
            raise ErrorReply(f"the wrong reply {reply}")

    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Repeater(node, 10 * THINK_SECONDS, call)) for node in nodes]


def served(what: str, clients: list[Repeater]) -> Verdict:
    calls, errors = sum(client.calls for client in clients), "".join(client.error for client in clients)
    slowest = max(client.longest for client in clients)
    return calls > 0 and not errors, f"{calls} {what} answered, the slowest in {slowest:.2f} s{errors}"


class SearchCluster(LoopbackCluster):
    @property
    def node(self) -> Node:
        return self.nodes[-1]

    def scaled(self, size: int) -> int:
        return round(size * self.arguments.scale)

    def start(self, node: Node) -> None:
        node.configure(self.arguments.host, self.settings, self.nodes[:1]).start()
        wait_until(f"{node.name} serves", lambda: node.info()["loading"] == "0")

    def form(self) -> None:
        for _ in range(self.arguments.nodes):
            self.add()
        wait_until("all nodes vote", lambda: len(self.node.ask("KVDATA VOTERS")) == len(self.nodes))

    def pipe(self, requests: Iterable[bytes], may_fail: bool = False) -> None:
        """Sends requests as fast as the node takes them, and waits for the indexes."""
        command = ["redis-cli", "-h", LOOPBACK, "-p", str(self.node.port), "--pipe", "--pipe-timeout", "600"]
        log = self.work / "pipe.log"
        with log.open("wb") as to, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=to, stderr=to) as client:
            assert client.stdin
            client.stdin.writelines(requests)
        require(client.returncode == 0 or may_fail, f"a write failed: {log.read_text()[:200]}")
        self.settle()

    def load(self, commands: Iterable[Command], may_fail: bool = False) -> None:
        self.pipe(map(encode, commands), may_fail)

    def define(self, command: str) -> None:
        self.node.ask(command)
        definition = self.node.ask("FT.INFO i")[:8]
        wait_until("all have the definition", lambda: all(n.ask("FT.INFO i")[:8] == definition for n in self.nodes))
        self.settle()

    def settle(self) -> None:
        def is_idle(node: Node) -> bool:
            info = node.info()
            return all(info.get(name, "0") == "0" for name in ("search_backlog_keys", "search_unlinked_vectors"))

        def is_settled() -> bool:
            return len({node.ask("DBSIZE") for node in self.nodes}) == 1 and all(map(is_idle, self.nodes))

        wait_until("indexing ends", is_settled, BUILD_SECONDS)

    def cpu_seconds(self) -> float:
        # The id of a process's CPU clock, as clock_getcpuclockid computes it.
        return time.clock_gettime((~self.node.process.pid << 3) | 2)

    def cpu_of(self, work: Callable[[], object], rounds: int = 5) -> float:
        """The least CPU time of the whole process, in seconds."""
        times = []
        for _ in range(rounds):
            began = self.cpu_seconds()
            work()
            times.append(self.cpu_seconds() - began)
        return min(times)

    def watch_memory(self) -> Callable[[], int]:
        """The result says by how many MiB the resident memory has risen at most."""
        pathlib.Path(f"/proc/{self.node.process.pid}/clear_refs").write_text("5")
        before = self.node.peak_bytes()
        return lambda: (self.node.peak_bytes() - before) // MIB
