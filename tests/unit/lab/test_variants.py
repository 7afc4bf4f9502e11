"""Variants of the lab: each fits the platform, and one changes only what it names."""

import pytest
import yaml

from clusterspec.core import paths
from clusterspec.lab import fixed_settings, provider, variants
from clusterspec.lab.artifacts import pins
from clusterspec.lab.images import definitions
from clusterspec.lab.units import discovery
from clusterspec.lab.variants import composition
from clusterspec.target.graph import plan_batches
from clusterspec.target.inventory import InventoryErrors, as_existing_cluster, load, write
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.provider import ProviderOptions, provider_for

MADE = """
description = "made"
without_keys = ["identity.foreign_audience"]
without_files = ["k8s/nix-cache"]
without_stand_ins = ["Pebble"]
stand_ins.cardboard = ["a wall", "it is cheaper"]
edits = [{ file = "k8s/flux-system/gotk-sync.yaml", text = "interval: 20s", by = "interval: 1m" }]

[inventory]
nodes = [{ name = "worker9", role = "worker", address = "10.0.2.9" }]
ingress.replicas = 3
"""


@pytest.fixture(autouse=True)
def _cache(tmp_path, monkeypatch):
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path / "cache"))


@pytest.fixture
def made(tmp_path, monkeypatch):
    folder = tmp_path / "variants/made"
    (folder / "platform/k8s/wiki").mkdir(parents=True)
    probe = (paths.PLATFORM / "k8s/probe/flux-kustomization.yaml").read_text()
    (folder / "platform/k8s/wiki/flux-kustomization.yaml").write_text(probe.replace("probe", "wiki"))
    (folder / "variant.toml").write_text(MADE)
    monkeypatch.setattr(variants, "VARIANTS_DIR", folder.parent)
    monkeypatch.setattr(variants, "__path__", [str(folder.parent)])
    return folder


def provider_of(*chosen):
    return provider.LabProvider(load(composition.compose_inventory(chosen)), ProviderOptions())


@pytest.mark.parametrize("name", variants.list_names())
def test_every_variant_has_a_valid_inventory_plan_and_pins(name):
    fixed_settings.check(load(composition.compose_inventory([name])))
    assert plan_batches(discovery.discover([name]))
    pinned = pins.load(variants=[name])
    versions = {one.name for one in (*pinned.condas, *pinned.modules, *pinned.wheels, *pinned.pythons)}
    versions |= {one.name for one in (*pinned.mavens, *pinned.unpacked)}
    versions |= {one.package for one in pinned.packages}
    assert {image.version_of for image in definitions.load(variants=[name])} <= versions


@pytest.mark.usefixtures("made")
def test_repeated_variant_is_applied_to_the_inventory_once():
    file = composition.compose_inventory(["made"])
    found = load(composition.compose_inventory(["made", "made"], file))
    assert [node.name for node in found.workers] == ["worker0", "worker1", "worker9"]
    assert (found.ingress.replicas, found.ingress.class_name) == (3, "nginx")
    assert (found.identity.foreign_audience, found.cluster.variants) == (None, ("made",))


@pytest.mark.usefixtures("made")
def test_a_variant_changes_the_repository_and_its_units():
    folder = composition.compose_repository(["made"])
    listed = yaml.safe_load((folder / "k8s/kustomization.yaml").read_text())["resources"]
    before = yaml.safe_load((paths.PLATFORM / "k8s/kustomization.yaml").read_text())["resources"]
    assert {*listed} ^ {*before} == {"wiki/flux-kustomization.yaml", "nix-cache/flux-kustomization.yaml"}
    assert "interval: 1m" in (folder / "k8s/flux-system/gotk-sync.yaml").read_text()
    assert (folder / "bootstrap.sh").stat().st_mode & 0o100
    units = [{unit.name for unit in discovery.discover(chosen)} for chosen in (["made"], [])]
    assert units[0] ^ units[1] == {"wiki", "nix_cache"}


@pytest.mark.usefixtures("made")
def test_variant_substitutes_are_listed_for_reports():
    found = provider_of("made").stand_ins
    assert found.keys() ^ provider_of().stand_ins.keys() == {"cardboard", "Pebble"}
    assert found["cardboard"] == ("a wall", "it is cheaper")


@pytest.mark.parametrize(
    ("old", "new", "says"),
    [
        ("k8s/nix-cache", "k8s/nix", "platform/k8s/nix does not exist"),
        ("interval: 20s", "interval: 21s", "has 'interval: 21s' 0 times"),
        ("without_keys", "without_key", "without_key"),
    ],
)
def test_invalid_variant_definition_is_rejected(made, old, new, says):
    (made / "variant.toml").write_text(MADE.replace(old, new))
    with pytest.raises(UserError, match=says):
        composition.compose_repository(["made"])


def test_an_unknown_variant_is_refused():
    with pytest.raises(UserError, match="no variant 'onwer'"):  # codespell:ignore onwer
        composition.compose_inventory(["onwer"])  # codespell:ignore onwer


def test_running_lab_cannot_be_attached_with_different_variants(tmp_path, monkeypatch):
    monkeypatch.setattr(provider, "LABS_DIR", tmp_path)
    lab = provider_of()
    lab.state.mkdir()
    (lab.state / "generation").write_text("1")
    (lab.state / "variants").write_text("owner")
    with pytest.raises(UserError, match="runs with --variant=owner"):
        lab.attach()


def test_variants_are_rejected_for_an_existing_cluster(tmp_path):
    lab, file = load(composition.compose_inventory(["owner"])), tmp_path / "attached.toml"
    (tmp_path / "kubeconfig").touch()
    identity, namespaces = "8c1f1f0e-0000-4000-8000-000000000000", dict.fromkeys(lab.vantages, "made")
    text = write(
        as_existing_cluster(lab, kubeconfig=tmp_path / "kubeconfig", identity=identity, namespaces=namespaces)
    )
    file.write_text(text.replace("variants = []", 'variants = ["owner"]'))
    with pytest.raises(InventoryErrors, match="only the lab has variants"):
        load(file)


def test_gateway_variant_includes_only_its_own_units_and_images():
    other = provider_of("gateway")
    units = {unit.name for unit in other.units()}
    assert {"etcd", "flux", "gateways", "hosted_zone"} <= units
    assert units.isdisjoint({"vps_proxy", "vault", "sealing_key_pair", "metallb", "ingress_nginx"})
    assert not (composition.compose_repository(["gateway"]) / "bootstrap.sh").exists()
    images = {image.name for image in definitions.load(variants=["gateway"])}
    assert images & {"oauth2-proxy", "traefik", "openbao"} == {"oauth2-proxy", "traefik"}
    assert "OpenBao" in provider_of().stand_ins.keys() - other.stand_ins.keys()


def test_gateway_variant_rejects_other_variants_direct_runs_and_rehearsal():
    file = composition.compose_inventory(["gateway"])
    for chosen, base in ((["owner", "gateway"], paths.LAB_INVENTORY), (["owner"], file)):
        with pytest.raises(UserError, match="cannot be combined"):
            composition.compose_inventory(chosen, base)
    with pytest.raises(UserError, match="`clusterspec init` drafts one"):
        provider_for(load(file), ProviderOptions())
    with pytest.raises(UserError, match="not built by OpenTofu"), provider_of("gateway").open_rehearsal():
        pass
