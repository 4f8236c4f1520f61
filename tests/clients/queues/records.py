"""Records jobs in files of the current folder, so that the count does not depend on the store under test."""
import os
import sys
import time

RETRY_PAUSE_SECONDS = 0.2
JOB_INTERVAL_SECONDS = int(os.environ.get("JOB_INTERVAL_MS", 0)) / 1000
MAX_BACKLOG_BYTES = int(os.environ.get("MAX_BACKLOG_BYTES", 0))


def record(file, job):
    # One short append is atomic, so processes can share the file.
    with open(file, "a") as lines:
        lines.write(f"{job}\n")


def backlog_bytes():
    return os.path.getsize("acknowledged") - os.path.getsize("ran")


def produce(enqueue, prefix, count):
    """Enqueues until `count` jobs are acknowledged. A failed job may be in the queue, so its name is not used again."""
    attempt = 0
    while count > 0:
        attempt += 1
        job = f"{prefix}-{attempt}"
        try:
            enqueue(job)
        except Exception as error:
            print(job, repr(error), file=sys.stderr)
            record("failed", job)
            time.sleep(RETRY_PAUSE_SECONDS)
        else:
            record("acknowledged", job)
            count -= 1
            time.sleep(JOB_INTERVAL_SECONDS)
            while MAX_BACKLOG_BYTES and backlog_bytes() > MAX_BACKLOG_BYTES:
                time.sleep(JOB_INTERVAL_SECONDS)
