"""The nodes of ./lasting, each in a network namespace, and what they report."""

import contextlib
import dataclasses
import http.client
import pathlib
import secrets
import shutil
import subprocess
import time
from collections.abc import Callable, Iterable
from typing import Any

from chaos import HOST, ROOT, Node
from discovery import LAUNCH, NAME
from network import Network
from soak_cluster import fields
from workloads import Connection, ErrorReply

PATIENCE_SECONDS = 150
POLL_SECONDS = 0.2
PROBE_SECONDS = 10
WEB_PORT = 8080
SECRET = secrets.token_hex(32)
# The promise is for the default times, so this undoes the shorter stable-after of chaos.Node.
SETTINGS = ("kv.web.enabled=on", 'kv.web.host="0.0.0.0"', "kv.gateway.spin=off",
            "akka.cluster.split-brain-resolver.stable-after=20s")
LINEARIZABLE = ("kv.consistency.level=linearizable", "kv.cluster.wait-for-majority=on")


def holds_within(seconds: float, condition: Callable[[], object]) -> bool:
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        with contextlib.suppress(OSError, ErrorReply):
            if condition():
                return True
        time.sleep(POLL_SECONDS)
    return False


def wait_until(expectation: str, condition: Callable[[], object]) -> None:
    if not holds_within(PATIENCE_SECONDS, condition):
        raise TimeoutError(f"not within {PATIENCE_SECONDS} s: {expectation}")


def names(hosts: Iterable[int]) -> str:
    return " ".join(f"n{host}" for host in hosts) or "none"


@dataclasses.dataclass(frozen=True)
class Layout:
    build: pathlib.Path
    size: int
    uses_dns: bool
    level: str
    settings: tuple[str, ...]
    fakes_time: bool
    groups: int = 1

    def program(self, project: str, name: str) -> str:
        return str(self.build / "src" / project / "bin/Release/net10.0" / name)


