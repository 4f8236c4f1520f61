"""A cluster whose nodes each have a network namespace, so that their links can fail."""

import contextlib
import dataclasses
import http.client
import pathlib
import secrets
import shutil
import subprocess
from argparse import ArgumentParser
from collections.abc import Iterable, Sequence
from typing import Any, Self

from .build import NODE_FOLDER, ROOT, output_of, run_program
from .connection import GATEWAY_PORT, Command, parse_info
from .goals import STUCK_SECONDS
from .network import Network
from .node import Node
from .waiting import wait_until

PROBE_SECONDS = STUCK_SECONDS
PEER_PORT, WEB_PORT = 4053, 8080
SECRET = secrets.token_hex(32)
DNS_NAME = "nodes.test"
OPEN = ('kv.gateway.host="0.0.0.0"', 'kv.web.host="0.0.0.0"', "kv.web.enabled=on", "kv.protected-mode=off")
LINEARIZABLE = ("kv.consistency.level=linearizable", "kv.cluster.wait-for-majority=on")
QUICK_DOWNING = "akka.cluster.split-brain-resolver.stable-after=8s"
# `ip netns exec` has made a mount namespace, so only the node sees these mounts.
MOUNT_HOSTS = 'mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/nsswitch.conf && shift 2 && exec "$@"'


def add_cluster_options(parser: ArgumentParser) -> None:
    parser.add_argument("--build", type=pathlib.Path, default=ROOT, metavar="FOLDER", help="another built checkout")
    parser.add_argument("--keep", action="store_true", help="keep the logs of a scenario that passes too")


def names(hosts: Iterable[int]) -> str:
    return " ".join(f"n{host}" for host in hosts) or "none"


@dataclasses.dataclass(frozen=True)
class Layout:
    size: int = 3
    groups: int = 1
    level: str = "linearizable"
    settings: tuple[str, ...] = ()
    uses_dns: bool = False
    fakes_time: bool = False
    checkout: pathlib.Path = ROOT

    def __str__(self) -> str:
        return f"{self.groups} x " * (self.groups > 1) + f"{self.size} nodes, " + "DNS, " * self.uses_dns + self.level


