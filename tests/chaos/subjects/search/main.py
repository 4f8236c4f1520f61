"""Search stays up and cheap under imports, new fields, restarts and memory limits.

Runs on loopback. Needs redis-cli and Debian's dict-gcide, and an idle machine to meet its goals.
"""

import pathlib
import shutil
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator

from harness.loopback import add_loopback_options
from harness.subject import Scenario, Subject, add_settings
from harness.verdicts import Report, Verdict

from .cluster import SearchCluster
from .scenarios import SCENARIOS


def add_options(parser: ArgumentParser) -> None:
    add_loopback_options(parser)
    add_settings(parser)
    parser.add_argument("--scale", type=float, default=1, help="multiplies the sizes")
    parser.add_argument("--nodes", type=int, default=1, help="writes go to the last one")


def execute(scenario: Scenario, arguments: Namespace, work: pathlib.Path) -> Iterator[Verdict]:
    try:
        with SearchCluster(arguments, work, *arguments.set) as cluster:
            cluster.form()
            yield from scenario.steps(cluster)
    finally:
        # Too large to keep with the logs.
        shutil.rmtree(work / "data", ignore_errors=True)


def run(arguments: Namespace, report: Report) -> None:
    for name in arguments.scenarios:
        with report.workspace(name) as work:
            report.line(name, execute(SCENARIOS[name], arguments, work))


SUBJECT = Subject(SCENARIOS, run, add_options, needs_root=False)
