"""The nodes of ./search, and the ways to load and measure them."""

import argparse
import pathlib
import re
import subprocess
import threading
import time
from collections.abc import Callable, Iterable, Sequence

from lasting_cluster import holds_within, wait_until
from soak_cluster import LIGHT, LOOPBACK, Cluster, Node, require
from workloads import THINK_SECONDS, ErrorReply

Command = Sequence[str | bytes | int]
BUILD_SECONDS = 3600
MIB = 1 << 20


def encode(command: Command) -> bytes:
    words = [word if isinstance(word, bytes) else str(word).encode() for word in command]
    return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(word), word) for word in words)


class Bystanders:
    """One client on each node repeats some commands, and checks the last reply."""

    def __init__(self, nodes: list[Node], commands: list[Command], is_right: Callable[[list], bool]) -> None:
        self.commands, self.is_right = commands, is_right
        self.seconds: list[float] = []
        self.errors: list[str] = []
        self.is_over = threading.Event()
        self.threads = [threading.Thread(target=self.repeat, args=(node,), daemon=True) for node in nodes]

    def __enter__(self) -> "Bystanders":
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.is_over.set()
        for thread in self.threads:
            thread.join()

    def __str__(self) -> str:
        return f"{len(self.seconds)} answered, the slowest in {max(self.seconds, default=0):.2f} s" + "".join(
            f", then {error}" for error in self.errors[:1])

    def were_served(self) -> bool:
        return bool(self.seconds) and not self.errors

    def repeat(self, node: Node) -> None:
        request = b"".join(map(encode, self.commands))
        try:
            with node.connect() as connection:
                while not self.is_over.wait(10 * THINK_SECONDS):
                    began = time.monotonic()
                    connection.socket.sendall(request)
                    if not self.is_right(reply := [connection.read() for _ in self.commands][-1]):
                        raise ErrorReply(f"the wrong reply {reply}")
                    self.seconds.append(time.monotonic() - began)
        except (OSError, ErrorReply) as error:
            self.errors.append(f"{node.name}: {error}")


class SearchCluster(Cluster):
    def __init__(self, arguments: argparse.Namespace) -> None:
        super().__init__(arguments, (*LIGHT, *arguments.set))

    @property
    def node(self) -> Node:
        return self.nodes[-1]

    def scaled(self, size: int) -> int:
        return round(size * self.arguments.scale)

    def start(self, node: Node, is_old: bool = False) -> None:
        node.start(self.arguments.host, self.new_settings, self.nodes[:1])
        wait_until(f"{node.name} serves", lambda: node.info()["loading"] == "0")

    def form(self) -> None:
        for _ in range(self.arguments.nodes):
            self.add()
        wait_until("all nodes vote", lambda: len(self.node.ask("KVDATA VOTERS")) == len(self.nodes))

    def pipe(self, requests: Iterable[bytes], may_fail: bool = False) -> None:
        """Sends requests as fast as the node takes them, and waits for the indexes."""
        command = ["redis-cli", "-h", LOOPBACK, "-p", str(self.node.port), "--pipe", "--pipe-timeout", "600"]
        log = pathlib.Path(self.arguments.work, "pipe.log")
        with log.open("wb") as to, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=to, stderr=to) as client:
            assert client.stdin
            client.stdin.writelines(requests)
        require(client.returncode == 0 or may_fail, f"a write failed: {log.read_text()[:200]}")
        self.settle()

    def load(self, commands: Iterable[Command], may_fail: bool = False) -> None:
        self.pipe(map(encode, commands), may_fail)

    def define(self, command: str) -> None:
        self.node.ask(command)
        for node in self.nodes:
            wait_until(f"{node.name} has the definition",
                       lambda n=node: n.ask("FT.INFO i")[:8] == self.node.ask("FT.INFO i")[:8])
        self.settle()

    def settle(self) -> None:
        def is_idle(info: dict[str, str]) -> bool:
            return all(info.get(name, "0") == "0" for name in ("search_backlog_keys", "search_unlinked_vectors"))

        require(holds_within(BUILD_SECONDS, lambda: len({node.ask("DBSIZE") for node in self.nodes}) == 1
                             and all(is_idle(node.info()) for node in self.nodes)), "indexing does not end")

    def proc(self, name: str) -> pathlib.Path:
        return pathlib.Path("/proc", str(self.node.process.pid), name)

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

    def peak_mib(self) -> int:
        return int(re.findall(r"VmHWM:\s*(\d+)", self.proc("status").read_text())[0]) // 1024

    def watch_memory(self) -> Callable[[], int]:
        """The result says by how many MiB the resident memory has risen at most."""
        self.proc("clear_refs").write_text("5")
        before = self.peak_mib()
        return lambda: self.peak_mib() - before
