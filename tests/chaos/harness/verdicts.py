"""Verdicts, and the report that prints and counts them."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import tempfile
import time
from collections.abc import Iterable, Iterator

from .connection import ErrorReply

# Whether a check holds, and what it found.
Verdict = tuple[bool, str]

# Marks a time that has missed its goal.
MISSED = "[missed]"


class Failure(Exception):
    """A check has failed, and the scenario cannot go on."""


def require(condition: object, failure: str) -> None:
    if not condition:
        raise Failure(failure)


def together(*verdicts: Verdict) -> Verdict:
    texts = [text if holds or "[!]" in text else f"[!] {text}" for holds, text in verdicts]
    return all(holds for holds, _ in verdicts), "; ".join(texts)


def attempt(steps: Iterable[Verdict]) -> Iterator[Verdict]:
    """Turns an error that ends the steps into their last verdict."""
    try:
        yield from steps
    except (Failure, OSError, ErrorReply, subprocess.SubprocessError) as error:
        yield False, f"stopped: {error}"


def say(text: object, mark: str = "") -> None:
    # One write, since several threads may report.
    print(f"{mark:5} {time.strftime('%T')} {text}\n", end="", flush=True)


class Report:
    def __init__(self) -> None:
        self.passed = self.failed = self.missed = 0

    def add(self, holds: bool, text: str) -> None:
        self.passed += bool(holds)
        self.failed += not holds
        self.missed += text.count(MISSED)
        say(text, "ok" if holds else "FAIL")

    def each(self, steps: Iterable[Verdict]) -> None:
        """Prints a line for each verdict."""
        for verdict in attempt(steps):
            self.add(*verdict)

    def line(self, title: str, steps: Iterable[Verdict]) -> None:
        """Prints one line for all verdicts of a scenario."""
        began = time.monotonic()
        holds, text = together(*attempt(steps))
        self.add(holds, f"{title} ({time.monotonic() - began:.0f} s, load average {os.getloadavg()[0]:.0f}) {text}")

    @contextlib.contextmanager
    def workspace(self, name: str, keep: bool = False, parent: str | None = None) -> Iterator[pathlib.Path]:
        """A new folder for data and logs. It stays after a failure, with `keep`, or in a chosen parent."""
        if parent:
            os.makedirs(parent, exist_ok=True)
        work, before = pathlib.Path(tempfile.mkdtemp(prefix=f"kvstore-{name}-", dir=parent)).absolute(), self.failed
        try:
            yield work
            if not keep and not parent and self.failed == before:
                shutil.rmtree(work)
        finally:
            if work.exists():
                say(f"logs in {work}")

    def finish(self) -> int:
        """Prints the last line, which the scripts in .ci read, and returns the exit code."""
        if self.missed:
            print(f"missed goals: {self.missed}")
        print(f"{self.passed} passed, {self.failed} failed")
        return 1 if self.failed or not self.passed else 0
