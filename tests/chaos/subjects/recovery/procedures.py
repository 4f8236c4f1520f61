"""The manual's recovery procedures: each sets up its occasion, and gives the words for kv."""

import dataclasses
import pathlib
import random
import shutil
from argparse import Namespace
from collections.abc import Callable

from harness.connection import fields
from harness.loopback import GROUP_SIZE, GROUPS_OF_THREE, LoopbackCluster
from harness.node import Node
from harness.subject import Scenarios
from harness.verdicts import require
from harness.waiting import PATIENCE_SECONDS, wait_until

from .judge import LARGE, ask_all, keys_of

SCENARIOS = Scenarios()
# A restore that keeps the keys which clients have written meanwhile would exit with 1.
AMID_WRITERS = "--allow-partial"


@dataclasses.dataclass(frozen=True)
class Procedure:
    words: list[object]
    # Each run may overwrite what clients wrote before it began.
    overwrites: bool = False
    # An exit code of 0 has promised this too. It also restores the cluster's size.
    finish: Callable[[], object] = lambda: None
    # The nodes that kv and the clients use; all by default.
    gateways: list[Node] | None = None
    # The error of a repeat that has nothing left to do.
    done_error: str | None = None


class Site(LoopbackCluster):
    """A cluster with its keys, and a backup and an export of them."""

    def __init__(self, arguments: Namespace, work: pathlib.Path, groups: int, level: str) -> None:
        levels = [] if level == "default" else [f"kv.consistency.level={level}"]
        super().__init__(arguments, work, *GROUPS_OF_THREE, *levels)
        self.sizes = {f"g{number + 1}": GROUP_SIZE for number in range(groups)}
        self.level, self.rng = level, random.Random(arguments.seed)
        self.keys = keys_of(arguments.strings, arguments.members)
        self.backup, self.export = work / "keys.kvb", work / "keys.jsonl"
        self.full_bytes = 0

    def build(self) -> None:
        for _ in self.sizes:
            self.add_group()
        if len(self.sizes) > 1:
            require(not (error := self.nodes[0].move_slots()), f"the rebalance failed: {error}")
        self.fill()
        self.full_bytes = min(int(node.info()["used_memory_dataset"]) for node in self.nodes)
        self.kv(self.nodes[0], "backup", self.work / "backup")
        next((self.work / "backup").iterdir()).rename(self.backup)
        self.kv(self.nodes[0], "export", self.export)

    def fill(self) -> None:
        with self.running()[0].connect(PATIENCE_SECONDS) as connection:
            connection.ask("FLUSHALL")
            ask_all(connection, [command for key in self.keys if key.members < LARGE for command in key.fill()])
            for command in (command for key in self.keys if key.members >= LARGE for command in key.fill()):
                connection.ask(command)

    def flush(self) -> None:
        self.running()[0].ask("FLUSHALL")

    def await_whole(self) -> None:
        wait_until("the groups are complete", lambda: self.is_whole(self.sizes))


def digest_of(node: Node) -> str:
    return fields(node.ask("KVDATA DIGEST"))["digest"]


@SCENARIOS.add()
def undo(site: Site) -> Procedure:
    """The README's undo of FLUSHALL."""
    # The replay takes the longer the more history there is.
    site.kv(site.running()[0], "history", "--purge", "--yes")
    site.fill()
    site.flush()
    return Procedure(["restore", "--until", "last-flush", "--missing", "--force"])


@SCENARIOS.add()
def undo_replace(site: Site) -> Procedure:
    """The same with --replace."""
    undo(site)
    return Procedure(["restore", "--until", "last-flush", "--replace", "--force", AMID_WRITERS], overwrites=True)


@SCENARIOS.add()
def restore(site: Site) -> Procedure:
    """The missing keys come back from a backup."""
    site.flush()
    return Procedure(["restore", site.backup, "--missing"])


@SCENARIOS.add()
def restore_merge(site: Site) -> Procedure:
    """A backup is merged."""
    site.flush()
    return Procedure(["restore", site.backup, "--merge", AMID_WRITERS], overwrites=True)


@SCENARIOS.add()
def restore_replace(site: Site) -> Procedure:
    """A backup replaces all keys."""
    site.flush()
    return Procedure(["restore", site.backup, "--replace", AMID_WRITERS], overwrites=True)


@SCENARIOS.add()
def load(site: Site) -> Procedure:
    """kv import loads an export."""
    site.flush()
    return Procedure(["import", site.export])


@SCENARIOS.add()
def repair(site: Site) -> Procedure:
    """kv repair exchanges the differences."""
    site.fill()
    return Procedure(["repair"])


@SCENARIOS.add()
def removal(site: Site) -> Procedure:
    """A random node is removed, and another is added afterwards."""
    site.fill()
    node = site.rng.choice(site.running())

    def finish() -> None:
        require((code := node.await_exit()) == 0, f"the removed {node.name} exited with {code}")
        for other in site.running():
            require(node.name not in other.ask("KVDATA VOTERS"), f"{other.name} has {node.name} as a voter")
        site.add()

    words = ["cluster", "remove", node.name, "--yes"]
    others = [other for other in site.running() if other is not node]
    return Procedure(words, finish=finish, gateways=others, done_error=f"has no replica '{node.name}'")


@SCENARIOS.add()
def keep(site: Site) -> Procedure:
    """Two nodes lose their disks and found a database, and kv keep chooses the third's. One group only."""
    site.fill()
    site.kv(site.running()[0], "history", "--purge", "--yes")
    wait_until("the nodes agree", lambda: len({digest_of(node) for node in site.running()}) == 1)
    *pair, kept = site.running()
    for node in site.running():
        node.kill()
    for node in pair:
        shutil.rmtree(node.volume)
    for node in (*pair, kept):
        node.configure(site.arguments.host, (*site.settings, "kv.cluster.wait-for-seeds=off"), [*pair, kept])
    for node in pair:
        node.start()
    wait_until("the pair commits", lambda: pair[0].ask("CONSISTENCY linearizable", "SET other kept"))
    kept.start()
    wait_until("the doctor asks", lambda: kept.info()["loading"] == "0" and "run kv keep" in kept.ask("INFO doctor"))

    def finish() -> None:
        site.await_whole()
        require(not kept.ask("EXISTS other"), "the other database has stayed")
        files = [file for node in pair for file in node.folder.glob("set-aside-*.kvb")]
        require(any(b"other" in file.read_bytes() for file in files), "the other database was not set aside")

    return Procedure(["keep", "--yes"], finish=finish, gateways=[kept], done_error="sees no second database")
