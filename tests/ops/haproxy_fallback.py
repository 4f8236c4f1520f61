"""Checks that HAProxy prefers the leader, then a ready node, and then, in ops/haproxy.cfg, one that serves.

The names come from DNS, as in Compose and Kubernetes. The name server and the nodes are stand-ins on loopback.
Usage: haproxy_fallback.py CONFIG, or haproxy_fallback.py --chart FOLDER, which needs helm.
"""

import contextlib
import http.server
import pathlib
import socket
import socketserver
import subprocess
import sys
import tempfile
import textwrap
import threading
import time

PATIENCE_SECONDS = 30
POLL_SECONDS = 0.1
# Enough that random choices miss a node less than once in a billion runs.
CONNECTIONS = 100


class NameServer(socketserver.BaseRequestHandler):
    """Answers A queries for the nodes' names, and all others with no record (RFC 1035, section 4.1)."""

    def handle(self):
        query, reply_socket = self.request
        labels, at = [], 12
        while query[at]:
            labels.append(query[at + 1 : at + 1 + query[at]].decode())
            at += 1 + query[at]
        address = self.server.addresses.get(".".join(labels))
        question = query[12 : at + 5]
        is_known = address is not None and question[-4:-2] == b"\0\1"
        reply = query[:2] + b"\x81\x80\0\1\0" + bytes([is_known]) + b"\0\0\0\0" + question
        if is_known:
            reply += b"\xc0\x0c\0\1\0\1\0\0\0\x3c\0\4" + socket.inet_aton(address)
        reply_socket.sendto(reply, self.client_address)


class Health(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        passing = self.server.checks.get(self.path.removeprefix("/health/"))
        self.send_response(404 if passing is None else 200 if self.server.name in passing else 503)
        self.end_headers()

    def log_message(self, *_):
        pass


class Gateway(socketserver.StreamRequestHandler):
    """Answers each line with the node's name."""

    def handle(self):
        with contextlib.suppress(ConnectionError):
            for _ in self.rfile:
                self.wfile.write(self.server.name.encode())


class NodeServer(socketserver.ThreadingTCPServer):
    daemon_threads = True


def serve(server):
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]


class Proxy:
    """HAProxy in front of stand-ins for the named nodes."""

    def __init__(self, folder, names, domain="", fallbacks=()):
        self.folder, self.names, self.fallbacks = folder, names, fallbacks
        self.addresses = {name: f"127.0.0.{11 + index}" for index, name in enumerate(names)}
        # The nodes that pass each health check.
        self.checks = {"serving": names}
        self.servers = {}
        name_server = socketserver.UDPServer(("127.0.0.1", 0), NameServer)
        name_server.addresses = {name + domain: address for name, address in self.addresses.items()}
        self.replacements = {
            "parse-resolv-conf": f"nameserver stand-in 127.0.0.1:{serve(name_server)}",
            "maxconn 8000": f"maxconn 200\n  stats socket {folder}/stats",
            ":6100": f":{self.serve_on_each_node(Gateway)}",
            "port 8080": f"port {self.serve_on_each_node(Health)}",
        }

    def serve_on_each_node(self, handler):
        port = 0
        for name, address in self.addresses.items():
            server = self.servers[handler, name] = NodeServer((address, port), handler)
            server.name, server.checks = name, self.checks
            port = serve(server)
        return port

    @contextlib.contextmanager
    def running(self, config, replacements):
        for shipped, local in (self.replacements | replacements).items():
            assert shipped in config, shipped
            config = config.replace(shipped, local)
        pathlib.Path(self.folder, "haproxy.cfg").write_text(config)
        with subprocess.Popen(["haproxy", "-q", "-f", f"{self.folder}/haproxy.cfg"]) as haproxy:
            try:
                yield
            finally:
                haproxy.terminate()

    def connect(self, name="clients"):
        client = socket.socket(socket.AF_UNIX)
        client.settimeout(PATIENCE_SECONDS)
        client.connect(f"{self.folder}/{name}")
        return client

    def ask(self, name, request):
        try:
            with self.connect(name) as client:
                client.sendall(request)
                return client.makefile().read()
        except OSError:
            return ""

    def become(self, ready, leaders):
        """Sets the nodes' health, and waits until HAProxy has seen it. With leaders=None, the route does not exist."""
        self.checks.update(ready=ready, leader=leaders)
        expected = {("nodes", name): name in ready for name in self.names}
        expected |= {("leader", name): name in (leaders or []) for name in self.names}
        expected |= {("serving", name): True for name in self.fallbacks}
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            rows = [line.split(",") for line in self.ask("stats", b"show stat\n").splitlines() if line]
            # A server is up before its first check, so the check's result counts too.
            found = {(row[0], row[1]): (row[17], row[36].lstrip("* ")) for row in rows}
            if all(found.get(key) == (("UP", "L7OK") if up else ("DOWN", "L7STS")) for key, up in expected.items()):
                return
            assert time.monotonic() < deadline, f"the servers are {found}"
            time.sleep(POLL_SECONDS)

    def expect(self, nodes, situation):
        with contextlib.ExitStack() as clients:
            reached = {node_of(clients.enter_context(self.connect())) for _ in range(CONNECTIONS)}
        assert reached == set(nodes), f"{situation}, clients reached {reached}"


