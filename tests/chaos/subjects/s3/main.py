"""Backups and the archive in a bucket survive failed uploads, an outage, the uploader's death and a total loss.

Needs SeaweedFS, and root: its network namespace has only loopback, so that no mistake can reach a real bucket.
"""

import contextlib
import os
import re
import shutil
import time

from harness.build import KV, NODE_FOLDER, output
from harness.goals import measured, short_pause
from harness.loopback import LIGHT
from harness.network import enter_loopback_only
from harness.node import LOOPBACK, Node
from harness.subject import Scenarios, Subject
from harness.waiting import wait_until

from .bucket import Bucket

ARCHIVE = "s3://bucket/archive"
SETTINGS = (*LIGHT, f'kv.archive.folder="{ARCHIVE}"', "kv.log.segment=1m")
SCHEDULE = ('kv.backup.folder="s3://bucket/scheduled"', "kv.backup.interval=2s", "kv.backup.keep=2")
# Together they take three parts of an upload.
LARGE = {f"large{number}": f"{number:05}" * 100_000 for number in range(40)}
SCENARIOS = Scenarios()


def kv(node, *words, fails=False, **variables):
    return output(KV, *words, "--at", f"{LOOPBACK}:{node.port}", exit_code=int(fails), **variables)


def start(nodes, settings):
    for node in nodes:
        node.configure(NODE_FOLDER, settings, nodes[:1]).start()
    wait_until("the nodes serve", lambda: all(node.ask("DBSIZE") == 0 for node in nodes))


def has_large_values(node):
    return all(node.ask(f"GET {key}") == value for key, value in LARGE.items())


def tick(node, seconds):
    """Appends the time to a list again and again, and returns the values."""
    times, end = [], time.time() + seconds
    with node.connect() as connection:
        while (now := time.time()) < end:
            connection.ask(f"RPUSH ticks {now}")
            times.append(now)
            time.sleep(0.05)
    return times


@SCENARIOS.add()
def backups(bucket, nodes, _):
    """An upload fails, and a backup of three parts is restored."""
    node, url = nodes[0], "s3://bucket/a b+ü"
    for key, value in LARGE.items():
        node.ask(["SET", key, value])
    bucket.refuses = "partNumber=2"
    error = kv(node, "backup", url, fails=True)
    bucket.refuses = None
    left = bucket.keys("prefix=a%20b") + bucket.keys("uploads")
    yield "injected" in error and not left, "a failed upload leaves no object and no parts"
    kv(node, "backup", url)
    yield "already exists" in kv(node, "backup", url, fails=True), "a backup is not overwritten"
    error = kv(node, "backup", "--check", url, fails=True, AWS_SECRET_ACCESS_KEY="wrong")
    yield "signature" in error, "a wrong secret is reported"
    yield "invalid bucket" in kv(node, "restore", "s3://", fails=True), "a URL without a bucket is refused"
    node.ask("FLUSHALL")
    kv(node, "restore", url)
    yield has_large_values(node) and "partNumber=3" in str(bucket.requests), "a backup of three parts is restored"


@SCENARIOS.add()
def commits(bucket, nodes, _):
    """The answer to a backup's last request is lost, or another writer comes just before that request."""
    node = nodes[0]
    for parts, values in ((1, {}), (3, LARGE)):
        node.ask("FLUSHALL", *(["SET", key, value] for key, value in values.items()))
        bucket.loses_answer = True
        kv(node, "backup", f"s3://bucket/lost-{parts}")
        output(KV, "backup", "--check", f"s3://bucket/lost-{parts}")
        yield not bucket.loses_answer, f"a backup survives a lost answer (parts: {parts})"
        bucket.has_rival = True
        error = kv(node, "backup", f"s3://bucket/taken-{parts}", fails=True)
        bucket.has_rival = False
        (key,) = bucket.keys(f"prefix=taken-{parts}")
        is_kept = bucket.send("GET", f"/bucket/{key}")[2] == b"rival"
        yield "already exists" in error and is_kept and not bucket.keys("uploads"), "it does not replace another"


