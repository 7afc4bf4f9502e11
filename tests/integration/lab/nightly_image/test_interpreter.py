"""The image's Python, from the pinned packages of conda-forge."""

import subprocess
import tomllib

import pytest
from packaging.specifiers import SpecifierSet

from clusterspec.lab.nightly_image import interpreter
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs.progress import Task, silent
from tests.architecture.code import ROOT

TASK = Task(silent, "python", 1, 1)


def test_the_interpreter_is_supported_and_uses_the_cas_of_debian(tmp_path):
    python = interpreter.obtain_native(tmp_path / "log", TASK)
    script = (
        "import bz2, ctypes, lzma, platform, sqlite3, ssl, zlib;"
        "print(platform.python_version(), ssl.get_default_verify_paths().openssl_cafile)"
    )
    version, ca_file = subprocess.check_output([python, "-IB", "-c", script], text=True).split()
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    assert version in SpecifierSet(project["requires-python"])
    assert ca_file == "/opt/python/ssl/cert.pem"
    assert str((python.parent.parent / "ssl/cert.pem").readlink()) == "/etc/ssl/certs/ca-certificates.crt"


def test_a_package_with_another_hash_is_refused(tmp_path, monkeypatch):
    file = interpreter.list_packages()[0].partition("=")[0]
    monkeypatch.setattr(interpreter, "list_packages", lambda _architecture: [f"{file}={'0' * 64}"])
    with pytest.raises(UserError, match="hash mismatch"):
        interpreter.install(tmp_path / "root", tmp_path / "log", TASK)
