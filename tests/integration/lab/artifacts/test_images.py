"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_images.py."""

import os
import tempfile
from pathlib import Path, PurePosixPath

import pytest

from clusterspec.lab.artifacts import tools
from clusterspec.lab.images import definitions, preload_images, staging
from clusterspec.lab.images.libraries import list_shared_libraries
from clusterspec.lab.images.staging import ImageSources
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import conda
from tests.unit.lab.artifacts.test_images import binaries, define, seed

__all__ = ["binaries", "seed"]


def list_libraries(program, system=Path("/")):
    return tuple(Path(str(library)) for library in list_shared_libraries(program, system))


def test_a_layer_contains_the_defined_files_with_zeroed_timestamps(tmp_path: Path, binaries: Path) -> None:
    definition = """
        applets = "/bin/busybox"
        directories = { "/tmp" = "1777" }
        files = [
            { program = "etcd", to = "/etcd" },
            { host = "/bin/busybox", to = "/bin/busybox" },
            { text = "root:x:0:", to = "/etc/group", mode = "0600" },
            { base64 = "/u3+7Q==", to = "/store" },
        ]
    """
    (tmp_path / "images").mkdir()
    define(tmp_path / "images", "a", definition)
    layer = tmp_path / "layer"
    layer.mkdir()
    images = definitions.load(tmp_path / "images")
    staging.stage_image(
        images[0], staging.plan_copies(images, ImageSources(binaries, {}, tools.system()))["a"], layer
    )
    assert (layer / "etcd").read_bytes() == b"program"
    assert (layer / "etcd").stat().st_mode & 0o7777 == 0o755
    assert (layer / "etc" / "group").stat().st_mode & 0o7777 == 0o600
    assert (layer / "store").read_bytes() == bytes.fromhex("feedfeed")
    assert (layer / "tmp").stat().st_mode & 0o7777 == 0o1777
    assert (layer / "bin" / "sh").readlink() == Path("busybox")
    assert {path.lstat().st_mtime for path in layer.rglob("*")} == {0}


def test_a_linked_program_brings_its_libraries_unless_the_base_has_them(
    tmp_path: Path, binaries: Path
) -> None:
    (tmp_path / "images").mkdir()
    define(tmp_path / "images", "a", 'files = [{ host = "/bin/ls", to = "/bin/ls" }]')
    define(tmp_path / "images", "b", 'base = "a"\nfiles = [{ host = "/bin/ls", to = "/ls" }]')
    plan = staging.plan_copies(definitions.load(tmp_path / "images"), ImageSources(binaries, {}))
    assert {"/bin/ls", *map(str, list_libraries(Path("/bin/ls")))} == {str(copy.to) for copy in plan["a"]}
    assert [copy.to for copy in plan["b"]] == [PurePosixPath("/ls")]
    assert all(copy.source == Path(copy.to).resolve() for copy in plan["a"])


def test_static_binaries_and_scripts_have_no_libraries(tmp_path: Path) -> None:
    (tmp_path / "script").write_text("#!/bin/sh\n")
    assert (
        list_libraries(tmp_path / "script")
        == list_libraries(tools.system() / "bin/busybox", tools.system())
        == ()
    )


def test_the_dynamic_loader_is_listed_for_a_program_that_needs_no_other_library():
    assert list_libraries(conda.programs("kustomize") / "kustomize") == (Path("/lib64/ld-linux-x86-64.so.2"),)


def test_a_missing_shared_library_is_reported(tmp_path: Path) -> None:
    program = tmp_path / "program"
    program.write_bytes(Path("/bin/ls").read_bytes().replace(b"libselinux.so.1", b"libselinux.so.9"))
    with pytest.raises(UserError, match=r"libselinux\.so\.9 => not found"):
        list_libraries(program)


def test_preloaded_containerd_root_shares_blobs_and_copies_databases(seed: Path, tmp_path: Path) -> None:
    node = tmp_path / "node" / "containerd"
    preload_images(seed, node)
    assert (node / "content/blobs/layer").stat().st_ino == (seed / "content/blobs/layer").stat().st_ino
    assert (node / "snapshots/sh").readlink() == Path("busybox")
    assert (node / "snapshots/tmp").stat().st_mode & 0o7777 == 0o1777
    assert (node / "meta.db").stat().st_mode & 0o7777 == 0o600
    (node / "meta.db").write_bytes(b"changed")
    (node / "content/blobs/layer").unlink()
    assert (seed / "meta.db").read_bytes() == b"database"
    assert (seed / "content/blobs/layer").read_bytes() == b"layer"


def test_preloading_copies_all_files_if_the_destination_is_on_another_file_system(seed: Path) -> None:
    with tempfile.TemporaryDirectory(dir="/dev/shm") as other:
        node = Path(other, "node")
        preload_images(seed, node)
        assert node.stat().st_dev != seed.stat().st_dev
        assert (node / "content/blobs/layer").read_bytes() == b"layer"
        assert os.fspath((node / "snapshots/sh").readlink()) == "busybox"
