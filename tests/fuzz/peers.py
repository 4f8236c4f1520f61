"""The port between nodes: the handshake and frames of src/KvStore.Engine/Wire, and callers that break their rules."""

import collections
import contextlib
import socket
import ssl
import struct

import pdus

HALF_OPEN = 50
# A node waits five seconds for a handshake.
CLOSED_WITHIN_SECONDS = 30
# A node that says nothing for so long has read what it was sent.
PAUSE = 0.1
PDUS_PER_CALL = 200

GREETING = b"KVSA\x04"
HELLO, ACCEPT, MESSAGE, CHALLENGE, PROOF = 1, 2, 4, 7, 8
DATA, CONTROL, OUTSIDE = range(3)

# The first connection's bytes in two steps, and those of a data connection where there is one.
Call = collections.namedtuple("Call", "hello first rest data")


def crc_of_byte(crc):
    for _ in range(8):
        crc = (crc >> 1) ^ (0x82F63B78 if crc & 1 else 0)
    return crc


CRC_TABLE = [crc_of_byte(byte) for byte in range(256)]


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRC_TABLE[(crc ^ byte) & 0xFF] ^ (crc >> 8)
    return crc ^ 0xFFFFFFFF


def frame(kind, body):
    return struct.pack("<IB", len(body) + 1, kind) + body


def sealed(content):
    return frame(MESSAGE, content + struct.pack("<I", crc32c(bytes([MESSAGE]) + content)))


def tls_context(protocol, identity=None):
    """Trusts any other end; shows a certificate where `identity` has its file and that of its key."""
    context = ssl.SSLContext(protocol)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if identity:
        context.load_cert_chain(*identity)
    return context


class Port:
    """A node's peer port, and a caller's way to it."""

    def __init__(self, port, identity):
        self.port = port
        self.context = identity and tls_context(ssl.PROTOCOL_TLS_CLIENT, identity)
        self.protocol = "akka.ssl.tcp" if identity else "akka.tcp"
        self.calls = self.associated = 0

    def hello(self, channel, sender):
        def address(port):
            texts = (struct.pack("<H", len(t)) + t.encode() for t in (self.protocol, pdus.SYSTEM, pdus.HOST))
            return b"".join(texts) + struct.pack("<H", port)

        body = address(sender.port) + struct.pack("<I", sender.uid) + address(self.port)
        return frame(HELLO, GREETING + bytes([channel]) + body)

    def connect(self):
        plain = socket.create_connection((pdus.HOST, self.port), CLOSED_WITHIN_SECONDS)
        return self.context.wrap_socket(plain) if self.context else plain

    def uid(self, stranger):
        """The uid of the node's actor system, with which its Associate ends."""
        with self.connect() as end:
            end.sendall(self.hello(CONTROL, stranger) + sealed(pdus.associate(stranger, self.protocol)))
            read_frame(end)
            return int.from_bytes(read_frame(end)[-12:-8], "little")

    def make(self, call):
        """Makes the call as far as the node lets it; how many bytes came back."""
        self.calls += 1
        received = 0
        with contextlib.suppress(OSError), contextlib.ExitStack() as ends:
            control = ends.enter_context(self.connect())
            control.sendall(call.hello + call.first)
            # A damaged hello may announce more than it has, and an outside connection has no answer.
            control.settimeout(CLOSED_WITHIN_SECONDS if call.rest else PAUSE)
            answer = read_frame(control)
            received += len(answer)
            if answer[0] == ACCEPT and call.rest:
                received += len(read_frame(control))
                self.associated += 1
                if call.data:
                    ends.enter_context(self.connect()).sendall(call.data)
            control.sendall(call.rest)
            control.settimeout(PAUSE)
            while chunk := control.recv(64 * 1024):
                received += len(chunk)
        return received


class Caller:
    """Makes up calls as a stranger or, where `nonsense` forges, as the second member too."""

    def __init__(self, nonsense, port, own_port, cluster):
        self.nonsense, self.random, self.port = nonsense, nonsense.random, port
        self.own_port, self.members = own_port, cluster.members
        self.messages = pdus.Messages(nonsense, port.protocol, cluster)

    def call(self):
        stranger = pdus.Identity(self.own_port, self.random.randrange(1, 1 << 31))
        draw = self.random.random()
        if draw < 0.1:
            # A sighting of a cluster without members; see HealingCodec.cs.
            content = self.nonsense.mutated(bytes([1, self.random.randrange(1, 4)]) + bytes(15), 2)
            return Call(self.port.hello(OUTSIDE, stranger), sealed(content), b"", b"")
        hello = self.port.hello(CONTROL, stranger)
        if draw < 0.3:
            guess = b"".join(frame(kind, GREETING + self.random.randbytes(32)) for kind in (CHALLENGE, PROOF))
            return Call(self.nonsense.mutated(hello + guess, 3), b"", b"", b"")
        # A second association from a member's address would replace the member's; the sender of a message is enough.
        sender = self.members[1] if self.nonsense.forges and self.random.random() < 0.8 else stranger
        frames = [sealed(pdu) for pdu in self.messages.pdus(sender, PDUS_PER_CALL)]
        on_data = self.random.choice((0, len(frames) // 2))
        data = self.port.hello(DATA, stranger) + b"".join(frames[:on_data]) if on_data else b""
        rest = b"".join(frames[on_data:])
        if not self.nonsense.forges and self.random.random() < 0.3:
            rest = self.nonsense.mutated(rest, 4)
        return Call(hello, sealed(pdus.associate(stranger, self.port.protocol)), rest, data)


def read_frame(end):
    def read(count):
        data = b""
        while len(data) < count:
            if not (chunk := end.recv(count - len(data))):
                raise ConnectionError("the node closed the connection")
            data += chunk
        return data

    return read(int.from_bytes(read(4), "little"))


def open_half(port, hello):
    """Connections that send nothing, or the first bytes of a hello, and then fall silent."""
    connections = [socket.create_connection(("127.0.0.1", port), CLOSED_WITHIN_SECONDS) for _ in range(HALF_OPEN)]
    for length, connection in enumerate(connections):
        connection.sendall(hello[:length])
    return connections


def is_closed_by_node(connection):
    try:
        with connection, contextlib.suppress(ConnectionError):
            while connection.recv(4096):
                pass
        return True
    except TimeoutError:
        return False
