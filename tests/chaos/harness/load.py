"""A light load on every node: how long its clients waited, and whether what they saw was safe."""

import itertools
import time
from collections.abc import Sequence

from .cluster import Cluster, names
from .goals import PAUSE_GOAL_SECONDS, STUCK_SECONDS, short_pause
from .verdicts import Verdict
from .waiting import PATIENCE_SECONDS, holds_within, wait_until
from .workloads import (
    DEFAULT_CLIENTS,
    LINEARIZABLE_CLIENTS,
    Call,
    Client,
    Producer,
    Transactor,
    check_clients,
    progress,
    stop_clients,
)

THINK_SECONDS = 0.25
LEVELS = {"linearizable": LINEARIZABLE_CLIENTS, "default": DEFAULT_CLIENTS}
LEVELS["mixed"] = LINEARIZABLE_CLIENTS + DEFAULT_CLIENTS


def time_of_day(moment: float) -> str:
    """A monotonic time, as the logs would show it."""
    return time.strftime("%T", time.localtime(time.time() - (time.monotonic() - moment)))


class Load:
    def __init__(
        self, cluster: Cluster, kinds: Sequence[type[Client]] = (), think_seconds: float = THINK_SECONDS
    ) -> None:
        """Without `kinds`, the cluster's level chooses them. Chosen kinds use the nodes' own level."""
        self.cluster, self.think_seconds = cluster, think_seconds
        # The transactions of these two would span groups.
        omitted = (Transactor, Producer) if cluster.layout.groups > 1 else ()
        self.kinds = kinds or [kind for kind in LEVELS[cluster.layout.level] if kind not in omitted]
        self.clients = [kind(host, node.connect) for kind in self.kinds for host, node in cluster.nodes.items()]
        for client in self.clients:
            client.think_seconds = think_seconds
            client.level = "linearizable" if type(client) in LINEARIZABLE_CLIENTS and not kinds else None

    def start(self) -> None:
        for client in self.clients:
            client.start()
        self.await_progress()

    def close(self) -> None:
        for client in self.clients:
            client.is_over = True

    def progresses(self, hosts: list[int], seconds: float) -> bool:
        return progress([client for client in self.clients if client.node in hosts], 3, seconds)

    def await_progress(self) -> None:
        since = time.monotonic()
        if not self.progresses(self.cluster.hosts, PATIENCE_SECONDS):
            raise TimeoutError(f"some clients are not served: {self.pause(self.cluster.hosts, since)[1]}")

    def pause(self, hosts: list[int], since: float) -> tuple[float, str]:
        """The longest time from `since` until now that a client of the hosts went without a success, with details."""
        now, longest = time.monotonic(), (0.0, "")
        for client in (client for client in self.clients if client.node in hosts):
            calls = [call for call in client.calls if since <= call.end <= now]
            times = [since, *(call.end for call in calls if not call.error), now]
            start, end = max(itertools.pairwise(times), key=lambda gap: gap[1] - gap[0])
            errors = [call.error[:120] for call in calls if call.error and start <= call.end <= end]
            began = time_of_day(start)
            details = [f"{type(client).__name__} on n{client.node} from {began}", *["not over"] * (end == now)]
            longest = max(longest, (end - start - self.think_seconds, ", ".join(details + errors[-1:])))
        return longest

    def silence(self, hosts: list[int]) -> float:
        """The longest pause that a client of the hosts is in now."""
        return time.monotonic() - min(client.served_at for client in self.clients if client.node in hosts)

    def judge_pause(self, hosts: list[int], since: float, goal: float = PAUSE_GOAL_SECONDS) -> Verdict:
        # A pause is judged when it is over. Otherwise a stuck cluster would pass if it was watched only briefly.
        now, clients = time.monotonic(), [client for client in self.clients if client.node in hosts]
        holds_within(STUCK_SECONDS + 1, lambda: all(client.served_at > now for client in clients))
        seconds, details = self.pause(hosts, since)
        holds, text = short_pause("pause", seconds, goal)
        return holds, text + f" ({details})" * (seconds > goal)

    def calls(self, hosts: list[int], since: float) -> list[Call]:
        return [call for client in self.clients if client.node in hosts for call in client.calls if call.end >= since]

    def judge_errors(self, hosts: list[int], since: float) -> Verdict:
        failed = sorted((call.end, call.error[:120]) for call in self.calls(hosts, since) if call.error)
        first = "".join(f", the first at {time_of_day(end)}: {error}" for end, error in failed[:1])
        return not failed, f"{len(failed)} errors at {names(hosts)}{first}"

    def healthy(self, kind: str, host: int, peer: int, since: float) -> list[int]:
        """The hosts that must serve during a random fault. Either end of a broken link may join the majority."""
        ends = (host, peer) if kind == "one-link" else (host,)
        return self.cluster.others(max(ends, key=lambda end: self.pause([end], since)))

    def repeated_numbers(self, kind: type[Client]) -> int:
        numbers = [number for client in self.clients if type(client) is kind for number in client.results]
        return len(numbers) - len(set(numbers))

    def judge_safety(self) -> list[Verdict]:
        def digests() -> set[tuple[int, str]]:
            return {(self.cluster.group_of(host)[0], self.cluster.ask(host, "DEBUG DIGEST")) for host in hosts}

        stop_clients(self.clients)
        hosts = self.cluster.running()
        wait_until("the nodes converge", lambda: len(digests()) == self.cluster.layout.groups)
        return check_clients(self.clients, self.cluster.nodes[hosts[0]])
