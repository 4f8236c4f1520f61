"""What only this subject does to a node's machine: a proxy before it, and a power cut that loses unsynced writes."""

import contextlib
import shutil
import time
import uuid
from collections.abc import Callable, Iterator

from harness import faults
from harness.cluster import PEER_PORT, Cluster
from harness.network import Network
from harness.node import Node
from harness.verdicts import require

PROXY_SETTINGS = """
global
  maxconn 200
defaults
  mode tcp
  retries 0
  timeout connect 2s
  timeout client 1h
  timeout server 1h
"""
# Two nodes that sync every second both leave a gap of this length.
UNSYNCED_SECONDS = 0.35
# A node tells a power cut from a kill by the kernel's boot id. Only the node sees this mount.
MOUNT_BOOT_ID = 'mount --bind "$1" /proc/sys/kernel/random/boot_id && shift && exec "$@"'


@contextlib.contextmanager
def sidecar(cluster: Cluster, host: int) -> Iterator[Node]:
    """Runs a TCP proxy on the router for all connections between a node and its peers. Start the nodes afterwards."""
    router, settings = cluster.network.router, PROXY_SETTINGS
    for target in cluster.hosts:
        address, port = Network.address(target), PEER_PORT + target
        settings += f"listen n{target}\n  bind :{port}\n  server n{target} {address}:{PEER_PORT}\n"
        rule = f"-i v{host} " * (target != host) + f"-p tcp -d {address} --dport {PEER_PORT}"
        cluster.within(router, f"iptables -w -t nat -A PREROUTING {rule} -j REDIRECT --to-ports {port}")
    proxy, path = Node("proxy", cluster.work), cluster.work / "proxy.cfg"
    path.write_text(settings)
    proxy.launcher, proxy.command = ["ip", "netns", "exec", router], ["haproxy", "-f", path]
    proxy.start()
    try:
        yield proxy
    finally:
        proxy.kill()


def try_blackout(cluster: Cluster, unsynced: list[int], is_due: Callable[[float], object]) -> float | None:
    """Cuts the power of all nodes. Some lose what they wrote after the returned time, which `is_due` gets too.

    Does nothing, and returns None, if one of those has synced since then, or if the cut is not due.
    """

    def sync_marks() -> list[bytes]:
        return [path.read_bytes() for host in unsynced for path in cluster.folder(host).glob("current-*")]

    copies = {host: cluster.work / f"n{host}.synced" for host in unsynced}
    began = time.monotonic()
    with faults.paused(cluster, *cluster.hosts):
        marks = sync_marks()
        require(marks, "the data folders have no file that marks the last sync")
        for host, copy in copies.items():
            shutil.rmtree(copy, ignore_errors=True)
            # Without the lock file and the old times, the node cannot tell that it is a copy.
            shutil.copytree(cluster.folder(host), copy, ignore=lambda *_: ["LOCK"], copy_function=shutil.copy)
    time.sleep(UNSYNCED_SECONDS)
    with faults.paused(cluster, *cluster.hosts):
        if sync_marks() != marks or not is_due(began):
            return None
        cluster.kill(*cluster.hosts)
    for host, copy in copies.items():
        cluster.wipe(host)
        copy.rename(cluster.folder(host))
    for node in cluster.nodes.values():
        boot_id = cluster.work / f"{node.name}.boot"
        boot_id.write_text(f"{uuid.uuid4()}\n")
        node.launcher += ["sh", "-c", MOUNT_BOOT_ID, "sh", boot_id]
    return began