class Cluster:
    """Node nK runs on host K. The calling thread moves to host 0, the clients'."""

    def __init__(self, layout: Layout, work: pathlib.Path) -> None:
        self.layout = layout
        self.work = work
        self.hosts = list(range(1, layout.size * layout.groups + 1))
        self.network = Network(len(self.hosts) + 1)
        self.network.enter(0)
        program = [HOST if layout.build.samefile(ROOT) else layout.program("KvStore.Host", "KvStore.Host")]
        settings = [*SETTINGS, *(LINEARIZABLE if layout.level == "linearizable" else ()), *layout.settings]
        if layout.uses_dns:
            (work / "hosts").write_text("".join(f"{Network.address(host)} {NAME}\n" for host in self.hosts))
            (work / "nsswitch").write_text("hosts: files\n")
            program = ["sh", "-c", LAUNCH, "sh", str(work / "hosts"), str(work / "nsswitch"), *program]
            settings += [f"kv.discovery.name={NAME}", f"kv.discovery.founders={layout.size}"]
        self.nodes = {host: Node(self.network, host, layout.size, str(work), settings, layout.fakes_time, program,
                                 has_seeds=not layout.uses_dns) for host in self.hosts}
        for host, node in self.nodes.items():
            node.command += ["--set", f"kv.group=g{(host - 1) // layout.size + 1}"] * (host > layout.size)
            node.environment |= {"DOTNET_TieredPGO": "0", "DOTNET_EnableWriteXorExecute": "0",
                                 "KV__CLUSTER__SECRET": SECRET}

    def others(self, *hosts: int) -> list[int]:
        return [host for host in self.hosts if host not in hosts]

    def group_of(self, host: int) -> list[int]:
        return [other for other in self.hosts if (other - 1) // self.layout.size == (host - 1) // self.layout.size]

    def running(self) -> list[int]:
        return [host for host, node in self.nodes.items() if node.process and node.process.poll() is None]

    def start(self, *hosts: int) -> None:
        """Returns when the nodes have read their data folders."""
        before = {host: self.log(host).count("recovered") for host in hosts}
        for host in hosts:
            self.nodes[host].start()
        wait_until(f"{names(hosts)} recover", lambda: all(
            self.log(host).count("recovered") > before[host] or host not in self.running() for host in hosts))
        if ended := set(hosts) - set(self.running()):
            raise ChildProcessError(f"{names(ended)} did not start: {self.log(min(ended)).splitlines()[-1]}")

    def stop(self, host: int) -> None:
        self.nodes[host].process.terminate()
        wait_until(f"n{host} stops", lambda: host not in self.running())

    def kill(self, *hosts: int) -> None:
        for host in hosts:
            self.nodes[host].kill()

    def folder(self, host: int) -> pathlib.Path:
        return self.work / f"n{host}"

    def wipe(self, host: int) -> None:
        shutil.rmtree(self.folder(host))

    def log(self, host: int) -> str:
        path = pathlib.Path(self.nodes[host].log)
        return path.read_text(errors="replace") if path.exists() else ""

    def within(self, namespace: str, command: str) -> str:
        return subprocess.check_output(["ip", "netns", "exec", namespace, *command.split()], text=True)

    def sent_bytes(self, host: int) -> int:
        return int(self.within(self.network.names[host], "cat /sys/class/net/e0/statistics/tx_bytes"))

    def ask(self, host: int, *commands: str | list[str], seconds: float = PROBE_SECONDS) -> Any:
        with Connection(Network.address(host)) as connection:
            connection.socket.settimeout(seconds)
            return connection.ask(*commands)

    def info(self, host: int) -> dict[str, str]:
        return dict(line.partition(":")[::2] for line in self.ask(host, "INFO").splitlines())

    def leader(self, seen_by: int) -> int | None:
        name = self.info(seen_by).get("leader")
        return next((host for host in self.hosts if name == f"n{host}"), None)

    def make_leader(self, host: int) -> None:
        wait_until(f"n{host} leads", lambda: all(self.leader(other) == host for other in self.group_of(host))
                   or not self.ask(host, f"KVCLUSTER LEADER n{host}"))

    def spread_slots(self) -> None:
        def rebalance() -> Any:
            return fields(fields(self.ask(1, "KVSHARDS STATUS"))["rebalance"])

        if self.layout.groups > 1:
            wait_until("a rebalance starts", lambda: rebalance()["number"] or not self.ask(1, "KVSHARDS START"))
            wait_until("the rebalance ends", lambda: not rebalance()["running"] and not rebalance()["error"])

    def is_ready(self, host: int) -> bool:
        web = http.client.HTTPConnection(Network.address(host), WEB_PORT, timeout=PROBE_SECONDS)
        with contextlib.closing(web), contextlib.suppress(OSError, http.client.HTTPException):
            web.request("GET", "/health/ready")
            return web.getresponse().status == http.HTTPStatus.OK
        return False

    def await_whole(self) -> None:
        def is_whole(host: int) -> bool:
            return (self.is_ready(host) and self.info(host)["kvstore_members_reachable"] == str(len(self.hosts))
                    and names(self.group_of(host)) == " ".join(sorted(self.ask(host, "KVDATA VOTERS")))
                    and not self.ask(host, "KVDATA VOTERS PENDING") and self.leader(host) is not None)
        wait_until("all nodes are ready, connected and voters", lambda: all(map(is_whole, self.hosts)))

    def run_kv(self, host: int, *words: str) -> str:
        command = [self.layout.program("KvStore.Cli", "kv"), *words, "--at", f"{Network.address(host)}:6100"]
        return subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False).stdout

    def doctor(self, host: int) -> str:
        """The problems that kv doctor finds, without their remedies, on one line."""
        report = self.run_kv(host, "doctor")
        (self.work / "doctor.log").write_text(report)
        problems = [text.partition(" remedy:")[0] for text in report.split("\n\n") if not text.startswith("advice")]
        return " ".join(" | ".join(problems).split())

    def close(self) -> None:
        self.kill(*self.running())
        self.network.close()
