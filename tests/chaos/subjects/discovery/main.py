"""Real nodes with identical settings find each other by name. Needs a Release build, redis-cli and root.

    python3 tests/chaos/discovery.py [scale] [groups]

Each node has a network namespace and a hosts file of its own, and asks no DNS server.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time

from chaos import HOST
from network import Network, is_permitted

NAME = "nodes.test"
HOSTS = 9
PATIENCE_SECONDS = 120
# `ip netns exec` has made a mount namespace, so only the node sees these mounts.
LAUNCH = ('mount --bind "$1" /etc/hosts && mount --bind "$2" /etc/nsswitch.conf && shift 2 '
          '&& RESOLV_MULTI=on exec "$@"')


class Service:
    """Containers of one service, which share a volume."""

    def __init__(self):
        self.work = pathlib.Path(tempfile.mkdtemp(prefix="kv-discovery-"))
        self.network = Network(HOSTS)
        self.processes = {}
        (self.work / "nsswitch").write_text("hosts: files\n")

    def resolve(self, hosts, to):
        for host in hosts:
            (self.work / f"{host}.hosts").write_text("".join(f"{Network.address(h)} {NAME}\n" for h in to))

    def start(self, hosts, *more):
        settings = (f'kv.data-folder="{self.work}/data"', "akka.remote.dot-netty.tcp.hostname=0.0.0.0",
                    "kv.web.enabled=off", "kv.consistency.voters=3", f"kv.discovery.name={NAME}",
                    "kv.discovery.founders=3", "akka.cluster.split-brain-resolver.stable-after=5s", *more)
        for host in hosts:
            command = self.within(host, "sh", "-c", LAUNCH, "sh", self.work / f"{host}.hosts", self.work / "nsswitch",
                                  HOST, "node", *(word for setting in settings for word in ("--set", setting)))
            with open(self.work / f"{host}.log", "a", encoding="utf-8") as log:
                self.processes[host] = subprocess.Popen(command, stdout=log, stderr=log, stdin=subprocess.DEVNULL,
                                                        env=os.environ | {"KV__CLUSTER__SECRET": "s" * 32})

    def kill_all(self):
        while self.processes:
            _, process = self.processes.popitem()
            process.kill()
            process.wait()

    def within(self, host, *command):
        return ["ip", "netns", "exec", self.network.names[host], *command]

    def ask(self, host, command):
        return subprocess.run(self.within(host, "redis-cli", "-p", "6100", *command.split()),
                              capture_output=True, text=True, check=False, timeout=30).stdout

    def expect(self, hosts, command, reply):
        wait(f"{command} gives {reply} at {hosts}", lambda: all(reply in self.ask(h, command) for h in hosts))

    def logged(self, text):
        return sum(log.read_text().count(text) for log in self.work.glob("*.log"))


def wait(what, holds):
    began = time.monotonic()
    while not holds():
        assert time.monotonic() - began < PATIENCE_SECONDS, what
        time.sleep(0.5)
    print(f"{time.monotonic() - began:5.1f} s  {what}", flush=True)


def scale(service):
    first, added = [3, 4, 5], [0, 1, 2]
    service.resolve(first, to=first)
    service.start(first)
    service.expect(first, "SET key kept", "OK")

    # As many empty nodes as founders, with the lowest addresses, resolve only each other.
    service.resolve(first, to=first + added)
    service.resolve(added, to=added)
    service.start(added)
    wait("the added nodes refuse to found", lambda: service.logged("a database exists") >= 3)
    service.resolve(added, to=first + added)
    service.expect(added, "GET key", "kept")

    # All are killed. Four of six return, at other addresses or with other folders, while DNS still lists the dead.
    service.kill_all()
    returned = [0, 6, 7, 8]
    service.resolve(returned, to=range(HOSTS))
    service.start(returned)
    service.expect(returned, "GET key", "kept")
    assert len(list(service.work.glob("data/node-*"))) == 6, "the folders are used again"

    # The lowest address is cut off, and resolves only itself.
    service.network.cut([0], returned[1:])
    service.resolve([0], to=[0])
    wait("the excluded node refuses to found", lambda: service.logged("voters and sees 1 (docs"))
    service.network.heal()
    service.expect(returned, "INFO", "kvstore_members:4")
    assert service.logged("for the stored database") == 1, "one node restarts the cluster"


def groups(service):
    nodes = list(range(6))
    service.resolve(nodes, to=nodes)
    service.start(nodes, "kv.replication-factor=3", "kv.rebalance.auto=on")
    wait("all spares are placed", lambda: service.logged("placed in group") == 6)
    service.expect(nodes, "INFO cluster", "group_settled:1")
    service.expect([0], "MSET a 1 b 2", "OK")
    service.kill_all()
    nodes = list(range(3, 9))
    service.resolve(nodes, to=nodes)
    service.start(nodes, "kv.replication-factor=3")
    service.expect(nodes, "EXISTS a b", "2\n")


def main():
    if not is_permitted():
        print("skipped: network namespaces are not permitted")
        return 0
    stories = [{"scale": scale, "groups": groups}[name] for name in sys.argv[1:]] or [scale, groups]
    failed = 0
    for story in stories:
        service = Service()
        try:
            story(service)
            assert service.logged("for a new database") == 1, "one database is founded"
        except AssertionError as error:
            failed += 1
            print(f"FAILED {story.__name__}: {error}; logs are in {service.work}")
            continue
        finally:
            service.kill_all()
            service.network.close()
        shutil.rmtree(service.work)
    print(f"{len(stories) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
