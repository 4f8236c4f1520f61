"""The control for failover: Redis with two replicas and three Sentinels, on three machines."""

import pathlib
import shutil
from typing import Self

from .build import output
from .connection import GATEWAY_PORT, fields
from .network import Network
from .node import Node
from .waiting import wait_until

HOSTS = (1, 2, 3)
PRIMARY = 1
SENTINEL_PORT = 26100
PROGRAM = shutil.which("redis8-server") or "redis-server"
# The wait is KvStore's default leader timeout, not Sentinel's 30 s.
# A failed attempt, such as a split vote, costs twice the failover timeout: 10 s here, and six minutes by default.
SENTINEL_SETTINGS = f"""
sentinel monitor mymaster {Network.address(PRIMARY)} {GATEWAY_PORT} 2
sentinel down-after-milliseconds mymaster 1500
sentinel failover-timeout mymaster 5000
"""


def redis_version() -> str:
    return output(PROGRAM, "--version").partition("v=")[2].split()[0]


class RedisWithSentinels:
    """Has what the faults need of a Cluster. The calling thread moves to host 0, the clients'."""

    def __init__(self, work: pathlib.Path) -> None:
        self.work, self.network = work, Network(len(HOSTS) + 1)
        self.network.enter(0)
        self.nodes = {host: Node(f"redis{host}", work, Network.address(host)) for host in HOSTS}
        self.sentinels = {host: Node(f"sentinel{host}", work, Network.address(host), SENTINEL_PORT) for host in HOSTS}

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for host in HOSTS:
            self.kill(host)
        self.network.close()

    def start(self, host: int, node: Node, settings: str, *options: str) -> None:
        node.folder.mkdir(parents=True)
        file = node.folder / "redis.conf"
        file.write_text(f'port {node.port}\ndir "{node.folder}"\nprotected-mode no\n{settings}')
        node.launcher, node.command = self.network.launcher(host), [PROGRAM, file, *options]
        node.start()

    def form(self) -> None:
        def knows_all(sentinel: Node) -> bool:
            known = fields(sentinel.ask("SENTINEL MASTER mymaster"))
            return known["num-slaves"] == known["num-other-sentinels"] == str(len(HOSTS) - 1)

        primary = self.nodes[PRIMARY]
        for host, node in self.nodes.items():
            follows = "" if node is primary else f"replicaof {primary.address} {primary.port}\n"
            # KvStore too has a log by default.
            self.start(host, node, f'appendonly yes\nsave ""\nrepl-diskless-sync-delay 0\n{follows}')
        wait_until("the replicas follow", lambda: primary.ask("INFO").count("state=online") == len(HOSTS) - 1)
        for host, sentinel in self.sentinels.items():
            self.start(host, sentinel, SENTINEL_SETTINGS, "--sentinel")
        wait_until("the Sentinels know all servers", lambda: all(map(knows_all, self.sentinels.values())))

    def address_for(self, host: int) -> str:
        """The primary that a machine's Sentinel names."""
        return self.sentinels[host].ask("SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")[0]

    def kill(self, host: int) -> None:
        self.nodes[host].kill()
        self.sentinels[host].kill()
