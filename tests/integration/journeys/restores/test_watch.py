"""The script of the watch in a real shell, with a `df` that says what it is told."""

import os
import subprocess
from contextlib import contextmanager

import pytest

from clusterspec.journeys.restores import watch
from clusterspec.probes.waiting import Timeouts, eventually

DF = """#!/bin/sh
echo "Filesystem 1024-blocks Used Available Capacity Mounted on"
echo "//nas/a share 100000 1 $(cat "$FOLDER/free") 50% /a folder"
echo >>"$FOLDER/looks"
"""


def wait(observe):
    eventually(observe, bool, expected="the watch has acted", timeouts=Timeouts(30.0, every=0.02))


class Pod:
    def __init__(self, folder):
        self.folder, self.volume, self.state = folder, folder / "volumes/data", folder / "state"
        self.file = self.volume / ".hidden/a file"
        self.file.parent.mkdir(parents=True)
        self.file.write_text("decrypted")
        self.file.parent.chmod(0o500)
        self.state.mkdir()
        (folder / "outside").write_text("another's")
        (self.volume / "link").symlink_to(folder / "outside")
        (folder / "looks").touch()
        (folder / "df").write_text(DF)
        (folder / "df").chmod(0o755)

    def has_free(self, kib):
        (self.folder / "next").write_text(str(kib))
        (self.folder / "next").replace(self.folder / "free")

    def looks_again(self):
        looks = self.folder / "looks"
        before = looks.stat().st_size
        wait(lambda: looks.stat().st_size > before + 2)

    @contextmanager
    def watched(self, free, armed="armed"):
        self.has_free(free)
        argv = ["sh", "-c", watch.SCRIPT, "sh", armed, self.state, self.volume.parent, self.volume]
        variables = {"PATH": f"{self.folder}:{os.environ['PATH']}", "FOLDER": str(self.folder)}
        with subprocess.Popen(argv, env=variables, stdout=subprocess.PIPE, text=True) as process:
            try:
                self.looks_again()
                yield process
            finally:
                process.terminate()
        assert (self.folder / "outside").read_text() == "another's"


@pytest.fixture
def pod(tmp_path):
    return Pod(tmp_path)


@pytest.mark.parametrize(
    ("at_first", "then", "reserved"),
    [(15_100, 14_999, 15_000), (50_000, 15_900, 15_000), (10_000, 9_899, 9_900)],
    ids=["at the reserve", "fast towards it", "on a disk without it"],
)
def test_disk_watcher_truncates_files_and_signals_eviction_when_space_is_low(pod, at_first, then, reserved):
    with pod.watched(at_first) as process:
        pod.has_free(then)
        wait((pod.state / "full").exists)
        assert pod.file.read_text() == ""
        assert process.stdout.readline().endswith(f": {then} KiB free, {reserved} KiB reserved\n")
        pod.file.write_text("written on")
        wait(lambda: not pod.file.read_text())


def test_disk_watcher_keeps_files_until_the_pod_exits_if_space_remains(pod):
    with pod.watched(50_000):
        pod.has_free(16_100)
        pod.looks_again()
        assert pod.file.read_text() == "decrypted"
    assert list(pod.volume.iterdir()) == []


def test_unarmed_disk_watcher_changes_nothing(pod):
    with pod.watched(50_000, armed=""):
        pod.has_free(1)
        pod.looks_again()
    assert pod.file.read_text() == "decrypted"
