"""The bank sample loses and repeats no deposit, and two of its singletons never work at once.

It is built from the packages, and embeds its store, so KV_NODE_FOLDER does not apply. Needs root.
"""

import contextlib
import pathlib
import signal
import sys
import time
from argparse import Namespace
from collections.abc import Iterator, Sequence

from harness.build import ROOT, output
from harness.cluster import names
from harness.subject import Scenarios, Subject
from harness.verdicts import Failure, Report, Verdict, require
from harness.waiting import wait_until

from .cluster import Bank, Customer, history_of, request
from .judges import Balance, lost, overlaps, surplus, wrong_balances

ACCOUNTS = ("ann", "bob", "cai", "dee", "eve", "fay")
BUILD = 'source "$0" && prepare_samples && sample build Bank && cp -r "$work/samples/Bank/bin/Release/net11.0" "$1"'
BUILD_SECONDS = 1800
# It has no customers, so it can save two snapshots of the same event.
IDLE_ACCOUNT = "/accounts/idle"
IDLE_DEPOSITS = 100
# One each second, so they outlast a lease of 10 s.
PAYMENTS_WHILE_FULL = 15
LEASE_LOST = "Lease has been lost"
SCENARIOS = Scenarios()


class Trial:
    def __init__(self, bank: Bank) -> None:
        self.bank = bank
        self.customers = [Customer(host, account) for host in bank.hosts for account in ACCOUNTS]
        self.compacted: Balance | None = None

    def await_service(self, hosts: Sequence[int]) -> str:
        """Waits until each of these processes takes a new deposit for every account, and one runs the singleton."""
        began = time.time()
        sent = {customer: len(customer.replies) for customer in self.customers if customer.host in hosts}

        def serves() -> bool:
            if ended := set(hosts) - set(self.bank.running()):
                raise Failure(f"{names(ended)} exited without a fault")
            pays = any(one.host in hosts and one.time_ms > began * 1000 for one in self.bank.payments())
            return pays and all(customer.last_acknowledged > count for customer, count in sent.items())

        wait_until(f"{names(hosts)} serve", serves)
        return f"{names(hosts)} serve after {time.time() - began:.0f} s"

    def start(self, *hosts: int) -> str:
        self.bank.start(*hosts)
        service = self.await_service(self.bank.hosts)
        self.bank.await_whole()
        return service

    def choose_victim(self) -> int:
        """The worst case: one process has both the singleton and the store's leader."""
        victim = max(self.bank.payments()).host
        self.bank.make_leader(victim)
        return victim

    def replace(self, victim: int) -> None:
        """Acts as a supervisor: a process that was removed from its cluster must exit by itself."""
        wait_until(f"n{victim} exits", lambda: victim not in self.bank.running())
        self.start(victim)

    @contextlib.contextmanager
    def full(self, host: int) -> Iterator[None]:
        self.bank.ask(host, "CONFIG SET maxmemory 1")
        yield
        self.bank.ask(host, "CONFIG SET maxmemory 0")

    def logged(self, text: str) -> int:
        return sum(self.bank.log(host).count(text) for host in self.bank.hosts)

    @SCENARIOS.add()
    def failing_snapshots(self) -> str:
        """An account has only its snapshot left, and fails to save it again. The judges see what it recovers."""
        deposit, compact = f"{IDLE_ACCOUNT}/deposits?amount=1&reference=idle", f"{IDLE_ACCOUNT}/compact"
        for _ in range(IDLE_DEPOSITS):
            post(1, deposit)
        self.compacted = Balance(**post(1, compact))
        wait_until("its events are deleted", lambda: request(1, f"{IDLE_ACCOUNT}/deposits") == [])
        with self.full(1):
            wait_until("3 saves fail", lambda: request(1, compact, "POST") and self.failed_saves() >= 3)
        return f"{self.failed_saves()} saves failed; {self.await_service(self.bank.hosts)}"

    def failed_saves(self) -> int:
        return self.logged("No snapshot of idle")

    @SCENARIOS.add()
    def full_store(self) -> str:
        """The store is full for longer than a lease lasts, and then the singleton's process is killed."""
        victim = self.choose_victim()
        survivor = self.bank.others(victim)[0]
        # They have no customers: a refused deposit stops its account, which drops the reads that wait behind it.
        quiet = [f"/accounts/quiet-{account}" for account in ACCOUNTS]
        balances = {path: post(survivor, f"{path}/deposits?amount=1&reference=quiet") for path in quiet}
        losses, paid = self.logged(LEASE_LOST), len(self.bank.payments())
        with self.full(survivor):
            goal = paid + PAYMENTS_WHILE_FULL
            wait_until("the singleton goes on", lambda: len(self.bank.payments()) >= goal)
            require(self.logged(LEASE_LOST) == losses, "a lease was lost in the full store")
            self.bank.kill(victim)
            wait_until("another singleton", lambda: max(self.bank.payments()).host != victim)
            wait_until("the accounts answer", lambda: {path: request(survivor, path) for path in quiet} == balances)
        self.await_service(self.bank.others(victim))
        self.replace(victim)
        return f"no lease was lost in {PAYMENTS_WHILE_FULL} payments; without n{victim}, the full store still answers"

    @SCENARIOS.add()
    def kill(self) -> str:
        """The process that has the singleton and the store's leader is killed."""
        victim = self.choose_victim()
        self.bank.kill(victim)
        service = self.await_service(self.bank.others(victim))
        self.replace(victim)
        return service

    @SCENARIOS.add()
    def partition(self) -> str:
        """It is cut off, and must report the loss of its lease."""
        victim = self.choose_victim()
        logged = len(self.bank.log(victim))
        self.bank.network.cut([victim], self.bank.others(victim))
        service = self.await_service(self.bank.others(victim))
        # The sample's own CheckLease would hide a missing callback from the judge of overlaps.
        if LEASE_LOST not in self.bank.log(victim)[logged:]:
            raise Failure(f"n{victim} did not report the loss of the singleton's lease")
        self.bank.network.heal()
        self.replace(victim)
        return service

    @SCENARIOS.add()
    def pause(self) -> str:
        """It is paused until the others serve without it."""
        victim = self.choose_victim()
        self.bank.nodes[victim].send(signal.SIGSTOP)
        service = self.await_service(self.bank.others(victim))
        self.bank.nodes[victim].send(signal.SIGCONT)
        self.replace(victim)
        return service

    @SCENARIOS.add()
    def rolling_restart(self) -> str:
        """Each process in turn stops in order, and starts again."""
        services = []
        for host in self.bank.hosts:
            if code := self.bank.stop(host):
                raise Failure(f"n{host} stopped with exit code {code}")
            services.append(self.await_service(self.bank.others(host)))
            self.start(host)
        return ", ".join(services)

    @SCENARIOS.add()
    def kill_all(self) -> str:
        """All are killed. This is last, so that the judges see only what was recovered from the data folders."""
        self.bank.kill(*self.bank.hosts)
        return self.start(*self.bank.hosts)

    def judge(self) -> Iterator[Verdict]:
        for customer in self.customers:
            customer.is_over.set()
        for customer in self.customers:
            customer.join()
        histories = [history_of(account, self.customers) for account in ACCOUNTS]
        acknowledged = sum(reply is not None for history in histories for reply in history.replies.values())
        stored = sum(len(history.stored) for history in histories)
        for find, claim in (
            (lost, f"none of {acknowledged} acknowledged deposits is lost"),
            (surplus, f"none of {stored} stored deposits is repeated or invented"),
            (wrong_balances, "every balance agrees with the journal"),
        ):
            yield verdict(claim, [violation for history in histories for violation in find(history)])
        if self.compacted:
            recovered = Balance(**wait_until("the idle account recovers", lambda: request(1, IDLE_ACCOUNT)))
            yield recovered == self.compacted, f"a snapshot has {recovered.total} of {self.compacted.total} deposits"
        payments = self.bank.payments()
        instances = {payment.instance for payment in payments}
        yield verdict(f"{len(instances)} singletons made {len(payments)} payments, never at once", overlaps(payments))


