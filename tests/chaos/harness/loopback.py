"""A cluster on loopback ports, which needs no root, and whose nodes come and go."""

import contextlib
import itertools
import pathlib
import socket
from argparse import ArgumentParser, Namespace
from collections.abc import Iterable
from typing import Any, Self

from .build import KV, NODE_FOLDER, output
from .connection import ErrorReply, fields
from .node import LOOPBACK, Node
from .verdicts import Failure, require
from .waiting import PATIENCE_SECONDS, wait_until

GROUP_SIZE = 3
# A node takes two ports, and the scratch node has the first two. Those of the dead are reused as late as possible.
PORTS = 100
# Below the ephemeral ports.
PORT_BLOCKS = range(23200, 25200, PORTS)
LIGHT = ("kv.web.enabled=off", "kv.gateway.spin=off")
GROUPS_OF_THREE = (f"kv.consistency.voters={GROUP_SIZE}", f"kv.replication-factor={GROUP_SIZE}")
REPORTS = ("INFO", "KVCLUSTER SHOW", "KVDATA REPLICAS", "KVDATA VOTERS PENDING", "KVSHARDS STATUS")


def add_loopback_options(parser: ArgumentParser) -> None:
    parser.add_argument("--host", type=pathlib.Path, default=NODE_FOLDER, help="the folder of KvStore.Host")
    parser.add_argument("--kv", type=pathlib.Path, default=KV, help="the path of kv")
    parser.add_argument("--port", type=int, help=f"the first of {PORTS} ports (default: any that are free)")


def reserve_ports(candidates: Iterable[int]) -> tuple[int, socket.socket]:
    """The first port of a free block, and a socket whose name keeps other runs away from the block."""
    for first in candidates:
        lock = socket.socket(socket.AF_UNIX)
        try:
            lock.bind(f"\0kvstore-ports-{first}")
            for port in range(first, first + PORTS):
                socket.create_server((LOOPBACK, port)).close()
            return first, lock
        except OSError:
            lock.close()
    raise Failure(f"some of the {PORTS} ports are not free; choose another --port")


class LoopbackCluster:
    """Its nodes run until the `with` block ends. The scratch node is not a member, and takes restored backups."""

    def __init__(self, arguments: Namespace, work: pathlib.Path, *settings: str) -> None:
        self.arguments, self.work, self.settings = arguments, work, (*LIGHT, *settings)
        self.first_port, self.lock = reserve_ports([arguments.port] if arguments.port else PORT_BLOCKS)
        self.ports = itertools.cycle(range(self.first_port + 2, self.first_port + PORTS, 2))
        self.scratch = Node("scratch", work, port=self.first_port)
        self.nodes: list[Node] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        for node in (*self.nodes, self.scratch):
            node.kill()
        self.lock.close()

    def running(self) -> list[Node]:
        return [node for node in self.nodes if node.should_run]

    def add(self) -> Node:
        taken = {node.port for node in self.running()}
        node = Node(f"n{len(self.nodes) + 1}", self.work, port=next(port for port in self.ports if port not in taken))
        self.nodes.append(node)
        self.start(node)
        return node

    def start(self, node: Node) -> None:
        node.configure(self.arguments.host, self.settings, self.running() or [node]).start()

    def add_group(self) -> None:
        for _ in range(GROUP_SIZE):
            self.add()
        sizes = {f"g{number + 1}": GROUP_SIZE for number in range(len(self.nodes) // GROUP_SIZE)}
        wait_until("the groups are complete", lambda: self.is_whole(sizes))

    def kv(self, node: Node, *words: object, seconds: int = PATIENCE_SECONDS) -> str:
        return output(self.arguments.kv, *words, "--at", node.port, "--timeout", seconds, seconds=2 * seconds)

    def shards(self) -> dict[str, Any]:
        return fields(self.running()[0].ask("KVSHARDS STATUS"))

    def groups(self) -> dict[str | None, list[Node]]:
        groups: dict[str | None, list[Node]] = {}
        for node in self.running():
            groups.setdefault(node.info().get("group"), []).append(node)
        return groups

    def is_whole(self, sizes: dict[str, int]) -> bool:
        with contextlib.suppress(Failure):
            self.require_whole(sizes)
            return True
        return False

    def require_whole(self, sizes: dict[str, int]) -> None:
        """Each running node serves, and knows exactly the running nodes of its group as replicas and as voters."""
        groups = self.groups()
        found = {name: len(nodes) for name, nodes in groups.items()}
        require(found == sizes, f"the sizes of the groups are {found}")
        for nodes in groups.values():
            names = sorted(node.name for node in nodes)
            for node in nodes:
                info = node.info()
                require(info["loading"] == "0", f"{node.name} is loading")
                members = [int(info[field]) for field in ("kvstore_members_reachable", "kvstore_members")]
                require(set(members) == {sum(sizes.values())}, f"{node.name} reaches {members[0]} of {members[1]}")
                known = map(fields, node.ask("KVDATA REPLICAS"))
                replicas = sorted((one["name"], one["state"]) for one in known if one["state"] != "forgotten")
                require(replicas == [(name, "live") for name in names], f"{node.name} has the replicas {replicas}")
                voters, pending = sorted(node.ask("KVDATA VOTERS")), node.ask("KVDATA VOTERS PENDING")
                require(voters == names and not pending, f"{node.name} has the voters {voters}, pending: {pending}")
                require(info["leader"] in names, f"{node.name} has no leader")

    def require_converged(self) -> None:
        for name, nodes in self.groups().items():
            require(len({fields(node.ask("KVDATA DIGEST"))["digest"] for node in nodes}) == 1, f"{name} differs")
            for node in nodes:
                tombstones = node.info()["tombstones"]
                require(tombstones == "0", f"{node.name} has {tombstones} tombstones")

    def save_state(self) -> None:
        for node in self.running():
            with node.log.with_suffix(".state").open("w", encoding="utf-8") as file:
                for command in REPORTS:
                    with contextlib.suppress(OSError, ErrorReply):
                        print(command, node.ask(command), sep="\n", file=file)
