"""The scenario of ./s3."""

import argparse
import contextlib
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

from s3_bucket import Bucket
from soak_cluster import ENVIRONMENT, LIGHT, LOOPBACK, Failure, Node, require, require_free_ports
from workloads import ErrorReply

BUILD = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../src/KvStore.{}/bin/Release/net10.0")
ARCHIVE = "s3://bucket/archive"
SETTINGS = (*LIGHT, f'kv.archive.folder="{ARCHIVE}"', "kv.log.segment=1m")
SCHEDULE = ('kv.backup.folder="s3://bucket/scheduled"', "kv.backup.interval=2s", "kv.backup.keep=2")
# Together they take three parts of an upload.
LARGE = {f"large{number}": f"{number:05}" * 100_000 for number in range(40)}


def wait_for(what, condition):
    deadline = time.monotonic() + 120
    while time.monotonic() < deadline:
        with contextlib.suppress(OSError, ErrorReply):
            if result := condition():
                return result
        time.sleep(0.2)
    raise Failure(f"timed out waiting for {what}")


def kv(node, *words, fails=False, **variables):
    done = subprocess.run([os.path.join(BUILD.format("Cli"), "kv"), *words, "--at", f"{LOOPBACK}:{node.port}"],
                          env={**ENVIRONMENT, **variables}, text=True, capture_output=True, timeout=120, check=False)
    require(done.returncode == int(fails), f"kv {words} ended with {done.returncode}: {done.stdout}{done.stderr}")
    return done.stdout + done.stderr


def start(nodes, settings):
    for node in nodes:
        node.start(BUILD.format("Host"), settings, nodes[:1])
    wait_for("the nodes", lambda: all(node.ask("DBSIZE") == 0 for node in nodes))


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


def backups(bucket, node):
    url = "s3://bucket/a b+ü"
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


def archive(bucket, nodes, new):
    wait_for("the archive", lambda: bucket.keys("prefix=archive/"))
    bucket.answers.clear()
    ticks = tick(nodes[0], 6)
    yield len(ticks) > 30, f"clients write while the bucket hangs: {len(ticks)} of at most 120 times"
    bucket.refuses = ""
    bucket.answers.set()
    leader = next(node for node in nodes if node.name == nodes[0].info()["leader"])
    wait_for("the error", lambda: leader.info()["archive_last_error"])
    yield "archiving fails" in kv(leader, "doctor", fails=True), "the doctor reports the outage"
    # The next leader has to upload what this one could not.
    leader.kill()
    bucket.refuses = None
    survivor = next(node for node in nodes if node.process)
    wait_for("a new leader", lambda: survivor.ask("INCR probe"))
    ticks += tick(survivor, 25)
    for node in nodes:
        node.kill()
        shutil.rmtree(node.folder)

    bucket.use_role()
    start([new], (*SETTINGS, *SCHEDULE))
    old = "s3://bucket/archive/" + next(key for key in bucket.keys("prefix=archive/") if "/n" in key).split("/")[1]
    first = wait_for("a scheduled backup", lambda: bucket.keys("prefix=scheduled/"))[0]
    kept = wait_for("pruning", lambda: first not in (keys := bucket.keys("prefix=scheduled/")) and keys)
    yield len(kept) in (2, 3), "scheduled backups are taken and pruned, under an assumed role"
    wait_for("the new archive", lambda: re.search(r"/fresh-[^/]*/end", str(bucket.keys("prefix=archive/"))))
    yield old in kv(new, "history", ARCHIVE, fails=True), "two clusters under one prefix are told apart"
    for number in range(1000):
        bucket.send("PUT", f"{old.removeprefix('s3:/')}/filler{number}", b"")
    history = kv(new, "history", old)
    yield "continuation-token" in str(bucket.requests), "the listing has several pages"
    yield history.count("restorable from") == 1 and "warning" not in history, f"no gap: {history.splitlines()[:2]}"
    kv(new, "restore", old, "--until", "latest")
    restored = [float(value) for value in new.ask("LRANGE ticks 0 -1")]
    yield restored == ticks[:len(restored)] and has_large_values(new), "the bucket brings back the deleted cluster"
    lost = ticks[-1] - max(restored, default=0)
    yield lost <= 10, f"at most the last 10 s are lost: {lost:.1f} s"


def run(bucket, nodes):
    start(nodes[:3], SETTINGS)
    wait_for("SeaweedFS", lambda: bucket.send("PUT", "/bucket")[0] in (200, 409))
    wait_for("a volume", lambda: bucket.send("PUT", "/bucket/probe", b"x")[0] == 200)
    yield from backups(bucket, nodes[0])
    yield from archive(bucket, nodes[:3], nodes[3])


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--weed", required=True, help="the path of SeaweedFS's program")
    parser.add_argument("--port", type=int, default=24700, help="the first of the ports")
    arguments = parser.parse_args()
    require_free_ports(arguments.port)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    work, results = tempfile.mkdtemp(prefix="kvstore-s3-"), []
    nodes = [Node(name, arguments.port + 2 * at, work) for at, name in enumerate(("n1", "n2", "n3", "fresh"))]
    bucket = Bucket(os.path.abspath(arguments.weed), arguments.port + 10, work)
    try:
        for holds, text in run(bucket, nodes):
            results.append(holds)
            print("ok   " if holds else "FAIL ", text, flush=True)
    except (Failure, OSError, ErrorReply, subprocess.TimeoutExpired) as error:
        results.append(False)
        print("FAIL ", error)
    finally:
        for process in (*nodes, bucket):
            process.kill()
    if all(results):
        shutil.rmtree(work)
    else:
        print(f"logs in {work}")
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
