"""The root certificates of programs in the cluster: with staging its root too, in production no ACME root."""

from __future__ import annotations

import base64
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any, cast

import pytest

from clusterspec.lab.units.layer_02_services.trust import internal_roots
from clusterspec.target.inventory import load

if TYPE_CHECKING:
    from clusterspec.lab.lab import Lab

LAB = load(Path(__file__).parents[3] / "inventories" / "lab.toml")
SECRET = {"data": {"tls.crt": base64.b64encode(b"internal\n").decode()}}


@pytest.mark.parametrize(
    ("environment", "trusted"), [("production", "internal\n"), ("staging", "internal\nstaging\n")]
)
def test_trust_bundle_includes_staging_roots_only_in_the_staging_environment(
    environment: str, trusted: str, tmp_path: Path
) -> None:
    assert LAB.acme is not None
    (tmp_path / "acme").mkdir()
    for name in ("production", "staging"):
        (tmp_path / "acme" / f"{name}-roots.pem").write_text(f"{name}\n")

    def get(_what: str, _path: str) -> dict[str, Any]:
        return SECRET

    lab = SimpleNamespace(
        inventory=LAB,
        acme=replace(LAB.acme, environment=environment),
        state=tmp_path,
        api=lambda: SimpleNamespace(get=get),
    )
    assert internal_roots(cast("Lab", lab)) == trusted
