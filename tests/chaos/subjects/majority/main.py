"""Only a majority acknowledges, at the default settings and with clients at every node.

No acknowledged write may be lost or contradicted, no number given twice, no lock have two holders, and no transfer be
torn. Clients of the majority may see no error. Needs root, iptables, haproxy and python3-redis.
"""

import contextlib
import pathlib
from argparse import Namespace
from collections.abc import Iterator

from harness.cluster import Cluster, Layout, add_cluster_options
from harness.load import Load
from harness.subject import Scenario, Subject
from harness.verdicts import Report, Verdict
from harness.workloads import Counter, Locker, Transferrer, Writer

from .scenarios import SCENARIOS

KINDS = (Counter, Locker, Transferrer, Writer)
# Often enough that two sides, if both serve for a second, hold the lock at the same moment.
THINK_SECONDS = 0.03


def execute(scenario: Scenario, checkout: pathlib.Path, work: pathlib.Path) -> Iterator[Verdict]:
    layout = {"level": "default", "checkout": checkout} | scenario.layout
    kinds = layout.pop("kinds", KINDS)
    with Cluster(Layout(**layout), work) as cluster:
        # Leaves the seeds, and removes the harness's count of voters.
        cluster.configure(cluster.hosts)
        with contextlib.closing(Load(cluster, kinds, THINK_SECONDS)) as load:
            yield from scenario.steps(cluster, load)


def run(arguments: Namespace, report: Report) -> None:
    for name in arguments.scenarios:
        with report.workspace(name, arguments.keep) as work:
            report.line(name, execute(SCENARIOS[name], arguments.build, work))


SUBJECT = Subject(SCENARIOS, run, add_cluster_options)
