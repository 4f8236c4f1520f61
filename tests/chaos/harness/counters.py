"""The programs of tests/clients/counters, which run on the clients' machine.

Each gets a route, a key and addresses, and increments the key about 50 times a second. For each call it prints the Unix
time of its end, and then the count or the error.
"""

import collections
import contextlib
import itertools
import os
import pathlib
import re
import socket
import subprocess
import time
from collections.abc import Iterable, Iterator

from .build import ROOT, output_of
from .connection import GATEWAY_PORT
from .network import Network
from .sentinels import HOSTS, SENTINEL_PORT
from .waiting import wait_until

FOLDER = ROOT / "tests/clients/counters"
PROGRAMS = {
    "StackExchange.Redis": [output_of("tests/clients/counters/dotnet") / "Counter"],
    "ioredis": ["node", FOLDER / "counter.mjs", "ioredis"],
    "node-redis": ["node", FOLDER / "counter.mjs", "node-redis"],
    "redis-py": [os.environ.get("CLIENT_PYTHON", "/usr/bin/python3"), FOLDER / "counter.py"],
    "Sidekiq": ["ruby", FOLDER / "counter.rb"],
    "Predis": ["php", FOLDER / "counter.php"],
}
BALANCER_PORT = 6379
NODES = [f"{Network.address(host)}:{GATEWAY_PORT}" for host in HOSTS]
ROUTES = {
    "sentinel": [f"{Network.address(host)}:{SENTINEL_PORT}" for host in HOSTS],
    "haproxy": [f"127.0.0.1:{BALANCER_PORT}"],
    "addresses": NODES,
    "resp2": NODES,
}
# Only StackExchange.Redis takes several addresses.
ROUTES_OF_ALL = ("sentinel", "haproxy")
ERROR_REPLY = re.compile(r"\b(LOADING|UNAVAILABLE|TIMEOUT|NOLEADER|NOQUORUM|READONLY|ERR)\b|BusyLoading")
# A second of calls.
PROGRESS_CALLS = 50
# No program waits longer for a reply.
TIMEOUT_SECONDS = 5

Call = collections.namedtuple("Call", "end result")


class Counter:
    def __init__(self, library: str, route: str, work: pathlib.Path) -> None:
        self.name, self.key = f"{library}, {route}", f"{library}-{route}"
        self.output = work / f"{self.key}.calls"
        command = [*PROGRAMS[library], route, self.key, *ROUTES[route]]
        with self.output.open("w") as calls, (work / f"{self.key}.log").open("w") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=calls, stderr=log)

    def calls(self) -> list[Call]:
        complete_lines = self.output.read_text().split("\n")[:-1]
        return [Call(float(end), result) for end, result in (line.split(" ", 1) for line in complete_lines)]

    def served(self) -> list[Call]:
        return [call for call in self.calls() if call.result.isdigit()]

    def failures(self) -> list[str]:
        return [call.result for call in self.calls() if not call.result.isdigit()]

    def error_replies(self) -> list[str]:
        return [failure for failure in self.failures() if ERROR_REPLY.search(failure)]

    def has_moved_on(self, since: float) -> bool:
        return sum(call.end > since for call in self.served()) >= PROGRESS_CALLS

    def pause(self, since: float) -> float:
        """The longest time without a count. It lasts until now if the program is stuck."""
        ends = [since, *sorted(call.end for call in self.served() if call.end > since)]
        if not self.has_moved_on(since):
            ends.append(time.time())
        return max(later - earlier for earlier, later in itertools.pairwise(ends))

    def outage(self, since: float) -> float:
        """The time until the last call has failed, or the longest pause if that is more."""
        failed = [call.end - since for call in self.calls() if not call.result.isdigit()]
        return max([self.pause(since), *failed])

    def has_recovered(self, since: float) -> bool:
        """Whether its last calls have all succeeded, and none is about to time out."""
        failed = [call.end for call in self.calls() if not call.result.isdigit()]
        return self.has_moved_on(max([since, *failed]) + TIMEOUT_SECONDS)

    def is_exact(self) -> bool:
        """Whether the counts are 1, 2, 3 and so on: no increment was lost, repeated, or run without a reply."""
        counts = sorted(int(call.result) for call in self.served())
        return counts == list(range(1, len(counts) + 1))

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


def await_progress(counters: Iterable[Counter]) -> None:
    since = time.time()
    for counter in counters:
        wait_until(f"{counter.name} counts", lambda one=counter: one.has_moved_on(since))


@contextlib.contextmanager
def counting(libraries: Iterable[str], routes: Iterable[str], work: pathlib.Path) -> Iterator[list[Counter]]:
    with contextlib.ExitStack() as stack:
        counters = []
        for route, library in itertools.product(routes, libraries):
            if route in ROUTES_OF_ALL or library == "StackExchange.Redis":
                counters.append(stack.enter_context(contextlib.closing(Counter(library, route, work))))
                # One after the other, or their starts together could exceed a timeout for connecting.
                wait_until(f"{counters[-1].name} starts", counters[-1].served)
        await_progress(counters)
        yield counters


@contextlib.contextmanager
def haproxy(configuration: str, work: pathlib.Path) -> Iterator[None]:
    path = work / "haproxy.cfg"
    path.write_text(configuration)
    with (work / "haproxy.log").open("w") as log, subprocess.Popen(["haproxy", "-f", path], stderr=log) as process:
        try:
            wait_until("HAProxy listens", lambda: not socket.create_connection(("127.0.0.1", BALANCER_PORT)).close())
            yield
        finally:
            process.kill()


def shipped_balancer() -> str:
    """ops/haproxy.cfg, with addresses in place of names."""
    text = (ROOT / "ops/haproxy.cfg").read_text().replace("maxconn 8000", "maxconn 400")
    text = re.sub(r"resolvers system\n.*\n|.*default-server resolve.*\n", "", text)
    return re.sub(r" n(\d):", lambda found: f" {Network.address(int(found[1]))}:", text)
