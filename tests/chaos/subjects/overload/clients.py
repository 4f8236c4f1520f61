"""The heavy clients."""

import contextlib
import time
from collections.abc import Iterator

from harness import faults
from harness.cluster import Cluster
from harness.connection import Connection, ErrorReply
from harness.network import Network

MEMORY_BYTES = 1 << 30

PAGE_READS = "-c 300 -P 8 GET page"
LARGE_WRITES = "-t set -c 50 -d 500000"
DEEP_PIPELINES = "-t set -c 50 -P 200 -d 200"
MESSAGES = "-c 20 -P 16 PUBLISH news " + "x" * 10_000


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
