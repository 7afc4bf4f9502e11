"""``init`` and then ``run`` on a cluster of one shape, as a new user would, in a network of its own.

    python -m tests.apiserver.shapes SHAPE FOLDER [ARGUMENTS OF RUN]

The shapes name hosts and addresses, which the commands ask, so its network has no way out. It writes the
answers of the commands to FOLDER, as init.json and run.json.
"""

import contextlib
import fcntl
import importlib
import os
import socket
import struct
import sys
from pathlib import Path

from tests import warm
from tests.apiserver.server import started
from tests.apiserver.shapes import k3s
from tests.apiserver.shapes.cluster import Cluster

_SET_FLAGS, _SET_ADDRESS, _SET_MASK, _UP = 0x8914, 0x8916, 0x891C, 1
"""Of linux/sockios.h and linux/if.h; `ip` need not be installed."""
_TIMEOUTS = (
    '\n[timeouts]\nstays_ready = { within = "5s", hold = "1s" }\nworkload = { within = "5s", hold = "0s" }\n'
)
"""Nothing changes on these clusters, so to watch them for longer shows no more."""


def _leave_the_network():
    """Do as ``unshare --map-root-user --net``, which would have to start another interpreter."""
    maps = {"setgroups": "deny", "uid_map": f"0 {os.geteuid()} 1", "gid_map": f"0 {os.getegid()} 1"}
    try:
        os.unshare(os.CLONE_NEWUSER | os.CLONE_NEWNET)
    except OSError as error:
        sys.exit(f"error: no user namespace can be made: {error.strerror}")
    for name, text in maps.items():
        Path("/proc/self", name).write_text(text)


def _start_network():
    """Bring up loopback, with the address of the one node that the workstation reaches."""
    assert [name for _, name in socket.if_nameindex()] == ["lo"]
    with socket.socket() as control:
        fcntl.ioctl(control, _SET_FLAGS, struct.pack("16sH22x", b"lo", _UP))
        for request, address in ((_SET_ADDRESS, k3s.ADDRESS), (_SET_MASK, "255.255.255.255")):
            fcntl.ioctl(
                control,
                request,
                struct.pack("16sH2x4s16x", b"lo:1", socket.AF_INET, socket.inet_aton(address)),
            )


def main(shape, folder, *arguments):
    _leave_the_network()
    _start_network()
    suite, place = Path(folder, "suite"), Path(folder, "server")
    for each in (suite, place):
        each.mkdir(parents=True)
    # One shape is without the authorizer for nodes, as a cluster whose kubelets have other identities.
    flags = (
        ()
        if shape == "median"
        else ("--authorization-mode=Node", "--enable-admission-plugins=NodeRestriction")
    )
    with (
        started(place, flags=flags, host=k3s.ADDRESS, port=6443) as server,
        contextlib.closing(Cluster(server)) as cluster,
    ):
        version = server.request("GET", "/version")["gitVersion"]
        importlib.import_module(f"{__package__}.{shape}").install(cluster, version)
        environment = os.environ | {"KUBECONFIG": str(server.kubeconfig)}

        def command(name, *words):
            done = warm.run(["clusterspec", "--output=json", name, *words], cwd=suite, env=environment)
            Path(folder, f"{name}.json").write_text(done.stdout, encoding="utf-8")
            sys.stderr.write(done.stderr)

        command("init")
        with (suite / "inventory.toml").open("a", encoding="utf-8") as inventory:
            inventory.write(_TIMEOUTS)
        command("run", *arguments)


if __name__ == "__main__":
    main(*sys.argv[1:])
