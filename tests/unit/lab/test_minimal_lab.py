"""The minimal lab is a subset of the full lab that needs no compiler."""

import pytest

from clusterspec.lab import variants
from clusterspec.lab.artifacts import build, pins, system, toolchain, tools
from clusterspec.lab.variants import composition
from clusterspec.target.inventory import load
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache
from tests.unit.lab.faults.test_catalogue import SCENARIOS

MINIMAL = ["minimal"]


@pytest.fixture(autouse=True)
def _private_cache(tmp_path, monkeypatch):
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path))


def test_minimal_lab_needs_no_go_toolchain(monkeypatch):
    monkeypatch.delattr(toolchain, "find")
    programs = {link.name for link in build.programs(variants=MINIMAL).iterdir()}
    assert {"coredns", "etcd", "gitea", "kubelet", "traefik"} <= programs


def test_debian_packages_of_the_minimal_lab_are_also_in_the_full_lab_except_lego():
    minimal, full = (set(system.packages(pins.load(variants=chosen))) for chosen in (MINIMAL, []))
    assert minimal - full == {"fontconfig", "lego"}  # the full lab gets fontconfig as a dependency
    assert {"chromium", "systemd", "zonemaster-cli"} <= full - minimal


def test_minimal_lab_has_one_node_and_no_flux():
    inventory = load(composition.compose_inventory(MINIMAL))
    assert ([node.name for node in inventory.nodes], inventory.gitops) == (["controlplane0"], None)


def test_minimal_lab_cannot_be_combined_with_another_variant():
    with pytest.raises(UserError, match="minimal is a smaller lab"):
        variants.load(["owner", "minimal"])


def test_every_listed_scenario_exists():
    patterns = variants.find_subset(MINIMAL).scenarios
    assert [pattern for pattern in patterns if not any(name.matches(pattern) for name in SCENARIOS)] == []


def test_minimal_lab_lists_the_three_main_scenarios():
    patterns = variants.find_subset(MINIMAL).scenarios
    listed = {str(name) for name in SCENARIOS if any(map(name.matches, patterns))}
    assert {"sso-admin[Gitea]", "axfr-complete[the VPS]", "units-converge-without-help"} <= listed


def test_damaged_downloads_are_not_reused(tmp_path):
    def download(entry):
        (entry / "downloads").mkdir()
        (entry / "downloads/a.deb").write_text("good")

    downloads = cache.Store(tmp_path).obtain("debian", "0" * 64, download) / "downloads"
    assert cache.is_intact(downloads)
    (downloads / "a.deb").write_text("evil")
    assert not cache.is_intact(downloads)


def test_minimal_lab_tools_do_not_replace_those_of_the_full_lab(tmp_path):
    def provide(name, programs):
        (tmp_path / name / "usr/bin").mkdir(parents=True, exist_ok=True)
        for program in programs:
            (tmp_path / name / "usr/bin" / program).touch()
        tools.provide(tmp_path / name, tmp_path, is_partial=name == "minimal")
        return (tmp_path / "tools/system").resolve().name

    assert provide("minimal", ["curl"]) == "minimal"
    assert provide("full", tools.PROGRAMS) == "full"
    assert provide("minimal", ["curl"]) == "full"
