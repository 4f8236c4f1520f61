"""The light load of ./lasting: how long its clients waited, and whether what they saw was safe."""

import itertools
import time
from typing import Any

from lasting_cluster import PATIENCE_SECONDS, Cluster, holds_within, wait_until
from network import Network
from workloads import Client, Connection, Counter, FencedLocker, Producer, Transactor

Verdict = tuple[bool, str]

MAX_PAUSE_SECONDS = 5
THINK_SECONDS = 0.25


class Writer(Client):
    """At the default levels, sets a new key, and deletes every second one again."""

    def step(self, connection: Connection) -> tuple[str, bool]:
        key, is_kept = f"key:{self.node}:{len(self.calls)}", len(self.calls) % 2 == 0
        connection.ask(f"SET {key} 1", *([] if is_kept else [f"DEL {key}"]))
        return key, is_kept

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        stored = set(connection.ask("KEYS key:*"))
        results = [result for client in clients for result in client.results]
        lost = [key for key, is_kept in results if is_kept and key not in stored]
        back = [key for key, is_kept in results if not is_kept and key in stored]
        return not lost and not back, " ".join(
            [f"{len(results)} keys written, {len(lost)} lost, {len(back)} resurrected", *lost[:3], *back[:3]])


class LeaderCounter(Client):
    """At the default levels a failover may lose increments, but none may count twice."""

    def step(self, connection: Connection) -> Any:
        return connection.ask("INCR visits")

    @staticmethod
    def check(clients: list[Client], connection: Connection) -> Verdict:
        final, sent = int(connection.ask("GET visits")), sum(len(client.results) + client.unknown for client in clients)
        return final <= sent, f"the counter at level leader is {final} after at most {sent} increments"


LINEARIZABLE: list[Any] = [Counter, Transactor, FencedLocker, Producer]
DEFAULT: list[Any] = [Writer, LeaderCounter]
LEVELS = {"linearizable": LINEARIZABLE, "default": DEFAULT, "mixed": LINEARIZABLE + DEFAULT}


class Load:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        # The transactions of these two would span groups.
        omitted = (Transactor, Producer) if cluster.layout.groups > 1 else ()
        self.kinds = [kind for kind in LEVELS[cluster.layout.level] if kind not in omitted]
        self.clients: list[Client] = [kind(cluster.network, host) for kind in self.kinds for host in cluster.hosts]
        for client in self.clients:
            client.think_seconds = THINK_SECONDS
            client.level = "linearizable" if type(client) in LINEARIZABLE else None

    def start(self) -> None:
        for client in self.clients:
            client.start()
        self.await_progress()

    def stop(self) -> None:
        for client in self.clients:
            client.is_over = True

    def progresses(self, hosts: list[int], seconds: float) -> bool:
        goals = [(client, len(client.results) + 3) for client in self.clients if client.node in hosts]
        return holds_within(seconds, lambda: all(len(client.results) >= goal for client, goal in goals))

    def await_progress(self) -> None:
        since = time.monotonic()
        if not self.progresses(self.cluster.hosts, PATIENCE_SECONDS):
            raise TimeoutError(f"some clients are not served: {self.judge_pause(self.cluster.hosts, since)[1]}")

    def pause(self, hosts: list[int], since: float) -> tuple[float, str]:
        """The longest time from `since` until now that a client of the hosts went without a success, with details."""
        now, longest = time.monotonic(), (0.0, "")
        for client in (client for client in self.clients if client.node in hosts):
            calls = [call for call in client.calls if since <= call.end <= now]
            times = [since, *(call.end for call in calls if not call.error), now]
            start, end = max(itertools.pairwise(times), key=lambda gap: gap[1] - gap[0])
            errors = [call.error[:120] for call in calls if call.error and start <= call.end <= end]
            began = time.strftime("%T", time.localtime(time.time() - (now - start)))
            details = [f"{type(client).__name__} on n{client.node} from {began}", *["not over"] * (end == now)]
            longest = max(longest, (end - start - THINK_SECONDS, ", ".join(details + errors[-1:])))
        return longest

    def judge_pause(self, hosts: list[int], since: float) -> Verdict:
        seconds, details = self.pause(hosts, since)
        is_short = seconds <= MAX_PAUSE_SECONDS
        return is_short, f"pause {seconds:.1f} s" + ("" if is_short else f" ({details})")

    def repeated_numbers(self, kind: type[Client]) -> int:
        numbers = [number for client in self.clients if type(client) is kind for number in client.results]
        return len(numbers) - len(set(numbers))

    def judge_safety(self) -> list[Verdict]:
        self.stop()
        for client in self.clients:
            client.join()
        hosts = self.cluster.running()
        wait_until("the nodes converge", lambda: self.cluster.layout.groups == len(
            {(self.cluster.group_of(host)[0], self.cluster.ask(host, "DEBUG DIGEST")) for host in hosts}))
        with Connection(Network.address(hosts[0])) as connection:
            return [kind.check([one for one in self.clients if type(one) is kind], connection) for kind in self.kinds]
