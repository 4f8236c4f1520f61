"""The checks of ./run. Each scenario yields a sentence for what it has just verified."""

import http.client
import os
import pathlib
import signal
import sys
import tempfile
import traceback

from systems import SystemNode, linux, qemu, wait_until, wine

# A write, a read, and the read's reply.
SAMPLES = [
    ("SET text hello", "GET text", "hello"),
    ("HSET hash field 1", "HGETALL hash", ["field", "1"]),
    ("RPUSH list a b", "LRANGE list 0 -1", ["a", "b"]),
    ("SADD set a b c", "SCARD set", 3),
    ("ZADD scores 0.5 a", "ZSCORE scores a", "0.5"),
    ("XADD stream 1-1 a b", "XLEN stream", 1),
    ('JSON.SET json $ {"a":[1.5]}', "JSON.GET json $.a", "[[1.5]]"),
    ("GEOADD places 13.361389 38.115556 a 15.087269 37.502669 b", "GEODIST places a b km", "166.2742"),
    (["EVAL", "return redis.call('SET', KEYS[1], tostring((pcall(redis.call, 'NONE'))))", "1", "lua"],
     "GET lua", "false"),
]


def expect(actual, expected):
    assert actual == expected, f"expected {expected!r}, got {actual!r}"


def expect_in(text, part):
    assert part in text, f"expected {part!r} in {text!r}"


def write_samples(node, database=0):
    node.ask(f"SELECT {database}", *(write for write, _, _ in SAMPLES))


def read_samples(node, database=0):
    for _, read, reply in SAMPLES:
        expect(node.ask(f"SELECT {database}", read), reply)


def write_documents(node):
    """Writes enough vectors for a graph, each long enough for SIMD."""
    node.ask("FT.CREATE docs PREFIX 1 doc: SCHEMA text TEXT v VECTOR HNSW 8 TYPE UINT8 DIM 48 DISTANCE_METRIC L2 M 4",
             *(f"HSET doc:{i} text running v {str(i) * 16}" for i in range(100, 500)))


def search_documents(node):
    def is_indexed():
        info = node.ask("FT.INFO docs")
        return int(info[info.index("indexing") + 1]) == 0

    wait_until(is_indexed, "the documents are indexed")
    options = f"PARAMS 2 v {'123' * 15}124 RETURN 1 distance DIALECT 2 TIMEOUT 60000".split()
    expect(node.ask(["FT.SEARCH", "docs", "runs=>[KNN 1 @v $v AS distance]", *options]),
           [1, "doc:123", ["distance", "1"]])


def single_node(system):
    options = ("--set", 'kv.data-folder="kv data/é"', "--set", "kv.log.fsync=always")
    node = SystemNode(system, 1, *options).start().await_serving()
    write_samples(node)
    read_samples(node)
    yield "strings, collections, JSON, geo and Lua work"
    wait_until(lambda: b"listening gateway=" in node.log.read_bytes(), "the web port is open")
    web = http.client.HTTPConnection("127.0.0.1", node.web_port, timeout=60)
    web.request("GET", "/health/ready")
    expect(web.getresponse().status, 200)
    yield "the web port answers"
    expect_in(node.log.read_text(encoding="utf-8"), "é")
    yield "the log is UTF-8"
    system.run(system.server, *SystemNode(system, 2, *options, "--set", "kv.node.name=n1").arguments, exit_code=4)
    yield "a second node cannot use the folder"
    system.kv("backup", "backup", "--at", node.port)
    node.ask("FLUSHALL")
    system.kv("restore", "backup", "--at", node.port)
    read_samples(node)
    yield "kv makes and restores a backup"
    write_documents(node)
    search_documents(node)
    yield "search stems words and finds the nearest vector"
    node.ask("SAVE")
    write_samples(node, 1)
    node.stop(signal.SIGKILL)
    read_samples(node.start().await_serving())
    read_samples(node, 1)
    yield "a killed node recovers its snapshot and its log"
    expect(node.stop(signal.SIGINT), 0)
    yield "Ctrl-C stops the node"
    node.system = linux()
    read_samples(node.start().await_serving())
    read_samples(node, 1)
    search_documents(node)
    expect(node.stop(signal.SIGTERM), 0)
    yield "Linux x64 opens the folder"


