"""Programs from conda-forge: rattler gets a package of ours from a mirror on loopback."""

import functools
import hashlib
import http.server
import io
import tarfile
import threading
from dataclasses import replace

import pytest

from clusterspec.lab.artifacts.pins import Check, CondaPrograms
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import conda
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent


@pytest.fixture
def pin(tmp_path, monkeypatch):
    file = tmp_path / "mirror/conda-forge/linux-64/greeter-1.2-h0_0.tar.bz2"
    file.parent.mkdir(parents=True)
    with tarfile.open(file, "w:bz2") as archive:
        for name, content in {"bin/greet": b"#!/bin/sh\necho greet 1.2\n", "share/manual": b"text"}.items():
            member = tarfile.TarInfo(name)
            member.size = len(content)
            archive.addfile(member, io.BytesIO(content))
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path / "mirror")
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        monkeypatch.setenv("CONDA_CHANNEL_ALIAS", f"http://127.0.0.1:{server.server_port}")
        monkeypatch.setenv("NO_PROXY", "127.0.0.1")
        packages = {"greeter": hashlib.sha256(file.read_bytes()).hexdigest()}
        yield CondaPrograms(
            "greeter", "v1.2", "h0_0", packages, ("greet",), Check(("greet",), "1.2"), "tar.bz2"
        )
        server.shutdown()


def obtain(pin, tmp_path):
    return conda.obtain(pin, CacheLayout(tmp_path / "cache"), Task(silent, pin.name, 1, 1))


def test_only_the_pinned_programs_are_kept_and_downloaded_once(pin, tmp_path):
    folder = obtain(pin, tmp_path)
    assert sorted(path.name for path in folder.iterdir()) == ["greet", "manifest.json"]
    (tmp_path / "mirror").rename(tmp_path / "gone")
    assert obtain(pin, tmp_path) == folder


@pytest.mark.parametrize(
    ("change", "complaint"),
    [
        ({"packages": {"greeter": "0" * 64}}, "has sha256 [0-9a-f]{64}, but 0{64} is pinned"),
        ({"build": "h1_0"}, "greeter-1.2-h1_0.tar.bz2 cannot be downloaded: .*404"),
        ({"programs": ("greet", "wave")}, "no package of greeter v1.2 has wave"),
    ],
)
def test_package_that_differs_from_its_pin_is_refused(pin, tmp_path, change, complaint):
    with pytest.raises(UserError, match=complaint):
        obtain(replace(pin, **change), tmp_path)
    assert not list((tmp_path / "cache/artifacts").glob("greeter-*"))
