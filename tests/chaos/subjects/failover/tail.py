"""The leader's last writes reach no peer. It returns, drops them, and takes only their keys from a peer."""

from harness import faults
from harness.cluster import QUICK_DOWNING, Cluster, Layout
from harness.connection import encode
from harness.waiting import wait_until

LEADER, SURVIVOR = 1, 2
KEYS_PER_COMMAND = 10_000
MAX_RETURN_BYTES = 1_000_000
TAIL = ("SET key:1 dropped", "DEL key:2", "LPOP jobs", "SET new dropped")


def fill(cluster, keys):
    for first in range(0, keys, KEYS_PER_COMMAND):
        numbers = range(first, min(first + KEYS_PER_COMMAND, keys))
        cluster.ask(LEADER, ["MSET", *(word for number in numbers for word in (f"key:{number}", "kept"))], seconds=30)
    cluster.ask(LEADER, "RPUSH jobs first second")
    await_same_data(cluster)


def await_same_data(cluster):
    def have_one_digest():
        return len({cluster.ask(host, "DEBUG DIGEST", seconds=30) for host in cluster.hosts}) == 1

    wait_until("the nodes converge", have_one_digest)


def lose_leader_with_tail(cluster):
    with cluster.nodes[LEADER].connect() as connection:
        connection.ask("PING")
        with faults.power_cut(cluster, LEADER, lambda: connection.socket.sendall(b"".join(map(encode, TAIL)))):
            wait_until("another node leads", lambda: cluster.leader(seen_by=SURVIVOR) in cluster.others(LEADER))


def drop_tail(arguments, work):
    settings = (QUICK_DOWNING, f"kv.consistency.wait-for-copy={arguments.wait_for_copy}")
    with Cluster(Layout(level="default", settings=settings), work) as cluster:
        cluster.start(*cluster.hosts)
        cluster.await_whole()
        cluster.make_leader(LEADER)
        fill(cluster, arguments.keys)
        lose_leader_with_tail(cluster)
        before = sum(map(cluster.sent_bytes, cluster.hosts))
        cluster.start(LEADER)
        wait_until("the node serves", lambda: cluster.is_ready(LEADER))
        moved = sum(map(cluster.sent_bytes, cluster.hosts)) - before
        await_same_data(cluster)
        dropped = int(cluster.info(LEADER)["mutations_lost_in_discards"])
        values = cluster.ask(LEADER, "CONSISTENCY READ one", "MGET key:1 key:2 new")
        yield dropped >= len(TAIL) and values == ["kept", "kept", None], f"the return drops {dropped} mutations"
        yield moved < MAX_RETURN_BYTES, f"with {arguments.keys:,} keys, all nodes send {moved:,} bytes until it serves"
