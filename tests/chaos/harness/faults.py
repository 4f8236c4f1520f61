"""Faults of links, disks and processes. Each lasts for a `with` block."""

import contextlib
import pathlib
import random
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator

from .cluster import Cluster
from .goals import STUCK_SECONDS
from .waiting import wait_until

Fault = contextlib.AbstractContextManager[None]
Event = threading.Event

SYNCS = "fsync,fdatasync"
WRITES = "pwrite64,pwritev,fallocate"
HUNG_SECONDS = 3600
# Far below the leader timeout, after which a leader replies alone.
MUTE_SECONDS = 0.4

KINDS = ("loss", "slow-link", "flapping", "one-link", "one-way", "slow-disk", "hung-disk", "full-disk", "pause", "kill")
# Some faults end before the split brain resolver decides, and most after. A stall for a whole fault must fail.
FAULT_SECONDS = (STUCK_SECONDS + 2, 55)


@contextlib.contextmanager
def cut(cluster: Cluster, senders: list[int], receivers: list[int], one_way: bool = False) -> Iterator[None]:
    (cluster.network.cut_one_way if one_way else cluster.network.cut)(senders, receivers)
    try:
        yield
    finally:
        cluster.network.heal()


def flapping(cluster: Cluster, host: int, seed: float) -> Fault:
    """Cuts a host off from none, some or all of its peers, and changes which every few seconds."""
    rng, peers = random.Random(seed), cluster.others(host)

    def flap(over: Event) -> None:
        with cut(cluster, [host], rng.sample(peers, rng.randint(0, len(peers)))):
            over.wait(rng.uniform(0.5, 8))

    return repeated(flap)


@contextlib.contextmanager
def loss(cluster: Cluster, host: int, percent: int) -> Iterator[None]:
    """Drops packets between a host and its peers. Uses iptables, since small kernels lack netem."""
    for peer in cluster.others(host):
        for ends in (f"-i v{host} -o v{peer}", f"-i v{peer} -o v{host}"):
            rule = f"{ends} -m statistic --mode random --probability {percent / 100} -j DROP"
            cluster.within(cluster.network.router, f"iptables -w -A FORWARD {rule}")
    try:
        yield
    finally:
        cluster.within(cluster.network.router, "iptables -w -F FORWARD")


@contextlib.contextmanager
def reset(cluster: Cluster, host: int, peer: int) -> Iterator[None]:
    """Answers each packet between two hosts with a reset, as a firewall does. New connections are refused."""
    for ends in (f"-i v{host} -o v{peer}", f"-i v{peer} -o v{host}"):
        rule = f"{ends} -p tcp -j REJECT --reject-with tcp-reset"
        cluster.within(cluster.network.router, f"iptables -w -A FORWARD {rule}")
    try:
        yield
    finally:
        cluster.within(cluster.network.router, "iptables -w -F FORWARD")


@contextlib.contextmanager
def slow_link(cluster: Cluster, hosts: list[int], kilobits: int, only_sending: bool = False) -> Iterator[None]:
    """Limits what each of the hosts sends and receives in a second."""
    network = cluster.network
    ends = [end for host in hosts for end in ((network.names[host], "e0"), (network.router, f"v{host}"))]
    ends = ends[::2] if only_sending else ends
    queue = "burst 128k latency 30ms" if kilobits >= 10_000 else "burst 4k latency 1s"
    for namespace, device in ends:
        cluster.within(namespace, f"tc qdisc add dev {device} root tbf rate {kilobits}kbit {queue}")
    try:
        yield
    finally:
        for namespace, device in ends:
            cluster.within(namespace, f"tc qdisc del dev {device} root")


@contextlib.contextmanager
def injected(cluster: Cluster, host: int, calls: str, effect: str) -> Iterator[None]:
    pid = cluster.nodes[host].process.pid
    command = ["strace", "-qqf", "-o", cluster.work / "strace.log", "-p", str(pid), "-e", f"trace={calls}"]
    with subprocess.Popen([*command, "-e", f"inject={calls}:{effect}"]) as tracer:
        try:
            status = pathlib.Path(f"/proc/{pid}/status")
            wait_until("strace attaches", lambda: f"TracerPid:\t{tracer.pid}\n" in status.read_text())
            yield
        finally:
            tracer.terminate()


