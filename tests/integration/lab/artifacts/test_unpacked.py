"""Debian packages that are unpacked for an image."""

import subprocess

import pytest

from clusterspec.lab.artifacts import unpacked
from clusterspec.lab.artifacts.pins import DebianTree
from clusterspec.target.inventory.problem import UserError

CONTROL = "Package: server\nVersion: 15.2-1\nArchitecture: all\nMaintainer: none\nDescription: made\n"


@pytest.fixture
def package(tmp_path):
    """It has a link to the folder `outside` of this machine, and one to a file there."""
    for name in ("package/DEBIAN/control", "package/bin/server", "package/doc/manual", "outside/manual"):
        (tmp_path / name).parent.mkdir(mode=0o755, parents=True)
        (tmp_path / name).write_text(CONTROL)
    links = {"bin/alias": "server", "bin/help": "../doc/manual", "etc": tmp_path / "outside"}
    for name, target in {**links, "bin/settings": tmp_path / "outside/manual"}.items():
        (tmp_path / "package" / name).symlink_to(target)
    file = tmp_path / "server_15.2-1_all.deb"
    subprocess.run(["dpkg-deb", "--build", tmp_path / "package", file], check=True, capture_output=True)
    return file


def test_unpacking_keeps_only_internal_symlinks_and_removes_nothing_outside(package, tmp_path):
    root = tmp_path / "root"
    unpacked.unpack(DebianTree("server", "15", ("server",), ("*/manual",)), [package], root, tmp_path / "log")
    assert {str(path.relative_to(root)) for path in root.rglob("*")} == {
        "bin",
        "bin/server",
        "bin/alias",
        "doc",
    }
    assert (tmp_path / "outside/manual").exists()


def test_package_of_another_major_version_is_refused(package, tmp_path):
    with pytest.raises(UserError, match=r"server is 15\.2, but 1 is pinned"):
        unpacked.unpack(
            DebianTree("server", "1", ("server",), ()), [package], tmp_path / "root", tmp_path / "log"
        )
