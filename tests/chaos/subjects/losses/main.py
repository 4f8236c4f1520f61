"""A cluster keeps its data and its majority through repairs, returns and changes of size.

The scenarios run the commands that kv doctor prints. Needs root.
"""

import pathlib
from argparse import Namespace
from collections.abc import Iterator

from harness.cluster import add_cluster_options
from harness.subject import Scenario, Subject
from harness.verdicts import Report, Verdict

from .cluster import OperatedCluster
from .scenarios import SCENARIOS


def execute(scenario: Scenario, checkout: pathlib.Path, work: pathlib.Path) -> Iterator[Verdict]:
    with OperatedCluster(checkout, work) as cluster:
        try:
            scenario.steps(cluster)
        finally:
            yield from ((True, note) for note in cluster.notes)


def run(arguments: Namespace, report: Report) -> None:
    for name in arguments.scenarios:
        with report.workspace(name, arguments.keep) as work:
            report.line(name, execute(SCENARIOS[name], arguments.build, work))


SUBJECT = Subject(SCENARIOS, run, add_cluster_options)
