"""Hosts of their own for some processes, with a router between them that can lose what goes from one to another."""

import ctypes
import os
import subprocess

CLONE_NEWNET = 0x40000000


def ip(arguments: str, check: bool = True) -> bool:
    return subprocess.run(["ip", *arguments.split()], check=check, capture_output=True, text=True).returncode == 0


def is_permitted() -> bool:
    """Whether this process may make networks."""
    name = f"kvc{os.getpid()}p"
    try:
        return (
            ip(f"netns add {name}", check=False)
            and ip(f"-n {name} link add v type veth peer name w", check=False)
            and ip(f"netns del {name}", check=False)
        )
    except FileNotFoundError:
        return False


def call_libc(function: str, *arguments: int) -> None:
    if getattr(ctypes.CDLL("libc.so.6", use_errno=True), function)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), function)


def enter_loopback_only() -> None:
    """Moves this thread to a new namespace, from which nothing else can be reached."""
    call_libc("unshare", CLONE_NEWNET)
    ip("link set lo up")


class Network:
    """Host 0 is the clients'. The namespaces are named after the process, so that runs do not collide."""

    def __init__(self, hosts: int) -> None:
        self.prefix = f"kvc{os.getpid()}"
        self.router = f"{self.prefix}r"
        self.names = [f"{self.prefix}h{i}" for i in range(hosts)]
        self.rules: list[str] = []
        ip(f"netns add {self.router}")
        ip(f"netns exec {self.router} sysctl -qw net.ipv4.ip_forward=1")
        for i, name in enumerate(self.names):
            ip(f"netns add {name}")
            ip(f"link add v{i} netns {self.router} type veth peer name e0 netns {name}")
            ip(f"-n {self.router} addr add 10.97.{i}.1/24 dev v{i}")
            ip(f"-n {self.router} link set v{i} up")
            ip(f"-n {name} addr add {self.address(i)}/24 dev e0")
            ip(f"-n {name} link set e0 up")
            ip(f"-n {name} link set lo up")
            ip(f"-n {name} route add default via 10.97.{i}.1")

    @staticmethod
    def address(host: int) -> str:
        return f"10.97.{host}.2"

    def launcher(self, host: int) -> list[object]:
        return ["ip", "netns", "exec", self.names[host]]

    def enter(self, host: int) -> None:
        """Moves this thread to a host, and with it the threads and processes that it starts later."""
        with open(f"/run/netns/{self.names[host]}", encoding="utf-8") as namespace:
            call_libc("setns", namespace.fileno(), CLONE_NEWNET)

    def cut(self, some: list[int], others: list[int]) -> None:
        """Loses all that goes between two groups; no host is told."""
        self.cut_one_way(some, others)
        self.cut_one_way(others, some)

    def cut_one_way(self, senders: list[int], receivers: list[int]) -> None:
        for sender in senders:
            for receiver in receivers:
                rule = f"from {self.address(sender)} to {self.address(receiver)}"
                ip(f"-n {self.router} rule add {rule} priority 10 blackhole")
                self.rules.append(rule)

    def mute(self, host: int) -> None:
        """Loses all that a host sends, from one moment on."""
        rule = f"from {self.address(host)}"
        ip(f"-n {self.router} rule add {rule} priority 10 blackhole")
        self.rules.append(rule)

    def heal(self) -> None:
        while self.rules:
            ip(f"-n {self.router} rule del {self.rules.pop()} priority 10 blackhole", check=False)

    def close(self) -> None:
        for name in (*self.names, self.router):
            ip(f"netns del {name}", check=False)
