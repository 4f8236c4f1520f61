"""Reserves consecutive loopback ports, prints the first, and keeps them until it is stopped or its parent ends.

A reservation is a socket with SO_REUSEADDR that is bound but does not listen. Linux never chooses such a port for
another socket, but lets a server that names it listen there. A node can therefore restart on its old address.
"""

import ctypes
import signal
import socket
import sys

MAX_ATTEMPTS = 100
PR_SET_PDEATHSIG = 1


def reserve(port):
    reservation = socket.socket()
    # SO_REUSEADDR is set after the bind, which would otherwise succeed on the reservation of another run.
    reservation.bind(("127.0.0.1", port))
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return reservation


def reserve_range(count):
    for _ in range(MAX_ATTEMPTS):
        first = reserve(0)
        try:
            return [first, *(reserve(first.getsockname()[1] + i) for i in range(1, count))]
        except (OSError, OverflowError):
            continue
    sys.exit(f"found no {count} consecutive free ports in {MAX_ATTEMPTS} attempts")


if __name__ == "__main__":
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM)
    reservations = reserve_range(int(sys.argv[1]))
    print(reservations[0].getsockname()[1], flush=True)
    signal.pause()
