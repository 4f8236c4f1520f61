"""The three processes of the sample, each in a network namespace, and their customers."""

import contextlib
import http.client
import json
import pathlib
import re
import threading
from typing import Any

from harness.cluster import PEER_PORT, PROBE_SECONDS, SECRET, WEB_PORT, Cluster, Layout
from harness.connection import GATEWAY_PORT, Command, ErrorReply
from harness.network import Network
from harness.waiting import wait_until

from .judges import Balance, Deposit, History, Payment

AKKA_PORT = 8101
THINK_SECONDS = 0.1


def request(host: int, path: str, method: str = "GET") -> Any:
    with contextlib.closing(http.client.HTTPConnection(Network.address(host), WEB_PORT, timeout=PROBE_SECONDS)) as web:
        try:
            web.request(method, path)
            response = web.getresponse()
            if response.status != http.HTTPStatus.OK:
                raise ErrorReply(f"n{host} answers {path} with {response.status}")
            return json.load(response)
        except http.client.HTTPException as error:
            raise ConnectionError(error) from error


class Bank(Cluster):
    """Runs the sample instead of the server. Its gateways are open, so that the test can place the store's leader."""

    def __init__(self, build: pathlib.Path, work: pathlib.Path) -> None:
        super().__init__(Layout(), work)
        for host, node in self.nodes.items():
            address = Network.address(host)
            node.command = [
                "dotnet",
                build / "Bank.dll",
                f"--contentRoot={build}",
                f"--urls=http://{address}:{WEB_PORT}",
            ]
            bank = {"Host": address, "Port": AKKA_PORT, "Seeds": self.seeds(AKKA_PORT)}
            store = {"Name": node.name, "DataFolder": work, "PeerHost": address, "Seeds": self.seeds(PEER_PORT)}
            store |= {"GatewayHost": address, "GatewayPort": GATEWAY_PORT}
            for section, settings in (("Bank", bank), ("KvStore", store)):
                node.command += [f"--{section}:{name}={value}" for name, value in settings.items()]
            node.environment |= {"KvStore__Secret": SECRET, "KvStore__Password": SECRET}

    def seeds(self, port: int) -> str:
        return ",".join(f"{Network.address(host)}:{port}" for host in self.hosts)

    def ask(self, host: int, *commands: Command, seconds: float = PROBE_SECONDS) -> Any:
        return super().ask(host, f"AUTH {SECRET}", *commands, seconds=seconds)

    def is_ready(self, host: int) -> bool:
        return [member.split()[1] for member in request(host, "/members")] == ["Up"] * len(self.hosts)

    def payments(self) -> list[Payment]:
        return [
            Payment(int(time_ms), host, instance)
            for host in self.hosts
            for instance, time_ms in re.findall(r"Standing order (\S+) pays at (\d{13})", self.log(host))
        ]


class Customer(threading.Thread):
    """Pays into one account through one process. It never repeats a deposit, so any repeat is the journal's."""

    def __init__(self, host: int, account: str) -> None:
        super().__init__(daemon=True)
        self.host = host
        self.account = account
        self.replies: dict[Deposit, Balance | None] = {}
        self.last_acknowledged = 0
        self.is_over = threading.Event()

    def run(self) -> None:
        while not self.is_over.wait(THINK_SECONDS):
            number = len(self.replies) + 1
            deposit = Deposit(number, f"{self.account}-n{self.host}-{number}")
            self.replies[deposit] = None
            path = f"/accounts/{self.account}/deposits?amount={deposit.amount}&reference={deposit.reference}"
            with contextlib.suppress(OSError, ErrorReply):
                self.replies[deposit] = Balance(**request(self.host, path, "POST"))
                self.last_acknowledged = number


def history_of(account: str, customers: list[Customer]) -> History:
    path = f"/accounts/{account}"
    wait_until(f"account {account} recovers", lambda: request(1, path))
    replies = dict(item for customer in customers if customer.account == account for item in customer.replies.items())
    return History(replies, [Deposit(**event) for event in request(1, f"{path}/deposits")], Balance(**request(1, path)))
