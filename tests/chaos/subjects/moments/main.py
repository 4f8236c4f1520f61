"""Restores past moments of a load of transfers into a scratch node, and checks them; see ./moments."""

import argparse
import bisect
import contextlib
import datetime
import http.client
import json
import os
import pathlib
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator

from chaos import HOST, ROOT
from lasting_cluster import PATIENCE_SECONDS, wait_until
from lasting_load import Verdict
from moves import Repeater, TwoGroups, connect, run
from soak_cluster import GROUP_SIZE, LIGHT, LOOPBACK, PORTS, Node, fields, require_free_ports
from workloads import Connection, ErrorReply

BANKS, ACCOUNTS, BALANCE = 32, 8, 1000
KEYS = BANKS * (ACCOUNTS + 1)
# A time marker may be this much older than a write that follows it.
MARKER_SECONDS = 0.01
# During a move, a cut may go back this far.
TOLERANCE_SECONDS = 2
SMALL_BYTES = 512 << 20
LIBRARY = "#!lua name=bank\nredis.register_function('one', function() return 1 end)"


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
            connection.ask("MULTI", f"DECRBY {payer} {amount}", f"INCRBY {payee} {amount}", f"INCR {self.counter}",
                           "EXEC")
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


class Banks(TwoGroups):
    def __init__(self, arguments: argparse.Namespace, settings: tuple[str, ...]) -> None:
        super().__init__(arguments, settings)
        self.banks = [Bank(number) for number in range(BANKS)]
        self.scratch = Node("scratch", arguments.port, arguments.work)

    def kv(self, node: Node, *words: str) -> str:
        command = [self.arguments.kv, *words, "--at", str(node.port), "--timeout", str(PATIENCE_SECONDS)]
        done = subprocess.run(command, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL)
        if done.returncode:
            raise ErrorReply(f"kv {' '.join(words)}: {done.stdout}{done.stderr}")
        return done.stdout

    @contextlib.contextmanager
    def under_load(self, nodes: list[Node]) -> Iterator[list[float]]:
        """Yields a list, which afterwards has random moments of the load."""
        # Each bank has one client, so its transfers are in order.
        clients = [Repeater(node, 0.005, lambda to, _, own=self.banks[n::len(nodes)]: random.choice(own).transfer(to))
                   for n, node in enumerate(nodes)]
        moments, began = [], time.time()
        for client in clients:
            client.start()
        try:
            yield moments
            moments += sorted(random.uniform(began, time.time()) for _ in range(self.arguments.moments))
        finally:
            for client in clients:
                client.stopped.set()
                client.join()
        if errors := "".join(client.error for client in clients):
            raise ErrorReply(f"a transfer failed{errors}")

    def faults(self, moment: float, lag: float) -> list[str]:
        until = datetime.datetime.fromtimestamp(moment, datetime.UTC).isoformat(timespec="milliseconds")
        path = pathlib.Path(self.arguments.work, "moment.kvb")
        path.unlink(missing_ok=True)
        self.kv(self.nodes[0], "restore", "--until", until, "--output", str(path))
        with connect(self.scratch) as connection:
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


def three_nodes(cluster: Banks) -> Iterator[Verdict]:
    cluster.grow("g1")
    wait_until("there is history", lambda: times_in(cluster.kv(cluster.nodes[0], "history")))
    with connect(cluster.nodes[0]) as connection:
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
        wait_until("the node is back", lambda: cluster.is_whole("g1"))
    yield from cluster.judge(moments, MARKER_SECONDS)


def rebalance(cluster: Banks) -> Iterator[Verdict]:
    def state() -> dict:
        return fields(cluster.shards()["rebalance"])

    cluster.grow("g1", "g2")
    before = state()["number"]
    with cluster.under_load(cluster.nodes[::GROUP_SIZE]) as moments:
        wait_until("the rebalance starts", lambda: state()["number"] > before or cluster.nodes[0].ask("KVSHARDS START"))
        wait_until("the rebalance ends", lambda: (now := state())["number"] > before and not now["running"])
    yield not state()["error"], state()["error"] or "moved"
    yield from cluster.judge(moments, TOLERANCE_SECONDS)


def flush(cluster: Banks) -> Iterator[Verdict]:
    with connect(cluster.nodes[-1]) as connection:
        for bank in cluster.banks:
            bank.transfer(connection)
        connection.ask("FLUSHALL")
    lines = cluster.kv(cluster.nodes[0], "history").splitlines()
    moment = times_in(next(line for line in lines if "--until" in line))[0]
    yield from cluster.judge([moment], -TOLERANCE_SECONDS)


def small_node(cluster: Banks) -> Iterator[Verdict]:
    """The console previews a restore whose keys are in one range, and fill half of the node's memory."""
    def preview() -> dict:
        with contextlib.closing(http.client.HTTPConnection(LOOPBACK, web_port, timeout=PATIENCE_SECONDS)) as web:
            order = json.dumps({"until": "latest", "mode": "merge", "dryRun": True})
            web.request("POST", "/api/v1/restore", order, {"Content-Type": "application/json"})
            return json.loads(web.getresponse().read().splitlines()[-1])

    node, web_port = cluster.scratch, cluster.arguments.port + PORTS - 1
    node.kill()
    node.start(cluster.arguments.host, [f"kv.web.port={web_port}"], DOTNET_GCTotalPhysicalMemory=f"{SMALL_BYTES:x}")
    wait_until("the node serves", lambda: node.ask("INCR probe"))
    wait_until("a small preview works", lambda: "result" in preview())
    with connect(node) as connection:
        for number in range(SMALL_BYTES // 2 // 100_000):
            connection.ask(*(["SET", f"{{one}}{number}:{n}", "x" * 1000] for n in range(100)))
    answer = str(preview())
    yield "too little free memory" in answer, answer[:120]
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    peak = 1024 * int(re.search(r"VmHWM:\s*(\d+)", status)[1])
    yield peak < SMALL_BYTES, f"peak {peak >> 20} of {SMALL_BYTES >> 20} MiB"


def times_in(text: str) -> list[float]:
    return [datetime.datetime.fromisoformat(found).timestamp() for found in re.findall(r"[\d-]{10}T[\d:.]+Z", text)]


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--host", default=os.path.dirname(HOST), help="the folder of KvStore.Host")
    parser.add_argument("--kv", default=os.path.join(ROOT, "src/KvStore.Cli/bin/Release/net10.0/kv"), help="its path")
    parser.add_argument("--port", type=int, default=24700, help="the first of the ports")
    parser.add_argument("--level", help="kv.consistency.level")
    parser.add_argument("--moments", type=int, default=50, help="how many to restore of each load")
    arguments = parser.parse_args()
    require_free_ports(arguments.port)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    arguments.work = tempfile.mkdtemp(prefix="kvstore-moments-")
    level = [f"kv.consistency.level={arguments.level}"] if arguments.level else []
    cluster = Banks(arguments, (*LIGHT, *level, "kv.log.segment=1m", f"kv.consistency.voters={GROUP_SIZE}",
                                f"kv.replication-factor={GROUP_SIZE}"))
    try:
        cluster.scratch.start(arguments.host, LIGHT)
        results = [run(scenario, cluster) for scenario in (three_nodes, rebalance, flush, small_node)]
    finally:
        for node in (cluster.scratch, *cluster.nodes):
            node.kill()
    if all(results):
        shutil.rmtree(arguments.work)
    else:
        print(f"logs in {arguments.work}")
    print(f"{sum(results)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
