"""A job library of tests/clients/queues: a producer on n2, and workers on n2 and n3."""

import os
import signal
import subprocess

from harness.build import ROOT

QUEUES = ROOT / "tests/clients/queues"
PROGRAMS = {
    "bullmq": ["node", QUEUES / "bullmq_jobs.mjs"],
    "celery": ["/usr/bin/python3", QUEUES / "celery_jobs.py"],
    "rq": ["/usr/bin/python3", QUEUES / "rq_jobs.py"],
    "sidekiq": ["ruby", QUEUES / "sidekiq_jobs.rb"],
}
# The producer is stopped long before.
ENDLESS = 10**9
# Slow enough for the workers of every library, so that they often wait for a job.
JOB_INTERVAL_MS = 50


class Library:
    def __init__(self, name, network, work):
        self.name, self.network, self.folder = name, network, work / name
        self.folder.mkdir()
        for file in ("acknowledged", "failed", "ran"):
            (self.folder / file).touch()
        self.workers = [self.start(node, "work", str(node)) for node in (2, 3)]
        self.producer = self.start(2, "produce", "job", str(ENDLESS))

    def start(self, node, role, *arguments):
        command = [*self.network.launcher(node), *PROGRAMS[self.name], role, "6100", *arguments]
        environment = os.environ | {"SCENARIO": "healthy", "JOB_INTERVAL_MS": str(JOB_INTERVAL_MS)}
        with (self.folder / f"{role}{node}.log").open("w") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            return subprocess.Popen(command, cwd=self.folder, env=environment, start_new_session=True, **streams)

    def jobs(self, file):
        return (self.folder / file).read_text().split()

    def lost(self):
        return set(self.jobs("acknowledged")) - set(self.jobs("ran"))

    def check(self):
        ran, lost, failed = self.jobs("ran"), len(self.lost()), len(self.jobs("failed"))
        repeated, ended = len(ran) - len(set(ran)), sum(worker.poll() is not None for worker in self.workers)
        text = f"{self.name}: {len(self.jobs('acknowledged'))} jobs acknowledged, {lost} lost, {repeated} ran twice"
        holds = bool(ran) and lost == repeated == failed == ended == 0
        return holds, f"{text}, {failed} errors at the producer, {ended} workers ended"

    def close(self):
        for process in (self.producer, *self.workers):
            # Celery and RQ fork.
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
