"""Node steps read the namespaces of the node's PID 1, whichever of them the probe pod shares."""

import subprocess
import sys

SCRIPT = """\
from pathlib import Path
from clusterspec.probes.nodes.hosts import node_host
from clusterspec.probes.nodes.system import ShellSystem
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import ExecVantage

for key in ("kernel.shmmax", "kernel/domainname", "net.core.somaxconn"):
    Path("/proc/sys", key.replace(".", "/")).write_text("1234")
    for options in ((), ("--pid", "--fork", "--mount-proc")):
        pod = ExecVantage("the pod", ("unshare", "--mount", "--ipc", "--uts", "--net", *options, "--"))
        try:
            print(ShellSystem("worker0", node_host(pod)).read_sysctl(key))
        except CannotObserve as error:
            print(error.because.rpartition("; ")[2])
"""


def test_sysctls_are_read_from_the_node_and_a_pod_without_host_pid_is_unknown():
    node = ("unshare", "--pid", "--fork", "--mount-proc", "--ipc", "--uts", "--net")
    process = subprocess.run(
        [*node, sys.executable, "-c", SCRIPT], capture_output=True, text=True, check=True
    )
    assert process.stdout.splitlines() == ["1234", "set hostPID in the probe DaemonSet"] * 3
