"""Tests that start programs; the related unit tests are in tests/unit/lab/artifacts/test_system.py."""

import subprocess
from pathlib import Path

from clusterspec.lab.artifacts import tools


def test_launchers_point_to_the_most_recently_provided_system(tmp_path: Path) -> None:
    cache = tmp_path / "my cache"
    for name in ("first", "second"):
        (tmp_path / name / "usr/bin").mkdir(parents=True)
        (tmp_path / name / "usr/bin/curl").touch()
        # A stand-in for the program that makes the namespace.
        (tmp_path / name / "usr/bin/busybox").write_text('#!/bin/sh\nshift 8\nprintf "%s\\n" "$@"\n')
        (tmp_path / name / "usr/bin/busybox").chmod(0o755)
        tools.provide(tmp_path / name, cache)
    printed = subprocess.check_output([tools.folder(cache) / "curl", "a b"], text=True)
    assert printed.splitlines() == [str(tmp_path / "second"), "/usr/bin/curl", "a b"]
