"""The smallest lab, one node without a scheduler, from the lab's own units. Runs in the guest.

Each argument is a stage; what it has observed is printed as a line of JSON.
"""

from __future__ import annotations

import json
import os
import socket
import sys
from collections.abc import Callable
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

from clusterspec.core import paths
from clusterspec.lab import host_settings, topology
from clusterspec.lab.artifacts.build import Artifacts
from clusterspec.lab.lab import Lab
from clusterspec.lab.provider import NAME_VARIABLE, LabPower, LabProvider
from clusterspec.lab.units import discovery
from clusterspec.probes import kubernetes
from clusterspec.probes.leftovers import find_leftovers
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.converge import converge
from clusterspec.target.events import Console
from clusterspec.target.graph import Layer
from clusterspec.target.inventory import StrictInventory, load
from clusterspec.target.provider import ProviderOptions

# The one emulated processor does a billion instructions a second.
SLOW = Timeouts(within=600.0, every=5.0)
PORT = 8080
SERVE = f"cat /sys/fs/cgroup/memory.max >/var/www/limit && exec httpd -f -p {PORT} -h /var/www"


def up(_provider: LabProvider, lab: Lab) -> object:
    units = {unit.name: unit for unit in discovery.discover() if unit.layer == Layer.INFRASTRUCTURE}
    wanted = ["etcd", "nodes"]
    for name in wanted:
        wanted += [need for need in units[name].needs if need in units and need not in wanted]
    host_settings.prepare()
    chosen = [replace(units[name], needs=tuple(set(units[name].needs) & set(wanted))) for name in wanted]
    converge(chosen, lab, listener=Console())
    return {node.name: node.ready for node in kubernetes.nodes(lab.api())}


def _pod(lab: Lab, name: str, megabytes: int, then: str, **container: object) -> str:
    """A pod with a limit of 32 MiB that first fills a buffer of this size."""
    command = ["sh", "-c", f"dd if=/dev/zero of=/dev/null count=1 bs={megabytes}M && {then}"]
    limited = {"image": lab.artifacts.images["busybox"], "resources": {"limits": {"memory": "32Mi"}}}
    spec = {
        "nodeName": lab.nodes[0].name,
        "restartPolicy": "Always" if container else "Never",
        "containers": [{"name": name, "command": command, **limited, **container}],
    }
    return json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})


def _served(lab: Lab) -> str:
    """Ask from the workstation: through the segment's bridge, the node's rules and the bridge of its pods."""
    url = f"http://{lab.nodes[0].address}:{PORT}/limit"
    return lab.vantage("workstation").run(["curl", "-sf", "--max-time", "3", url], timeout=30).stdout.strip()


def _pods(lab: Lab, until: Callable[[dict[str, Any]], bool], expected: str) -> dict[str, Any]:
    def observe() -> dict[str, Any]:
        return {pod.name: pod for pod in kubernetes.pods(lab.api(), "default")}

    found = eventually(observe, until, expected=expected, timeouts=SLOW)
    limit = eventually(lambda: _served(lab), bool, expected="the modest pod answers", timeouts=SLOW)
    return {"limit": limit, "greedy": found["greedy"].reason, "restarts": found["modest"].restarts}


def pods(_provider: LabProvider, lab: Lab) -> object:
    modest = _pod(lab, "modest", 8, SERVE, ports=[{"containerPort": PORT, "hostPort": PORT}])
    lab.apply(f"{modest}\n{_pod(lab, 'greedy', 64, 'true')}")
    return _pods(
        lab,
        lambda pods: pods["modest"].ready and pods["greedy"].phase in {"Failed", "Succeeded"},
        "one pod runs and the other has ended",
    )


def remains(_provider: LabProvider, lab: Lab) -> object:
    return asdict(find_leftovers(lab.name, lab.state))


def cut(provider: LabProvider, lab: Lab) -> object:
    LabPower(lab).off(lab.nodes[0].name)
    return {"limit": _served(lab), "remains": remains(provider, lab)}


def back(_provider: LabProvider, lab: Lab) -> object:
    LabPower(lab).on(lab.nodes[0].name)
    # The API's status is that of before the cut until the kubelet has started the container again.
    found = _pods(
        lab, lambda pods: pods["modest"].ready and pods["modest"].restarts > 0, "the pod runs again"
    )
    return {**found, "ready": [node.ready for node in kubernetes.nodes(lab.api())]}


def down(provider: LabProvider, lab: Lab) -> object:
    provider.destroy()
    return remains(provider, lab)


def main(stages: list[str]) -> None:
    assert socket.gethostname() == "clusterspec-guest", "this runs only in the guest"
    os.environ[NAME_VARIABLE] = "smallest"
    whole = StrictInventory.of(load(paths.LAB_INVENTORY))
    provider = LabProvider(whole, ProviderOptions())
    provider.check()
    inventory = replace(whole, nodes=whole.controlplanes[:1], timeouts=dict.fromkeys(whole.timeouts, SLOW))
    net = topology.from_inventory(inventory)
    net = replace(net, hosts=net.with_role("controlplane", "gateway", "workstation"))
    lab = Lab(provider.name, inventory, net, Artifacts.read(Path("/mnt/artifacts/artifacts.json")))
    known = {stage.__name__: stage for stage in (up, pods, remains, cut, back, down)}
    for name in stages:
        sys.stdout.write(json.dumps({name: known[name](provider, lab)}) + "\n")
        sys.stdout.flush()


if __name__ == "__main__":
    main(sys.argv[1:])
