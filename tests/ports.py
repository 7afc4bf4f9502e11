"""Ports of loopback for programs that cannot pick their own, and for addresses at which nothing listens.

A port that the kernel has picked, and got back, may go to another test before the program has started.
"""

import atexit
import random
import socket

BELOW_THE_KERNELS = range(20_000, 30_000)
"""Linux picks ports from 32768 on."""


def free_port():
    """Return a port that nothing uses, and that no other test gets while this process lives."""
    for port in random.SystemRandom().sample(BELOW_THE_KERNELS, 100):
        reservation = socket.socket(socket.AF_UNIX)
        try:
            # An abstract name belongs to the network namespace, as the port does, and ends with the process.
            reservation.bind(f"\0clusterspec-test-port-{port}")
            for kind in (socket.SOCK_STREAM, socket.SOCK_DGRAM):
                with socket.socket(type=kind) as trial:
                    trial.bind(("127.0.0.1", port))
        except OSError:
            reservation.close()
        else:
            atexit.register(reservation.close)
            return port
    raise AssertionError(f"no port of {BELOW_THE_KERNELS} is free")
