"""A RESP2 client."""

import socket
from collections.abc import Sequence
from typing import Any, Self

GATEWAY_PORT = 6100
# Longer than any fault, so that a connection ends only if its node ends it.
REPLY_SECONDS = 60

# A line, or a list of words.
Command = str | Sequence[str | bytes | int]


def encode(command: Command) -> bytes:
    words = command.split() if isinstance(command, str) else command
    data = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(data) + b"".join([b"$%d\r\n%b\r\n" % (len(word), word) for word in data])


def fields(reply: list[Any]) -> dict[str, Any]:
    return dict(zip(reply[::2], reply[1::2], strict=True))


def parse_info(reply: str) -> dict[str, str]:
    return dict(line.partition(":")[::2] for line in reply.splitlines())


class ErrorReply(Exception):
    pass


class Connection:
    def __init__(self, address: str, port: int = GATEWAY_PORT, seconds: float = REPLY_SECONDS) -> None:
        self.socket = socket.create_connection((address, port), timeout=seconds)
        self.replies = self.socket.makefile("rb")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.replies.close()
        self.socket.close()

    def ask(self, *commands: Command) -> Any:
        """Sends commands together, and returns the last reply."""
        self.socket.sendall(b"".join(map(encode, commands)))
        return [self.read() for _ in commands][-1]

    def read(self) -> Any:
        line = self.replies.readline().decode()
        if not line.endswith("\r\n"):
            raise ConnectionError("the connection was closed")
        kind, text = line[0], line[1:-2]
        if kind == "-":
            raise ErrorReply(text)
        if kind == "+":
            return text
        if kind == ":":
            return int(text)
        if text == "-1":
            return None
        if kind == "*":
            return [self.read() for _ in range(int(text))]
        data = self.replies.read(int(text) + 2)
        if len(data) < int(text) + 2:
            raise ConnectionError("the connection was closed")
        return data[:-2].decode()
