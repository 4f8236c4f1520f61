"""Seeded PDUs of Akka.Remote. A message is a list of (protobuf field number, value), and is changed as such.

A node dials the addresses that it is told. They are therefore never changed byte by byte: each is one of the run's own.
"""

import collections
import struct

SYSTEM = "kvstore"
HOST = "127.0.0.1"
STORE = "/user/node/store"
MEDIATOR = "/system/distributedPubSubMediator"
DAEMON = "/system/cluster/core/daemon"
ACTORS = (STORE, MEDIATOR, f"{MEDIATOR}/kv.mutations", DAEMON, "/system/cluster",
          "/system/cluster/heartbeatReceiver", "/system/remote-watcher", "/user/node", "/user", "/system", "/remote",
          "/deadLetters", "/temp/a", "/nobody", "/user/../..", "/")

# Serializer ids.
JSON, CLUSTER, SELECTION, PUBSUB, MISC, SYSTEM_MESSAGE, PEER = 1, 5, 6, 9, 16, 22, 6100
NO_SEQUENCE = (1 << 64) - 1
# The version and the manifests of PeerCodec. With another version, a node reads no further than the first byte.
PEER_VERSION = 11
PEER_KINDS = "MAWREQPHL#?!SUODGTCNIpnur"
NUMBERS = (0, 1, 2, 3, 127, 128, (1 << 31) - 1, 1 << 31, (1 << 63) - 1, (1 << 64) - 1)

Identity = collections.namedtuple("Identity", "port uid")
# What differs between two runs: the nodes, the origin of the second one's mutations, and the hybrid clock at the start.
Cluster = collections.namedtuple("Cluster", "members origin clock")


class Kept(bytes):
    """A value that `changed` leaves as it is."""


class Fixed64(int):
    pass


def varint(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7F | 0x80]) + varint(number >> 7)


def encode(message):
    parts = []
    for number, value in message:
        if isinstance(value, Fixed64):
            parts.append(varint(number << 3 | 1) + struct.pack("<Q", value))
        elif isinstance(value, int):
            parts.append(varint(number << 3) + varint(value))
        else:
            data = encode(value) if isinstance(value, list) else value.encode() if isinstance(value, str) else value
            parts.append(varint(number << 3 | 2) + varint(len(data)) + data)
    return b"".join(parts)


def address(port, protocol):
    return Kept(encode([(1, SYSTEM), (2, HOST), (3, port), (4, protocol)]))


def associate(sender, protocol):
    origin = address(sender.port, protocol.removeprefix("akka."))
    return encode([(2, [(1, 1), (2, [(1, origin), (2, Fixed64(sender.uid))])])])


def payload(serializer, manifest, message):
    return [(1, message), (2, serializer), (3, manifest)]


