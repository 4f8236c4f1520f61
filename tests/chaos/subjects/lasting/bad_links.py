"""Faults of all links that are too short to count as a failure. The default level must act as one Redis."""

import random
import time
from collections.abc import Iterator

from harness import faults
from harness.cluster import Cluster
from harness.load import Load
from harness.verdicts import Verdict
from harness.workloads import Consumer, Counter, Locker, Producer, Transactor, check_clients, progress, stop_clients

from .scenarios import scenario

RESETS = 60
RESET_SECONDS = 0.03
GAP_SECONDS = (0.3, 0.7)


@scenario(level="default")
def resets(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The connections of a random pair of nodes are reset for 30 ms, twice a second."""
    rng, since = random.Random(RESETS), time.monotonic()
    kinds = (Counter, Transactor, Locker, Producer, Consumer)
    clients = [kind(host, node.connect) for kind in kinds for host, node in cluster.nodes.items()]
    for client in clients:
        client.start()
    leaders = [1]
    for _ in range(RESETS):
        with faults.reset(cluster, *rng.sample(cluster.hosts, 2)):
            time.sleep(RESET_SECONDS)
        time.sleep(rng.uniform(*GAP_SECONDS))
        leaders += [host for host in cluster.hosts if host != leaders[-1] and cluster.leader(host) == host]
    errors = sum(bool(call.error) for client in clients for call in client.calls)
    yield progress(clients, 20), f"{errors} errors, {len(leaders) - 1} handovers"
    stop_clients(clients)
    yield load.judge_pause(cluster.hosts, since)
    yield from check_clients(clients, cluster.nodes[1])
