"""The checks that run beside the faults: of memory, and of scheduled backups."""

import calendar
import collections
import contextlib
import glob
import os
import statistics
import threading
import time

from harness.build import output
from harness.connection import ErrorReply
from harness.loopback import LIGHT
from harness.verdicts import Failure, require, say

from .workloads import Archive

MB = 1 << 20
# The bound of every wait. It is generous, because the machine may be busy.
PATIENCE_SECONDS = 300


class Periodic(threading.Thread):
    INTERVAL_SECONDS = 5

    def __init__(self):
        super().__init__(name=type(self).__name__, daemon=True)
        self.failure = None
        self.is_over = False

    def run(self):
        try:
            while not self.is_over:
                time.sleep(self.INTERVAL_SECONDS)
                self.step()
        except Failure as failure:
            self.failure = str(failure)


class Memory(Periodic):
    """Samples every node into memory.csv. The clients keep the amount of data constant."""

    # The growth that is not a leak: a fifth, and so many bytes.
    GROWTH = 1.2
    SLACK_BYTES = {"used_memory_rss": 16 * MB, "used_memory": 8 * MB, "used_memory_dataset": MB // 2}
    # Until then a process still compiles code and fills its buffers.
    WARM_SECONDS = 120
    MIN_SAMPLES = 36

    def __init__(self, cluster):
        super().__init__()
        self.cluster = cluster
        self.path = cluster.work / "memory.csv"
        self.columns = ("node_name", "process_id", "uptime_in_seconds", "local_keys", "tombstones", *self.SLACK_BYTES)
        self.samples = collections.defaultdict(list)
        self.record("time", *self.columns)

    def record(self, *values):
        with open(self.path, "a", encoding="utf-8") as file:
            print(*values, sep=",", file=file)

    def step(self):
        for node in self.cluster.running():
            with contextlib.suppress(OSError, ErrorReply):
                info = node.info()
                if info["loading"] == "0":
                    self.record(time.strftime("%T"), *(info[column] for column in self.columns))
                    if int(info["uptime_in_seconds"]) >= self.WARM_SECONDS:
                        sample = {field: int(info[field]) for field in self.SLACK_BYTES}
                        self.samples[node.name, info["process_id"]].append(sample)

    def check(self):
        """Compares the first and the last third of each process that ran long enough."""
        judged = [(name, samples) for (name, _), samples in self.samples.items() if len(samples) >= self.MIN_SAMPLES]
        if not judged:
            say("no process ran long enough to judge its memory")
        for name, samples in judged:
            third, is_level, texts = len(samples) // 3, True, []
            for field, slack in self.SLACK_BYTES.items():
                early, late = (
                    statistics.median(one[field] for one in part) for part in (samples[:third], samples[-third:])
                )
                is_level &= late <= early * self.GROWTH + slack
                texts.append(f"{field} {early / MB:.1f} to {late / MB:.1f} MB")
            yield is_level, f"{name} over {len(samples) * self.INTERVAL_SECONDS // 60} min: {', '.join(texts)}"


class Backups(Periodic):
    """Restores each scheduled backup into a scratch node, and audits it there."""

    KEEP = 5

    def __init__(self, cluster):
        super().__init__()
        self.cluster, self.scratch, interval = cluster, cluster.scratch, cluster.arguments.backup_seconds
        self.folder, self.links = cluster.work / "backups", cluster.work / "restored"
        self.settings = f'kv.backup.folder="{self.folder}"', f"kv.backup.interval={interval}s"
        self.settings += (f"kv.backup.keep={self.KEEP}",)
        self.max_gap = interval + PATIENCE_SECONDS
        self.banks = []
        self.seen = set()
        self.restored = 0
        self.opened_at = self.found_at = None

    def start_scratch(self):
        os.makedirs(self.links)
        self.scratch.configure(self.cluster.arguments.host, (*LIGHT, "kv.durability=off")).start()

    def watch(self, banks):
        self.banks = banks
        self.opened_at = self.found_at = time.monotonic()
        self.start()

    def step(self):
        found = sorted(set(glob.glob("*.kvb", root_dir=self.folder)) - self.seen)
        self.seen.update(found)
        # The nodes delete old backups.
        links = [os.path.join(self.links, name) for name in found]
        for name, link in zip(found, links, strict=True):
            os.link(os.path.join(self.folder, name), link)
            self.found_at = time.monotonic()
        require(time.monotonic() < self.found_at + self.max_gap, f"no backup was taken for {self.max_gap} s")
        for link in links:
            try:
                self.restore(link)
            except Failure as failure:
                raise Failure(f"{link}: {failure}") from failure

    def restore(self, path):
        output(self.cluster.arguments.kv, "backup", "--check", path, seconds=PATIENCE_SECONDS)
        self.cluster.kv(self.scratch, "restore", path, "--replace", seconds=PATIENCE_SECONDS)
        taken_at = calendar.timegm(time.strptime(path.rpartition("-")[2], "%Y%m%dT%H%M%SZ.kvb"))
        taken_at += time.monotonic() - time.time()
        # A founder takes its first backup before there is any data.
        is_early = taken_at < self.opened_at
        with self.scratch.connect() as connection:
            banks = [bank for bank in self.banks if not is_early or connection.ask(["EXISTS", *bank.accounts])]
            for bank in banks:
                # A backup has the state of one node, which may have been away.
                bank.audit(connection, as_of=taken_at - PATIENCE_SECONDS)
            lost = Archive.lost(connection)
            require(is_early or not lost, f"{len(lost)} keys are missing, such as {lost[:3]}")
            say(f"restored {os.path.basename(path)}: {connection.ask('DBSIZE')} keys, {len(banks)} exact banks")
        self.restored += 1
