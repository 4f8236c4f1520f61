"""Runs scenarios of lasting faults on real nodes, and prints their verdicts; see ./lasting."""

import argparse
import functools
import os
import pathlib
import random
import shutil
import signal
import sys
import tempfile
from collections.abc import Iterator

import lasting_slowness  # noqa: F401 (registers its scenarios)
from chaos import FAKETIME, ROOT
from failover import list_of
from lasting_cluster import Cluster, Layout
from lasting_load import LEVELS, Load, Verdict
from lasting_random import KINDS, disturb
from lasting_scenarios import SCENARIOS, Scenario
from network import is_permitted
from workloads import ErrorReply


def execute(scenario: Scenario, cluster: Cluster) -> Iterator[Verdict]:
    load = Load(cluster)
    try:
        if scenario.fakes_time and not FAKETIME:
            raise FileNotFoundError("libfaketime is not installed")
        cluster.start(*cluster.hosts)
        cluster.await_whole()
        cluster.make_leader(1)
        cluster.spread_slots()
        load.start()
        yield from scenario.steps(cluster, load)
        # The data can be judged only on a cluster that serves.
        if not load.progresses(cluster.running(), seconds=5):
            cluster.start(*cluster.others(*cluster.running()))
            load.await_progress()
        violations = [f"UNSAFE: {text}" for is_safe, text in load.judge_safety() if not is_safe]
        calls = sum(len(client.results) for client in load.clients)
        yield not violations, "; ".join(violations) or f"{calls} calls safe"
    except (OSError, ErrorReply) as error:
        yield False, f"stopped before the safety check: {error}"
    finally:
        load.stop()
        cluster.close()


def run(name: str, scenario: Scenario, arguments: argparse.Namespace) -> bool:
    layout = Layout(arguments.build.resolve(), scenario.size or arguments.nodes, arguments.dns,
                    arguments.level or scenario.level, (*scenario.settings, *arguments.set), scenario.fakes_time,
                    scenario.groups)
    work = pathlib.Path(tempfile.mkdtemp(prefix=f"kvstore-lasting-{name}-"))
    verdicts = list(execute(scenario, Cluster(layout, work)))
    passed = all(holds for holds, _ in verdicts)
    figures = [text if holds else f"[!] {text}" for holds, text in verdicts]
    if passed and not arguments.keep:
        shutil.rmtree(work)
    else:
        figures.append(f"logs in {work}")
    nodes = f"{layout.groups} x " * (layout.groups > 1) + str(layout.size)
    print("ok   " if passed else "FAIL ", f"{name} ({nodes} nodes, {'DNS' if layout.uses_dns else 'seeds'}, "
          f"{layout.level}, load average {os.getloadavg()[0]:.0f}):", "; ".join(figures), flush=True)
    return passed


def parser_of(scenarios: dict[str, Scenario]) -> argparse.ArgumentParser:
    listing = "".join(f"\n  {name:17}{scenario.steps.__doc__}" for name, scenario in scenarios.items())
    parser = argparse.ArgumentParser(epilog="scenarios:" + listing, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help="see below, or 'all'")
    parser.add_argument("--minutes", type=float, help="run random faults for this long")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--faults", type=list_of(KINDS), default=list(KINDS), help="some of " + ",".join(KINDS))
    parser.add_argument("--build", type=pathlib.Path, default=ROOT, metavar="FOLDER",
                        help="a checkout with Release builds of the Host and the Cli (default: this one)")
    parser.add_argument("--nodes", type=int, choices=(3, 5), default=3)
    parser.add_argument("--dns", action="store_true", help="use discovery instead of seeds")
    parser.add_argument("--level", choices=LEVELS, help="mixed: default settings, and some linearizable clients")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of all nodes")
    parser.add_argument("--keep", action="store_true", help="keep the logs of a run that passes too")
    return parser


def parse(parser: argparse.ArgumentParser, scenarios: list[str]) -> argparse.Namespace:
    arguments = parser.parse_args()
    if unknown := set(arguments.scenarios) - {"all", *scenarios}:
        parser.error(f"unknown scenario '{min(unknown)}'; --help lists them")
    if not arguments.scenarios and arguments.minutes is None:
        parser.error("name a scenario, or give --minutes")
    return arguments


def runs(arguments: argparse.Namespace) -> Iterator[tuple[str, Scenario]]:
    for name in SCENARIOS if "all" in arguments.scenarios else arguments.scenarios:
        yield name, SCENARIOS[name]
    if arguments.minutes is not None:
        print(f"seed {arguments.seed}, {arguments.minutes:g} minutes", flush=True)
        steps = functools.partial(disturb, kinds=arguments.faults, minutes=arguments.minutes, seed=arguments.seed)
        yield "random", Scenario(steps, "mixed")


def run_all(chosen: Iterator[tuple[str, Scenario]], arguments: argparse.Namespace) -> int:
    if not is_permitted():
        print("skipped: network namespaces are not permitted\n0 passed, 0 failed")
        return 0
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    results = [run(name, scenario, arguments) for name, scenario in chosen]
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


def main() -> int:
    arguments = parse(parser_of(SCENARIOS), list(SCENARIOS))
    return run_all(runs(arguments), arguments)


if __name__ == "__main__":
    sys.exit(main())
