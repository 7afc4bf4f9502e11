"""``python -m tests.apiserver.on_loopback API PROXY ARGUMENT...``: the command, which reaches only these two ports.

Every name has the address 127.0.0.1, and port 443 leads to the proxy.
"""

import errno
import socket
import sys

from clusterspec.cli import main
from clusterspec.probes.waiting import Timeouts
from clusterspec.verify.settling import watch, websites

if __name__ == "__main__":
    api, proxy = map(int, sys.argv[1:3])
    ports, resolve, connect = {api: api, proxy: proxy, 443: proxy}, socket.getaddrinfo, socket.socket.connect

    def connect_to_own(unconnected, address):
        if unconnected.family == socket.AF_UNIX:
            return connect(unconnected, address)
        if address[1] not in ports or unconnected.family != socket.AF_INET:
            raise ConnectionRefusedError(errno.ECONNREFUSED, "refused")
        return connect(unconnected, ("127.0.0.1", ports[address[1]]))

    socket.getaddrinfo = lambda _name, *words, **how: resolve("127.0.0.1", *words, **how)
    socket.socket.connect = connect_to_own
    watch.HOLD_SECONDS, websites._ROLLOUT_TIMEOUTS = 0, Timeouts(within=0.1, every=0.1)
    sys.exit(main(sys.argv[3:]))
