"""Each scenario forms its own cluster, and raises Failure if that does the wrong thing."""

import time

from harness.cluster import LINEARIZABLE
from harness.network import Network
from harness.subject import Scenarios
from harness.verdicts import require
from harness.waiting import PATIENCE_SECONDS, holds_within, wait_until

from .cluster import KEYS, RESULT_SECONDS, OperatedCluster, keys

THREE = (1, 2, 3)
THREE_VOTERS = "kv.consistency.voters=3"
SAFE = (*LINEARIZABLE, THREE_VOTERS)
WITHOUT_SEEDS = "kv.cluster.wait-for-seeds=off"
FORGETFUL = (THREE_VOTERS, "kv.replication.forget-after=10s")
# How long a scenario watches for something that must not happen: several rounds of statuses.
WATCH_SECONDS = 8
# Many messages of a merge, and far less than the largest atomic write.
MEMBERS = 100_000

SCENARIOS = Scenarios()
scenario = SCENARIOS.add()


def meet_written_pair(cluster: OperatedCluster) -> None:
    cluster.start(1, 2)
    cluster.write(1, "new")
    cluster.start(3)
    cluster.keep_if_asked([3], lambda: cluster.count(1, "old") == KEYS)
    expect_whole(cluster, "old")


def expect_whole(cluster: OperatedCluster, prefix: str) -> None:
    cluster.expect_keys(prefix)
    cluster.expect_commits("without a further command")


def lose_two_disks(cluster: OperatedCluster, *settings: str) -> None:
    cluster.form(THREE, *SAFE, *settings)
    cluster.write(1, "old", "all")
    cluster.kill(*THREE)
    cluster.wipe(1)
    cluster.wipe(2)


@scenario
def added_pair(cluster: OperatedCluster) -> None:
    """Two empty nodes are added to one with data, start first, and take a write."""
    cluster.form([3])
    cluster.write(3, "old")
    cluster.stop(3)
    cluster.configure(THREE, *SAFE, WITHOUT_SEEDS)
    meet_written_pair(cluster)


@scenario
def emptied_pair(cluster: OperatedCluster) -> None:
    """Two nodes lose their disks, start first, and take a write. After kv keep, nothing else is needed."""
    lose_two_disks(cluster, WITHOUT_SEEDS)
    meet_written_pair(cluster)


@scenario
def waiting_pair(cluster: OperatedCluster) -> None:
    """By default, that pair waits for the third node, and says so."""
    lose_two_disks(cluster)
    logged = len(cluster.log(2))
    reason = f"waiting for {Network.address(3)}:4053"
    cluster.start(2)
    wait_until("the doctor names the first seed", lambda: cluster.advises(2, "waits for the first seed"))
    cluster.start(1)

    def explains() -> object:
        require(cluster.count(1, "old") != 0, "the empty pair serves")
        return reason in cluster.log(2)[logged:] and cluster.advises(1, reason)

    wait_until("the log and the doctor name n3", explains)
    require(cluster.advises(1, "wait-for-seeds = off"), "the doctor does not say how to go on")
    cluster.start(3)
    cluster.expect_keys("old")
    # Most votes were on the lost disks, and n3 cannot know that it has every commit.
    remedy = r"kv keep(?: --at [\w.:]*\w)?|kv forget n\d"
    wait_until("n3 commits", lambda: not cluster.obey(3, remedy) and cluster.ask(3, "SET probe x"))
    cluster.expect_commits("after the doctor's commands")


@scenario
def isolated_seed(cluster: OperatedCluster) -> None:
    """The first seed starts empty and cut off, and may serve alone. Only its seeds keep it from committing."""
    cluster.form(THREE, "kv.consistency.level=linearizable", "kv.cluster.wait-for-majority=off")
    cluster.write(1, "old", "all")
    cluster.kill(1)
    cluster.wipe(1)
    cluster.network.cut([1], [2, 3])
    cluster.start(1)
    wait_until("n1 forms a cluster", lambda: cluster.info(1)["kvstore_members_reachable"] == "1")
    require(not holds_within(2 * WATCH_SECONDS, lambda: cluster.ask(1, "SET new x")), "n1 commits alone")
    require(cluster.reply(1, "linearizable", "EXISTS old:0") != 0, "n1 reads a committed key as missing")
    cluster.network.heal()
    cluster.keep_if_asked([2, 3], lambda: cluster.count(1, "old") == KEYS)
    expect_whole(cluster, "old")