def node_of(client):
    """The name of the node that answers; empty if the connection was cut."""
    try:
        client.sendall(b"\n")
        return client.recv(100).decode()
    except ConnectionError:
        return ""


def check_preference(proxy):
    first, second, third = names = proxy.names[-3:]
    proxy.become(ready=names, leaders=[second])
    proxy.expect([second], "with a leader")
    with proxy.connect() as old:
        assert node_of(old) == second
        proxy.become(ready=names, leaders=[third])
        proxy.expect([third], "after the role moved")
        assert node_of(old) == second, "a connection was cut when the role moved"
        proxy.become(ready=[first, third], leaders=[])
        proxy.expect([first, third], "without a leader")
        assert node_of(old) == "", "a connection stayed at a node that is not ready"
    proxy.become(ready=names, leaders=None)
    proxy.expect(names, "with nodes that lack /health/leader")
    proxy.become(ready=names, leaders=[third])
    proxy.servers[Gateway, third].shutdown()
    proxy.servers[Gateway, third].server_close()
    with proxy.connect() as client:
        assert node_of(client) in (first, second), "a client was lost with a leader that refuses connections"


def check_file(folder, path):
    names = ["n1", "n2", "n3"]
    proxy = Proxy(folder, names, fallbacks=names)
    local = {"last,libc,none": "none", "bind :6379": f"bind {folder}/clients"}
    with proxy.running(pathlib.Path(path).read_text(), local):
        proxy.become(ready=[], leaders=[])
        proxy.expect(["n1"], "with no ready node")
        check_preference(proxy)
    print("HAProxy prefers the leader, then a ready node, then n1")


def render(chart, values):
    command = ["helm", "template", "kv", chart, "--kubeconfig", "/dev/null", "--namespace", "shop"]
    command += ["--show-only", "templates/leader.yaml", "--set", f"leaderService.enabled=true,{values}"]
    objects = subprocess.run(command, check=True, capture_output=True, text=True).stdout
    return textwrap.dedent(objects.split("haproxy.cfg: |\n")[1].split("\n---")[0]) + "\n"


def check_chart(folder, chart):
    for values in ("groups=1", "groups=2,layout=spares"):
        pathlib.Path(folder, "rendered.cfg").write_text(render(chart, values))
        subprocess.run(["haproxy", "-c", "-q", "-f", f"{folder}/rendered.cfg"], check=True)
    proxy = Proxy(folder, ["kv-0", "kv-1", "kv-g2-0", "kv-g2-1"], ".kv-nodes.shop.svc.cluster.local")
    local = {":6379": f"{folder}/clients", ":8404": f"{folder}/health"}
    with proxy.running(render(chart, "groups=2,nodes=2"), local):
        proxy.become(ready=[], leaders=[])
        assert " 503 " in proxy.ask("health", b"GET /ready HTTP/1.0\r\n\r\n")
        proxy.become(ready=proxy.names, leaders=["kv-0", "kv-g2-0"])
        assert " 200 " in proxy.ask("health", b"GET /ready HTTP/1.0\r\n\r\n")
        proxy.expect(["kv-0", "kv-g2-0"], "with two groups")
        check_preference(proxy)
    print("The chart's HAProxy prefers the leaders, then a ready node")


with tempfile.TemporaryDirectory() as temporary:
    (check_chart if sys.argv[1] == "--chart" else check_file)(temporary, sys.argv[-1])
