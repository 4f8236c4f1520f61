"""A follower loses its links while the leader publishes. Its subscriber gets every message, in order."""

import contextlib
import time

from harness import faults
from harness.cluster import Cluster, Layout
from harness.connection import Connection
from harness.network import Network
from harness.waiting import wait_until

INTERVAL_SECONDS = 0.01
REPLY_SECONDS = 30


def publish(publisher, sent, seconds):
    for _ in range(round(seconds / INTERVAL_SECONDS)):
        publisher.ask(f"PUBLISH numbers {len(sent)}")
        sent.append(str(len(sent)))
        time.sleep(INTERVAL_SECONDS)


def handover(cluster, host):
    cluster.make_leader(host)
    return contextlib.nullcontext()


def run_fault(cluster, name, fault, seconds):
    leader = wait_until("a node leads", lambda: cluster.leader(1))
    follower = cluster.others(leader)[0]
    sent, received = [], []
    with (
        Connection(Network.address(leader)) as publisher,
        Connection(Network.address(follower), seconds=REPLY_SECONDS) as subscriber,
    ):
        subscriber.ask("SUBSCRIBE numbers")
        publish(publisher, sent, 0.5)
        with fault(leader, follower):
            publish(publisher, sent, seconds)
        cluster.await_whole()
        with contextlib.suppress(OSError):
            while len(received) < len(sent):
                received.append(subscriber.read()[2])
    return received == sent, f"{name} for {seconds} s: {len(received)} of {len(sent)} messages, which must be in order"


def lose_messages(work):
    with Cluster(Layout(level="default"), work) as cluster:
        cluster.start(*cluster.hosts)
        cluster.await_whole()
        yield run_fault(cluster, "a reset", lambda leader, follower: faults.reset(cluster, leader, follower), 0.2)
        yield run_fault(cluster, "a handover", lambda _, one: handover(cluster, one), 0.5)
        yield run_fault(cluster, "a cut", lambda _, one: faults.cut(cluster, [one], cluster.others(one)), 8)
