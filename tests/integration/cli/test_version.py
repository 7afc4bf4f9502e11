"""The commit is known wherever the package has come from. Each test has a repository of its own, without tags."""

import runpy
import shutil
import subprocess
import tomllib

import pytest
from hatchling.builders.sdist import SdistBuilder
from hatchling.builders.wheel import WheelBuilder

from clusterspec.core import paths

FILES = (
    ".gitattributes",
    "LICENSE",
    "README.md",
    "debian-packages.txt",
    "hatch_build.py",
    "pyproject.toml",
    "setup.sh",
)


def git(folder, *words):
    command = ["git", "-C", folder, "-c", "user.name=Ann", "-c", "user.email=ann@example.org", *words]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def commit_of(folder):
    return runpy.run_path(str(folder / "clusterspec/core/paths.py"))["commit"]()


def unpacked(file, folder):
    if str(file).endswith(".whl"):
        shutil.unpack_archive(file, folder, "zip")
    else:
        folder.mkdir()
        subprocess.run(["tar", "-xf", file, "-C", folder], check=True)
    return folder


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    monkeypatch.delenv("CLUSTERSPEC_VERSION", raising=False)
    folder = tmp_path / "a checkout"
    for name in ("clusterspec/core", "steps"):
        (folder / name).mkdir(parents=True)
    for name in (*FILES, "clusterspec/core/paths.py"):
        shutil.copy(paths.ROOT / name, folder / name)
    (folder / "clusterspec/commit.txt").write_text("$Format:%h$\n")
    (folder / "steps/a.py").touch()
    git(folder, "init", "-q")
    git(folder, "add", ".")
    git(folder, "commit", "-q", "-m", "Begin")
    return folder


def test_checkout_version_has_the_commit_despite_tags_and_git_dir_and_marks_edits(checkout, monkeypatch):
    commit = git(checkout, "rev-parse", "--short=10", "HEAD")
    git(checkout, "tag", "-a", "-m", "A release", "v9")
    monkeypatch.setenv("GIT_DIR", "/nowhere")
    assert commit_of(checkout) == commit
    (checkout / "README.md").write_text("changed")
    assert commit_of(checkout) == f"{commit}.dirty"


def test_wheel_has_the_commit_even_if_built_from_a_source_distribution(checkout, tmp_path):
    commit = git(checkout, "rev-parse", "--short=10", "HEAD")
    (source,) = SdistBuilder(str(checkout)).build(directory=str(tmp_path))
    (sources,) = unpacked(source, tmp_path / "source").iterdir()
    for origin in (checkout, sources):
        (wheel,) = WheelBuilder(str(origin)).build(directory=str(tmp_path))
        assert commit_of(unpacked(wheel, tmp_path / f"from {origin.name}")) == commit
    assert git(checkout, "status", "--porcelain", "--untracked-files=no") == ""


def test_git_archive_has_the_commit(checkout, tmp_path):
    git(checkout, "archive", f"--output={tmp_path}/archive.tar", "HEAD")
    assert commit_of(unpacked(tmp_path / "archive.tar", tmp_path / "files")) == git(
        checkout, "rev-parse", "--short", "HEAD"
    )


def test_a_copy_inside_another_repository_has_no_commit(checkout):
    copy = shutil.copytree(
        checkout, checkout / "copy", symlinks=True, ignore=shutil.ignore_patterns(".git", "copy")
    )
    assert commit_of(copy) == ""


def test_newest_changelog_release_matches_the_package_version():
    release = tomllib.loads((paths.ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]["version"]
    assert paths.version().partition("+")[0] == release
    changelog = (
        (paths.ROOT / "CHANGELOG.md").read_text(encoding="utf-8").replace("\n## Unreleased\n", "\n", 1)
    )
    assert changelog.split("\n## ")[1].split()[0] == release
