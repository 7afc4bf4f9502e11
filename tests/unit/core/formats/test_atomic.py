"""Files are replaced whole, and have the mode and the owner that their readers need."""

import errno
import os
import resource
import stat
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from clusterspec.core.state import atomic, permissions

REPLACERS = [atomic.write, atomic.publish, atomic.save]
needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file to another user")


@pytest.fixture(autouse=True)
def usual_umask():
    previous = os.umask(0o022)
    yield
    os.umask(previous)


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


def owner(path):
    return path.stat().st_uid, path.stat().st_gid


@contextmanager
def full_disk():
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (10, limits[1]))
    try:
        yield
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)


@pytest.mark.parametrize("write", REPLACERS)
def test_failed_write_keeps_the_old_file_and_names_it(tmp_path, write):
    file = tmp_path / "notes"
    file.write_text("old")
    with pytest.raises(OSError, match="too large") as raised, full_disk():
        write(file, b"new" * 100)
    assert (raised.value.filename, file.read_text(), [*tmp_path.iterdir()]) == (str(file), "old", [file])


def test_failed_creation_leaves_nothing(tmp_path):
    with pytest.raises(OSError, match="too large"), full_disk():
        atomic.create(tmp_path / "inventory.toml", b"new" * 100)
    assert not [*tmp_path.iterdir()]


def test_creation_replaces_neither_a_file_nor_a_dangling_link(tmp_path):
    atomic.create(tmp_path / "file", b"first")
    (tmp_path / "link").symlink_to("missing")
    for name in ("file", "link"):
        with pytest.raises(FileExistsError, match=name):
            atomic.create(tmp_path / name, b"second")
    assert sorted(path.name for path in tmp_path.iterdir()) == ["file", "link"]
    assert (tmp_path / "file").read_text() == "first"


@pytest.mark.parametrize(
    ("write", "umask", "expected"),
    [
        (atomic.write, 0o000, 0o600),
        (atomic.publish, 0o077, 0o644),
        (atomic.save, 0o027, 0o640),
        (atomic.create, 0o002, 0o664),
    ],
)
def test_mode_of_a_new_file(tmp_path, write, umask, expected):
    os.umask(umask)
    write(tmp_path / ("n" * 255), b"")
    assert mode(tmp_path / ("n" * 255)) == expected


def test_publishing_opens_only_the_folders_that_it_creates(tmp_path):
    os.umask(0o077)
    tmp_path.chmod(0o750)
    atomic.publish(tmp_path / "www/journeys/index.html", b"")
    assert [mode(tmp_path / name) for name in ("", "www", "www/journeys")] == [0o750, 0o755, 0o755]


@pytest.mark.parametrize(("private", "expected"), [(False, 0o664), (True, 0o600)])
def test_saving_through_a_link_keeps_the_link(tmp_path, private, expected):
    target, link = tmp_path / "target", tmp_path / "link"
    target.write_text("old")
    target.chmod(0o664)
    link.symlink_to("target")
    atomic.save(link, b"new", private=private)
    assert (link.is_symlink(), target.read_text(), mode(target)) == (True, "new", expected)


def test_own_file_is_not_written_through_a_link(tmp_path):
    (tmp_path / "target").write_text("old")
    (tmp_path / "index.html").symlink_to("target")
    atomic.write(tmp_path / "index.html", b"new")
    assert (tmp_path / "target").read_text() == "old"


def test_saving_to_a_pipe_keeps_the_pipe(tmp_path):
    os.mkfifo(pipe := tmp_path / "pipe")
    with ThreadPoolExecutor() as pool:
        received = pool.submit(pipe.read_bytes)
        atomic.save(pipe, b"new", private=True)
    assert (received.result(), pipe.is_fifo()) == (b"new", True)


def test_write_protected_file_is_refused(tmp_path, monkeypatch):
    (file := tmp_path / "pins").write_text("old")
    monkeypatch.setattr(os, "access", lambda *_: False)  # root may write to anything
    with pytest.raises(PermissionError) as raised:
        atomic.save(file, b"new")
    assert (raised.value.errno, file.read_text()) == (errno.EACCES, "old")


def test_threads_that_write_one_file_do_not_mix_their_content(tmp_path):
    start, contents = threading.Barrier(4), [bytes([number]) * 100_000 for number in range(4)]

    def write_and_read(content):
        start.wait()
        for _ in range(20):
            atomic.write(tmp_path / "page", content)
            assert (tmp_path / "page").read_bytes() in contents

    with ThreadPoolExecutor(4) as pool:
        assert [*pool.map(write_and_read, contents)] == [None] * 4


@needs_root
def test_root_keeps_the_owner_of_a_saved_file(tmp_path):
    (file := tmp_path / "pins").write_text("old")
    os.chown(file, 1234, 5678)
    atomic.save(file, b"new")
    assert owner(file) == (1234, 5678)


@needs_root
@pytest.mark.parametrize(("folder_mode", "expected"), [(0o755, (1234, 5678)), (0o1777, (0, os.getegid()))])
def test_root_gives_new_files_to_the_owner_of_a_personal_folder(tmp_path, folder_mode, expected):
    os.chown(tmp_path, 1234, 5678)
    tmp_path.chmod(folder_mode)
    permissions.create_folder(tmp_path / "reports/out", permissions.PRIVATE_FOLDER)
    atomic.write(tmp_path / "reports/out/runs/1/index.html", b"")
    assert {owner(path) for path in tmp_path.rglob("*")} == {expected}
