"""Checks that ops/haproxy.cfg reaches a fallback when no node is ready and the names come from DNS, as in Compose.

The name server and the nodes are stand-ins on loopback. Usage: haproxy_fallback.py CONFIG
"""
import http.server
import pathlib
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time

ADDRESSES = {"n1": "127.0.0.11", "n2": "127.0.0.12", "n3": "127.0.0.13"}
PATIENCE_SECONDS = 30
POLL_SECONDS = 0.1


class NameServer(socketserver.BaseRequestHandler):
    """Answers A queries for the nodes' names, and all others with no record (RFC 1035, section 4.1)."""

    def handle(self):
        query, reply_socket = self.request
        name = query[13:13 + query[12]].decode()
        question = query[12:query.index(0, 12) + 5]
        is_known = name in ADDRESSES and question[-4:-2] == b"\0\1"
        reply = query[:2] + b"\x81\x80\0\1\0" + bytes([is_known]) + b"\0\0\0\0" + question
        if is_known:
            reply += b"\xc0\x0c\0\1\0\1\0\0\0\x3c\0\4" + socket.inet_aton(ADDRESSES[name])
        reply_socket.sendto(reply, self.client_address)


class UnreadyHealth(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path == "/health/serving" else 503)
        self.end_headers()

    def log_message(self, *_):
        pass


class Gateway(socketserver.BaseRequestHandler):
    def handle(self):
        self.request.sendall(self.server.server_address[0].encode())


def serve(server):
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return server.server_address[1]


def serve_on_each_node(handler):
    port = 0
    for address in ADDRESSES.values():
        port = serve(socketserver.TCPServer((address, port), handler))
    return port


def ask(path, request=b""):
    try:
        with socket.socket(socket.AF_UNIX) as client:
            client.settimeout(PATIENCE_SECONDS)
            client.connect(path)
            client.sendall(request)
            return client.makefile().read()
    except OSError:
        return ""


def states(stats_path):
    rows = [line.split(",") for line in ask(stats_path, b"show stat\n").splitlines()]
    return {row[1]: row[17] for row in rows if row[0] == "nodes" and row[1] != "BACKEND"}


def main(folder):
    config = pathlib.Path(sys.argv[1]).read_text()
    name_server_port = serve(socketserver.UDPServer(("127.0.0.1", 0), NameServer))
    for shipped, local in {
        "parse-resolv-conf": f"nameserver stand-in 127.0.0.1:{name_server_port}",
        "last,libc,none": "none",
        "maxconn 8000": f"maxconn 100\n  stats socket {folder}/stats",
        "bind :6379": f"bind {folder}/clients",
        ":6100": f":{serve_on_each_node(Gateway)}",
        "port 8080": f"port {serve_on_each_node(UnreadyHealth)}",
    }.items():
        assert shipped in config, shipped
        config = config.replace(shipped, local)
    pathlib.Path(folder, "haproxy.cfg").write_text(config)
    expected = {name: "DOWN" for name in ADDRESSES} | {f"fallback-{name}": "UP" for name in ADDRESSES}
    with subprocess.Popen(["haproxy", "-q", "-f", f"{folder}/haproxy.cfg"]) as haproxy:
        try:
            deadline = time.monotonic() + PATIENCE_SECONDS
            while (found := states(f"{folder}/stats")) != expected:
                assert time.monotonic() < deadline, f"the servers are {found}"
                time.sleep(POLL_SECONDS)
            reached = ask(f"{folder}/clients")
            assert reached == ADDRESSES["n1"], f"a client reached '{reached}'"
        finally:
            haproxy.terminate()
    print("HAProxy falls back to n1")


with tempfile.TemporaryDirectory() as temporary:
    main(temporary)
