"""Tests that start programs; the related unit tests are in tests/unit/cli/discovery/test_command.py."""

from pathlib import Path

from clusterspec.cli import main
from clusterspec.target.inventory import load
from tests.unit.cli.discovery import paper
from tests.unit.cli.discovery.measure import LAB


def test_a_draft_without_an_api_vip_loads(tmp_path: Path) -> None:
    built = paper.built(load(LAB), tmp_path)
    # Without a zone and Ingresses, nothing but the API is asked.
    objects = paper.Objects(
        {key: item for key, item in built.items() if item["kind"] in {"Node", "IPAddressPool"}}
    )
    with paper.served(objects, tmp_path):
        options = ["init", str(tmp_path / "suite"), f"--kubeconfig={tmp_path / 'kubeconfig'}"]
        assert main(options) == 0
    assert load(tmp_path / "suite/inventory.toml").vips.api is None
    assert "# [vips]: not found. Where to look:" in (tmp_path / "suite/inventory.toml").read_text()
