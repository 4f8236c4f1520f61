"""Each scenario gets new nodes, and yields its verdicts."""

import collections
import functools
import gzip
import random
import re
import struct
import time
from collections.abc import Callable, Iterator

from harness.connection import Command, encode
from harness.goals import measured
from harness.subject import Scenarios
from harness.verdicts import Verdict, require, together
from harness.waiting import wait_until

from .cluster import BUILD_SECONDS, MIB, SearchCluster, bystanders, served

RANDOM = random.Random(1)
VECTORS = "FT.CREATE i SCHEMA t TAG v VECTOR HNSW 6 TYPE FLOAT32 DIM {} DISTANCE_METRIC L2"
FIND_OLD: Command = ["FT.SEARCH", "i", "@t:{old}", "NOCONTENT"]
# The garbage collector alone may add about half of this.
MAX_GROWTH_MIB = 128
SCENARIOS = Scenarios()


@functools.cache
def dictionary() -> list[bytes]:
    with gzip.open("/usr/share/dictd/gcide.dict.dz") as file:
        return re.findall(rb"[a-z]{2,}", file.read())


def text(words: int) -> bytes:
    start = RANDOM.randrange(len(dictionary()) - words)
    return b" ".join(dictionary()[start : start + words])


def vectors(count: int, dimensions: int) -> Iterator[bytes]:
    """Like embeddings, they vary along far fewer axes than they have."""
    for _ in range(count):
        yield struct.pack("<16f", *(RANDOM.random() for _ in range(16))) * (dimensions // 16)


def nearest(vector: bytes) -> Command:
    return ["FT.SEARCH", "i", "*=>[KNN 1 @v $q]", "PARAMS", 2, "q", vector, "NOCONTENT", "DIALECT", 2]


def fill_limit(cluster: SearchCluster, policy: str, is_index_first: bool) -> Iterator[Verdict]:
    limit, create = cluster.scaled(16 * MIB), "FT.CREATE i SCHEMA body TEXT"
    count = cluster.scaled(60_000 if is_index_first else 20_000)
    cluster.node.ask(f"CONFIG SET maxmemory {limit} maxmemory-policy {policy}")
    wait_until("all have the limit", lambda: all(node.ask("SET x 1") for node in cluster.nodes))
    if is_index_first:
        cluster.define(create)
    documents = (["HSET", f"d:{n}", "body", RANDOM.randbytes(60).hex(" ", 4)] for n in range(count))
    cluster.load(documents, may_fail=policy == "noeviction")
    if not is_index_first:
        cluster.define(create)
        cluster.load([["SET", "x", 1]])
    wait_until("the tombstones are collected", lambda: all(n.info()["tombstones"] == "0" for n in cluster.nodes))
    infos = [node.info() for node in cluster.nodes]
    used = [(int(info["used_memory_dataset"]) + int(info["search_used_memory_indexes"])) / limit for info in infos]
    kept = cluster.node.ask("FT.SEARCH i * LIMIT 0 0")[0]
    yield kept > cluster.scaled(5_000), f"{kept} of {count} documents stay"
    yield min(used) > 0.75 and max(used) < 1.1, f"they take {min(used):.0%} to {max(used):.0%} of the limit"


@SCENARIOS.add()
def eviction(cluster: SearchCluster) -> Iterator[Verdict]:
    """A cache of 16 MiB gets an index over 20,000 texts of random words."""
    return fill_limit(cluster, "allkeys-lru", is_index_first=False)


@SCENARIOS.add()
def cache(cluster: SearchCluster) -> Iterator[Verdict]:
    """Three times as many are imported into a cache with the index."""
    return fill_limit(cluster, "allkeys-lru", is_index_first=True)


@SCENARIOS.add()
def refusal(cluster: SearchCluster) -> Iterator[Verdict]:
    """The same without eviction."""
    return fill_limit(cluster, "noeviction", is_index_first=True)


@SCENARIOS.add()
def embeddings(cluster: SearchCluster) -> Iterator[Verdict]:
    """20,000 vectors of 768 dimensions are imported, while clients ask for a tag and a neighbour."""
    cluster.define(VECTORS.format(768))
    cluster.load([["HSET", "old", "t", "old", "v", old := next(vectors(1, 768))]])
    began = time.monotonic()
    with (
        bystanders(cluster.nodes, [FIND_OLD], lambda reply: reply == [1, "old"]) as tags,
        bystanders(cluster.nodes, [nearest(old)], lambda reply: reply[0] == 1) as neighbours,
    ):
        cluster.load(["HSET", n, "t", "new", "v", v] for n, v in enumerate(vectors(cluster.scaled(20_000), 768)))
    yield True, f"imported in {time.monotonic() - began:.0f} s"
    yield together(served("tags", tags), served("neighbours", neighbours))


@SCENARIOS.add()
def alter(cluster: SearchCluster) -> Iterator[Verdict]:
    """FT.ALTER adds a field to 20,000 texts with vectors, while clients ask for an old field."""
    count = cluster.scaled(20_000)
    numbered = enumerate(vectors(count, 128))
    cluster.load(["HSET", n, "t", n or "old", "body", text(40), "v", vector, "extra", "x"] for n, vector in numbered)
    build = cluster.cpu_of(lambda: cluster.define(VECTORS.format(128) + " body TEXT"), rounds=1)
    with bystanders(cluster.nodes, [FIND_OLD], lambda reply: reply == [1, "0"]) as tags:
        change = cluster.cpu_of(lambda: cluster.define("FT.ALTER i SCHEMA ADD extra TAG"), rounds=1)
    is_whole = all(node.ask("FT.SEARCH i @extra:{x} LIMIT 0 0") == [count] for node in cluster.nodes)
    yield together(served("tags", tags), (is_whole, "every node finds all by the new field"))
    yield measured(f"against {build:.1f} s of CPU for the build, it takes", change / build, 0.5, "x")


@SCENARIOS.add()
def restart(cluster: SearchCluster) -> Iterator[Verdict]:
    """A node with 100,000 vectors of 768 dimensions restarts."""
    cluster.load(["HSET", n, "v", vector] for n, vector in enumerate(vectors(cluster.scaled(100_000), 768)))
    began = time.monotonic()
    cluster.define(VECTORS.format(768))
    build = time.monotonic() - began
    require(cluster.node.stop() == 0, "the node did not stop cleanly")
    began = time.monotonic()
    cluster.start(cluster.node)
    keys = time.monotonic() - began
    cluster.node.ask("FT.INFO i")
    cluster.settle()
    index = time.monotonic() - began - keys
    yield measured(f"built in {build:.1f} s; the keys load in {keys:.1f} s, and the index in", index / build, 0.1, "x")


@SCENARIOS.add()
def cursor(cluster: SearchCluster) -> Iterator[Verdict]:
    """A cursor reads 150,000 documents of 1 kB, some of which are deleted meanwhile."""
    count = cluster.scaled(150_000)
    cluster.load(["HSET", n, "n", n, "body", "x" * 1000] for n in range(count))
    cluster.define("FT.CREATE i SCHEMA n NUMERIC")
    growth, began = cluster.watch_memory(), time.monotonic()
    with cluster.node.connect() as connection:
        page, position = connection.ask("FT.AGGREGATE i * LOAD * WITHCURSOR COUNT 1000")
        read = [row[row.index("n") + 1] for row in page[1:]]
        deleted = {str(n) for n in range(0, count, 100)} - set(read)
        connection.ask(["DEL", *deleted])
        while position:
            page, position = connection.ask(f"FT.CURSOR READ i {position}")
            read += [row[row.index("n") + 1] for row in page[1:]]
    is_exact = sorted(map(int, [*read, *deleted])) == list(range(count))
    yield is_exact, f"{len(read)} rows and {len(deleted)} deleted in {time.monotonic() - began:.1f} s"
    yield growth() < MAX_GROWTH_MIB, f"with {growth()} MiB"


@SCENARIOS.add()
def report(cluster: SearchCluster) -> Iterator[Verdict]:
    """GROUPBY over a million documents, under writes and lookups."""
    count = cluster.scaled(1_000_000)
    cluster.load(["HSET", n, "t", n % 5 if n else "old", "n", 1, "m", 0] for n in range(count))
    cluster.define("FT.CREATE i SCHEMA t TAG n NUMERIC m NUMERIC")
    writes: list[Command] = [["HINCRBY", RANDOM.randrange(count), "m", 1] for _ in range(500)]
    growth, began = cluster.watch_memory(), time.monotonic()
    with (
        bystanders(cluster.nodes, writes, bool) as writers,
        cluster.node.connect() as connection,
        bystanders(cluster.nodes, [FIND_OLD], lambda reply: reply == [1, "0"]) as tags,
    ):
        connection.socket.settimeout(BUILD_SECONDS)
        rows = connection.ask("FT.AGGREGATE i * GROUPBY 1 @t REDUCE SUM 1 @n TIMEOUT 120000")[1:]
    yield sum(int(row[3]) for row in rows) == count, f"{len(rows)} sums in {time.monotonic() - began:.1f} s"
    yield growth() < MAX_GROWTH_MIB, f"with {growth()} MiB"
    yield together(served("writes", writers), served("lookups", tags))


def write_microseconds(cluster: SearchCluster, command: Callable[[int], Command]) -> float:
    requests = [encode(command(n)) for n in range(200_000)]
    return cluster.cpu_of(lambda: cluster.pipe([b"".join(requests)])) * 1e6 / len(requests)


@SCENARIOS.add()
def unindexed(cluster: SearchCluster) -> Iterator[Verdict]:
    """HINCRBY of a field outside the schema, in 2,000 articles of 2,000 words."""
    count = cluster.scaled(2_000)
    cluster.load(["HSET", n, "body", text(2_000)] for n in range(count))
    plain = write_microseconds(cluster, lambda n: ["HINCRBY", n % count, "views", 1])
    cluster.define("FT.CREATE i SCHEMA body TEXT")
    indexed = write_microseconds(cluster, lambda n: ["HINCRBY", n % count, "views", 1])
    yield measured(f"against {plain:.2f} µs of CPU without the index, a write takes", indexed / plain, 3, "x")


@SCENARIOS.add()
def tenants(cluster: SearchCluster) -> Iterator[Verdict]:
    """HSET on 100,000 keys, with one index and with 1,000 on different prefixes."""
    count, schema = cluster.scaled(1_000), "SCHEMA t TAG n NUMERIC"

    def put(n: int) -> Command:
        return ["HSET", f"t{n % count}:{n % 100_000}", "t", RANDOM.randrange(10), "n", RANDOM.randrange(10**6)]

    cluster.define(f"FT.CREATE i PREFIX 1 t {schema}")
    one = write_microseconds(cluster, put)
    cluster.node.ask("FT.DROPINDEX i")
    began = cluster.cpu_seconds()
    cluster.load(f"FT.CREATE i{n} PREFIX 1 t{n}: {schema}".split() for n in range(count))
    with cluster.node.connect() as connection:
        found = sum(connection.ask(f"FT.SEARCH i{n} * LIMIT 0 0")[0] for n in range(count))
    created, many = cluster.cpu_seconds() - began, write_microseconds(cluster, put)
    yield found == cluster.node.ask("DBSIZE"), f"{count} indexes of {found} keys were created in {created:.1f} s"
    yield measured(f"against {one:.2f} µs of CPU with one index, a write takes", many / one, 1.5, "x")


@SCENARIOS.add()
def queries(cluster: SearchCluster) -> Iterator[Verdict]:
    """The newest ten of 50,000 and of 500,000 texts, and a union of 20 words."""

    def milliseconds(calls: int, *searches: str) -> float:
        with cluster.node.connect() as connection:
            commands = [f"FT.SEARCH i {search} NOCONTENT" for search in searches] * calls
            return cluster.cpu_of(lambda: connection.ask(*commands), rounds=9) * 1e3 / calls

    cluster.define("FT.CREATE i SCHEMA body TEXT n NUMERIC SORTABLE")
    count, newest = cluster.scaled(500_000), []
    for numbers in (range(count // 10), range(count // 10, count)):
        cluster.load(["HSET", n, "body", text(40), "n", n] for n in numbers)
        newest.append(milliseconds(200, "* SORTBY n DESC WITHOUTCOUNT"))
    words = [word.decode() for word, _ in collections.Counter(dictionary()).most_common(220)[200:]]
    apart, union = milliseconds(3, *words), milliseconds(3, "|".join(words))
    yield measured(f"against {newest[0]:.3f} ms of CPU, the newest of all take", newest[1] / newest[0], 2, "x")
    yield measured(f"against {apart:.1f} ms of CPU for its words, the union takes", union / apart, 1, "x")
