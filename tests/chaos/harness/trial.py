"""Runs a scenario on a whole cluster that n1 leads, beside a light load whose data is checked afterwards."""

import contextlib
import pathlib
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from . import faults
from .cluster import Cluster, Layout, add_cluster_options, names
from .goals import PAUSE_GOAL_SECONDS
from .load import LEVELS, Load
from .subject import Scenario, add_list, add_seed, add_settings
from .verdicts import Report, Verdict, require


def add_trial_options(parser: ArgumentParser) -> None:
    add_cluster_options(parser)
    add_settings(parser)
    parser.add_argument("--nodes", type=int, choices=(3, 5), default=3)
    parser.add_argument("--dns", action="store_true", help="use discovery instead of seeds")
    parser.add_argument("--level", choices=LEVELS, help="mixed: default settings, and some linearizable clients")


def add_random_options(parser: ArgumentParser) -> None:
    add_trial_options(parser)
    add_seed(parser)
    add_list(parser, "--faults", faults.KINDS, faults.KINDS)
    parser.add_argument("--minutes", type=float, help="run random faults for this long")


def begin_trial(cluster: Cluster, load: Load) -> None:
    cluster.start(*cluster.hosts)
    cluster.await_whole()
    cluster.make_leader(1)
    if cluster.layout.groups > 1:
        error = cluster.nodes[1].move_slots()
        require(not error, f"the rebalance has failed: {error}")
    load.start()


def end_trial(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    if died := cluster.died():
        yield False, f"died: {names(died)}"
    # The data can be judged only on a cluster that serves.
    if not load.progresses(cluster.running(), PAUSE_GOAL_SECONDS):
        cluster.start(*cluster.others(*cluster.running()))
        load.await_progress()
    violations = [f"UNSAFE: {text}" for is_safe, text in load.judge_safety() if not is_safe]
    calls = sum(len(client.results) for client in load.clients)
    yield not violations, "; ".join(violations) or f"{calls} calls safe"


def execute(layout: Layout, work: pathlib.Path, steps: Callable[..., Iterable[Verdict]]) -> Iterator[Verdict]:
    with Cluster(layout, work) as cluster, contextlib.closing(Load(cluster)) as load:
        begin_trial(cluster, load)
        yield from steps(cluster, load)
        yield from end_trial(cluster, load)


def run_trial(
    name: str, scenario: Scenario, arguments: Namespace, report: Report, *more: object, **chosen: Any
) -> None:
    """The steps get the cluster, the load and `more`. `chosen` overrides fields of the layout."""
    values = {"size": arguments.nodes, "uses_dns": arguments.dns, "checkout": arguments.build} | scenario.layout
    values["settings"] += tuple(arguments.set)
    layout = Layout(**values | ({"level": arguments.level} if arguments.level else {}) | chosen)
    with report.workspace(name, arguments.keep) as work:
        report.line(f"{name}, {layout}", execute(layout, work, lambda *given: scenario.steps(*given, *more)))
