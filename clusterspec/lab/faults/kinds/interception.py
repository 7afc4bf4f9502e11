"""A fault kind that truncates zone transfers with a proxy on the lab's gateway, in front of the primary DNS server."""

import contextlib
import os
import signal
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

from clusterspec.lab import machine, network
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.doubles import intercepting_proxy
from clusterspec.lab.faults.kinds.base import FaultKind
from clusterspec.lab.topology import GATEWAY_TAILNET_IP
from clusterspec.target.target import Target

_HOST = "gateway"


@dataclass(frozen=True, slots=True)
class ProxyStarted(FaultKind):
    """Start a gateway proxy for the DNS VIP that forwards only the first message of each response.

    The proxy listens on `port` at the gateway's tailnet address, and closes a truncated connection after `linger`
    seconds.
    """

    port: int
    linger: float

    def _save(self, target: Target, _place: str) -> str:
        """Return the DNS VIP, the proxy's upstream server. The base class passes it to `_inject` as `saved`."""
        return str(target.inventory.vips.dns)

    def _inject(self, target: Target, _place: str, saved: str) -> None:
        lab = target_access.require_lab(target)
        if list_proxy_pids(lab.name):
            return
        netns = network.NETNS / network.netns_name(lab.name, _HOST)
        arguments = (GATEWAY_TAILNET_IP, str(self.port), saved, str(self.linger))
        # Detach the proxy so that it keeps running if this process is killed.
        subprocess.run(
            [
                "setsid",
                "--fork",
                "nsenter",
                f"--net={netns}",
                sys.executable,
                intercepting_proxy.__file__,
                *arguments,
            ],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            check=True,
            # Lab cleanup finds the process by this environment variable.
            env={**os.environ, machine.LAB_ENV_VAR: lab.name},
        )

    def _revert(self, target: Target, _place: str, _saved: str) -> None:
        for pid in list_proxy_pids(target_access.require_lab(target).name):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)

    def _is_reverted(self, target: Target, _place: str, _saved: str) -> bool:
        return not list_proxy_pids(target_access.require_lab(target).name)


def list_proxy_pids(lab: str) -> list[int]:
    """Return the PIDs of the lab's running proxies."""
    program = str(intercepting_proxy.__file__).encode()
    pids: list[int] = []
    for pid in machine.list_lab_pids(lab):
        with contextlib.suppress(OSError):
            if program in Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0"):
                pids.append(pid)
    return pids
