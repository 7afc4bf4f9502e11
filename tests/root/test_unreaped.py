"""The host's init may take seconds to reap what a machine leaves to it."""

import os
import secrets
import subprocess

from clusterspec.lab import machine
from clusterspec.probes.leftovers import find_leftovers


def test_a_zombie_process_is_not_a_leftover(tmp_path):
    lab = f"test-{secrets.token_hex(4)}"
    group = machine.socket_cgroup(lab, "host")
    group.mkdir(parents=True)
    with subprocess.Popen(["sleep", "60"]) as child:
        try:
            (group / "cgroup.procs").write_text(str(child.pid))
            assert [one.pid for one in find_leftovers(lab, tmp_path / lab).processes] == [child.pid]
        finally:
            child.kill()
            os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
            machine.remove_cgroups(lab)
        assert find_leftovers(lab, tmp_path / lab).processes == ()
