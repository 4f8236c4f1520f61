"""The fixed scenarios. Each gets a whole cluster under load, led by n1, and yields its verdicts."""

import itertools
import secrets
import time
from collections.abc import Iterator

from harness import faults
from harness.cluster import SECRET, Cluster, names
from harness.connection import ErrorReply
from harness.goals import PAUSE_GOAL_SECONDS, STUCK_SECONDS, measured, reached, short_pause
from harness.load import Load
from harness.subject import Scenarios
from harness.verdicts import Verdict
from harness.waiting import holds_within, wait_until

# Longer than the failure detector and the split brain resolver need together.
DOWNING_SECONDS = 35
BATCH_KEYS = 500
MEGABYTE = 1_000_000

SCENARIOS = Scenarios()
scenario = SCENARIOS.add


def spare_hosts(cluster: Cluster) -> list[int]:
    """The hosts that may fail in addition to one of the first three: none of three, and one of five."""
    return cluster.hosts[4:]


def readiness(cluster: Cluster, expected: list[int]) -> Verdict:
    in_time, text = reached("ready", lambda: all(map(cluster.is_ready, expected)), PAUSE_GOAL_SECONDS, STUCK_SECONDS)
    ready = list(filter(cluster.is_ready, cluster.running()))
    return in_time and ready == expected, f"{text}: {names(ready)}"


def resumes(cluster: Cluster, load: Load, watch_seconds: float = 0) -> Iterator[Verdict]:
    """From now on, all running nodes must serve."""
    since = time.monotonic()
    load.progresses(cluster.running(), DOWNING_SECONDS + 10)
    time.sleep(max(0, since + watch_seconds - time.monotonic()))
    yield load.judge_pause(cluster.running(), since)
    yield readiness(cluster, cluster.running())


def doctor_names(cluster: Cluster, host: int, *causes: str) -> Verdict:
    text = cluster.doctor(cluster.others(host)[0])
    found = [one for one in text.split(" | ") if f"n{host}" in one and any(cause in one for cause in causes)]
    return bool(found), f"doctor: {(found or [text])[0][:240]}"


