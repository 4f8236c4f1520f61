"""RQ with its default worker, which forks for each job.

python3 rq_jobs.py work PORT NAME | produce PORT PREFIX COUNT | features PORT
RQ_USER, RQ_PASSWORD and RQ_DB are optional.
"""
import os
import sys
import time
from datetime import timedelta

from redis import Redis
from rq import Queue, Retry, Worker

from records import produce, record

role, port, *arguments = sys.argv[1:]
login = {"username": os.environ.get("RQ_USER"), "password": os.environ.get("RQ_PASSWORD")}
queue = Queue(connection=Redis("127.0.0.1", int(port), int(os.environ.get("RQ_DB", 0)), **login))


class RecordingQueue(Queue):
    """A worker that gets an error drops the job that it holds. This tells that from a job which the store has lost."""

    @classmethod
    def lpop(cls, *given, **named):
        popped = super().lpop(*given, **named)
        if popped:
            record("received", popped[1].decode())
        return popped


def await_status(job, status):
    until = time.monotonic() + 60
    while job.get_status() != status:
        assert time.monotonic() < until, f"{job.description} is {job.get_status()}, not {status}"
        time.sleep(0.05)


if role == "work":
    worker = Worker([queue.name], connection=queue.connection, queue_class=RecordingQueue)
    worker.work(logging_level="WARNING", with_scheduler=True)
elif role == "produce":
    produce(lambda job: queue.enqueue(record, "ran", job, job_id=job), arguments[0], int(arguments[1]))
else:
    scheduled = queue.enqueue_in(timedelta(seconds=1), sum, [1, 2])
    dependent = queue.enqueue(sum, [3, 4], depends_on=scheduled)
    failing = queue.enqueue(divmod, 1, 0, retry=Retry(max=2))
    await_status(dependent, "finished")
    await_status(failing, "failed")
    assert (scheduled.return_value(), dependent.return_value()) == (3, 7)
    assert failing in queue.failed_job_registry and "ZeroDivisionError" in failing.latest_result().exc_string
    print("ok")