class Cluster:
    """Node nK runs on host K, until the `with` block ends. The calling thread moves to host 0, the clients'."""

    def __init__(self, layout: Layout, work: pathlib.Path) -> None:
        self.layout, self.work = layout, work
        checkout = layout.checkout.resolve()
        self.build = NODE_FOLDER if checkout == ROOT else output_of("src/KvStore.Host", checkout)
        self.kv_program = output_of("src/KvStore.Cli", checkout) / "kv"
        self.hosts = list(range(1, layout.size * layout.groups + 1))
        self.nodes = {host: Node(f"n{host}", work, Network.address(host)) for host in self.hosts}
        for node in self.nodes.values():
            node.volume, node.peer_port = work, PEER_PORT
            node.environment |= {"DOTNET_EnableWriteXorExecute": "0", "KV__CLUSTER__SECRET": SECRET}
            if layout.fakes_time:
                node.fake_time()
        self.network = Network(len(self.hosts) + 1)
        self.network.enter(0)
        settings = [f"kv.consistency.voters={layout.size}", *(LINEARIZABLE if layout.level == "linearizable" else ())]
        if layout.uses_dns:
            settings += [f"kv.discovery.name={DNS_NAME}", f"kv.discovery.founders={layout.size}"]
        for host, node in self.nodes.items():
            node.launcher = self.network.launcher(host)
            group = [f"kv.group=g{(host - 1) // layout.size + 1}"] * (host > layout.size)
            self.configure([host], *settings, *group, seeds=[] if layout.uses_dns else self.hosts[: layout.size])
        if layout.uses_dns:
            self.resolve(self.hosts, to=self.hosts)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill(*self.hosts)
        self.network.close()

    def configure(self, hosts: Sequence[int], *settings: str, seeds: Sequence[int] | None = None) -> None:
        """For the next start. By default the hosts are the seeds too."""
        nodes = [self.nodes[seed] for seed in (hosts if seeds is None else seeds)]
        for host in hosts:
            own = (f'akka.remote.dot-netty.tcp.hostname="{Network.address(host)}"', "kv.gateway.spin=off")
            self.nodes[host].configure(self.build, (*OPEN, *own, *settings, *self.layout.settings), nodes)

    def resolve(self, hosts: Iterable[int], to: Sequence[int]) -> None:
        """Sets the addresses of DNS_NAME in the hosts files of some nodes. They ask no DNS server."""
        switch = self.work / "nsswitch"
        switch.write_text("hosts: files\n")
        for host in hosts:
            path = self.work / f"n{host}.hosts"
            path.write_text("".join(f"{Network.address(other)} {DNS_NAME}\n" for other in to))
            self.nodes[host].launcher = [*self.network.launcher(host), "sh", "-c", MOUNT_HOSTS, "sh", path, switch]
            self.nodes[host].environment["RESOLV_MULTI"] = "on"

    def others(self, *hosts: int) -> list[int]:
        return [host for host in self.hosts if host not in hosts]

    def group_of(self, host: int) -> list[int]:
        return [other for other in self.hosts if (other - 1) // self.layout.size == (host - 1) // self.layout.size]

    def running(self) -> list[int]:
        return [host for host, node in self.nodes.items() if node.is_alive()]

    def died(self) -> list[int]:
        return [host for host, node in self.nodes.items() if node.should_run and not node.is_alive()]

    def start(self, *hosts: int) -> None:
        """Returns when the nodes have read their data folders."""

        def has_recovered(host: int) -> bool:
            return self.log(host).count("recovered") > before[host]

        before = {host: self.log(host).count("recovered") for host in hosts}
        for host in hosts:
            self.nodes[host].start()
        for host in hosts:
            wait_until(f"n{host} recovers", lambda at=host: has_recovered(at) or at not in self.running())
        if ended := set(hosts) - set(self.running()):
            raise ChildProcessError(f"{names(ended)} did not start: {self.log(min(ended)).splitlines()[-1]}")

    def stop(self, host: int) -> int:
        return self.nodes[host].stop()

    def kill(self, *hosts: int) -> None:
        for host in hosts:
            self.nodes[host].kill()

    def folder(self, host: int) -> pathlib.Path:
        return self.nodes[host].folder

    def wipe(self, host: int) -> None:
        shutil.rmtree(self.folder(host))

    def log(self, host: int) -> str:
        return self.nodes[host].read_log()

    def within(self, namespace: str, command: str) -> str:
        return subprocess.check_output(["ip", "netns", "exec", namespace, *command.split()], text=True)

    def sent_bytes(self, host: int) -> int:
        return int(self.within(self.network.names[host], "cat /sys/class/net/e0/statistics/tx_bytes"))

    def peak_bytes(self, *hosts: int) -> int:
        """The most memory that one of these nodes, or any running one, has ever had."""
        return max(self.nodes[host].peak_bytes() for host in hosts or self.hosts)

    def ask(self, host: int, *commands: Command, seconds: float = PROBE_SECONDS) -> Any:
        return self.nodes[host].ask(*commands, seconds=seconds)

    def info(self, host: int) -> dict[str, str]:
        return parse_info(self.ask(host, "INFO"))

    def leader(self, seen_by: int) -> int | None:
        name = self.info(seen_by).get("leader")
        return next((host for host in self.hosts if name == f"n{host}"), None)

    def make_leader(self, host: int) -> None:
        def leads() -> bool:
            return all(self.leader(other) == host for other in self.group_of(host))

        # A chosen leader does not follow the clients, so it is asked even if it leads already.
        wait_until(f"n{host} leads", lambda: self.ask(host, f"KVCLUSTER LEADER n{host}") == "OK" and leads())

    def is_ready(self, host: int) -> bool:
        web = http.client.HTTPConnection(Network.address(host), WEB_PORT, timeout=PROBE_SECONDS)
        with contextlib.closing(web), contextlib.suppress(OSError, http.client.HTTPException):
            web.request("GET", "/health/ready")
            return web.getresponse().status == http.HTTPStatus.OK
        return False

    def has_voters(self, host: int, voters: Iterable[int]) -> bool:
        is_settled = " ".join(sorted(self.ask(host, "KVDATA VOTERS"))) == names(voters)
        return is_settled and not self.ask(host, "KVDATA VOTERS PENDING")

    def await_whole(self) -> None:
        def is_whole(host: int) -> bool:
            is_connected = self.is_ready(host) and self.info(host)["kvstore_members_reachable"] == str(len(self.hosts))
            return is_connected and self.has_voters(host, self.group_of(host)) and self.leader(host) is not None

        wait_until("all nodes are ready, connected and voters", lambda: all(map(is_whole, self.hosts)))

    def run_kv(self, host: int, *words: str) -> str:
        return run_program(self.kv_program, *words, "--at", f"{Network.address(host)}:{GATEWAY_PORT}")[1]

    def doctor(self, host: int) -> str:
        """The problems that kv doctor finds, without their remedies, on one line."""
        report = self.run_kv(host, "doctor")
        (self.work / "doctor.log").write_text(report)
        problems = [text.partition(" remedy:")[0] for text in report.split("\n\n") if not text.startswith("advice")]
        return " ".join(" | ".join(problems).split())
