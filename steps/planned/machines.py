"""Steps that check that nodes support gVisor and that the hypervisor has no orphaned volumes.

A volume is orphaned if no PersistentVolume refers to it.
"""

import re
from collections.abc import Callable
from functools import partial
from pathlib import Path

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.planned import NOT_SANDBOXED, VOLUME_ORPHANED
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.journeys.subjects import blaming_last_poll
from clusterspec.journeys.wiring import GetPodVantage, Scratch, Wait
from clusterspec.probes import kubernetes, planned
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.nodes import runtimes
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory, LeftOut
from clusterspec.target.inventory.views import to_plain_inventory

scenarios("planned/machines.feature")

NAME = "sandboxed"
_GVISOR = re.compile(r"gvisor|runsc")
"""Matches the name or handler of a gVisor RuntimeClass."""
Disks = Callable[[], tuple[str, ...]]
"""Returns a line for each volume on the hypervisor."""


@given("a RuntimeClass for gVisor", target_fixture="runtime_class")
def gvisor_class(api: Api, record: Recorder) -> str:
    handlers = record("the handler of each RuntimeClass", runtimes.read_runtime_handlers(api))
    return require_any(
        "RuntimeClass for gVisor",
        [name for name in handlers if _GVISOR.search(f"{name} {handlers[name]}")],
        Ref("RuntimeClass", "", "gvisor"),
    )[0]


@when("a pod with this RuntimeClass runs", target_fixture="sandboxed")
def pod_runs(api: Api, scratch: Scratch, pod_image: str, eventually: Wait, runtime_class: str) -> Pod:
    scratch.apply("sandboxed.yaml", name=NAME, image=pod_image, runtime_class=runtime_class)
    with blaming(NOT_SANDBOXED, Ref("RuntimeClass", "", runtime_class)):
        return eventually(
            lambda: kubernetes.pods(api, scratch.namespace, f"app={NAME}"),
            lambda pods: any(pod.ready for pod in pods),
            expected=f"a pod of the RuntimeClass {runtime_class} is ready",
            timeouts="pod_ready",
        )[0]


@then("the pod reports a different kernel release than its node")
def other_kernel(
    api: Api, in_pod: GetPodVantage, record: Recorder, sandboxed: Pod, runtime_class: str
) -> None:
    pod_kernel = record(
        "the pod's kernel",
        runtimes.read_kernel_release(in_pod(sandboxed.namespace, sandboxed.name)),
        "the pod",
    )
    node_kernel = record(f"the kernel of {sandboxed.node}", runtimes.kernel_of_node(api, sandboxed.node))
    with blaming(NOT_SANDBOXED, Ref("RuntimeClass", "", runtime_class)):
        assert pod_kernel != node_kernel, f"the pod runs on the kernel of its node, {node_kernel}"


@pytest.fixture
def disks(workstation: Vantage, inventory: Inventory) -> Disks:
    """Return a function that lists the hypervisor's volumes by running a command from the inventory.

    The command is `storage.list_volumes`, or else the one in `rebuild.residue` that lists volumes left over after a
    destroy. If neither is set, `LeftOut` marks the scenario as unsupported.
    """
    storage, rebuild = to_plain_inventory(inventory).storage, inventory.rebuild
    if storage and storage.list_volumes:
        return partial(planned.read_command_output, workstation, storage.list_volumes, Path())
    if rebuild and "volumes" in rebuild.residue:
        return partial(planned.read_command_output, workstation, rebuild.residue["volumes"], rebuild.root)
    raise LeftOut("storage.list_volumes")


@given("the hypervisor has volumes")
def volumes_on_hypervisor(disks: Disks, record: Recorder) -> None:
    require_any("volume on the hypervisor", record("the volumes on the hypervisor", disks()))


@then("each of them belongs to a PersistentVolume")
def no_orphan(api: Api, disks: Disks, eventually: Wait) -> None:
    # Poll, because a new disk is created shortly before its PersistentVolume.
    with blaming_last_poll(VOLUME_ORPHANED, lambda orphans: Ref("Volume", "", next(iter(orphans), ""))):
        eventually(
            lambda: _find_orphans(disks(), planned.volume_names(api)),
            lambda orphans: orphans == [],
            expected="every volume on the hypervisor belongs to a PersistentVolume",
            timeouts="service_answers",
        )


def _find_orphans(disks: tuple[str, ...], names: tuple[str, ...]) -> list[str]:
    return [disk for disk in disks if not any(name in disk for name in names)]
