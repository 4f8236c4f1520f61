"""Waiting for a condition. A connection that fails, or an error reply, means that it does not hold yet."""

import contextlib
import time
from collections.abc import Callable
from typing import Any

from .connection import ErrorReply

# Only ends a run that would hang.
PATIENCE_SECONDS = 150
POLL_SECONDS = 0.2


def holds_within(seconds: float, condition: Callable[[], Any]) -> Any:
    """Returns the condition's first true result, or False."""
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        with contextlib.suppress(OSError, ErrorReply):
            if result := condition():
                return result
        time.sleep(POLL_SECONDS)
    return False


def wait_until(expectation: str, condition: Callable[[], Any], seconds: float = PATIENCE_SECONDS) -> Any:
    if result := holds_within(seconds, condition):
        return result
    raise TimeoutError(f"not within {seconds} s: {expectation}")
