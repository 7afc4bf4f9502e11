"""How artifacts are obtained: their progress, and the removal of Go's build cache."""

import contextlib
import threading
from dataclasses import replace
from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.lab.artifacts import build, gobuild, pins, source, toolchain
from clusterspec.lab.artifacts.lanes import Lanes
from clusterspec.target.programs import cache, cache_layout
from clusterspec.target.programs.progress import State, Task, Tick, silent

KEY = cache.key({"input": b"1"})


@pytest.fixture
def place(tmp_path: Path) -> cache_layout.CacheLayout:
    return cache_layout.CacheLayout(tmp_path)


def obtain(place: cache_layout.CacheLayout, make: cache.Make) -> list[tuple[State, str]]:
    ticks: list[Tick] = []
    task = Task(ticks.append, "etcd", 1, 1)
    with contextlib.suppress(RuntimeError):
        cache_layout.obtain("etcd", KEY, make, place, task)
    return [(tick.state, tick.detail) for tick in ticks]


def fill(folder: Path) -> None:
    (folder / "etcd").write_bytes(b"program")


def fail(_: Path) -> None:
    raise RuntimeError


def test_progress_reports_failed_built_cached_and_damaged_artifacts(place: cache_layout.CacheLayout) -> None:
    entry = str(place.store.entry("etcd", KEY))
    assert obtain(place, fail) == [(State.BUILDING, ""), (State.FAILED, "RuntimeError")]
    assert obtain(place, fill) == [(State.BUILDING, ""), (State.BUILT, entry)]
    assert obtain(place, fill) == [(State.CACHED, entry)]
    Path(entry, "etcd").write_bytes(b"Program")
    detail = "the cache entry is damaged: etcd has changed"
    assert obtain(place, fill) == [(State.BUILDING, detail), (State.BUILT, entry)]


def test_go_build_cache_is_not_discarded_during_a_build(place: cache_layout.CacheLayout) -> None:
    with gobuild.lock_build_cache(place.build_cache):
        assert not gobuild.discard(place.build_cache)
        assert place.build_cache.exists()
    assert gobuild.discard(place.build_cache)
    assert not place.build_cache.exists()


def test_built_binaries_are_renamed_to_their_pinned_names(tmp_path: Path) -> None:
    binaries = {"etcd": "go.etcd.io/etcd/server/v3", "kubelet": "k8s.io/kubernetes/cmd/kubelet"}
    for built in ("server", "kubelet"):
        (tmp_path / built).touch()
    gobuild._rename_binaries(binaries, tmp_path)
    assert {path.name for path in tmp_path.iterdir()} == {"etcd", "kubelet"}


def test_an_unknown_artifact_is_one_clear_error(capsys: pytest.CaptureFixture[str]) -> None:
    assert main(["lab", "cache", "--only", "nothing"]) == 4
    assert capsys.readouterr().err.startswith("error: no artifact is called 'nothing'\n  to do: use one of")


def test_unpatched_source_is_used_from_its_pinned_folder(tmp_path: Path) -> None:
    assert build.prepare_source_folder("victoria-logs", tmp_path) == pins.MODULES / "victoria-logs"
    assert not list(tmp_path.iterdir())


def test_patched_source_folder_is_recreated_on_each_call(tmp_path, monkeypatch):
    product = tmp_path / "product"
    product.mkdir()
    (product / "dns.go").write_text("ttl := 60")
    module = replace(
        pins.load().module("cert-manager"), edits=(pins.Edit("dns.go", "60", "5"),), unimported={}, beside=()
    )
    monkeypatch.setattr(pins.Pins, "module", lambda *_: module)
    monkeypatch.setattr(toolchain, "find", lambda _: None)
    monkeypatch.setattr(source, "download_source", lambda *_: product)
    for _ in range(2):
        folder = build.prepare_source_folder("cert-manager", tmp_path)
        assert (folder / "go.mod").resolve() == (module.folder / "go.mod").resolve()
        assert (folder / "changed/cert-manager/dns.go").read_text() == "ttl := 5"
        assert not (folder / "go.work").exists()
        (folder / "go.work").touch()
    assert folder == tmp_path / "source" / "cert-manager"


def test_build_lanes_run_in_parallel():
    meeting = threading.Barrier(2, timeout=60)
    Lanes(silent).run([meeting.wait], [meeting.wait])