@scenario
def old_copy(cluster: OperatedCluster) -> None:
    """An old copy of the first voter, and a node without a vote, commit and then meet the majority."""
    cluster.form([1])
    cluster.write(1, "first")
    cluster.copy_folder(1)
    cluster.configure([2, 3], seeds=THREE)
    cluster.start(2, 3)
    cluster.await_voters(*THREE)
    cluster.write(1, "majority", "all")
    cluster.kill(1)
    cluster.put_copy_back(1)
    cluster.network.cut([1, 4], [2, 3])
    cluster.configure([4], "kv.consistency.votes=off", seeds=[1])
    cluster.start(1, 4)
    cluster.write(4, "copy")
    wait_until("the majority removes n1", lambda: cluster.info(2)["kvstore_members"] == "2")
    cluster.network.heal()
    cluster.keep_if_asked([2, 3], lambda: cluster.count(1, "majority") == KEYS)
    expect_whole(cluster, "majority")


@scenario
def outdated_folder(cluster: OperatedCluster) -> None:
    """A node starts on a copy from before a deletion, and the operator follows the doctor."""
    cluster.form(THREE, THREE_VOTERS)
    cluster.write(1, "deleted", "all")
    cluster.copy_folder(2)
    cluster.await_voters(*THREE)
    cluster.ask(1, "CONSISTENCY all", ["DEL", *keys("deleted")])
    cluster.await_collection(*THREE)
    cluster.stop(2)
    cluster.put_copy_back(2)
    cluster.start(2)
    cluster.expect_keys("deleted", 0)
    cluster.await_voters(*THREE)
    for path in cluster.set_aside(2):
        wait_until("the doctor names the file", lambda name=path.name: cluster.advises(2, name))
        if command := cluster.advises(2, rf"kv restore (?:--\w+ )*{path}(?: --at [\w.:]*\w| --\w+)*"):
            if "SCRATCH" in command and 4 not in cluster.running():
                cluster.configure([4])
                cluster.start(4)
                cluster.await_voters(4)
            cluster.kv(2, command.removeprefix("kv ").replace("SCRATCH", f"{Network.address(4)}:6100"))
        require((back := cluster.count(2, "deleted")) == 0, f"the remedy restored {back} deleted keys")
        path.unlink(missing_ok=True)
    wait_until("the doctor finds no problems", lambda: "no problems" in cluster.kv(2, "doctor", must_succeed=False))


@scenario
def renewed_session(cluster: OperatedCluster) -> None:
    """A cut-off node renews keys. The majority deletes some, lets one expire, and forgets that node."""
    cluster.form(THREE, *FORGETFUL)
    cluster.ask(1, "CONSISTENCY all", "SET session x EX 3600", "RPUSH jobs a b", "SET lease x EX 20")
    cluster.network.cut([3], [1, 2])
    for key in ("lease", "session", "jobs"):
        cluster.expect_reply(3, "leader", f"EXPIRE {key} 7200", 1, f"renewing {key}")
    cluster.write(3, "returned", "one")
    cluster.ask(1, "CONSISTENCY linearizable", "DEL session", "LPOP jobs 2")
    wait_until("n3 is forgotten", lambda: cluster.is_forgotten(3))
    wait_until("the lease expires", lambda: not cluster.ask(1, "EXISTS lease"))
    cluster.await_collection(1, 2)
    cluster.network.heal()
    cluster.expect_keys("returned")
    for host in THREE:
        cluster.expect_reply(host, "one", "EXISTS lease", 1, "the renewed lease")
        require(cluster.ask(host, "EXISTS session jobs") == 0, f"deleted keys are back on n{host}")
    require(any("lease" in cluster.kv(host, "conflicts") for host in THREE), "kv conflicts omits the restored key")


@scenario
def interrupted_merge(cluster: OperatedCluster) -> None:
    """A forgotten node returns with a large RENAME, and dies while it sends that."""
    cluster.form(THREE, *FORGETFUL)
    for first in range(0, MEMBERS, 10_000):
        cluster.ask(1, ["SADD", "source", *map(str, range(first, first + 10_000))])
    cluster.write(1, "synced", "all")
    cluster.network.cut([3], [1, 2])
    wait_until("n3 is forgotten, and leads itself", lambda: cluster.is_forgotten(3) and cluster.leader(3) == 3)
    cluster.ask(3, "RENAME source target", "SAVE", seconds=RESULT_SECONDS)
    wait_until("the majority removes n3", lambda: cluster.info(1)["kvstore_members"] == "2")

    def is_renamed(host: int) -> bool:
        sizes = cluster.ask(host, "CONSISTENCY one", "MULTI", "SCARD source", "SCARD target", "EXEC")
        require(
            sorted(sizes) == [0, MEMBERS], f"n{host} has {sizes[0]} members in the source, {sizes[1]} in the target"
        )
        return sizes[1] == MEMBERS

    # A thin link makes the merge last for seconds.
    cluster.within(cluster.network.names[3], "tc qdisc add dev e0 root tbf rate 8mbit burst 32k latency 200ms")
    midway = cluster.sent_bytes(3) + 8 * MEMBERS
    cluster.network.heal()
    wait_until("n3 sends its merge", lambda: is_renamed(1) or cluster.sent_bytes(3) > midway)
    cluster.kill(3)
    cluster.notes.append(f"killed {'after' if is_renamed(1) else 'during'} the merge")
    cluster.start(3)
    wait_until("all nodes have the renamed key", lambda: all(map(is_renamed, THREE)))


