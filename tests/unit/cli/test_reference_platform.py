"""`clusterspec init --reference-platform`."""

import textwrap
from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.core import suites
from clusterspec.target.inventory import load

CERTIFICATE = "-----BEGIN CERTIFICATE-----\nbWFkZSB1cA==\n-----END CERTIFICATE-----\n"
ROOTS = "k8s/cert-manager-config/overlays/staging/letsencrypt-staging-ca.yaml"


def write_checkout(root, certificate=CERTIFICATE):
    """Write the folders and the one file of the reference platform's repository that `init` reads."""
    for layer in ("00-persistent-auth", "01-infrastructure", "02-services"):
        (root / "terraform" / layer).mkdir(parents=True, exist_ok=True)
    (root / ROOTS).parent.mkdir(parents=True)
    (root / ROOTS).write_text(
        "apiVersion: v1\nkind: Secret\nmetadata: {name: roots}\nstringData:\n  ca.crt: |\n"
        + textwrap.indent(certificate, "    ")
    )
    return root


@pytest.fixture(autouse=True)
def _elsewhere(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def test_the_inventory_needs_no_edit_for_a_rebuild(tmp_path):
    checkout = write_checkout(tmp_path / 'my "clüster" \\1')
    assert main(["init", "suite", f"--reference-platform={checkout.name}"]) == 0
    inventory = load(Path("suite/inventory.toml"), destroyed=True)
    kubeconfig = checkout / "terraform/01-infrastructure/kubeconfig"
    assert (inventory.repository.path, inventory.rebuild.root) == (checkout, checkout)
    assert (len(inventory.rebuild.layers), len(inventory.rebuild.residue)) == (3, 3)
    assert inventory.credentials["kubeconfig"].file == kubeconfig
    assert f"KUBECONFIG={kubeconfig}" in inventory.credentials["matrix-registration"].command
    assert inventory.public_roots.read_text() == CERTIFICATE
    assert (inventory.conventions, inventory.cluster.identity, suites.is_own(Path("suite"))) == (
        True,
        None,
        True,
    )


def test_a_missing_certificate_is_reported(tmp_path, capsys):
    assert main(["init", "suite", f"--reference-platform={write_checkout(tmp_path / 'cluster', '')}"]) == 0
    assert "missing: [acme.staging]" in capsys.readouterr().out
    assert not Path("suite/staging.pem").exists()
    assert load(Path("suite/inventory.toml"), destroyed=True).acme.staging.roots is None


@pytest.mark.parametrize(
    ("words", "error"),
    [
        (("suite", "--reference-platform=."), "is not a checkout of the reference platform"),
        (("suite", "--reference-platform=cluster", "--ssh=root@vps"), "cannot be combined"),
        (("--reference-platform=cluster",), "inventory.toml already exists"),
    ],
)
def test_wrong_arguments_write_nothing(tmp_path, capsys, words, error):
    write_checkout(tmp_path / "cluster")
    Path("inventory.toml").write_text("schema = 1\n")
    before = set(tmp_path.rglob("*"))
    assert (main(["init", *words]), error in capsys.readouterr().err) == (4, True)
    assert set(tmp_path.rglob("*")) == before
