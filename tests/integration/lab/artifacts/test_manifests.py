"""Which manifests are exported, and how a chart of a module is packed."""

import hashlib
import json
import tarfile
from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from clusterspec.lab.artifacts import manifests, pins
from clusterspec.lab.artifacts.pins import Chart, GoModule
from clusterspec.lab.artifacts.toolchain import Go

CHART = Chart("chart", {"deploy/*.yaml": "crds"})


def script(path: Path, body: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\n{body}\n")
    path.chmod(0o755)
    return path


@pytest.fixture
def module(tmp_path: Path) -> GoModule:
    """A module with two manifests, one of which is wanted."""
    source = tmp_path / "source"
    (source / "deploy").mkdir(parents=True)
    (source / "deploy" / "namespace.yaml").write_text("kind: Namespace\n")
    (source / "deploy" / "notes.md").touch()
    (source / "chart" / "tests").mkdir(parents=True)
    (source / "chart" / "tests" / "one.yaml").touch()
    (source / "chart" / "Chart.yaml").write_text("{name: made, version: 1.2.3}")
    plain = pins.load().module("victoria-logs")
    (tmp_path / "go.sum").write_text(f"{plain.module} {plain.version} h1:abc=\n")
    return replace(plain, name="product", folder=tmp_path, manifests=("deploy/*.yaml",), charts=(CHART,))


def export(modules: tuple[GoModule, ...], folder: Path) -> Path:
    """What is exported by a go that says where the source is."""
    answer = json.dumps({"Dir": str(folder / "source")})
    go = Go(script(folder / "go", f"echo '{answer}'"), "go1.27.3", "amd64")
    into = folder / "into"
    into.mkdir()
    wanted = replace(pins.load(), modules=modules)
    manifests.export(wanted, go, into, build_cache=folder / "cache")
    return into


def test_files_are_copied_and_charts_packed(module: GoModule, tmp_path: Path) -> None:
    made = export((module, replace(module, name="other", manifests=(), charts=())), tmp_path)
    assert {path.relative_to(made).as_posix() for path in made.rglob("*") if path.is_file()} == {
        "charts/index.yaml",
        "charts/made-1.2.3.tgz",
        "product/namespace.yaml",
    }
    (entry,) = yaml.safe_load((made / "charts/index.yaml").read_text())["entries"]["made"]
    file = made / "charts" / entry["urls"][0]
    assert entry["digest"] == hashlib.sha256(file.read_bytes()).hexdigest()
    with tarfile.open(file) as archive:
        assert archive.getnames() == ["made/Chart.yaml", "made/crds/namespace.yaml"]


def test_an_unreleased_chart_gets_the_version_of_its_module(module: GoModule, tmp_path: Path) -> None:
    (tmp_path / "source/chart/Chart.yaml").rename(tmp_path / "source/chart/Chart.template.yaml")
    assert (export((module,), tmp_path) / f"charts/made-{module.version}.tgz").is_file()


def test_cache_key_changes_with_the_exported_manifests_and_charts(module: GoModule) -> None:
    def key(*modules: GoModule) -> str:
        return manifests.key(replace(pins.load(), modules=modules))

    variants = [
        module,
        replace(module, version="v9"),
        replace(module, manifests=()),
        replace(module, charts=()),
        replace(module, charts=(replace(CHART, added={}),)),
        replace(module, charts=(replace(CHART, folder="other"),)),
    ]
    assert len({key(variant) for variant in variants}) == len(variants)
    assert key(module, replace(module, name="other", manifests=(), charts=())) == key(module)
