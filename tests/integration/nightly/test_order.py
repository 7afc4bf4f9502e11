"""A night refuses a cluster that it was not meant for, and says what it lacks."""

import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import tomli_w

from clusterspec.nightly import configuration as orders
from clusterspec.nightly.configuration import NightlyConfig, Refused
from clusterspec.nightly.preflight.specification import Specification
from clusterspec.target.existing import ExistingProvider
from clusterspec.target.inventory import load
from tests.integration.nightly.preflight.test_preflight import SCENARIOS
from tests.unit.cli.discovery import paper
from tests.unit.cli.discovery.measure import LAB

OTHER = "99999999-2222-4333-8444-555555555555"


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Any]]:
    """The inventory of the lab on paper as an existing cluster."""
    folder = tmp_path_factory.mktemp("cluster")
    objects = paper.built(load(LAB), folder)
    document: dict[str, Any] = tomllib.loads(LAB.read_text())
    document["cluster"] |= {"provider": "existing", "kubeconfig": "kubeconfig", "identity": paper.IDENTITY}
    document["credentials"] = {"kubeconfig": {"file": str(folder / "kubeconfig")}}
    document["vantages"] = {"workstation": {"kind": "local"}}
    document["capabilities"] = {}
    with paper.served(objects, folder):
        yield document


def order(folder: Path, document: dict[str, Any], profile: str = "conformance", **more: Any) -> NightlyConfig:
    file = folder / "mine.toml"
    file.write_text(tomli_w.dumps(document))
    inventory = load(file)
    return NightlyConfig(inventory, file, profile, folder, folder, ExistingProvider(inventory), **more)


def test_cluster_with_a_different_identity_is_refused(cluster: dict[str, Any], tmp_path: Path) -> None:
    other = {**cluster, "cluster": cluster["cluster"] | {"identity": OTHER}}
    with pytest.raises(Refused, match=f"leads to the cluster {paper.IDENTITY}"):
        order(tmp_path, other).preflight()


@pytest.mark.parametrize(("profile", "nightly"), [("all", {}), ("conformance", {"plant_faults": True})])
def test_disruptive_nightly_run_requires_confirm_target(
    cluster: dict[str, Any], tmp_path: Path, profile: str, nightly: dict[str, Any]
) -> None:
    with pytest.raises(Refused, match="--confirm-target="):
        order(tmp_path, {**cluster, "nightly": nightly}, profile).preflight()


def test_preflight_names_a_missing_credential(
    cluster: dict[str, Any], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Collected:
        def __init__(self, inventory: Any, _file: Path) -> None:
            self.inventory = inventory

        def result(self) -> Specification:
            return Specification(self.inventory, SCENARIOS)

    monkeypatch.setattr(orders, "ScenarioCollector", Collected)
    monkeypatch.setenv("EMPTY", "")
    credentials = cluster["credentials"] | {"vault-root": {"environment": "EMPTY"}}
    made = order(
        tmp_path, {**cluster, "credentials": credentials}, "all", confirmed=cluster["cluster"]["name"]
    )
    assert (
        "the credential vault-root is missing: the credential 'vault-root' is in $EMPTY, which is not set."
        in (made.preflight())
    )


def test_unreachable_cluster_is_reported_by_preflight_and_not_refused(
    cluster: dict[str, Any], tmp_path: Path
) -> None:
    nowhere = tmp_path / "kubeconfig"
    text = Path(cluster["credentials"]["kubeconfig"]["file"]).read_text()
    nowhere.write_text(text.replace("127.0.0.1", "127.9.9.9"))
    silent = {**cluster, "credentials": {"kubeconfig": {"file": str(nowhere)}}}
    (reason,) = order(tmp_path, silent).preflight()
    assert reason
