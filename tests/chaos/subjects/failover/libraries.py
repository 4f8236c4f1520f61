"""A job library of tests/clients/queues: a producer, by default on n2, and workers on n2 and n3."""

import os
import re
import signal
import subprocess

from harness.build import ROOT

QUEUES = ROOT / "tests/clients/queues"
PROGRAMS = {
    # Debian has no arq, so it is in an environment of conda-forge.
    "arq": [f"{os.environ.get('CLIENT_MODULES')}/arq/bin/python", QUEUES / "arq_jobs.py"],
    "bullmq": ["node", QUEUES / "bullmq_jobs.mjs"],
    "celery": ["/usr/bin/python3", QUEUES / "celery_jobs.py"],
    "rq": ["/usr/bin/python3", QUEUES / "rq_jobs.py"],
    "sidekiq": ["ruby", QUEUES / "sidekiq_jobs.rb"],
}
# These count the jobs that a library still means to run.
PENDING = {
    "arq": ["ZCARD arq:queue"],
    "bullmq": ["LLEN bull:jobs:wait", "LLEN bull:jobs:active"],
    "celery": ["LLEN celery", "HLEN unacked"],
    "rq": ["LLEN rq:queue:default"],
    "sidekiq": ["LLEN queue:default"],
}
# Workers report errors only in their logs. The other programs print nothing else.
ERROR_LINES = {"celery": "WARNING/|ERROR|CRITICAL|Error", "sidekiq": "WARN|ERROR|Error"}
# BullMQ finds a stalled job within two of its checks.
DRAIN_SECONDS = 70
# The producer is stopped long before.
ENDLESS = 10**9
# Slow enough for the workers of every library, so that they often wait for a job.
JOB_INTERVAL_MS = 50
# A paced producer waits while about 50 jobs have not run, so that a busy machine does not bury its workers.
MAX_BACKLOG_BYTES = 500
WORKER_HOSTS = (2, 3)


class Library:
    def __init__(self, name, network, work, producer_host=2, worker_hosts=WORKER_HOSTS, is_paced=False):
        self.name, self.network, self.folder = name, network, work / name
        self.folder.mkdir()
        self.restarts, self.is_producing = 0, True
        for file in ("acknowledged", "failed", "received", "ran"):
            (self.folder / file).touch()
        self.worker_hosts, self.is_paced = worker_hosts, is_paced
        self.workers = [self.start(host, "work", str(index + 2)) for index, host in enumerate(worker_hosts)]
        self.producer = self.start(producer_host, "produce", "job", str(ENDLESS))

    def start(self, node, role, *arguments):
        command = [*self.network.launcher(node), *PROGRAMS[self.name], role, "6100", *arguments]
        environment = os.environ | {"SCENARIO": "healthy", "JOB_INTERVAL_MS": str(JOB_INTERVAL_MS)}
        environment["MAX_BACKLOG_BYTES"] = str(MAX_BACKLOG_BYTES * self.is_paced)
        with (self.folder / f"{role}{node}.log").open("a") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            return subprocess.Popen(command, cwd=self.folder, env=environment, start_new_session=True, **streams)

    def jobs(self, file):
        return (self.folder / file).read_text().split()

    def lost(self):
        return set(self.jobs("acknowledged")) - set(self.jobs("ran"))

    def undelivered(self):
        """The lost jobs, without those that a worker has received and then dropped."""
        return self.lost() - set(self.jobs("received"))

    def restart_workers(self):
        """Acts as their supervisor. RQ's worker ends at an error such as TIMEOUT."""
        for index, host in enumerate(self.worker_hosts):
            if self.workers[index].poll() is not None:
                self.workers[index] = self.start(host, "work", str(index + 2))
                self.restarts += 1

    def exits(self):
        """How often a worker or the producer has ended by itself."""
        processes = [*self.workers, self.producer] if self.is_producing else self.workers
        return self.restarts + sum(process.poll() is not None for process in processes)

    def stop_producer(self):
        self.is_producing = False
        self.producer.terminate()
        self.producer.wait()

    def errors(self):
        """The lines of all logs that report an error."""
        lines = [line for log in self.folder.glob("*.log") for line in log.read_text(errors="replace").splitlines()]
        return [line for line in lines if re.search(ERROR_LINES.get(self.name, r"\S"), line)]

    def pending(self, node):
        return sum(node.ask(command) for command in PENDING[self.name])

    def repeated(self):
        return len(self.jobs("ran")) - len(set(self.jobs("ran")))

    def describe(self):
        acknowledged = len(self.jobs("acknowledged"))
        return f"{self.name}: {acknowledged} jobs acknowledged, {len(self.lost())} lost, {self.repeated()} ran twice"

    def check(self):
        failed, ended = len(self.jobs("failed")), sum(worker.poll() is not None for worker in self.workers)
        holds = bool(self.jobs("ran")) and len(self.lost()) == self.repeated() == failed == ended == 0
        return holds, f"{self.describe()}, {failed} errors at the producer, {ended} workers ended"

    def close(self):
        for process in (self.producer, *self.workers):
            # Celery and RQ fork.
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()
