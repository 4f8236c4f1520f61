"""Tools that read the replicas from INFO, and act on them."""

import subprocess
import urllib.request
from collections.abc import Iterator

from harness import faults
from harness.cluster import Cluster
from harness.connection import GATEWAY_PORT, Connection, ErrorReply, parse_info
from harness.counters import BALANCER_PORT, haproxy
from harness.network import Network
from harness.verdicts import Verdict
from harness.waiting import PATIENCE_SECONDS, holds_within, wait_until

EXPORTER = "127.0.0.1:9121"
# The check that guides to Redis behind HAProxy recommend.
ROLE_CHECK = rf"""
listen redis
  mode tcp
  bind 127.0.0.1:{BALANCER_PORT}
  timeout connect 2s
  timeout client 1m
  timeout server 1m
  option tcp-check
  tcp-check send info\ replication\r\n
  tcp-check expect string role:master
  server n1 {Network.address(1)}:{GATEWAY_PORT} check inter 200ms rise 1 fall 1
"""


def takes_lock(connection: Connection, name: str) -> bool:
    """Redisson's steps. It has no package here, so this follows `syncedEval` in its source."""
    info = parse_info(connection.ask("INFO all"))
    replicas = int(info["connected_slaves"])
    if connection.ask(f"SET {name} holder NX PX 60000") is None:
        return False
    if replicas == 0:
        return True
    return connection.ask(f"WAITAOF {info['aof_enabled']} {replicas} 1000")[1] > 0


def check_locks(cluster: Cluster) -> Iterator[Verdict]:
    with cluster.nodes[1].connect() as connection:
        taken = sum(takes_lock(connection, f"lock{number}") for number in range(100))
        yield taken == 100, f"{taken} of 100 locks confirmed by a replica"
        with faults.cut(cluster, [1], cluster.others(1)):
            wait_until("n1 has given up its peers", lambda: cluster.info(1)["kvstore_members_reachable"] == "1")
            try:
                holders, refusal = int(takes_lock(connection, "shared")), "no error"
            except ErrorReply as error:
                holders, refusal = 0, str(error).partition(":")[0]
            yield refusal == "READONLY no majority", f"the cut-off leader answers {refusal}"
            cluster.kill(1)
    leader = wait_until("another node leads", lambda: cluster.leader(2) != 1 and cluster.leader(2))
    with cluster.nodes[leader].connect() as connection:
        holders += takes_lock(connection, "shared")
    yield holders == 1, f"holders of a lock across a partition: {holders}"


def check_exporter(cluster: Cluster) -> Verdict:
    command = ["prometheus-redis-exporter", "-redis.addr", f"{Network.address(1)}:{GATEWAY_PORT}"]
    with subprocess.Popen([*command, "-web.listen-address", EXPORTER], stderr=subprocess.DEVNULL) as exporter:
        try:
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            metrics = wait_until("the exporter answers", lambda: opener.open(f"http://{EXPORTER}/metrics").read())
        finally:
            exporter.kill()
    lines = metrics.decode().splitlines()
    lags = [line for line in lines if line.startswith("redis_connected_slave_lag_seconds{")]
    is_right = {"redis_up 1", "redis_connected_slaves 2"} <= set(lines) and len(lags) == len(cluster.others(1))
    return is_right, f"redis_exporter has the lags of {len(lags)} replicas"


def check_balancer(cluster: Cluster) -> Verdict:
    socket = cluster.work / "haproxy.sock"

    def has_passed() -> bool:
        statistics = subprocess.run(["nc", "-U", socket], input=b"show stat\n", capture_output=True, check=False)
        return b"L7OK" in statistics.stdout

    configuration = f"global\n  stats socket {socket}\n" + ROLE_CHECK
    with haproxy(configuration, cluster.work):
        return holds_within(PATIENCE_SECONDS, has_passed), "HAProxy's check of role:master"
