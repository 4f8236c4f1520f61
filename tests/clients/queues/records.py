"""Records jobs in files of the current folder, so that the count does not depend on the store under test."""
import os
import sys
import time

RETRY_PAUSE_SECONDS = 0.2
JOB_INTERVAL_SECONDS = int(os.environ.get("JOB_INTERVAL_MS", 0)) / 1000


def record(file, job):
    # One short append is atomic, so processes can share the file.
    with open(file, "a") as lines:
        lines.write(f"{job}\n")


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
