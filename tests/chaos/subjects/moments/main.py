"""Random past moments of a load of transfers restore with the right totals.

Runs on loopback, and restores each moment into a scratch node.
"""

import bisect
import contextlib
import datetime
import http.client
import json
import pathlib
import random
import re
import time
from argparse import ArgumentParser, Namespace
from collections.abc import Iterator

from harness.connection import Connection, ErrorReply
from harness.loopback import GROUP_SIZE, GROUPS_OF_THREE, LIGHT, PORTS, LoopbackCluster, add_loopback_options
from harness.node import LOOPBACK, Node
from harness.repeater import Repeater
from harness.subject import Scenarios, Subject
from harness.verdicts import Report, Verdict
from harness.waiting import PATIENCE_SECONDS, wait_until

BANKS, ACCOUNTS, BALANCE = 32, 8, 1000
KEYS = BANKS * (ACCOUNTS + 1)
# A time marker may be this much older than a write that follows it.
MARKER_SECONDS = 0.01
# During a move, a cut may go back this far.
TOLERANCE_SECONDS = 2
SMALL_BYTES = 512 << 20
LIBRARY = "#!lua name=bank\nredis.register_function('one', function() return 1 end)"
SCENARIOS = Scenarios()


class Bank:
    """Accounts in one slot, and a counter of their transfers."""

    def __init__(self, number: int) -> None:
        self.accounts = [f"{{{number}}}account{n}" for n in range(ACCOUNTS)]
        self.counter = f"{{{number}}}transfers"
        self.sent: list[float] = []
        self.answered: list[float] = []

    def open(self, connection: Connection) -> None:
        connection.ask(f"MSET {self.counter} 0 " + " ".join(f"{account} {BALANCE}" for account in self.accounts))

    def transfer(self, connection: Connection) -> None:
        (payer, payee), amount = random.sample(self.accounts, 2), random.randint(1, 99)
        self.sent.append(time.time())
        try:
            changes = f"DECRBY {payer} {amount}", f"INCRBY {payee} {amount}", f"INCR {self.counter}"
            connection.ask("MULTI", *changes, "EXEC")
            self.answered.append(time.time())
        except ErrorReply as error:
            # It may or may not have been applied, and the bounds of the counter allow both.
            if not str(error).startswith("TIMEOUT"):
                raise

    def faults(self, connection: Connection, moment: float, lag: float) -> Iterator[str]:
        count, *balances = (int(value or 0) for value in connection.ask(["MGET", self.counter, *self.accounts]))
        least, most = bisect.bisect(self.answered, moment - lag), bisect.bisect(self.sent, moment + MARKER_SECONDS)
        if sum(balances) != ACCOUNTS * BALANCE or not least <= count <= most:
            yield f"{self.counter} is {count} (expected {least} to {most}), with a total of {sum(balances)}"


class Banks(LoopbackCluster):
    def __init__(self, arguments: Namespace, work: pathlib.Path) -> None:
        level = [f"kv.consistency.level={arguments.level}"] if arguments.level else []
        super().__init__(arguments, work, *GROUPS_OF_THREE, *level, "kv.log.segment=1m")
        self.banks = [Bank(number) for number in range(BANKS)]

    @contextlib.contextmanager
    def under_load(self, nodes: list[Node]) -> Iterator[list[float]]:
        """Yields a list, which afterwards has random moments of the load."""
        moments, began, clients = [], time.time(), []
        with contextlib.ExitStack() as stack:
            for number, node in enumerate(nodes):
                # Each bank has one client, so its transfers are in order.
                own = self.banks[number :: len(nodes)]
                clients.append(Repeater(node, 0.005, lambda to, _, own=own: random.choice(own).transfer(to)))
                stack.enter_context(clients[-1])
            yield moments
            moments += sorted(random.uniform(began, time.time()) for _ in range(self.arguments.moments))
        if errors := "".join(client.error for client in clients):
            raise ErrorReply(f"a transfer failed{errors}")

    def faults(self, moment: float, lag: float) -> list[str]:
        until = datetime.datetime.fromtimestamp(moment, datetime.UTC).isoformat(timespec="milliseconds")
        path = self.work / "moment.kvb"
        path.unlink(missing_ok=True)
        self.kv(self.nodes[0], "restore", "--until", until, "--output", str(path))
        with self.scratch.connect(PATIENCE_SECONDS) as connection:
            connection.ask("FLUSHALL", "FUNCTION FLUSH")
            self.kv(self.scratch, "restore", str(path))
            faults = [fault for bank in self.banks for fault in bank.faults(connection, moment, lag)]
            if not connection.ask("FT._LIST") or not connection.ask("FUNCTION LIST"):
                faults.append("the index or the library is missing")
        # A restore would hide a doubled key. The file ends with its numbers of entries and of bytes.
        if (entries := int.from_bytes(path.read_bytes()[-16:-8], "little")) != KEYS:
            faults.append(f"{entries} entries of {KEYS}")
        return [f"at {until}, {fault}" for fault in faults]

    def judge(self, moments: list[float], lag: float) -> Iterator[Verdict]:
        wrong = [faults[0] for moment in moments if (faults := self.faults(moment, lag))]
        transfers = sum(len(bank.answered) for bank in self.banks)
        yield not wrong, f"{len(moments) - len(wrong)} of {len(moments)} moments are right, over {transfers} transfers"
        yield from ((False, fault) for fault in wrong[:3])


