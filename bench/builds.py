"""Benchmark a full lab build against a single-node build, and the API outage after a power cut."""

import argparse
import hashlib
import json
import os
import time
from collections.abc import Generator, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from bench import outage
from clusterspec.lab import sweep, topology
from clusterspec.lab.artifacts import build as artifacts
from clusterspec.lab.lab import Lab
from clusterspec.lab.provider import NAME_VARIABLE, LabProvider
from clusterspec.lab.units import discovery
from clusterspec.lab.units.layer_01_infrastructure import kubelet, nodes
from clusterspec.target.converge import converge
from clusterspec.target.events import Console, read
from clusterspec.target.gates import Gate
from clusterspec.target.graph import Layer, Unit
from clusterspec.target.inventory import ParsedInventory, StrictInventory, load
from clusterspec.target.provider import ProviderOptions
from clusterspec.target.target import Target

ROOT = Path(__file__).parents[1]
INVENTORY = ROOT / "inventories/lab.toml"
CHECKOUT = hashlib.sha256(str(ROOT).encode()).hexdigest()[:6]
ALONE = f"alone-{CHECKOUT}"
OUTSIDE = ("vps", "internet", "parent")
"""Roles of the machines that no node needs to become Ready."""
NEEDED = ("network_segments", "machines", "pki", "etcd", "apiserver", "containerd")
"""Units that a single node needs to become Ready, beside its kubelet."""
OPTIONAL = ("alone", "conformance", "outage")
"""The values of `--skip`. A run of the specification (`conformance`) is never part of this measurement."""
_OUTAGE = "API outage after a power cut of the VIP's holder, s"


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Build both labs from scratch, one after the other."""
    skipped = getattr(args, "skip", ())
    for _ in range(args.runs):
        single_node_seconds = 0.0 if "alone" in skipped else _time_single_node(load(INVENTORY))
        with build_temporary_lab() as (provider, target):
            phases = read(provider.state / "phases.jsonl")
            build = json.loads((provider.state / "builds.jsonl").read_text().splitlines()[-1])
            ready = next(phase.started + phase.seconds for phase in phases if phase.unit == nodes.UNIT.name)
            hold = provider.inventory.timeouts["node_ready"].hold
            five_node_seconds = ready - min(phase.started for phase in phases) - hold
            figures = {"five nodes Ready from nothing, s": five_node_seconds}
            if single_node_seconds:
                ratio = five_node_seconds / single_node_seconds
                figures["one etcd, API server and kubelet Ready alone, s"] = single_node_seconds
                figures["the first as a multiple of the second (aim: at most 2.5)"] = ratio
            figures["full bootstrap, s"] = build["seconds"]
            for layer in sorted({phase.layer for phase in phases}):
                layer_phases = [phase for phase in phases if phase.layer == layer]
                end = max(phase.started + phase.seconds for phase in layer_phases)
                figures[f"{layer}, s"] = end - min(phase.started for phase in layer_phases)
            figures["peak memory, MiB (aim: under 4096)"] = build["peak_memory_bytes"] / 2**20
            if "outage" not in skipped:
                figures[_OUTAGE] = outage.measure(target)
            yield figures


@contextmanager
def build_temporary_lab() -> Generator[tuple[LabProvider, Target]]:
    """Build the whole lab from scratch, and remove it afterwards."""
    os.environ[NAME_VARIABLE] = f"bench-{CHECKOUT}"
    provider = LabProvider(load(INVENTORY), ProviderOptions(build="bench", listener=Console()))
    provider.destroy()
    try:
        yield provider, provider.build()
    finally:
        provider.destroy()


def _time_single_node(inventory: ParsedInventory) -> float:
    """Build one etcd, API server and kubelet, and remove them. Return the seconds until the node was Ready."""
    first = inventory.controlplanes[0]
    # The single API server also answers at the VIP.
    single_node = StrictInventory.of(
        replace(inventory, nodes=(first,), vips=replace(inventory.vips, api=first.address))
    )
    plan = topology.from_inventory(single_node)
    single_node_plan = replace(plan, hosts=tuple(host for host in plan.hosts if host.role not in OUTSIDE))
    sweep.remove_lab(ALONE)
    try:
        lab = Lab(ALONE, single_node, single_node_plan, artifacts.ensure())
        lab.state.mkdir(parents=True, mode=0o700)
        start_time = time.perf_counter()
        converge(_list_minimal_units(), lab, build="alone", listener=Console())
        return time.perf_counter() - start_time
    finally:
        sweep.remove_lab(ALONE)


def _list_minimal_units() -> Iterable[Unit[Lab]]:
    for unit in discovery.discover():
        if unit.name in NEEDED:
            yield replace(unit, needs=tuple(need for need in unit.needs if need in NEEDED))
    ready = Gate(
        observe=_read_ready_status,
        until=lambda status: status == "True",
        expected="the node is Ready",
        timeouts="kubelet",
    )
    needs = ("containerd", "pki", "apiserver")
    yield Unit(name="kubelet", layer=Layer.INFRASTRUCTURE, needs=needs, start=_start_kubelet, gate=ready)


def _start_kubelet(lab: Lab) -> None:
    """Start the kubelet with the CNI configuration that a CNI plugin would normally install."""
    pods = next(lab.inventory.cluster.pod_network.subnets(new_prefix=24))
    conflist = lab.render("cni.conflist", pods=str(pods))
    lab.write(lab.nodes[0].name, "/etc/cni/net.d/10-pods.conflist", conflist)
    kubelet.start(lab)


def _read_ready_status(lab: Lab) -> str:
    """Read the node's Ready condition as super-admin; admin has no RBAC until kubeadm's last phase."""
    path = '--output=jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}'
    kubectl = [str(lab.artifacts.bin / "kubectl"), f"--kubeconfig={lab.pki / 'super-admin.conf'}"]
    process = lab.vantage("workstation").run([*kubectl, "get", "nodes", path], timeout=10)
    return process.stdout if process.returncode == 0 else process.stderr
