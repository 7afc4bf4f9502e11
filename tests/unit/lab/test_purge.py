"""A purge removes only what the cache has made, wherever a variable puts the cache. All folders here are temporary."""

import os
from pathlib import Path

import pytest

from clusterspec.cli import main
from clusterspec.lab import purge, sweep
from clusterspec.target.programs import cache

CHECKOUT = (".git/HEAD", "README.md", "clusterspec/__init__.py", "debian/control")
A_HOME = (".profile", "go/bin/tool", "source/thesis.tex", "tools/hammer")


@pytest.fixture(autouse=True)
def root(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path))
    monkeypatch.setattr(purge, "LABS_DIR", tmp_path / "labs")
    monkeypatch.setattr(sweep, "list_labs", tuple)
    return tmp_path / "clusterspec"


def write(folder: Path, *names: str) -> None:
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).touch()


def files(folder: Path) -> set[str]:
    return {name for name in cache.walk(folder) if (folder / name).is_symlink() or (folder / name).is_file()}


def build_in(root: Path) -> None:
    entry = cache.Store(root / "artifacts").obtain("tools", "0" * 64, lambda folder: write(folder, "bin/ip"))
    (root / ".tools-7").symlink_to(entry.relative_to(root))


def test_purge_removes_a_folder_that_contains_only_the_cache(root: Path) -> None:
    build_in(root)
    (root / "tools").symlink_to((root / ".tools-7").readlink())
    write(
        root, "go/pkg/mod/a", "go-build/00/a", "go-build.lock", "logs/a.log", "java/a/b", "durations/a.json"
    )
    assert (purge.paths_to_remove(), purge.paths_to_keep()) == ([root], [])
    purge.purge()
    assert not root.exists()


@pytest.mark.parametrize("left", ["durations/home.json", ".removing-artifacts/a"])
def test_purge_removes_leftovers_of_labless_runs_and_interrupted_purges(root: Path, left: str) -> None:
    write(root, left)
    purge.purge()
    assert not root.exists()


@pytest.mark.parametrize("built", [False, True])
@pytest.mark.parametrize("linked", [False, True])
@pytest.mark.parametrize("theirs", [CHECKOUT, A_HOME], ids=["checkout", "home"])
def test_purge_removes_only_artifacts_from_a_folder_with_user_files(
    root: Path, theirs: tuple[str, ...], *, linked: bool, built: bool
) -> None:
    folder = root.with_name("elsewhere") if linked else root
    write(folder, *theirs)
    if linked:
        root.symlink_to(folder)
    if built:
        build_in(root)
    purge.purge()
    assert files(folder) == set(theirs)


@pytest.mark.parametrize(
    "theirs",
    [
        ("logs/diary", "source/main.go"),
        ("artifacts/vase.jpg",),
        ("artifacts/vase.jpg", "artifacts/.locks/a", "logs/diary"),
        ("durations/notes.txt",),
    ],
    ids=["no store", "no marker", "a shared store", "other durations"],
)
def test_purge_keeps_user_folders_that_only_have_cache_like_names(
    root: Path, theirs: tuple[str, ...]
) -> None:
    write(root, *theirs)
    assert purge.paths_to_remove() == []
    purge.purge()
    assert files(root) == set(theirs)


def test_a_link_in_the_cache_is_not_followed(root: Path, tmp_path: Path) -> None:
    build_in(root)
    write(tmp_path, "theirs/file")
    (root / "go").symlink_to(tmp_path / "theirs")
    purge.purge()
    assert files(tmp_path) == {"theirs/file"}


def test_purge_lists_the_files_that_it_keeps(root: Path, monkeypatch: pytest.MonkeyPatch, capsys) -> None:
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    monkeypatch.setattr("sys.platform", "linux")
    write(root, *CHECKOUT)
    assert main(["lab", "purge", "--yes"]) == 0
    assert f"no cache\nkept in {root}, which is not only a cache: .git, " in capsys.readouterr().out
    build_in(root)
    assert main(["lab", "purge"]) == 3
    assert (
        f"this would remove:\n  {root / '.tools-7'}\n  {root / 'artifacts'}\nkept in"
        in capsys.readouterr().out
    )
    assert (root / "artifacts").exists()
