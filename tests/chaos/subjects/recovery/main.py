"""Every recovery procedure keeps acknowledged writes and whole keys: under load, killed, and with full memory.

Runs on loopback. Clients write the same keys throughout. Nodes are killed only at level linearizable, because a
failover may lose writes below it.
"""

import contextlib
import itertools
import re
import signal
import subprocess
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator

from harness.connection import ErrorReply, parse_info
from harness.loopback import GROUP_SIZE, add_loopback_options
from harness.node import Node
from harness.subject import Subject, add_list, add_seed
from harness.verdicts import Report, Verdict, require
from harness.waiting import PATIENCE_SECONDS, wait_until

from .judge import Judge
from .procedures import SCENARIOS, Procedure, Site

KILLS = 3
# Most kills come early in this time, which begins with the first writes.
KILL_SECONDS = 1.5


class Trial:
    """One procedure under one condition."""

    def __init__(self, site: Site, procedure: Procedure) -> None:
        self.site, self.procedure = site, procedure
        self.judge = Judge(site.keys, self.gateways, site.rng)
        self.log = site.work / "operator.log"

    def gateways(self) -> list[Node]:
        return self.procedure.gateways or self.site.running()

    def written_keys(self) -> int:
        """Changes once a procedure has begun to write."""
        total = 0
        for node in self.gateways():
            with contextlib.suppress(OSError, ErrorReply):
                calls = parse_info(node.ask("INFO commandstats"))
                names = ("kvdata|publish", "kvdata|import", "restore")
                found = (re.match(r"calls=(\d+)", calls.get(f"cmdstat_{name}", "calls=0")) for name in names)
                # The checks of a restore count as imports.
                total += sum(int(match[1]) for match in found) // 100
        return total

    def run(self, is_killed: bool = False) -> tuple[int, str]:
        """Returns the exit code and the output."""
        site, before = self.site, self.written_keys()
        words = [site.arguments.kv, *self.procedure.words, "--at", site.rng.choice(self.gateways()).port]
        with self.judge.writing(), contextlib.ExitStack() as pause, self.log.open("a+", encoding="utf-8") as log:
            if self.procedure.overwrites:
                pause.enter_context(self.judge.lock)
                self.judge.forgive()
            print("$", *words, file=log, flush=True)
            begins_at = log.tell()
            with subprocess.Popen([*map(str, words), "--timeout", "60"], stdout=log, stderr=log) as kv:
                while self.procedure.words[0] in ("restore", "import") and kv.poll() is None:
                    if self.written_keys() != before:
                        break
                    time.sleep(0.02)
                pause.close()
                if is_killed:
                    time.sleep(KILL_SECONDS * site.rng.random() ** 3)
                    self.kill(kv)
                code = kv.wait(PATIENCE_SECONDS)
            log.seek(begins_at)
            text = log.read().strip()
        is_done = self.procedure.done_error and re.search(self.procedure.done_error, text)
        return 0 if is_done else code, text

    def kill(self, kv: subprocess.Popen[bytes]) -> None:
        if self.site.level != "linearizable" or self.site.rng.random() < 0.5:
            kv.send_signal(self.site.rng.choice((signal.SIGINT, signal.SIGKILL)))
            return
        node = self.site.rng.choice(self.gateways())
        node.kill()
        node.start()
        wait_until(f"{node.name} is back", lambda: node.info()["loading"] == "0")

    def complete(self) -> Iterator[Verdict]:
        code, text = self.run()
        require(code == 0, f"kv exited with {code}: {text}")
        with self.judge.writing():
            self.procedure.finish()
            self.site.await_whole()
        yield self.judge.verdict(is_done=True, note=next(reversed(text.splitlines()), "")[:110])

    def check(self, code: int, note: str) -> Iterator[Verdict]:
        # Until kv keep has taken effect, nothing can be read at linearizable.
        if self.procedure.words[0] != "keep":
            wait_until("the nodes serve", lambda: all(node.ask("DBSIZE") >= 0 for node in self.gateways()))
            yield self.judge.verdict(is_done=code == 0, note=f"{note}: exit {code}")

    def writers(self) -> Iterator[Verdict]:
        yield from self.complete()

    def killed(self) -> Iterator[Verdict]:
        for _ in range(KILLS):
            yield from self.check(self.run(is_killed=True)[0], "killed")
        yield from self.complete()

    def full(self) -> Iterator[Verdict]:
        self.gateways()[0].ask(f"CONFIG SET maxmemory {self.site.full_bytes // 2}")
        try:
            yield from self.check(self.run()[0], "full")
        finally:
            self.gateways()[0].ask("CONFIG SET maxmemory 0")
        wait_until("the limit is lifted", lambda: all(node.info()["maxmemory"] == "0" for node in self.gateways()))
        yield from self.complete()


def steps(site: Site, name: str, condition: str) -> Iterator[Verdict]:
    yield from getattr(Trial(site, SCENARIOS[name].steps(site)), condition)()


def add_options(parser: ArgumentParser) -> None:
    add_loopback_options(parser)
    add_seed(parser)
    add_list(parser, "--conditions", ("writers", "killed", "full"), ("writers", "killed", "full"))
    add_list(parser, "--levels", ("default", "linearizable"), ("default", "linearizable"))
    add_list(parser, "--groups", ("1", "2"), ("1", "2"))
    parser.add_argument("--strings", type=int, default=20_000, help="how many strings there are")
    parser.add_argument("--members", type=int, default=150_000, help="the length of the largest lists")


def run(arguments: Namespace, report: Report) -> None:
    for groups, level in itertools.product(map(int, arguments.groups), arguments.levels):
        with report.workspace("recovery") as work, Site(arguments, work, groups, level) as site:
            site.build()
            for name, condition in itertools.product(arguments.scenarios, arguments.conditions):
                if name != "keep" or groups == 1:
                    title = f"{name}, {condition}, {GROUP_SIZE * groups} nodes, {level}, seed {arguments.seed}"
                    report.line(title, steps(site, name, condition))


SUBJECT = Subject(SCENARIOS, run, add_options, needs_root=False)