def service(system):
    name, folder = pathlib.Path.cwd().name, pathlib.Path("my service")
    folder.mkdir()
    config, log = folder / "node.conf", folder / "kvstore.log"
    config.write_text("kv.log.fsync = never")
    node = SystemNode(system, 3, "--service", f'"Z:/mnt/{name}/{folder}"', "--config", config.name)
    program = "Z:" + system.server.replace("/", "\\")

    def await_stopped():
        wait_until(lambda: "STOPPED" in system.run("sc", "query", name), "the service has stopped")

    system.run("sc", "create", name, "binPath=", " ".join(map(str, [program, *node.arguments])))
    system.run("sc", "start", name)
    write_samples(node.await_serving())
    expect((folder / "data/n3").is_dir(), True)
    yield "a service has its configuration and its data in its folder"
    system.run("sc", "stop", name)
    await_stopped()
    system.run("sc", "start", name)
    read_samples(node.await_serving())
    expect_in(log.read_text(encoding="utf-8"), "last shutdown was clean")
    yield "sc stop shuts the node down cleanly, and sc start recovers the data"
    linux().kv(node.port, "SHUTDOWN", exit_code=None)
    await_stopped()
    yield "SHUTDOWN stops the service"
    config.write_text("kv.misspelled = 1")
    system.run("sc", "start", name, exit_code=None)
    await_stopped()
    expect_in(log.read_text(encoding="utf-8"), "kv.misspelled")
    yield "a wrong setting stops the service, and is in its log"
    system.run("sc", "delete", name)
    expect_in(system.run(system.server, "node", "--service", "unused", exit_code=2), "only in a service")
    yield "--service in a console is refused"


def windows(root):
    system = wine(root)
    yield from single_node(system)
    yield from service(system)


def arm64(root):
    yield from single_node(qemu(root))


def mixed(root):
    # An emulated voter is slow whenever it runs code for the first time.
    settings = ("level=linearizable", "timeout=50s", "leader-timeout=10s")
    options = [word for setting in settings for word in ("--set", f"kv.consistency.{setting}")]
    options += [word for number in (1, 2, 3) for word in ("--seed", f"127.0.0.1:{7200 + number}")]
    systems = [linux(), wine(root), qemu(root)]
    nodes = [SystemNode(system, i + 1, *options).start() for i, system in enumerate(systems)]

    def verify():
        for node in nodes:
            node.await_serving()
        wait_until(lambda: all(len(node.ask("KVDATA VOTERS")) == 3 and not node.ask("KVDATA VOTERS PENDING")
                               for node in nodes), "all nodes vote")
        wait_until(lambda: "identical" in linux().kv("verify", *(node.port for node in nodes), exit_code=None),
                   "kv verify finds the nodes identical")

    verify()
    for database, writer in enumerate(nodes):
        write_samples(writer, database)
        for reader in nodes:
            read_samples(reader, database)
    verify()
    yield "each system reads the others' writes, and kv verify finds them identical"
    for victim in nodes:
        linux().kv("cluster", "leader", victim.name, "--at", victim.port)
        count = victim.ask("INCR counter")
        victim.stop(signal.SIGKILL)
        others = [node for node in nodes if node is not victim]
        wait_until(lambda: any(node.info()["is_leader"] == "1" for node in others), "another node leads")
        expect([node.ask("INCR counter") for node in others], [count + 1, count + 2])
        victim.start()
        verify()
        yield f"the leader on {victim.system.name} is killed: no increment is lost, and it returns identical"


def main(root, builds, name):
    scenario = {"windows": windows, "arm64": arm64, "mixed": mixed}[name]
    os.chdir(tempfile.mkdtemp(prefix=f"{name}-", dir=builds))
    passed = failed = 0
    try:
        for sentence in scenario(root):
            passed += 1
            print(f"ok    {name}: {sentence}")
    except Exception:
        failed = 1
        print(f"FAIL  {name}: {traceback.format_exc()}")
        for log in [*pathlib.Path().glob("*.log"), *pathlib.Path().glob("*/kvstore.log")]:
            print(f"-- {log}", *log.read_text(encoding="utf-8", errors="replace").splitlines()[-20:], sep="\n")
    print(f"{passed} passed, {failed} failed")
    return failed


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
