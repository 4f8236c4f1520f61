"""kv proxy in front of a cluster."""

import contextlib
from collections.abc import Iterator

from .cluster import Cluster
from .connection import GATEWAY_PORT
from .network import Network
from .node import Node
from .waiting import wait_until


@contextlib.contextmanager
def proxy_of(cluster: Cluster) -> Iterator[Node]:
    """It listens on the loopback address of the clients' host."""
    nodes = ",".join(f"{Network.address(host)}:{GATEWAY_PORT}" for host in cluster.hosts)
    proxy = Node("proxy", cluster.work)
    proxy.command = [cluster.kv_program, "proxy", "--listen", GATEWAY_PORT, "--at", nodes]
    proxy.start()
    try:
        wait_until("the proxy listens", lambda: "listening" in proxy.read_log())
        yield proxy
    finally:
        proxy.kill()
