"""A job library of tests/clients/queues for ./failover: a producer on n2, and workers on n2 and n3."""

import os
import signal
import subprocess

QUEUES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "clients", "queues")
PROGRAMS = {
    "bullmq": ["node", os.path.join(QUEUES, "bullmq_jobs.mjs")],
    "celery": ["/usr/bin/python3", os.path.join(QUEUES, "celery_jobs.py")],
    "rq": ["/usr/bin/python3", os.path.join(QUEUES, "rq_jobs.py")],
    "sidekiq": ["ruby", os.path.join(QUEUES, "sidekiq_jobs.rb")],
}
# The producer is stopped long before.
ENDLESS = 10 ** 9
# Slow enough for the workers of every library, so that they often wait for a job.
JOB_INTERVAL_MS = 50


class Library:
    def __init__(self, name, network, work):
        self.name = name
        self.network = network
        self.folder = os.path.join(work, name)
        os.makedirs(self.folder)
        for file in ("acknowledged", "failed", "ran"):
            open(os.path.join(self.folder, file), "w", encoding="utf-8").close()
        self.workers = [self.start(node, "work", str(node)) for node in (2, 3)]
        self.producer = self.start(2, "produce", "job", str(ENDLESS))

    def start(self, node, role, *arguments):
        command = ["ip", "netns", "exec", self.network.names[node], *PROGRAMS[self.name], role, "6100", *arguments]
        environment = os.environ | {"SCENARIO": "healthy", "JOB_INTERVAL_MS": str(JOB_INTERVAL_MS)}
        with open(os.path.join(self.folder, f"{role}{node}.log"), "w", encoding="utf-8") as log:
            return subprocess.Popen(command, cwd=self.folder, env=environment, stdin=subprocess.DEVNULL, stdout=log,
                                    stderr=subprocess.STDOUT, start_new_session=True)

    def jobs(self, file):
        with open(os.path.join(self.folder, file), encoding="utf-8") as lines:
            return lines.read().split()

    def lost(self):
        return set(self.jobs("acknowledged")) - set(self.jobs("ran"))

    def check(self):
        ran, lost, failed = self.jobs("ran"), len(self.lost()), len(self.jobs("failed"))
        repeated, ended = len(ran) - len(set(ran)), sum(worker.poll() is not None for worker in self.workers)
        return (bool(ran) and lost == repeated == failed == ended == 0,
                f"{self.name}: {len(self.jobs('acknowledged'))} jobs acknowledged, {lost} lost, {repeated} ran twice, "
                f"{failed} errors at the producer, {ended} workers ended")

    def close(self):
        for process in (self.producer, *self.workers):
            # Celery and RQ fork.
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