def slow_disk(cluster: Cluster, host: int, seconds: float, calls: str = SYNCS) -> Fault:
    return injected(cluster, host, calls, f"delay_enter={round(seconds * 1000)}ms")


def full_disk(cluster: Cluster, host: int) -> Fault:
    return injected(cluster, host, WRITES, "error=ENOSPC")


@contextlib.contextmanager
def paused(cluster: Cluster, *hosts: int) -> Iterator[None]:
    for host in hosts:
        cluster.nodes[host].send(signal.SIGSTOP)
    try:
        yield
    finally:
        for host in hosts:
            cluster.nodes[host].send(signal.SIGCONT)


@contextlib.contextmanager
def frozen(cluster: Cluster, host: int) -> Iterator[None]:
    """Pauses a node and loses its peers' packets, as on a paused virtual machine. So their TCP backs off."""
    with paused(cluster, host), cut(cluster, cluster.others(host), [host], one_way=True):
        yield


@contextlib.contextmanager
def repeated(action: Callable[[Event], None]) -> Iterator[None]:
    """Calls an action again and again in another thread. Its argument is set when the block ends."""
    over = Event()

    def repeat() -> None:
        while not over.is_set():
            action(over)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()


def starved(cluster: Cluster, host: int, running_ms: int, period_ms: int) -> Fault:
    """Lets a node run for only a part of each period, as a CPU quota does."""

    def period(_: Event) -> None:
        with paused(cluster, host):
            time.sleep((period_ms - running_ms) / 1000)
        time.sleep(running_ms / 1000)

    return repeated(period)


@contextlib.contextmanager
def killed(cluster: Cluster, host: int) -> Iterator[None]:
    cluster.kill(host)
    yield
    cluster.start(host)


@contextlib.contextmanager
def power_cut(cluster: Cluster, host: int, while_mute: Callable[[], None] = lambda: None) -> Iterator[None]:
    """Kills a node whose last packets are lost, so that its peers get no reset. The caller starts it again."""
    cluster.network.mute(host)
    try:
        while_mute()
        time.sleep(MUTE_SECONDS)
        cluster.kill(host)
        yield
    finally:
        cluster.network.heal()


def deck(kinds: list[str], rng: random.Random) -> Iterator[str]:
    """Every kind once, in a new order each time."""
    while True:
        yield from rng.sample(kinds, len(kinds))


def draw(kind: str, cluster: Cluster, host: int, peer: int, rng: random.Random) -> tuple[str, Fault]:
    match kind:
        case "loss":
            percent = rng.choice((10, 25, 40, 70))
            return f"loses {percent} % of its packets", loss(cluster, host, percent)
        case "slow-link":
            kilobits = rng.choice((32, 128, 1000))
            return f"has a link of {kilobits} kbit/s", slow_link(cluster, [host], kilobits)
        case "flapping":
            return "has flapping links", flapping(cluster, host, rng.random())
        case "one-link":
            return f"is cut off from n{peer}", cut(cluster, [host], [peer])
        case "one-way" if rng.random() < 0.5:
            return "cannot send", cut(cluster, [host], cluster.others(host), one_way=True)
        case "one-way":
            return "cannot receive", cut(cluster, cluster.others(host), [host], one_way=True)
        case "slow-disk":
            seconds = rng.choice((0.3, 1, 3))
            return f"syncs in {seconds} s", slow_disk(cluster, host, seconds)
        case "hung-disk":
            calls = rng.choice((SYNCS, WRITES))
            return f"hangs in {calls}", slow_disk(cluster, host, HUNG_SECONDS, calls)
        case "full-disk":
            return "has a full disk", full_disk(cluster, host)
        case "pause":
            return "is paused", paused(cluster, host)
    return "is dead", killed(cluster, host)