@scenario()
def flapping(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """A minority is cut off from changing peers, and then dies."""
    sick = [3, *spare_hosts(cluster)]
    healthy, since = cluster.others(*sick), time.monotonic()
    for peers, seconds in (([1], 10), (healthy, 7), ([2], 6), (healthy, 7), ([1], 6)):
        with faults.cut(cluster, sick, peers):
            time.sleep(seconds)
    cluster.kill(*sick)
    time.sleep(DOWNING_SECONDS)
    yield load.judge_pause(healthy, since)
    yield readiness(cluster, healthy)


@scenario()
def restart(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """A minority with n1 is dead, and n2 restarts. The pause counts from n2's recovery."""
    cluster.kill(1, *spare_hosts(cluster))
    time.sleep(5)
    cluster.kill(2)
    cluster.start(2)
    yield from resumes(cluster, load, DOWNING_SECONDS)


@scenario()
def first_seed(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """All nodes are killed, and a majority without n1 returns. The pause counts from their recovery."""
    cluster.kill(*cluster.hosts)
    cluster.start(*cluster.others(1, *spare_hosts(cluster)))
    yield from resumes(cluster, load)


@scenario()
def two_clusters(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """n1 and the others remove each other. Then n3 falls silent, and the rest needs n1 for a majority."""
    with faults.cut(cluster, [1], cluster.others(1)):
        cluster.ask(2, "KVCLUSTER DOWN n1")
        cluster.ask(1, *(f"KVCLUSTER DOWN n{host}" for host in cluster.others(1)))
        size = len(cluster.hosts)
        wait_until("two clusters", lambda: sum(int(cluster.info(host)["kvstore_members"]) for host in (1, 2)) == size)
        cluster.network.cut([3], cluster.others(1, 3))
        cluster.kill(3, *spare_hosts(cluster))
        time.sleep(2)  # Longer than the leader timeout, so that neither side has a majority.
    with faults.cut(cluster, [3], cluster.others(3)):
        yield from resumes(cluster, load)


@scenario()
def one_link(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The link between the leader and n3 fails. One end must serve; the other serves or is not ready."""
    ends, since = [1, 3], time.monotonic()
    sizes, misled_seconds = [], 0.0
    with faults.cut(cluster, [1], [3]):
        while time.monotonic() < since + 2 * DOWNING_SECONDS:
            time.sleep(1)
            sizes.append(int(cluster.info(2)["kvstore_members"]))
            for end in ends:
                if (silence := load.silence([end])) > misled_seconds and cluster.is_ready(end):
                    misled_seconds = silence
        worse = max(ends, key=lambda end: load.pause([end], since))
        yield load.judge_pause(cluster.others(worse), since)
        yield short_pause(f"n{worse} paused {load.pause([worse], since)[0]:.1f} s, ready but silent", misled_seconds)
    removals = sum(max(0, before - after) for before, after in itertools.pairwise(sizes))
    yield removals <= 1, f"{removals} removals seen by n2"


def hands_over(cluster: Cluster, load: Load, fault: faults.Fault) -> Iterator[Verdict]:
    """The others must do without n1 while its disk has a fault."""
    with fault:
        since = time.monotonic()
        time.sleep(20)
        yield load.judge_pause(cluster.others(1), since)
        leader = cluster.leader(seen_by=2)
        yield leader in cluster.others(1), f"leader n{leader}"
        yield readiness(cluster, cluster.others(1))
        yield doctor_names(cluster, 1, "disk", "sync")


@scenario(level="mixed")
def slow_disk(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """Each fsync of the leader takes 1 s."""
    return hands_over(cluster, load, faults.slow_disk(cluster, 1, seconds=1))


@scenario(level="mixed")
def hung_sync(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader's fsync hangs."""
    return hands_over(cluster, load, faults.slow_disk(cluster, 1, faults.HUNG_SECONDS))


@scenario(level="mixed")
def hung_write(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader's pwrite hangs."""
    return hands_over(cluster, load, faults.slow_disk(cluster, 1, faults.HUNG_SECONDS, faults.WRITES))


@scenario(level="mixed")
def slow_write(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """Each pwrite of the leader takes 0.7 s."""
    return hands_over(cluster, load, faults.slow_disk(cluster, 1, 0.7, faults.WRITES))


@scenario(level="mixed")
def full_leader(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader's disk is full."""
    return hands_over(cluster, load, faults.full_disk(cluster, 1))


@scenario(level="default", size=1)
def slow_disk_alone(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """Each fsync of a single node takes 1 s."""
    with faults.slow_disk(cluster, 1, seconds=1):
        yield from resumes(cluster, load, watch_seconds=15)


def churn(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """Makes more tombstones than fit into the memory limit, while n3 stores none."""
    since, done = time.monotonic(), 0
    try:
        while done < 250_000:
            keys = [f"{number:040}" for number in range(done, done + BATCH_KEYS)]
            cluster.ask(1, ["MSET", *(word for key in keys for word in (key, "1"))], ["DEL", *keys])
            done += BATCH_KEYS
            time.sleep(0.04)
        yield True, f"{done} keys set and deleted"
    except (ErrorReply, TimeoutError) as error:
        yield False, f"after {done} keys, with {cluster.ask(1, 'DBSIZE')} stored: {str(error)[:60]}"
    time.sleep(2 * PAUSE_GOAL_SECONDS)
    yield load.judge_pause(cluster.others(3), since)
    yield readiness(cluster, cluster.others(3))
    yield doctor_names(cluster, 3, "disk", "sync", "space")


@scenario("kv.limits.memory=16m", level="default")
def full_disk(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """A follower's disk is full while many keys are set and deleted."""
    with faults.full_disk(cluster, 3):
        yield from churn(cluster, load)


@scenario("kv.limits.memory=16m", level="default")
def hung_disk(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """A follower's fsync hangs while many keys are set and deleted."""
    with faults.slow_disk(cluster, 3, faults.HUNG_SECONDS):
        yield from churn(cluster, load)


@scenario("kv.replication.forget-after=10s")
def forgotten(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """A forgotten voter returns intact while another is down. The pause counts from its recovery."""
    cluster.stop(3)
    wait_until("n3 is forgotten", lambda: any("forgotten" in one for one in cluster.ask(1, "KVDATA REPLICAS")))
    time.sleep(3)
    for host in (2, *spare_hosts(cluster)):
        cluster.stop(host)
    cluster.start(3)
    yield from resumes(cluster, load)


@scenario()
def new_disks(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """Each node in turn is killed and gets an empty disk, as soon as the one before is ready."""
    for first in range(0, 100_000, BATCH_KEYS):
        cluster.ask(1, ["MSET", *(word for key in range(first, first + BATCH_KEYS) for word in (str(key), "1"))])
    for host in reversed(cluster.hosts):
        since = time.monotonic()
        cluster.kill(host)
        cluster.wipe(host)
        cluster.start(host)
        wait_until(f"n{host} is ready", lambda at=host: cluster.is_ready(at))
        is_short, pause = load.judge_pause(cluster.others(host), since)
        yield is_short, f"n{host} ready after {time.monotonic() - since:.0f} s, {pause}"
    yield from resumes(cluster, load)


@scenario()
def large_write(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """One MSET of 8 MB on links of 50 Mbit/s."""
    command = ["MSET", *(word for key in range(8) for word in (f"large:{key}", "x" * MEGABYTE))]
    with faults.slow_link(cluster, cluster.hosts, kilobits=50_000):
        since, before = time.monotonic(), sum(map(cluster.sent_bytes, cluster.hosts))
        try:
            reply = cluster.ask(1, command, seconds=60)
        except ErrorReply as error:
            reply = str(error).split()[0]
        yield reply == "OK", f"{reply} after {time.monotonic() - since:.1f} s"
        was_deposed = holds_within(15, lambda: cluster.leader(seen_by=2) != 1)
        time.sleep(15 * was_deposed)
        megabytes = (sum(map(cluster.sent_bytes, cluster.hosts)) - before) / MEGABYTE
        # The margin is for packet headers and the other clients.
        yield megabytes < 1.4 * 8 * (len(cluster.hosts) - 1), f"{megabytes:.0f} MB sent by all nodes"
        yield not was_deposed, "the leader changed" if was_deposed else "the leader stayed"
        yield load.judge_pause(cluster.hosts, since)


@scenario(level="default", fakes_time=True)
def wake(cluster: Cluster, _: Load) -> Iterator[Verdict]:
    """All nodes wake with their clocks 8 hours later, as on a laptop."""
    with faults.paused(cluster, *cluster.hosts):
        for node in cluster.nodes.values():
            node.set_clock(8 * 3600)
        time.sleep(1)
    time.sleep(2)
    since = time.monotonic()
    cluster.ask(1, "SET brief 1 PX 1000")
    wait_until("the key expires", lambda: cluster.ask(1, "GET brief") is None)
    seconds = time.monotonic() - since
    is_in_time, text = measured("a new key with PX 1000 lived", seconds, 2)
    yield seconds > 0.9 and is_in_time, text


def flip_bit(cluster: Cluster, host: int, text: str) -> None:
    """Damages a text in the snapshot, or else in the newest segment that has it."""
    path = max(path for path in cluster.folder(host).glob("*.kv[ls]") if text.encode() in path.read_bytes())
    data = bytearray(path.read_bytes())
    data[data.index(text.encode())] ^= 1
    path.write_bytes(data)


def repaired(cluster: Cluster, load: Load, *hosts: int) -> Iterator[Verdict]:
    since = time.monotonic()
    cluster.await_whole()
    load.await_progress()
    wait_until("the repairs end", lambda: not any(cluster.work.glob("*/repairing")))
    values = {tuple(cluster.ask(host, "MGET kept deleted")) for host in cluster.hosts}
    yield values == {("precious", None)}, f"{names(hosts)} whole after {time.monotonic() - since:.0f} s with {values}"
    doctor = cluster.doctor(1)
    yield doctor.count("PROBLEM") == doctor.count("was damaged") > 0, f"doctor: {doctor.rpartition(': ')[2]}"


def write_samples(cluster: Cluster) -> None:
    """Writes a value to damage, between a key and its deletion, which no node remembers afterwards."""
    cluster.ask(1, "SET deleted 1")
    time.sleep(1)
    cluster.ask(1, "SET kept precious", "DEL deleted")
    time.sleep(8)


@scenario(level="mixed")
def damage(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The leader restarts with a flipped bit in its log, and then n2 with one in its snapshot."""
    write_samples(cluster)
    cluster.ask(2, "SAVE")
    for host in (1, 2):
        since = time.monotonic()
        cluster.stop(host)
        flip_bit(cluster, host, "precious")
        cluster.start(host)
        yield from repaired(cluster, load, host)
        yield load.judge_pause(cluster.others(host), since)


@scenario()
def damage_of_two(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """Two damaged logs wait for kv keep. Later all nodes are killed, and n3 repairs its damaged log by itself."""
    write_samples(cluster)
    for host in (1, 2):
        cluster.stop(host)
        flip_bit(cluster, host, "precious")
    for host in (1, 2):
        cluster.nodes[host].start()
    # One intact voter of three cannot know that it has every commit.
    wait_until("n1 and n2 ask for kv keep", lambda: all("run kv keep" in cluster.log(host) for host in (1, 2)))
    yield not cluster.is_ready(1) and not cluster.is_ready(2), "n1 and n2 wait"
    for host in (1, 2):
        cluster.run_kv(host, "keep", "--yes")
    yield from repaired(cluster, load, 1, 2)
    cluster.kill(*cluster.hosts)
    flip_bit(cluster, 3, "precious")
    cluster.start(*cluster.hosts)
    yield from repaired(cluster, load, 3)


@scenario()
def new_secret(cluster: Cluster, load: Load) -> Iterator[Verdict]:
    """The cluster secret changes in three rounds of restarts. Afterwards the old one is refused."""

    def restart_with(host: int, secret: str, accepted: str) -> None:
        cluster.stop(host)
        cluster.nodes[host].environment |= {"KV__CLUSTER__SECRET": secret, "KV__CLUSTER__ACCEPTED_SECRET": accepted}
        cluster.start(host)

    old, new, pauses = SECRET, secrets.token_hex(32), []
    for settings, host in itertools.product(((old, new), (new, old), (new, "")), cluster.hosts):
        since = time.monotonic()
        restart_with(host, *settings)
        wait_until(f"n{host} is ready", lambda at=host: cluster.is_ready(at))
        load.await_progress()
        pauses.append(load.pause(cluster.others(host), since)[0])
    yield short_pause(f"{len(pauses)} restarts, longest pause", max(pauses))
    logs = "".join(map(cluster.log, cluster.hosts))
    yield not any(text in logs for text in (old, new, "different secret")), "the logs show no secret and no refusal"
    restart_with(3, old, "")
    wait_until("the old secret is refused", lambda: "different secret" in cluster.log(1))
    yield readiness(cluster, cluster.others(3))
    cluster.kill(3)
