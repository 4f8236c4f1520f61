"""Celery with its default settings and pool.

python3 celery_jobs.py work PORT NAME | produce PORT PREFIX COUNT | features PORT
"""
import os
import sys

from celery import Celery, chord

from records import produce, record

role, port, *arguments = sys.argv[1:]
url = f"redis://127.0.0.1:{port}"
app = Celery("jobs", broker=url, backend=url)


@app.task(name="run", ignore_result=True)
def run(job):
    record("ran", job)


@app.task(name="total")
def total(numbers):
    return sum(numbers)


if role == "work":
    # With these three features, Celery 5.2 stops consuming after it reconnects, also to Redis.
    features = [] if os.environ["SCENARIO"] == "healthy" else ["gossip", "mingle", "heartbeat"]
    without = [f"--without-{feature}" for feature in features]
    app.worker_main(["worker", "--concurrency=2", f"--hostname=worker{arguments[0]}", *without])
elif role == "produce":
    produce(run.delay, arguments[0], int(arguments[1]))
else:
    assert total.apply_async([[1, 2]], countdown=0.2).get(timeout=60) == 3
    assert chord(total.s([i, i]) for i in range(20))(total.s()).get(timeout=60) == 380
    print("ok")
