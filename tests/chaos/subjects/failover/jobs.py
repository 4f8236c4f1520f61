"""The leader fails again and again, and the job queues at its followers must notice nothing."""

import collections
import contextlib
import itertools
import re
import time

from harness import faults
from harness.cluster import Cluster, Layout
from harness.verdicts import attempt, together
from harness.waiting import holds_within, wait_until

from .libraries import DRAIN_SECONDS, PROGRAMS, WORKER_HOSTS, Library

# No client uses this node, so it gets the role back before each failure.
LEADER = 1
# A handover is the control: if it fails too, the failover is not the cause.
FAILURES = ("kill", "power-cut", "handover")
# More than the workers of a library can have fetched before a failure.
PROGRESS_JOBS = 20
# The logs have the rest.
MAX_QUOTE_CHARACTERS = 200
MAX_NAMED_JOBS = 5
ERROR_CODE = re.compile(r"\b(TIMEOUT|NOLEADER|NOQUORUM|NOREPLICAS|UNAVAILABLE|LOADING|NOSCRIPT|ERR)\b.*")


def await_jobs(libraries):
    """Waits until jobs that are enqueued from now on have run. Ended workers are counted, and started again."""

    def has_moved_on(library, old_jobs):
        library.restart_workers()
        return len(set(library.jobs("ran")) - old_jobs) >= PROGRESS_JOBS

    for library, old_jobs in [(library, set(library.jobs("acknowledged"))) for library in libraries]:
        wait_until(f"{library.name} runs new jobs", lambda one=library, old=old_jobs: has_moved_on(one, old))


def fail_leader(cluster, libraries, failure):
    """The node returns only once jobs run again, so that its return cannot be what ends the pause."""
    if failure == "handover":
        cluster.make_leader(WORKER_HOSTS[0])
        await_jobs(libraries)
    elif failure == "kill":
        with faults.killed(cluster, LEADER):
            await_jobs(libraries)
    else:
        with faults.power_cut(cluster, LEADER):
            await_jobs(libraries)
        cluster.start(LEADER)


def restore_leader(cluster, libraries):
    cluster.await_whole()
    cluster.make_leader(LEADER)
    await_jobs(libraries)


def quote(errors):
    """Prefers the server's reply to the lines of a stack trace."""
    replies = (found.group() for found in map(ERROR_CODE.search, errors) if found)
    return next(replies, errors[0])[:MAX_QUOTE_CHARACTERS]


class Incidents:
    """Reports each exit and each error of the libraries once, so that a verdict names the round that caused it."""

    def __init__(self, libraries):
        self.libraries = libraries
        self.exits = collections.Counter()
        self.errors = collections.defaultdict(collections.Counter)

    def take(self, library):
        exits = library.exits() - self.exits[library]
        errors = collections.Counter(library.errors()) - self.errors[library]
        self.exits[library] += exits
        self.errors[library] += errors
        if not exits and not errors:
            return ""
        example = f", such as: {quote(list(errors))}" if errors else ""
        return f"\n      {library.name}: {exits} exits, {errors.total()} lines of errors{example}"

    def judge(self, title):
        found = "".join(map(self.take, self.libraries))
        return not found, f"{title}:{found or ' no exit and no error'}"


def run_rounds(cluster, libraries, incidents, arguments):
    restore_leader(cluster, libraries)
    yield incidents.judge("before any failure")
    for turn, failure in itertools.product(range(1, arguments.rounds + 1), arguments.failures or FAILURES[:2]):
        began = time.monotonic()
        fail_leader(cluster, libraries, failure)
        restore_leader(cluster, libraries)
        yield incidents.judge(f"{failure} {turn} of {arguments.rounds} ({time.monotonic() - began:.0f} s)")


def judge_jobs(library, node):
    """A job that is still pending after it ran would run again, in Celery's case an hour later."""
    runs = collections.Counter(library.jobs("ran"))
    wrong = sorted(library.lost() | {job for job, count in runs.items() if count > 1})
    named = f" ({' '.join(wrong[:MAX_NAMED_JOBS])})" if wrong else ""
    failed, pending = len(library.jobs("failed")), library.pending(node)
    return together(
        (bool(runs) and not wrong, library.describe() + named),
        (not failed, f"{failed} errors at the producer"),
        (not pending, f"{pending} still pending"),
    )


def run_jobs(arguments, work):
    layout = Layout(level="default", settings=(f"kv.consistency.wait-for-copy={arguments.wait_for_copy}",))
    with Cluster(layout, work) as cluster, contextlib.ExitStack() as stack:
        cluster.start(*cluster.hosts)
        cluster.await_whole()
        cluster.make_leader(LEADER)
        # Either follower may take over, so both get producers.
        places = zip(arguments.libraries or sorted(PROGRAMS.keys() - {"arq"}), itertools.cycle(WORKER_HOSTS))
        libraries = [
            stack.enter_context(contextlib.closing(Library(name, cluster.network, work, host))) for name, host in places
        ]
        incidents, follower = Incidents(libraries), cluster.nodes[WORKER_HOSTS[0]]
        # If a round is stuck, the verdicts below say why.
        yield from attempt(run_rounds(cluster, libraries, incidents, arguments))
        yield incidents.judge("after the last round")
        for library in libraries:
            library.stop_producer()
        holds_within(DRAIN_SECONDS, lambda: not any(one.lost() or one.pending(follower) for one in libraries))
        yield incidents.judge("while the queues drain")
        for library in libraries:
            yield judge_jobs(library, follower)
