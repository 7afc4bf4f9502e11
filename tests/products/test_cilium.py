"""The variant `cilium` of the lab: conformance holds on the real Cilium, which stays inside the lab's machines.

The reports are in reports/out/proof/cilium.
"""

import ctypes
import os
import struct
from pathlib import Path

import pytest

from clusterspec.lab import machine
from clusterspec.lab.variants.cilium import release
from clusterspec.probes.leftovers import find_leftovers
from clusterspec.probes.waiting import Timeouts, eventually
from tests.products.variant import VariantLab, red, unnamed
from tests.unit.lab.faults.test_catalogue import TARGET

LAB = VariantLab("cilium")
from_nothing = pytest.mark.skipif(LAB.kept, reason="it compares the kernel with that before the build")
ON_CILIUM = {
    *(name for fault in LAB.faults for name in fault.must_fail),
    *("pod-to-service[cluster IP]", "pod-to-service[DNS name]", "services-pool-auto-assigned"),
    *("nodes-have-pod-network", "cni-not-owned-by-gitops"),
}
"""Scenarios that must pass: `unsupported` would hide what the variant is there to show."""
SYS_BPF, PROG_GET_NEXT_ID, PROG_QUERY, INET4_CONNECT = 321, 11, 16, 10


def bpf(command, *words):
    """Call bpf(2) with these numbers as its attributes; return them as the kernel left them, None after an error."""
    attributes = ctypes.create_string_buffer(struct.pack(f"{len(words)}I", *words), 64)
    failed = ctypes.CDLL(None).syscall(SYS_BPF, command, attributes, len(attributes))
    return None if failed else struct.unpack("16I", attributes)


def programs():
    """The ids of all BPF programs in the kernel."""
    found = [0]
    while answer := bpf(PROG_GET_NEXT_ID, found[-1]):
        found.append(answer[1])
    return set(found[1:])


def on_connect(group):
    """The number of programs that a cgroup itself has for connect(2)."""
    descriptor = os.open(group, os.O_RDONLY)
    try:
        answer = bpf(PROG_QUERY, descriptor, INET4_CONNECT)
    finally:
        os.close(descriptor)
    assert answer
    return answer[6]


def unified():
    return next(top for top in machine.list_cgroup_hierarchies() if (top / "cgroup.controllers").exists())


def of_this_machine():
    return {
        "settings": [Path("/proc/sys/kernel", name).read_text() for name in release.SETTINGS],
        "programs for every socket": on_connect(unified()),
        "pinned": sorted(Path("/sys/fs/bpf").glob("*")),
        "modules": Path("/lib/modules").exists(),
    }


@pytest.fixture(scope="module", autouse=True)
def before():
    if not LAB.kept:
        LAB.command("down")
    found = of_this_machine(), programs()
    with LAB.built():
        yield found


def test_each_agent_attaches_programs_only_to_the_cgroup_of_its_node(before):
    assert of_this_machine() == before[0]
    own, nodes = unified() / "clusterspec" / LAB.name, [node.name for node in TARGET.inventory.nodes]
    assert (on_connect(own.parent), on_connect(own)) == (0, 0)
    assert {node: on_connect(own / node) for node in nodes} == dict.fromkeys(nodes, 1)


def test_no_conformance_scenario_fails_or_is_unknown():
    outcome = LAB.specification("healthy", "-m", "conformance", "-n4")
    assert red(outcome) == {}
    assert {name: outcome.verdicts.get(name) for name in ON_CILIUM} == dict.fromkeys(ON_CILIUM, "pass")


@pytest.mark.parametrize("fault", LAB.faults, ids=lambda fault: fault.slug)
def test_each_fault_is_reported_with_its_object(fault):
    outcome = LAB.specification(fault.slug, f"-n{len(fault.must_fail)}", only=fault.must_fail, faults=[fault])
    assert unnamed(outcome, fault) == []


@from_nothing
def test_lab_down_leaves_no_files_or_bpf_programs(before):
    ours = programs() - before[1]
    assert ours
    LAB.command("down")
    assert find_leftovers(LAB.name, LAB.home).nothing
    assert of_this_machine() == before[0]
    eventually(
        lambda: ours & programs(),
        lambda left: not left,
        expected="the kernel has freed the programs",
        timeouts=Timeouts(within=120.0),
    )