@SCENARIOS.add()
def archive(bucket, nodes, new):
    """The bucket hangs and refuses, the uploader dies, and then all folders are lost."""
    wait_until("the archive", lambda: bucket.keys("prefix=archive/"))
    bucket.answers.clear()
    ticks = tick(nodes[0], 6)
    yield measured("while the bucket hangs, clients write once in", 6 / len(ticks), 0.2)
    bucket.refuses = ""
    bucket.answers.set()
    leader = next(node for node in nodes if node.name == nodes[0].info()["leader"])
    wait_until("the error", lambda: leader.info()["archive_last_error"])
    yield "archiving fails" in kv(leader, "doctor", fails=True), "the doctor reports the outage"
    # The next leader has to upload what this one could not.
    leader.kill()
    bucket.refuses = None
    survivor = next(node for node in nodes if node.should_run)
    wait_until("a new leader", lambda: survivor.ask("INCR probe"))
    ticks += tick(survivor, 25)
    for node in nodes:
        node.kill()
        shutil.rmtree(node.volume)

    bucket.use_role()
    start([new], (*SETTINGS, *SCHEDULE))
    old = "s3://bucket/archive/" + next(key for key in bucket.keys("prefix=archive/") if "/n" in key).split("/")[1]
    first = wait_until("a scheduled backup", lambda: bucket.keys("prefix=scheduled/"))[0]
    kept = wait_until("pruning", lambda: first not in (keys := bucket.keys("prefix=scheduled/")) and keys)
    yield len(kept) in (2, 3), "scheduled backups are taken and pruned, under an assumed role"
    wait_until("the new archive", lambda: re.search(r"/fresh-[^/]*/end", str(bucket.keys("prefix=archive/"))))
    yield old in kv(new, "history", ARCHIVE, fails=True), "two clusters under one prefix are told apart"
    for number in range(1000):
        bucket.send("PUT", f"{old.removeprefix('s3:/')}/filler{number}", b"")
    history = kv(new, "history", old)
    yield "continuation-token" in str(bucket.requests), "the listing has several pages"
    yield history.count("restorable from") == 1 and "warning" not in history, f"no gap: {history.splitlines()[:2]}"
    kv(new, "restore", old, "--until", "latest")
    restored = [float(value) for value in new.ask("LRANGE ticks 0 -1")]
    yield restored == ticks[: len(restored)] and has_large_values(new), "the bucket brings back the deleted cluster"
    yield short_pause("the archive lagged by", ticks[-1] - max(restored, default=0), goal=10)


def add_options(parser):
    parser.add_argument("--weed", required=True, help="the path of SeaweedFS's program")
    parser.add_argument("--port", type=int, default=24700, help="the first of the ports")


def execute(arguments, work):
    *nodes, new = (
        Node(name, work, port=arguments.port + 2 * at) for at, name in enumerate(("n1", "n2", "n3", "fresh"))
    )
    with contextlib.ExitStack() as stack:
        bucket = Bucket(os.path.abspath(arguments.weed), arguments.port + 10, str(work))
        for end in (bucket.close, *(node.kill for node in (*nodes, new))):
            stack.callback(end)
        start(nodes, SETTINGS)
        wait_until("SeaweedFS", lambda: bucket.send("PUT", "/bucket")[0] in (200, 409))
        wait_until("a volume", lambda: bucket.send("PUT", "/bucket/probe", b"x")[0] == 200)
        for name in arguments.scenarios:
            yield from SCENARIOS[name].steps(bucket, nodes, new)


def run(arguments, report):
    enter_loopback_only()
    with report.workspace("s3") as work:
        report.each(execute(arguments, work))


SUBJECT = Subject(SCENARIOS, run, add_options, is_sequence=True)
