"""The lab's Debian system, as it is built; and the removal of what labs have left."""

import fcntl
import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

from clusterspec.lab import machine, purge, sweep, variants
from clusterspec.lab.artifacts import pins, tools
from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.images import definitions
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.programs import cache


def shell(system: Path, script: str) -> subprocess.CompletedProcess[str]:
    command = systems.command(system, ["sh", "-c", script])
    return subprocess.run(command, capture_output=True, text=True, check=False)


def test_a_program_sees_usr_of_the_debian_system_and_other_files_of_the_host(
    system: Path, tmp_path: Path
) -> None:
    before = Path("/proc/self/mountinfo").read_text().count(" /usr ")
    (tmp_path / "file").write_text("mine\n")
    done = shell(system, f"stat -c %i /usr; cut -c1-3 /etc/debian_version; cat {tmp_path}/file")
    assert done.stdout.split() == [str((system / "usr").stat().st_ino), "12.", "mine"]
    assert Path("/proc/self/mountinfo").read_text().count(" /usr ") == before


@pytest.mark.parametrize("folder", ["/usr", "/etc"])
def test_usr_and_etc_of_the_debian_system_are_read_only(system: Path, folder: str) -> None:
    assert shell(system, f"test -d {folder} && ! test -w {folder}").returncode == 0


@pytest.mark.parametrize("variant", variants.list_names())
def test_debian_system_has_the_files_that_each_variant_copies_from_it(system: Path, variant: str) -> None:
    """A variant with packages of its own has a system of its own, which has these too."""
    pinned = pins.load(variants=[variant])
    own = {str(program) for package in pinned.packages for program in package.programs}
    images = definitions.load(variants=[variant])
    wanted = {each.source for one in images for each in (*one.files, *one.trees) if each.kind == "host"}
    if systems.key(pinned) != systems.key(pins.load()):
        wanted -= own
    assert [name for name in wanted if not systems.file(system, name).exists()] == []


def test_debian_system_contains_no_host_specific_files(system: Path) -> None:
    assert (system / "etc/resolv.conf").read_text() == (system / "etc/hostname").read_text() == ""
    for pattern in ("etc/apt/sources.list", "etc/apt/*.d/*mmdebstrap*", "etc/ssh/ssh_host*", "../scratch"):
        assert list(system.glob(pattern)) == []
    assert list((system / "usr/local/share/ca-certificates").iterdir()) == []
    assert not (system / "usr/bin/su").stat().st_mode & 0o6000


@pytest.mark.usefixtures("system")
def test_every_listed_tool_is_installed_in_the_debian_system() -> None:
    assert set(tools.PROGRAMS) <= {file.name for file in tools.folder().iterdir()}


def test_boot_script_refuses_to_run_in_the_mount_namespace_of_its_caller(tmp_path: Path) -> None:
    script = 'OUTER_MOUNTS=$(readlink /proc/self/ns/mnt) exec sh "$0" "$1"'
    alone = ["unshare", "--mount", "--uts", "--pid", "--net", "--fork"]
    command = [*alone, "sh", "-c", script, machine.SCRIPTS / "boot.sh", tmp_path]
    done = subprocess.run(command, env={"PATH": os.defpath}, capture_output=True, text=True, check=False)
    assert (done.returncode, done.stderr) == (1, "boot.sh: these are not the namespaces of a machine\n")
    assert list(tmp_path.iterdir()) == []


@pytest.fixture
def left(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Path]:
    """The folders of a machine on which a lab has run; this machine's own labs are out of sight."""
    monkeypatch.setenv("CLUSTERSPEC_CACHE", str(tmp_path / "my cache"))
    monkeypatch.setattr(purge, "LABS_DIR", tmp_path / "labs")
    monkeypatch.setattr(sweep, "list_labs", tuple)
    for name in ("labs/persistent/lab/lock", "my cache/clusterspec/source/a/b/c", "kept/file"):
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).touch()
    (cache.default_root() / "artifacts/.locks").mkdir(parents=True)
    (cache.default_root() / "go").symlink_to(tmp_path / "kept")
    yield tmp_path
    assert (tmp_path / "kept/file").exists()


def test_a_purge_leaves_no_folder(left: Path) -> None:
    purge.purge()
    assert sorted(path.name for path in left.rglob("*")) == ["file", "kept", "my cache"]


def test_a_purge_refuses_to_cross_a_mount_point(left: Path) -> None:
    point = cache.default_root() / "source/a/b"
    subprocess.run(["mount", "--bind", left / "kept", point], check=True)
    try:
        with pytest.raises(UserError, match="a/b is a mount"):
            purge.purge()
        with pytest.raises(UserError, match="a/b is a mount"):
            cache.remove(point.parent)
    finally:
        subprocess.run(["umount", point], check=True)
    assert (left / "labs/persistent/lab").exists()


def test_a_purge_is_refused_during_a_build(left: Path) -> None:
    with (left / "labs/persistent/lab/lock").open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        with pytest.raises(Refusal, match="another process is building"):
            purge.purge()
    assert cache.default_root().exists()
