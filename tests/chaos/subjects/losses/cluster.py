"""Nodes whose settings change between starts, and their operator."""

import pathlib
import re
import shutil
from collections.abc import Callable, Sequence
from typing import Any

from harness.build import run_program
from harness.cluster import QUICK_DOWNING, Cluster, Layout, names
from harness.connection import Command, ErrorReply
from harness.network import Network
from harness.verdicts import Failure, require
from harness.waiting import holds_within, wait_until

MOST_NODES = 5
KEYS = 100
# For a result that is due once the nodes have met. Only a failing scenario waits this long.
RESULT_SECONDS = 60
QUICK = ("akka.cluster.seed-node-timeout=3s", QUICK_DOWNING)


def keys(prefix: str) -> list[str]:
    return [f"{prefix}:{number}" for number in range(KEYS)]


class OperatedCluster(Cluster):
    def __init__(self, checkout: pathlib.Path, work: pathlib.Path) -> None:
        super().__init__(Layout(MOST_NODES, level="mixed", settings=QUICK, checkout=checkout), work)
        self.notes: list[str] = []

    def start(self, *hosts: int) -> None:
        """Returns when the nodes answer, since a damaged one may never finish its recovery."""
        for host in hosts:
            self.nodes[host].start()
        for host in hosts:
            wait_until(f"n{host} answers", lambda h=host: h not in self.running() or self.info(h))
            if host not in self.running():
                raise ChildProcessError(f"n{host} did not start: {self.log(host).splitlines()[-1]}")

    def form(self, hosts: Sequence[int], *settings: str) -> None:
        self.configure(hosts, *settings)
        self.start(*hosts)
        self.await_voters(*hosts)
        self.make_leader(hosts[0])

    def group_of(self, host: int) -> list[int]:
        return self.running()

    def await_voters(self, *hosts: int) -> None:
        wait_until(f"{names(hosts)} vote", lambda: all(self.is_ready(h) and self.has_voters(h, hosts) for h in hosts))

    def is_forgotten(self, host: int) -> bool:
        return any("forgotten" in one and f"n{host}" in one for one in self.ask(1, "KVDATA REPLICAS"))

    def await_collection(self, *hosts: int) -> None:
        wait_until("the tombstones are collected", lambda: all(self.info(h)["tombstones"] == "0" for h in hosts))

    def copy_folder(self, host: int) -> None:
        self.stop(host)
        shutil.copytree(self.folder(host), self.work / "copy")
        self.start(host)

    def put_copy_back(self, host: int) -> None:
        self.wipe(host)
        (self.work / "copy").rename(self.folder(host))

    def set_aside(self, host: int) -> list[pathlib.Path]:
        return list(self.folder(host).glob("set-aside-*.kvb"))

    def reply(self, host: int, level: str, *commands: Command) -> Any:
        """The last reply, or the error."""
        try:
            return self.ask(host, f"CONSISTENCY {level}", *commands)
        except (OSError, ErrorReply) as error:
            return error

    def expect_reply(self, host: int, level: str, command: Command, wanted: object, what: str) -> None:
        if not holds_within(RESULT_SECONDS, lambda: self.reply(host, level, command) == wanted):
            raise Failure(f"{what}: n{host} answers '{self.reply(host, level, command)}', not '{wanted}'")

    def write(self, host: int, prefix: str, level: str = "linearizable") -> None:
        command = ["MSET", *(word for key in keys(prefix) for word in (key, "x"))]
        self.expect_reply(host, level, command, "OK", f"writing the {prefix} keys")

    def count(self, host: int, prefix: str) -> Any:
        return self.reply(host, "one", ["EXISTS", *keys(prefix)])

    def expect_keys(self, prefix: str, count: int = KEYS) -> None:
        for host in self.running():
            self.expect_reply(host, "one", ["EXISTS", *keys(prefix)], count, f"counting the {prefix} keys")

    def expect_commits(self, when: str) -> None:
        for host in self.running():
            self.expect_reply(host, "linearizable", "SET probe x", "OK", f"a commit {when}")

    def kv(self, host: int, arguments: str, must_succeed: bool = True) -> str:
        """Runs kv on that node's machine, and adds its output to operator.log."""
        code, text = run_program(*self.network.launcher(host), self.kv_program, *arguments.split())
        with open(self.work / "operator.log", "a", encoding="utf-8") as log:
            log.write(f"n{host}$ kv {arguments}\n{text}\n")
        require(code == 0 or not must_succeed, f"kv {arguments} failed: {text.strip()}")
        return text

    def advises(self, host: int, pattern: str) -> str | None:
        """The first match in the output of kv doctor. INFO has the same text, and is cheaper to poll."""
        if not re.search(pattern, self.ask(host, "INFO doctor")):
            return None
        match = re.search(pattern, self.kv(host, "doctor", must_succeed=False))
        return match[0] if match else None

    def obey(self, host: int, pattern: str) -> bool:
        """Runs the matching command as the doctor prints it, and confirms; false if it prints none."""
        if command := self.advises(host, pattern):
            self.kv(host, f"{command.removeprefix('kv ')} --yes")
            self.notes.append(f"ran '{command}'")
        return bool(command)

    def keep_if_asked(self, side: Sequence[int], is_settled: Callable[[], bool]) -> None:
        """Waits until two sides have settled, or chooses this one when the doctor asks. It must keep its data."""
        places = "|".join(rf"n{host}\b|{Network.address(host)}:6100" for host in side)

        def is_decided() -> bool:
            discarded = [host for host in side if self.set_aside(host)]
            require(not discarded, f"{names(discarded)} set the data aside without asking")
            require(not self.advises(side[0], "kv keep --at 0.0.0.0"), "the doctor's kv keep names no node")
            # Before the clusters have met, this is refused.
            if self.advises(side[0], "kv cluster heal"):
                self.kv(side[0], "cluster heal", must_succeed=False)
            return is_settled() or self.obey(side[0], f"kv keep(?: --at (?:{places})|(?= on a node| there))")

        wait_until("the sides settle, or the doctor asks", is_decided)
