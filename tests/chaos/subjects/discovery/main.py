"""Nodes with identical settings find each other by name.

Each has a hosts file of its own, and asks no DNS server. Needs root.
"""

from harness.cluster import DNS_NAME, PROBE_SECONDS, Cluster, Layout
from harness.connection import Connection
from harness.node import LOOPBACK, repeat_option
from harness.subject import Scenarios, Subject
from harness.waiting import wait_until

HOSTS = range(1, 10)
SCENARIOS = Scenarios()


class Service(Cluster):
    """Containers of one service, which have no names and share a volume."""

    def launch(self, hosts, *more):
        settings = [f'kv.data-folder="{self.work}/data"', "akka.remote.dot-netty.tcp.hostname=0.0.0.0"]
        settings += ["kv.web.enabled=off", "kv.consistency.voters=3", f"kv.discovery.name={DNS_NAME}"]
        settings += ["kv.discovery.founders=3", "akka.cluster.split-brain-resolver.stable-after=5s", *more]
        for host in hosts:
            self.nodes[host].command = [self.build / "KvStore.Host", "node", *repeat_option("--set", settings)]
            self.nodes[host].start()

    def answers(self, host, command, reply):
        # The gateways listen only on loopback.
        self.network.enter(host)
        with Connection(LOOPBACK, seconds=PROBE_SECONDS) as connection:
            return reply in str(connection.ask(command))

    def expect(self, hosts, command, reply):
        wait_until(f"{command} gives {reply} at {hosts}", lambda: all(self.answers(h, command, reply) for h in hosts))

    def logged(self, text):
        return sum(self.log(host).count(text) for host in self.hosts)


@SCENARIOS.add()
def scale(service):
    """Three nodes grow to six, all are killed, four return at other addresses, and one is cut off."""
    first, added = [4, 5, 6], [1, 2, 3]
    service.resolve(first, to=first)
    service.launch(first)
    service.expect(first, "SET key kept", "OK")

    # As many empty nodes as founders, with the lowest addresses, resolve only each other.
    service.resolve(first, to=first + added)
    service.resolve(added, to=added)
    service.launch(added)
    wait_until("the added nodes refuse to found", lambda: service.logged("a database exists") >= 3)
    service.resolve(added, to=first + added)
    service.expect(added, "GET key", "kept")

    # All are killed. Four of six return, at other addresses or with other folders, while DNS still lists the dead.
    service.kill(*HOSTS)
    returned = [1, 7, 8, 9]
    service.resolve(returned, to=HOSTS)
    service.launch(returned)
    service.expect(returned, "GET key", "kept")
    yield len(list(service.work.glob("data/node-*"))) == 6, "the folders are used again"

    # The lowest address is cut off, and resolves only itself.
    service.network.cut([1], returned[1:])
    service.resolve([1], to=[1])
    wait_until("the excluded node refuses to found", lambda: service.logged("voters and sees 1 (docs"))
    service.network.heal()
    service.expect(returned, "INFO", "kvstore_members:4")
    yield service.logged("for the stored database") == 1, "one node restarts the cluster"


@SCENARIOS.add()
def groups(service):
    """Six spares form two groups, and return at other addresses."""
    nodes = list(range(1, 7))
    service.resolve(nodes, to=nodes)
    service.launch(nodes, "kv.replication-factor=3", "kv.rebalance.auto=on")
    wait_until("all spares are placed", lambda: service.logged("placed in group") == 6)
    service.expect(nodes, "INFO cluster", "group_settled:1")
    service.expect([1], "MSET a 1 b 2", "OK")
    service.kill(*HOSTS)
    nodes = list(range(4, 10))
    service.resolve(nodes, to=nodes)
    service.launch(nodes, "kv.replication-factor=3")
    service.expect(nodes, "EXISTS a b", "2")
    yield True, "both groups keep their keys"


def execute(scenario, work):
    with Service(Layout(len(HOSTS)), work) as service:
        yield from scenario.steps(service)
        yield service.logged("for a new database") == 1, "one database is founded"


def run(arguments, report):
    for name in arguments.scenarios:
        with report.workspace(name) as work:
            report.line(name, execute(SCENARIOS[name], work))


SUBJECT = Subject(SCENARIOS, run)
