import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.unit.target.kubeconfigs.clusters import Cluster, running


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """No test finds the kubeconfig of the person who runs it."""
    monkeypatch.setenv("HOME", str(tmp_path))
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "state"))
    monkeypatch.delenv("KUBECONFIG", raising=False)
    return tmp_path


@pytest.fixture(params=["Linux", "macOS"])
def system(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> str:
    """Once as it is, and once without the calls that only Linux has."""
    if request.param == "macOS":
        monkeypatch.setattr("clusterspec.probes.memory._memfd_create", None)
        monkeypatch.delattr(os, "pidfd_open", raising=False)
    return request.param


@pytest.fixture
def staging(tmp_path: Path) -> Iterator[Cluster]:
    with running(tmp_path, "staging") as made:
        yield made


@pytest.fixture
def production(tmp_path: Path) -> Iterator[Cluster]:
    with running(tmp_path, "production") as made:
        yield made
