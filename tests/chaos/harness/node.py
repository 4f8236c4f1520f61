"""One process of the server."""

import glob
import os
import pathlib
import re
import signal
import subprocess
from collections.abc import Iterable
from typing import Any, Self

from .connection import GATEWAY_PORT, REPLY_SECONDS, Command, Connection, fields, parse_info
from .verdicts import require
from .waiting import PATIENCE_SECONDS, wait_until

LOOPBACK = "127.0.0.1"
# Sets the clock of one process, and not the machine's.
FAKETIME = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")


def repeat_option(option: str, values: Iterable[str]) -> list[str]:
    return [word for value in values for word in (option, value)]


class Node:
    """`command` and `environment` apply to the next start. `launcher` precedes the command, to enter a namespace."""

    def __init__(self, name: str, work: pathlib.Path, address: str = LOOPBACK, port: int = GATEWAY_PORT) -> None:
        self.name, self.address, self.port, self.peer_port = name, address, port, port + 1
        self.volume = work / "data" / name
        self.log = work / f"{name}.log"
        self.clock = work / f"{name}.clock"
        self.launcher: list[object] = []
        self.command: list[object] = []
        # Profiling and compiling twice cost a short-lived node more than they save.
        self.environment = {"DOTNET_TieredPGO": os.environ.get("DOTNET_TieredPGO", "0")}
        self.process: subprocess.Popen[bytes] | None = None
        # From its start until the test stops or kills it.
        self.should_run = False

    @property
    def folder(self) -> pathlib.Path:
        return self.volume / self.name

    def configure(self, build: pathlib.Path, settings: Iterable[str], seeds: Iterable["Node"] = ()) -> Self:
        self.command = [build / "KvStore.Host", "node", "--name", self.name]
        self.command += ["--gateway-port", self.port, "--remoting-port", self.peer_port]
        self.command += repeat_option("--seed", (f"{seed.address}:{seed.peer_port}" for seed in seeds))
        self.command += repeat_option("--set", (f'kv.data-folder="{self.volume}"', *settings))
        return self

    def start(self) -> None:
        command, environment = list(map(str, self.launcher + self.command)), os.environ | self.environment
        with self.log.open("a", encoding="utf-8") as log:
            print("$", *command, file=log, flush=True)
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment)
        self.should_run = True

    def is_alive(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def send(self, number: int) -> None:
        self.process.send_signal(number)

    def stop(self, number: int = signal.SIGTERM) -> int:
        """Returns the exit code."""
        self.should_run = False
        self.send(number)
        return self.await_exit()

    def await_exit(self) -> int:
        self.should_run = False
        return self.process.wait(PATIENCE_SECONDS)

    def kill(self) -> None:
        if self.process:
            self.stop(signal.SIGKILL)

    def fake_time(self) -> None:
        require(FAKETIME, "libfaketime is not installed")
        self.environment |= {"LD_PRELOAD": FAKETIME[0], "FAKETIME_TIMESTAMP_FILE": str(self.clock)}
        self.environment |= {"FAKETIME_CACHE_DURATION": "1", "FAKETIME_DONT_FAKE_MONOTONIC": "1"}
        # Otherwise libfaketime ends every timed wait on the monotonic clock at once, and the node's threads spin.
        self.environment["FAKETIME_FORCE_MONOTONIC_FIX"] = "0"
        self.set_clock(0)

    def set_clock(self, seconds: float) -> None:
        """Sets the wall clock this many seconds ahead of the machine's, within a second."""
        new = self.clock.with_suffix(".new")
        new.write_text(f"{seconds:+.3f}")
        new.replace(self.clock)

    def read_log(self) -> str:
        return self.log.read_text(errors="replace") if self.log.exists() else ""

    def peak_bytes(self) -> int:
        """The most memory that the process has had resident, or 0 if it has ended."""
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text() if self.is_alive() else ""
        return 1024 * max(map(int, re.findall(r"VmHWM:\s*(\d+)", status)), default=0)

    def connect(self, seconds: float = REPLY_SECONDS) -> Connection:
        return Connection(self.address, self.port, seconds)

    def ask(self, *commands: Command, seconds: float = REPLY_SECONDS) -> Any:
        with self.connect(seconds) as connection:
            return connection.ask(*commands)

    def info(self) -> dict[str, str]:
        return parse_info(self.ask("INFO"))

    def rebalance(self) -> dict[str, Any]:
        return fields(fields(self.ask("KVSHARDS STATUS"))["rebalance"])

    def move_slots(self, plan: str = "") -> str | None:
        """Starts a rebalance, waits for its end, and returns its error."""
        before = self.rebalance()["number"]
        start = f"KVSHARDS START {plan}"
        wait_until("the rebalance starts", lambda: self.rebalance()["number"] > before or self.ask(start))
        wait_until("the rebalance ends", lambda: (now := self.rebalance())["number"] > before and not now["running"])
        return self.rebalance()["error"]
