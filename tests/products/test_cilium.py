"""The variant `cilium` of the lab: conformance holds on the real Cilium, which stays inside the lab's machines.

The reports are in reports/out/proof/cilium.
"""

import ctypes
import json
import os
import struct
import subprocess
import sys
from fnmatch import fnmatchcase
from pathlib import Path

import pytest

from clusterspec.faults.fault import discover
from clusterspec.faults.words import filled
from clusterspec.probes.leftovers import leftovers
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.provisioning.lab import machine
from clusterspec.provisioning.lab.lab import HOME
from clusterspec.provisioning.lab.variants.cilium import release
from tests import shared_lab as labs
from tests.unit.faults.test_catalogue import LAB, TARGET

NAME = f"cilium-{labs.CHECKOUT}"
FAULTS = [fault for fault in discover().values() if fault.variant == "cilium"]
ON_CILIUM = {
    *(name for fault in FAULTS for name in fault.must_fail),
    *("pod-to-service[cluster IP]", "pod-to-service[DNS name]", "services-pool-auto-assigned"),
    *("nodes-have-pod-network", "cni-not-owned-by-gitops"),
}
"""Scenarios that must pass: `unsupported` would hide what the variant is there to show."""
SYS_BPF, PROG_GET_NEXT_ID, PROG_QUERY, INET4_CONNECT = 321, 11, 16, 10


def run(*words):
    environment = {**os.environ, "CLUSTERSPEC_LAB_NAME": NAME}
    argv = [sys.executable, "-m", *words]
    return subprocess.run(argv, cwd=labs.ROOT, env=environment, capture_output=True, text=True, check=False)


def lab(command):
    done = run("clusterspec", "lab", command, "--variant=cilium")
    assert done.returncode == 0, (done.stderr + done.stdout)[-6000:]
    return done.stdout.strip()


def scenarios(name, *options):
    results = labs.REPORTS / "cilium" / name / "results.json"
    results.unlink(missing_ok=True)
    done = run(
        "pytest", "-n4", "--keep", f"--inventory={lab('inventory')}", f"--run-dir={results.parent}", *options
    )
    assert results.exists(), (done.stderr + done.stdout)[-6000:]
    return {each["id"]: each for each in json.loads(results.read_text())["scenarios"]}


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
    return next(top for top in machine.hierarchies() if (top / "cgroup.controllers").exists())


def of_this_machine():
    return {
        "settings": [Path("/proc/sys/kernel", name).read_text() for name in release.SETTINGS],
        "programs for every socket": on_connect(unified()),
        "pinned": sorted(Path("/sys/fs/bpf").glob("*")),
        "modules": Path("/lib/modules").exists(),
    }


@pytest.fixture(scope="module")
def before():
    lab("down")
    return of_this_machine(), programs()


@pytest.fixture(scope="module", autouse=True)
def _built(before):
    assert before
    try:
        lab("up")
        yield
    finally:
        lab("down")


def test_each_agent_is_kept_to_its_machine(before):
    assert of_this_machine() == before[0]
    own = unified() / "clusterspec" / NAME
    assert (on_connect(own.parent), on_connect(own)) == (0, 0)
    assert {node.name: on_connect(own / node.name) for node in LAB.nodes} == {
        node.name: 1 for node in LAB.nodes
    }


def test_conformance_has_no_red_and_no_unknown():
    found = {name: each["verdict"] for name, each in scenarios("healthy", "-m", "conformance").items()}
    assert {name: one for name, one in found.items() if one not in {"pass", "planned", "unsupported"}} == {}
    assert {name: found.get(name) for name in ON_CILIUM} == dict.fromkeys(ON_CILIUM, "pass")


@pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.slug)
def test_a_fault_is_named_with_its_object(fault):
    found = scenarios(
        fault.slug, f"--fault={fault.slug}", *(f"--scenario={name}" for name in fault.must_fail)
    )
    unnamed = [
        f"{name}: {found[name]['verdict']}, {found[name]['diagnosis']}"
        for name in fault.must_fail
        if not any(
            cause["reason"] == fault.cause and fnmatchcase(cause["object"], filled(TARGET, fault.object))
            for cause in found[name]["diagnosis"]
        )
    ]
    assert unnamed == []


def test_nothing_stays(before):
    ours = programs() - before[1]
    assert ours
    lab("down")
    assert leftovers(NAME, HOME / NAME).nothing
    assert of_this_machine() == before[0]
    eventually(
        lambda: ours & programs(),
        lambda left: not left,
        expected="the kernel has freed the programs",
        timeouts=Timeouts(within=120.0),
    )
