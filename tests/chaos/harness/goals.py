"""Counts are tests, and times are benchmarks.

A time or a ratio of speeds depends on the machine. It is printed beside its goal, is marked if it misses the goal, and
fails only far beyond it.
"""

import math
import time
from collections.abc import Callable

from .verdicts import MISSED, Verdict
from .waiting import PATIENCE_SECONDS, holds_within

GOAL_FACTOR = 10
PAUSE_GOAL_SECONDS = 5
# No pause may be longer, whatever its goal. A majority that waits for the split brain resolver pauses for over 20 s.
STUCK_SECONDS = 15


def measured(what: str, value: float, goal: float, unit: str = "s", ceiling: float = math.inf) -> Verdict:
    """Judges a figure that should be at most its goal."""
    limit = min(GOAL_FACTOR * goal, ceiling)
    miss = f", limit {limit:g} {MISSED}" if value > goal else ""
    return value <= limit, f"{what} {value:.2f} {unit} (goal {goal:g}{miss})"


def short_pause(what: str, seconds: float, goal: float = PAUSE_GOAL_SECONDS) -> Verdict:
    return measured(what, seconds, goal, ceiling=STUCK_SECONDS)


def reached(what: str, condition: Callable[[], object], goal: float, ceiling: float = PATIENCE_SECONDS) -> Verdict:
    """Waits for a condition, and judges how many seconds that took."""
    began = time.monotonic()
    holds = holds_within(min(GOAL_FACTOR * goal, ceiling), condition)
    is_in_time, text = measured(f"{what} after", time.monotonic() - began, goal, ceiling=ceiling)
    return (is_in_time, text) if holds else (False, f"not: {text}")
