"""A healthy majority serves while other nodes stay faulty, without a repair command.

Needs root, iptables, strace and libfaketime.
"""

from argparse import Namespace

from harness.subject import Subject
from harness.trial import add_random_options, run_trial
from harness.verdicts import Report

from . import bad_links, random_faults, slowness  # noqa: F401 (they register their scenarios)
from .scenarios import SCENARIOS


def run(arguments: Namespace, report: Report) -> None:
    for name in arguments.scenarios:
        run_trial(name, SCENARIOS[name], arguments, report, *[arguments] * (name == "random-faults"))


SUBJECT = Subject(SCENARIOS, run, add_random_options, open_ended="random-faults")
