"""A subject is a folder of scenarios with a common setup, and its command line."""

import argparse
import dataclasses
import os
import random
import signal
import sys
from argparse import ArgumentParser, Namespace
from collections.abc import Callable, Collection, Iterable
from typing import Any

from .network import is_permitted
from .verdicts import Failure, Report


@dataclasses.dataclass(frozen=True)
class Scenario:
    """The docstring of `steps` describes it. `layout` has the fields of Layout that it needs."""

    steps: Callable[..., Any]
    layout: dict[str, Any]


class Scenarios(dict[str, Scenario]):
    def add(self, *settings: str, **layout: Any) -> Callable[[Callable[..., Any]], Callable[..., Any]]:
        """A decorator that lists a function as a scenario, with dashes in its name."""

        def register(steps: Callable[..., Any]) -> Callable[..., Any]:
            self[steps.__name__.replace("_", "-")] = Scenario(steps, {"settings": settings, **layout})
            return steps

        return register


@dataclasses.dataclass(frozen=True)
class Subject:
    """`run` gets the chosen names in `arguments.scenarios`."""

    scenarios: Scenarios
    run: Callable[[Namespace, Report], None]
    add_options: Callable[[ArgumentParser], None] = lambda _: None
    needs_root: bool = True
    # Each scenario continues on the cluster of the one before, so a name also selects all earlier ones.
    is_sequence: bool = False
    # The scenario that --minutes selects, and that 'all' leaves out.
    open_ended: str | None = None

    def listing(self) -> str:
        return "\n".join(f"  {name:19}{one.steps.__doc__.splitlines()[0]}" for name, one in self.scenarios.items())

    def choose(self, arguments: Namespace) -> list[str]:
        known, chosen = list(self.scenarios), list(arguments.scenarios)
        if self.open_ended and arguments.minutes is not None and self.open_ended not in chosen:
            chosen.append(self.open_ended)
        if "all" in chosen or not chosen:
            return [name for name in known if name != self.open_ended or name in chosen]
        return known[: max(map(known.index, chosen)) + 1] if self.is_sequence else chosen

    def main(self, name: str, description: str, words: list[str]) -> int:
        parser = ArgumentParser(f"tests/chaos/run {name}", None, description, f"scenarios:\n{self.listing()}")
        parser.formatter_class = argparse.RawDescriptionHelpFormatter
        parser.add_argument("scenarios", nargs="*", metavar="SCENARIO", help="see below (default: all)")
        self.add_options(parser)
        arguments = parser.parse_intermixed_args(words)
        if unknown := set(arguments.scenarios) - {"all", *self.scenarios}:
            parser.error(f"unknown scenario '{min(unknown)}'; --list names them")
        arguments.scenarios = self.choose(arguments)
        if self.needs_root and not is_permitted():
            print("skipped: network namespaces are not permitted: run as root, with --cap-add SYS_ADMIN,NET_ADMIN")
            print("0 passed, 0 failed")
            return 0
        # An exception, so that the nodes are killed and the namespaces deleted.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
        report = Report()
        try:
            self.run(arguments, report)
        except Failure as failure:
            report.add(False, str(failure))
        return report.finish()


def add_seed(parser: ArgumentParser) -> None:
    default = os.environ.get("KV_SEED") or random.randrange(1 << 30)
    parser.add_argument("--seed", type=int, default=default, help="default: KV_SEED, or a fresh one")


def add_settings(parser: ArgumentParser) -> None:
    parser.add_argument("--set", action="append", default=[], metavar="NAME=VALUE", help="a setting of all nodes")


def add_list(parser: ArgumentParser, option: str, choices: Collection[str], default: Iterable[str]) -> None:
    def parse(text: str) -> list[str]:
        if not set(text.split(",")) <= set(choices):
            raise argparse.ArgumentTypeError(f"'{text}' is not a list of {','.join(choices)}")
        return text.split(",")

    parser.add_argument(option, type=parse, default=list(default), help="some of " + ",".join(choices))
