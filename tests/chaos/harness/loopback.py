"""The processes of ./soak on loopback, and what they report about their cluster."""

import contextlib
import itertools
import os
import socket
import subprocess

from workloads import Connection, ErrorReply

LOOPBACK = "127.0.0.1"
GROUP_SIZE = 3
# A node takes two ports, and the scratch node has the first two. Those of the dead are reused as late as possible.
PORTS = 100
LIGHT = ("kv.web.enabled=off", "kv.gateway.spin=off")
# Profiling and compiling twice cost a short-lived node more than they save.
ENVIRONMENT = {"DOTNET_TieredPGO": "0", **os.environ}
# The backlog and the log are small, so that a light load fills the one and compacts the other.
SETTINGS = (*LIGHT, "kv.consistency.level=linearizable", f"kv.consistency.voters={GROUP_SIZE}",
            f"kv.replication-factor={GROUP_SIZE}", "kv.log.fsync=always", "kv.replication.backlog=1m",
            "kv.log.segment=1m", "kv.log.snapshot-after=1m", "akka.cluster.split-brain-resolver.stable-after=10s")
REPORTS = ("INFO", "KVCLUSTER SHOW", "KVDATA REPLICAS", "KVDATA VOTERS PENDING", "KVSHARDS STATUS")


class Failure(Exception):
    """A check has failed."""


def require(condition, text):
    if not condition:
        raise Failure(text)


def fields(reply):
    return dict(zip(reply[::2], reply[1::2]))


def require_free_ports(first):
    for port in range(first, first + PORTS):
        try:
            socket.create_server((LOOPBACK, port)).close()
        except OSError as error:
            raise Failure(f"port {port} is not free; choose another --port") from error


class Node:
    def __init__(self, name, port, work):
        self.name = name
        self.port = port
        self.folder = os.path.join(work, "data", name)
        self.log = os.path.join(work, name + ".log")
        self.process = None

    def start(self, build, settings, seeds=(), **variables):
        settings = (f'kv.data-folder="{self.folder}"', *settings)
        command = [os.path.join(build, "KvStore.Host"), "node", "--name", self.name,
                   "--gateway-port", str(self.port), "--remoting-port", str(self.port + 1),
                   *(word for seed in seeds for word in ("--seed", f"{LOOPBACK}:{seed.port + 1}")),
                   *(word for setting in settings for word in ("--set", setting))]
        with open(self.log, "a", encoding="utf-8") as output:
            print("soak:", *command, file=output, flush=True)
            self.process = subprocess.Popen(command, stdout=output, stderr=subprocess.STDOUT,
                                            stdin=subprocess.DEVNULL, env={**ENVIRONMENT, **variables})

    def stop(self, seconds):
        self.process.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            self.process.wait(seconds)
        require(self.process.returncode == 0, f"{self.name} did not stop cleanly; see {self.log}")
        self.process = None

    def kill(self):
        process, self.process = self.process, None
        if process:
            process.kill()
            process.wait()

    def connect(self):
        return Connection(LOOPBACK, self.port)

    def ask(self, command):
        with self.connect() as connection:
            return connection.ask(command)

    def info(self):
        return dict(line.partition(":")[::2] for line in self.ask("INFO").splitlines())

    def replicas(self):
        return [fields(replica) for replica in self.ask("KVDATA REPLICAS")]


class Cluster:
    def __init__(self, arguments, new_settings):
        self.arguments = arguments
        # The previous build would stop at a setting that it does not know.
        self.new_settings = new_settings
        self.ports = itertools.cycle(range(arguments.port + 2, arguments.port + PORTS, 2))
        self.nodes = []

    def running(self):
        return [node for node in self.nodes if node.process]

    def add(self, is_old=False):
        taken = {node.port for node in self.running()}
        node = Node(f"n{len(self.nodes) + 1}", next(port for port in self.ports if port not in taken),
                    self.arguments.work)
        self.nodes.append(node)
        self.start(node, is_old)
        return node

    def start(self, node, is_old=False):
        seeds = self.running() or [node]
        if is_old:
            node.start(self.arguments.previous, SETTINGS, seeds)
        else:
            node.start(self.arguments.host, (*SETTINGS, *self.new_settings), seeds)

    def shards(self):
        return fields(self.running()[0].ask("KVSHARDS STATUS"))

    def groups(self):
        groups = {}
        for node in self.running():
            groups.setdefault(node.info().get("group"), []).append(node)
        return groups

    def require_whole(self, sizes):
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
                replicas = sorted((one["name"], one["state"]) for one in node.replicas() if one["state"] != "forgotten")
                require(replicas == [(name, "live") for name in names], f"{node.name} has the replicas {replicas}")
                voters, pending = sorted(node.ask("KVDATA VOTERS")), node.ask("KVDATA VOTERS PENDING")
                require(voters == names and not pending, f"{node.name} has the voters {voters}, pending: {pending}")
                require(info["leader"] in names, f"{node.name} has no leader")

    def require_converged(self):
        for name, nodes in self.groups().items():
            require(len({fields(node.ask("KVDATA DIGEST"))["digest"] for node in nodes}) == 1, f"{name} differs")
            for node in nodes:
                tombstones = node.info()["tombstones"]
                require(tombstones == "0", f"{node.name} has {tombstones} tombstones")

    def save_state(self):
        for node in self.running():
            with open(os.path.join(self.arguments.work, node.name + ".state"), "w", encoding="utf-8") as file:
                for command in REPORTS:
                    with contextlib.suppress(OSError, ErrorReply):
                        print(command, node.ask(command), sep="\n", file=file)
