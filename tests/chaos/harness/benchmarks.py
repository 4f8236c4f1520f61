"""The heavy clients of ./overload. Each lasts for a `with` block."""

import contextlib
import pathlib
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator

import lasting_faults as faults
from lasting_cluster import Cluster
from network import Network
from workloads import Connection, ErrorReply

MEMORY_BYTES = 1 << 30

PAGE_READS = "-c 300 -P 8 GET page"
LARGE_WRITES = "-t set -c 50 -d 500000"
DEEP_PIPELINES = "-t set -c 50 -P 200 -d 200"
MESSAGES = "-c 20 -P 16 PUBLISH news " + "x" * 10_000


class Benchmark:
    """redis-benchmark, which runs until its first error."""

    def __init__(self, cluster: Cluster, host: int, options: str) -> None:
        # Its one key would load only one group.
        keys = ["-r", "16"] if cluster.layout.groups > 1 else []
        with tempfile.NamedTemporaryFile(dir=cluster.work, prefix=f"benchmark{host}-", delete=False) as log:
            self.log = pathlib.Path(log.name)
            self.process = subprocess.Popen(["redis-benchmark", "-h", Network.address(host), "-p", "6100", "-q",
                                             "-n", "2000000000", *keys, *options.split()], stdout=log, stderr=log)

    def has_failed(self) -> bool:
        return self.process.poll() is not None

    def rate(self) -> float:
        return float(["0", *re.findall(r"overall: ([\d.]+)\) avg", self.log.read_text())][-1])

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


@contextlib.contextmanager
def benchmarks(cluster: Cluster, hosts: list[int], options: str) -> Iterator[list[Benchmark]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(contextlib.closing(Benchmark(cluster, host, options))) for host in hosts]


@contextlib.contextmanager
def slow_subscribers(hosts: list[int], each: int = 10) -> Iterator[None]:
    """Each takes 40 kB a second, and subscribes again when its node disconnects it."""
    def subscriber(host: int) -> faults.Fault:
        def read(over: faults.Event) -> None:
            with contextlib.suppress(OSError, ErrorReply), Connection(Network.address(host)) as connection:
                connection.socket.settimeout(2)
                connection.ask("SUBSCRIBE news")
                while not over.is_set() and connection.socket.recv(4096):
                    time.sleep(0.1)
            over.wait(0.5)

        return faults.repeated(read)

    with contextlib.ExitStack() as stack:
        for host in hosts * each:
            stack.enter_context(subscriber(host))
        yield


def store_page(cluster: Cluster) -> None:
    cluster.ask(1, ["SET", "page", "x" * 500_000])


def peak_bytes(cluster: Cluster, *hosts: int) -> int:
    """The most memory that one of these nodes, or any running one, has ever had."""
    status = "".join(pathlib.Path(f"/proc/{cluster.nodes[host].process.pid}/status").read_text()
                     for host in hosts or cluster.running())
    return 1024 * max(map(int, re.findall(r"VmHWM:\s*(\d+)", status)), default=0)
