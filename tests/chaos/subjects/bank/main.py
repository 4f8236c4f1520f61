"""Takes samples/Bank through one fault after another; see ./bank."""

import argparse
import contextlib
import pathlib
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

from bank_cluster import Bank, Customer, history_of
from bank_judges import lost, overlaps, surplus, wrong_balances
from lasting_cluster import names, wait_until
from lasting_load import Verdict
from network import is_permitted
from workloads import ErrorReply

ACCOUNTS = ("ann", "bob", "cai", "dee", "eve", "fay")


class Trial:
    def __init__(self, bank: Bank) -> None:
        self.bank = bank
        self.customers = [Customer(host, account) for host in bank.hosts for account in ACCOUNTS]

    def await_service(self, hosts: Sequence[int]) -> str:
        """Waits until each of these processes takes a new deposit for every account, and one runs the singleton."""
        began = time.time()
        sent = {customer: len(customer.replies) for customer in self.customers if customer.host in hosts}

        def serves() -> bool:
            if ended := set(hosts) - set(self.bank.running()):
                raise AssertionError(f"{names(ended)} exited without a fault")
            return (all(customer.last_acknowledged > count for customer, count in sent.items())
                    and any(one.host in hosts and one.time_ms > began * 1000 for one in self.bank.payments()))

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

    def kill(self) -> str:
        victim = self.choose_victim()
        self.bank.kill(victim)
        service = self.await_service(self.bank.others(victim))
        self.replace(victim)
        return service

    def partition(self) -> str:
        victim = self.choose_victim()
        logged = len(self.bank.log(victim))
        self.bank.network.cut([victim], self.bank.others(victim))
        service = self.await_service(self.bank.others(victim))
        # The sample's own CheckLease would hide a missing callback from the judge of overlaps.
        if "Lease has been lost" not in self.bank.log(victim)[logged:]:
            raise AssertionError(f"n{victim} did not report the loss of the singleton's lease")
        self.bank.network.heal()
        self.replace(victim)
        return service

    def pause(self) -> str:
        victim = self.choose_victim()
        self.bank.nodes[victim].send(signal.SIGSTOP)
        service = self.await_service(self.bank.others(victim))
        self.bank.nodes[victim].send(signal.SIGCONT)
        self.replace(victim)
        return service

    def rolling_restart(self) -> str:
        services = []
        for host in self.bank.hosts:
            self.bank.stop(host)
            if code := self.bank.nodes[host].process.returncode:
                raise AssertionError(f"n{host} stopped with exit code {code}")
            services.append(self.await_service(self.bank.others(host)))
            self.start(host)
        return ", ".join(services)

    def kill_all(self) -> str:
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
        for find, claim in ((lost, f"none of {acknowledged} acknowledged deposits is lost"),
                            (surplus, f"none of {stored} stored deposits is repeated or invented"),
                            (wrong_balances, "every balance agrees with the journal")):
            yield verdict(claim, [violation for history in histories for violation in find(history)])
        payments = self.bank.payments()
        instances = {payment.instance for payment in payments}
        yield verdict(f"{len(instances)} singletons made {len(payments)} payments, never at once", overlaps(payments))


# kill-all is last, so that the judges see only what was recovered from the data folders.
FAULTS = {"kill": Trial.kill, "partition": Trial.partition, "pause": Trial.pause,
          "rolling-restart": Trial.rolling_restart, "kill-all": Trial.kill_all}


def verdict(claim: str, violations: Sequence[object]) -> Verdict:
    return not violations, f"{claim}: {len(violations)} violations, such as {violations[0]}" if violations else claim


def run(bank: Bank, faults: Sequence[str]) -> Iterator[Verdict]:
    trial = Trial(bank)
    for customer in trial.customers:
        customer.start()
    try:
        yield True, f"start: {trial.start(*bank.hosts)}"
        for name in faults:
            yield True, f"{name}: {FAULTS[name](trial)}"
        yield from trial.judge()
    except (AssertionError, OSError, ErrorReply) as error:
        yield False, str(error)


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("build", type=pathlib.Path, help="the folder of Bank.dll")
    parser.add_argument("faults", nargs="*", default=list(FAULTS), help=f"by default: {' '.join(FAULTS)}")
    arguments = parser.parse_args()
    if unknown := set(arguments.faults) - set(FAULTS):
        parser.error(f"unknown fault: {' '.join(unknown)}")
    if not is_permitted():
        print("skipped: network namespaces are not permitted here\n0 passed, 0 failed")
        return 0
    work = pathlib.Path(tempfile.mkdtemp(prefix="kvstore-bank-"))
    results = []
    with contextlib.closing(Bank(arguments.build.resolve(), work)) as bank:
        for holds, text in run(bank, arguments.faults):
            print(f"{'ok' if holds else 'FAIL':6}{text}", flush=True)
            results.append(holds)
    if all(results):
        shutil.rmtree(work)
    else:
        print(f"the logs are in {work}")
    print(f"{results.count(True)} passed, {results.count(False)} failed")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
