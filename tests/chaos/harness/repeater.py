"""A client for the length of a `with` block."""

import threading
import time
from collections.abc import Callable
from typing import Self

from .connection import Connection, ErrorReply
from .node import Node
from .waiting import PATIENCE_SECONDS


class Repeater(threading.Thread):
    """Makes numbered calls at most once in `seconds`, until the block ends or it gets an error."""

    def __init__(self, node: Node, seconds: float, call: Callable[[Connection, int], object]) -> None:
        super().__init__(daemon=True)
        self.node, self.seconds, self.call = node, seconds, call
        self.calls, self.longest, self.error = 0, 0.0, ""
        self.stopped = threading.Event()

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stopped.set()
        self.join()

    def run(self) -> None:
        try:
            with self.node.connect(PATIENCE_SECONDS) as connection:
                while not self.stopped.is_set():
                    began = time.monotonic()
                    self.call(connection, self.calls + 1)
                    self.calls += 1
                    self.longest = max(self.longest, time.monotonic() - began)
                    self.stopped.wait(began + self.seconds - time.monotonic())
        except (OSError, ErrorReply) as error:
            self.error = f", {self.node.name}: {error}"