@SCENARIOS.add()
def three_nodes(cluster: Banks) -> Iterator[Verdict]:
    """Three nodes take snapshots, and one of them is killed."""
    cluster.add_group()
    wait_until("there is history", lambda: times_in(cluster.kv(cluster.nodes[0], "history")))
    with cluster.nodes[0].connect(PATIENCE_SECONDS) as connection:
        connection.ask("FT.CREATE clients PREFIX 1 client: SCHEMA name TAG", ["FUNCTION", "LOAD", LIBRARY])
        for bank in cluster.banks:
            bank.open(connection)
    leader = cluster.nodes[0].info()["leader"]
    victim = next(node for node in reversed(cluster.nodes) if node.name != leader)
    with cluster.under_load([node for node in cluster.nodes if node is not victim]) as moments:
        for node in cluster.nodes:
            time.sleep(2)
            node.ask("BGSAVE")
        victim.kill()
        cluster.start(victim)
        wait_until("the node is back", lambda: cluster.is_whole({"g1": GROUP_SIZE}))
    yield from cluster.judge(moments, MARKER_SECONDS)


@SCENARIOS.add()
def rebalance(cluster: Banks) -> Iterator[Verdict]:
    """Half of the slots move to a second group."""
    cluster.add_group()
    with cluster.under_load(cluster.nodes[::GROUP_SIZE]) as moments:
        error = cluster.nodes[0].move_slots()
    yield not error, error or "moved"
    yield from cluster.judge(moments, TOLERANCE_SECONDS)


@SCENARIOS.add()
def flush(cluster: Banks) -> Iterator[Verdict]:
    """FLUSHALL is undone with the moment that kv history prints."""
    with cluster.nodes[-1].connect(PATIENCE_SECONDS) as connection:
        for bank in cluster.banks:
            bank.transfer(connection)
        connection.ask("FLUSHALL")
    lines = cluster.kv(cluster.nodes[0], "history").splitlines()
    moment = times_in(next(line for line in lines if "--until" in line))[0]
    yield from cluster.judge([moment], -TOLERANCE_SECONDS)


@SCENARIOS.add()
def small_node(cluster: Banks) -> Iterator[Verdict]:
    """The console previews a restore whose keys are in one range, and would not fit in the node's memory twice."""

    def preview() -> dict:
        with contextlib.closing(http.client.HTTPConnection(LOOPBACK, web_port, timeout=PATIENCE_SECONDS)) as web:
            order = json.dumps({"until": "latest", "mode": "merge", "dryRun": True})
            web.request("POST", "/api/v1/restore", order, {"Content-Type": "application/json"})
            return json.loads(web.getresponse().read().splitlines()[-1])

    node, web_port = cluster.scratch, cluster.first_port + PORTS - 1
    node.kill()
    node.environment["DOTNET_GCTotalPhysicalMemory"] = f"{SMALL_BYTES:x}"
    node.configure(cluster.arguments.host, [f"kv.web.port={web_port}"]).start()
    wait_until("the node serves", lambda: node.ask("INCR probe"))
    wait_until("a small preview works", lambda: "result" in preview())
    with node.connect(PATIENCE_SECONDS) as connection:
        for number in range(SMALL_BYTES * 2 // 5 // 100_000):
            connection.ask(*(["SET", f"{{one}}{number}:{n}", "x" * 1000] for n in range(100)))
    answer, keys = preview(), node.ask("DBSIZE")
    unchanged = answer.get("result", {}).get("unchanged")
    yield unchanged == keys, answer.get("error") or f"{unchanged} of {keys} keys are unchanged"
    yield 0 < node.peak_bytes() < SMALL_BYTES, f"peak {node.peak_bytes() >> 20} of {SMALL_BYTES >> 20} MiB"


def times_in(text: str) -> list[float]:
    return [datetime.datetime.fromisoformat(found).timestamp() for found in re.findall(r"[\d-]{10}T[\d:.]+Z", text)]


def add_options(parser: ArgumentParser) -> None:
    add_loopback_options(parser)
    parser.add_argument("--level", help="kv.consistency.level")
    parser.add_argument("--moments", type=int, default=50, help="how many to restore of each load")


def run(arguments: Namespace, report: Report) -> None:
    with report.workspace("moments") as work, Banks(arguments, work) as cluster:
        cluster.scratch.configure(arguments.host, LIGHT).start()
        for name in arguments.scenarios:
            report.line(name, SCENARIOS[name].steps(cluster))


SUBJECT = Subject(SCENARIOS, run, add_options, needs_root=False, is_sequence=True)