def post(host: int, path: str) -> dict[str, int]:
    """Repeats a request that times out, so its account may get it twice."""
    return wait_until(f"{path} answers", lambda: request(host, path, "POST"))


def verdict(claim: str, violations: Sequence[object]) -> Verdict:
    return not violations, f"{claim}: {len(violations)} violations, such as {violations[0]}" if violations else claim


def execute(faults: Sequence[str], work: pathlib.Path) -> Iterator[Verdict]:
    output(sys.executable, "-Bm", "unittest", "subjects.bank.judges_test", PYTHONPATH=str(ROOT / "tests/chaos"))
    yield True, "the judges reject wrong histories"
    checks = ROOT / "tests/packages/checks.sh"
    output("bash", "-c", BUILD, checks, work / "build", seconds=BUILD_SECONDS)
    with Bank(work / "build", work) as bank:
        trial = Trial(bank)
        for customer in trial.customers:
            customer.start()
        yield True, f"start: {trial.start(*bank.hosts)}"
        for name in faults:
            yield True, f"{name}: {SCENARIOS[name].steps(trial)}"
        yield from trial.judge()


def run(arguments: Namespace, report: Report) -> None:
    with report.workspace("bank") as work:
        report.each(execute(arguments.scenarios, work))


SUBJECT = Subject(SCENARIOS, run)