@scenario
def uncommitted_flush(cluster: OperatedCluster) -> None:
    """A cut-off leader runs FLUSHALL in a transaction that never commits."""
    cluster.form(THREE, *SAFE)
    cluster.ask(1, "FT.CREATE books ON HASH PREFIX 1 book: SCHEMA title TAG")
    cluster.write(1, "old", "all")
    wait_until("all nodes have the index", lambda: all(cluster.ask(host, "FT._LIST") for host in THREE))

    def is_in_doubt() -> bool:
        cluster.network.heal()
        cluster.make_leader(1)
        cluster.expect_commits("before the cut")
        cluster.network.cut([1], [2, 3])
        reply = cluster.reply(1, "linearizable", "MULTI", "FLUSHALL", "EXEC")
        require(isinstance(reply, Exception), "the cut-off leader committed")
        return str(reply).startswith("TIMEOUT needed ack")

    # A leader that has noticed the cut refuses the transaction instead.
    wait_until("the transaction times out", is_in_doubt)
    cluster.write(2, "new")
    cluster.network.heal()
    cluster.expect_keys("new")
    expect_whole(cluster, "old")
    is_dropped = holds_within(WATCH_SECONDS, lambda: not all(cluster.ask(host, "FT._LIST") for host in THREE))
    require(not is_dropped, "the index was dropped")


def roll(cluster: OperatedCluster, voters: int) -> None:
    cluster.configure(THREE, *LINEARIZABLE, f"kv.consistency.voters={voters}")
    for host in reversed(THREE):
        cluster.stop(host)
        cluster.start(host)
        cluster.expect_commits(f"after the restart of n{host} with {voters} voters")


@scenario
def raise_to_three(cluster: OperatedCluster) -> None:
    """kv.consistency.voters goes from 1 to 3, with commits between the restarts."""
    cluster.form(THREE, *LINEARIZABLE, "kv.consistency.voters=1")
    roll(cluster, 3)


@scenario
def raise_to_five(cluster: OperatedCluster) -> None:
    """It goes from 3 to 5 in the same way, and then two nodes are added."""
    cluster.form(THREE, *SAFE)
    roll(cluster, 5)
    cluster.configure([4, 5], *LINEARIZABLE, "kv.consistency.voters=5", seeds=THREE)
    cluster.start(4, 5)
    cluster.await_voters(*THREE, 4, 5)
    cluster.expect_commits("on five nodes")


@scenario
def shrink_to_one(cluster: OperatedCluster) -> None:
    """Five nodes leave and are forgotten one by one, until one is left."""
    cluster.form([*THREE, 4, 5], *LINEARIZABLE, "kv.consistency.voters=5")
    cluster.write(1, "old")
    for host in (5, 4, 3, 2):
        cluster.kv(1, f"cluster leave n{host}")
        cluster.nodes[host].await_exit()
        wait_until(f"n{host} leaves", lambda left=host - 1: cluster.info(1)["kvstore_members"] == str(left))
        cluster.kv(1, f"forget n{host} --yes")
        cluster.expect_commits(f"after n{host} was forgotten")
    cluster.expect_keys("old")


@scenario
def surplus_vote(cluster: OperatedCluster) -> None:
    """One voter of four is forgotten, another dies while that vote is dropped, and the first returns."""
    cluster.form([*THREE, 4], *LINEARIZABLE, *FORGETFUL)
    cluster.write(1, "old", "all")
    cluster.kill(4)
    # The change may take only milliseconds, so this polls without a pause.
    until = time.monotonic() + PATIENCE_SECONDS
    with cluster.nodes[1].connect() as connection:
        while not (pending := connection.ask("KVDATA VOTERS PENDING")) and time.monotonic() < until:
            if any("forgotten" in one for one in connection.ask("KVDATA REPLICAS")):
                until = min(until, time.monotonic() + WATCH_SECONDS)
    cluster.kill(3)
    require(cluster.is_forgotten(4), "n4 was not forgotten")
    cluster.notes.append(f"n3 died {'during' if pending else 'outside'} a change of the voters")
    cluster.start(4)
    expect_whole(cluster, "old")