class Messages:
    """What a node at `members[0]` is told. Only a forger sends messages that may change the membership."""

    def __init__(self, nonsense, protocol, cluster):
        self.random, self.mutated, self.forges = nonsense.random, nonsense.mutated, nonsense.forges
        self.protocol = protocol
        self.members, self.origin, self.clock = cluster
        self.sender = None

    def pdus(self, sender, count):
        self.sender = sender
        messages = [self.envelope(*self.message(), NO_SEQUENCE) for _ in range(count)]
        # Akka closes the association when one of these can't be read, so they come last.
        messages.append(self.envelope(self.random.choice(ACTORS), self.system_message(), 0))
        messages.append(self.random.choice(([(2, [(1, self.random.randrange(7))])], self.changed(messages[0]))))
        return [encode(message) for message in messages]

    def envelope(self, actor, content, sequence):
        if self.random.random() < 0.3:
            names = [(2, [(1, 1), (2, name)]) for name in actor.split("/")[1:]]
            actor, content = "/", payload(SELECTION, "", [(1, content), *names])
        if self.random.random() < 0.5:
            content = self.changed(content)
        return [(1, [(2, [(1, self.reference(self.members[0], actor)), (2, content),
                          (4, self.reference(self.sender, STORE)), (5, Fixed64(sequence))])])]

    def changed(self, value):
        """With one field, at any depth, dropped, repeated or given another value."""
        if isinstance(value, Kept):
            return value
        if isinstance(value, int):
            return type(value)(self.random.choice(NUMBERS))
        if not isinstance(value, list):
            return self.mutated(value.encode() if isinstance(value, str) else value, 2)
        if not value:
            return value
        fields = list(value)
        at = self.random.randrange(len(fields))
        draw = self.random.random()
        fields[at:at + 1] = [] if draw < 0.1 else [fields[at]] * 2 if draw < 0.2 else [
            (fields[at][0], self.changed(fields[at][1]))]
        return fields

    def message(self):
        kinds = [self.mutations, self.for_store, self.for_store, self.poison, self.pubsub, self.heartbeat, self.unknown]
        return self.random.choice(kinds + [self.gossip] if self.forges else kinds)()

    def mutations(self):
        """See MutationFormats.cs and EntryRecord.cs."""
        key = b"kept:%d" % self.random.randrange(50)
        record = struct.pack("<BQB", 0, self.clock + self.random.randrange(1000), len(key)) + key + b"\x06forged"
        head = struct.pack("<BQQqii", PEER_VERSION, self.origin, 0, self.random.randrange(1, 1000), 0, 1)
        return self.random.choice(ACTORS[:3:2]), payload(PEER, "M", head + record)

    def for_store(self):
        """Most messages between replicas are a version and a few numbers."""
        numbers = NUMBERS + (0, 1, self.origin) * 4
        fields = [self.random.choice(numbers).to_bytes(8, "little")[:self.random.choice((8, 8, 8, 4, 1))]
                  for _ in range(self.random.randrange(1, 7))]
        return STORE, payload(PEER, self.random.choice(PEER_KINDS), bytes([PEER_VERSION]) + b"".join(fields))

    def poison(self):
        manifest = self.random.choice(("PP", "K", "IR", "ID", "RWHB"))
        return self.random.choice(ACTORS), self.random.choice((payload(MISC, manifest, b""), self.system_message()))

    def system_message(self):
        name = self.random.choice(("Watch", "Unwatch", "Terminate", "Suspend", "Resume", "Recreate", "Failed"))
        watch = [(1, self.reference(self.members[0], STORE)), (2, self.reference(self.sender, STORE))]
        return payload(SYSTEM_MESSAGE, f"Akka.Dispatch.SysMsg.{name}, Akka", watch)

    def pubsub(self):
        owner = address(self.sender.port, self.protocol)
        entry = [(1, ACTORS[2]), (2, [(1, 1), (2, Kept(self.path(self.sender, ACTORS[2])))])]
        return MEDIATOR, self.random.choice((
            payload(PUBSUB, "A", [(1, [(1, owner), (2, 1)]), (2, 1)]),
            payload(PUBSUB, "B", [(1, [(1, owner), (2, 1), (3, entry)])]),
            payload(PUBSUB, "E", [(1, "kv.mutations"), (3, self.random.choice((self.mutations, self.poison))()[1])])))

    def heartbeat(self):
        beat = [(1, address(self.sender.port, self.protocol)), (2, 1), (3, 1)]
        return "/system/cluster/heartbeatReceiver", payload(CLUSTER, "HB", beat)

    def unknown(self):
        serializer = self.random.choice((0, JSON, 2, 3, 4, 17, 36, 99))
        manifest = self.random.choice(("", "System.Object", "System.Diagnostics.Process, System", "S"))
        content = self.random.randbytes(self.random.randrange(9))
        return self.random.choice(ACTORS), payload(serializer, manifest, content)

    def gossip(self):
        sender, receiver = self.unique(self.sender), self.unique(self.members[0])
        version = [(2, [(1, 0), (2, self.random.randrange(1, 9))])]
        members = [(4, [(1, index), (2, index + 1), (3, 1)]) for index in range(2)]
        state = [(1, receiver), (1, sender), (3, "forged"), *members, (5, []), (6, version), (8, "1.0.0")]
        name, message = self.random.choice((
            ("InternalClusterAction+InitJoin", b""),
            ("InternalClusterAction+Join", [(1, sender), (3, "1.0.0")]),
            ("GossipStatus", [(1, sender), (2, "forged"), (3, version)]),
            ("GossipEnvelope", [(1, sender), (2, receiver), (3, state)])))
        return DAEMON, payload(CLUSTER, f"Akka.Cluster.{name}, Akka.Cluster", message)

    def unique(self, node):
        return [(1, address(node.port, self.protocol)), (2, node.uid)]

    def reference(self, node, actor):
        return [(1, Kept(self.path(node, actor)))]

    def path(self, node, actor):
        return f"{self.protocol}://{SYSTEM}@{HOST}:{node.port}{actor}".encode()
