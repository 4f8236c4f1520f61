"""The leader's last packets are lost with it, while job queues write to it at the default level."""

from harness import faults
from harness.cluster import QUICK_DOWNING, Cluster, Layout
from harness.waiting import holds_within, wait_until

from .libraries import DRAIN_SECONDS, Library

LEADER = 1


def await_jobs(libraries):
    def have_run(goals):
        for library in libraries:
            library.restart_workers()
        return all(len(library.jobs("ran")) >= goal for library, goal in goals)

    goals = [(library, len(library.jobs("ran")) + 3) for library in libraries]
    wait_until("each library runs jobs", lambda: have_run(goals))


def lose_leader(cluster, libraries, keeps_disk):
    cluster.await_whole()
    cluster.make_leader(LEADER)
    await_jobs(libraries)
    with faults.power_cut(cluster, LEADER):
        wait_until("another node leads", lambda: cluster.leader(seen_by=2) in cluster.others(LEADER))
    if not keeps_disk:
        cluster.wipe(LEADER)
    cluster.start(LEADER)


def lose_machines(arguments, work):
    settings = (QUICK_DOWNING, f"kv.consistency.wait-for-copy={arguments.wait_for_copy}")
    with Cluster(Layout(level="default", settings=settings), work) as cluster:
        cluster.start(*cluster.hosts)
        cluster.await_whole()
        libraries = [Library(name, cluster.network, work, LEADER) for name in arguments.libraries or ("rq",)]
        try:
            for turn in range(arguments.rounds):
                lose_leader(cluster, libraries, keeps_disk=turn % 2 == 0)
            cluster.await_whole()
            await_jobs(libraries)
            for library in libraries:
                library.producer.terminate()
            holds_within(DRAIN_SECONDS, lambda: not any(library.undelivered() for library in libraries))
            yield True, f"{cluster.log(LEADER).count('were never acknowledged')} returns discarded writes"
            for library in libraries:
                yield not library.undelivered(), f"{library.describe()}; {len(library.undelivered())} reached no worker"
        finally:
            for library in libraries:
                library.close()
