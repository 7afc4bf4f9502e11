"""`provisioning/` with OpenTofu and the lab's provider. Layer 00 is the real one; no machine is started."""

import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from clusterspec.bootstrap.rebuild import states
from clusterspec.lab import machine, topology
from clusterspec.lab.artifacts import build
from clusterspec.lab.lab import REPOSITORY, Lab
from clusterspec.lab.layers import workspace
from clusterspec.lab.layers.api import LabOperations
from clusterspec.lab.layers.resources import RESOURCE_TYPES
from clusterspec.lab.units import discovery
from clusterspec.target import events
from clusterspec.target.converge import ProvisioningFailed
from clusterspec.target.graph import Layer
from clusterspec.target.inventory import load
from clusterspec.target.inventory.problem import UserError
from tests.shared_lab import INVENTORY

FIRST, SECOND = Layer.PERSISTENT_AUTH, Layer.INFRASTRUCTURE
CAUSE = "what only the unit may say"


def _fail(_lab: Lab) -> None:
    raise OSError(CAUSE)


@pytest.fixture
def operations(monkeypatch: pytest.MonkeyPatch) -> Iterator[LabOperations]:
    """A lab in a temporary folder, in which every unit above layer 00 fails."""
    # Not tmp_path, which is too long for a socket.
    with TemporaryDirectory(prefix="layers-") as folder:
        home, inventory = Path(folder), load(INVENTORY)
        monkeypatch.setattr("clusterspec.lab.lab.LABS_DIR", home)
        provider = "terraform-provider-lab"
        for artifact, program in {
            "opentofu": "tofu",
            "sealed-secrets": "kubeseal",
            provider: provider,
        }.items():
            (home / program).symlink_to(build.build_artifact(artifact) / program)
        artifacts = build.Artifacts(home, home, {}, {}, home)
        lab = Lab(home.name, inventory, topology.from_inventory(inventory), artifacts)
        lab.state.mkdir()
        lab.persistent.mkdir(parents=True)
        units = {
            unit.name: unit if unit.layer is FIRST else replace(unit, start=_fail)
            for unit in discovery.discover()
        }
        log = events.PhaseLog(lab.state / "phases")
        yield LabOperations(lab, units, "test", log, lambda: pytest.fail("the lab counts as complete"))


def bootstrap(operations: LabOperations, *options: str) -> ProvisioningFailed:
    with pytest.raises(ProvisioningFailed) as raised:
        workspace.run(operations, ("./bootstrap.sh", *options))
    return raised.value


def tofu(operations: LabOperations, layer: Layer, *arguments: str) -> int:
    return workspace.run(operations, ("tofu", f"-chdir=terraform/{layer}", *arguments))


def ran(operations: LabOperations) -> list[str]:
    return sorted(event.unit for event in events.read(operations.lab.state / "phases"))


def kept(operations: LabOperations) -> dict[str, bytes]:
    return {file.name: file.read_bytes() for file in operations.lab.persistent.iterdir() if file.is_file()}


@pytest.mark.parametrize(
    "options", ["--force", "02-services", "--start-from", "--start-from=02", "--start-from .."]
)
def test_bootstrap_script_refuses_unknown_options(options: str) -> None:
    argv = [str(REPOSITORY / "bootstrap.sh"), *options.split()]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    assert (done.returncode, "usage:" in done.stderr) == (2, True)


def test_every_resource_type_is_declared_in_the_terraform_layer_of_its_unit() -> None:
    layers = {unit.name: unit.layer for unit in discovery.discover()}
    for name, kind in RESOURCE_TYPES.items():
        assert f'resource "lab_{name}"' in (REPOSITORY / f"terraform/{layers[kind.unit]}/main.tf").read_text()


def test_a_failed_unit_is_named_and_stops_the_script(
    operations: LabOperations, capfd: pytest.CaptureFixture[str]
) -> None:
    failed = bootstrap(operations)
    assert (failed.unit, failed.cause) == ("network_segments", f"OSError: {CAUSE}")
    assert sorted([*ran(operations), *failed.never_started]) == sorted(operations.units)
    printed = capfd.readouterr().err
    assert failed.unit in printed
    assert CAUSE not in printed


def test_start_from_option_skips_the_earlier_layers(operations: LabOperations) -> None:
    assert bootstrap(operations, "--start-from", "02-services").layer is Layer.SERVICES
    assert kept(operations) == {}


def test_hurry_defers_the_last_layer_until_catch_up(operations: LabOperations) -> None:
    operations.hurry()
    operations.converge(str(max(Layer)))
    assert ran(operations) == []
    with pytest.raises(ProvisioningFailed) as raised:
        operations.catch_up()
    assert raised.value.layer is max(Layer)


def test_persistent_layer_is_adopted_and_then_never_changes(operations: LabOperations) -> None:
    operations.converge(str(FIRST))
    keys = kept(operations)
    bootstrap(operations)
    adopted = kept(operations)
    assert keys.items() < adopted.items()
    assert len(states.read(operations.lab.persistent / "terraform.tfstate").things) == 11
    bootstrap(operations)
    assert ran(operations).count("sealing_key_pair") == 3
    assert tofu(operations, FIRST, "plan", "-destroy") == 1
    assert kept(operations) == adopted


def test_plan_detects_drift_and_a_saved_destroy_plan_deletes_the_volume(operations: LabOperations) -> None:
    disk, only = operations.lab.root("worker0"), "-target=lab_volume.root"
    assert tofu(operations, SECOND, "init") == 0
    assert tofu(operations, SECOND, "apply", "-auto-approve", only) == 0
    assert tofu(operations, SECOND, "plan", "-detailed-exitcode", only) == 0
    operations.lab.root("worker1").rmdir()
    assert tofu(operations, SECOND, "plan", "-detailed-exitcode", only) == 2
    assert tofu(operations, SECOND, "plan", "-destroy", "-refresh=false", "-out=saved") == 0
    with pytest.raises(UserError, match="but the plan expects another"):
        operations.delete("volume", "worker0", "another")
    assert disk.exists()
    assert tofu(operations, SECOND, "apply", "saved") == 0
    assert not disk.exists()


def test_an_interrupt_stops_the_script_and_its_children(
    operations: LabOperations, monkeypatch: pytest.MonkeyPatch
) -> None:
    running: list[int] = []

    def interrupt(*_: object, **__: object) -> None:
        running.extend(machine.list_lab_pids(operations.lab.name))
        raise KeyboardInterrupt

    monkeypatch.setattr("clusterspec.lab.layers.api.converge", interrupt)
    with pytest.raises(KeyboardInterrupt):
        workspace.run(operations, ("./bootstrap.sh",))
    assert running
    assert machine.list_lab_pids(operations.lab.name) == ()
