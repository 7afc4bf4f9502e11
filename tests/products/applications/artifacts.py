"""Installs the pinned applications into the lab's cache. Nothing is installed on the host."""

from __future__ import annotations

import shutil
import sys
from dataclasses import replace
from functools import cache
from pathlib import Path

import uv

from clusterspec.lab.artifacts import debian, pins, system
from clusterspec.target.programs import cache as caches
from clusterspec.target.programs import download, processes
from clusterspec.target.programs.cache import default_root
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent
from tests.products.applications.versions import DEBIAN_SERIES

_HERE = Path(__file__).parent
_PYTHON_FOLDERS = ("bin", "include", "lib")
_DEBIAN_EXTRAS = (
    *("roundcube-sqlite3", "php-cli", "python3-aiosmtpd"),
    *("busybox-static", "ca-certificates", "fontconfig"),  # the `system` module needs these
)


@cache
def install_mail_system() -> Path:
    """Return a Debian root file system with Roundcube, Dovecot and an SMTP server."""
    packages = tuple(pins.DebianPackage(name, series, ()) for name, series in DEBIAN_SERIES.items())
    mail_pins = replace(pins.load(), packages=packages, system_packages=_DEBIAN_EXTRAS)
    root = system.obtain(mail_pins, CacheLayout(default_root()), Task(silent, "debian", 1, 1))
    debian.versions(packages, root)
    return root


@cache
def install_python() -> Path:
    """Return the interpreter of the applications from PyPI."""
    layout, lines = CacheLayout(default_root()), (_HERE / "python.lock").read_text().splitlines()
    packages = [line for line in lines if not line.startswith("#")]

    def install(folder: Path) -> None:
        unpacked = folder / "unpacked"
        processes.run(
            [sys.executable, "-P", download.__file__, str(unpacked), *packages], log=layout.log("python")
        )
        for name in _PYTHON_FOLDERS:
            for source in sorted(unpacked.glob(f"*/{name}")):
                shutil.copytree(source, folder / name, symlinks=True, dirs_exist_ok=True)
        caches.remove(unpacked)

    key = caches.key({"packages": " ".join((*packages, *_PYTHON_FOLDERS)).encode()})
    return layout.store.obtain("python", key, install) / "bin/python3.14"


@cache
def install_application(name: str) -> Path:
    """Return the folder with the packages of NAME.lock, for `install_python`. Some need the host's C++ compiler."""
    layout, lock = CacheLayout(default_root()), _HERE / f"{name}.lock"
    options = ("--quiet", "--no-deps", "--require-hashes", "--link-mode=copy", f"--python={install_python()}")

    def install(folder: Path) -> None:
        # Compiled files would change the interpreter's cache entry.
        command = [
            "env",
            "PYTHONDONTWRITEBYTECODE=1",
            "CFLAGS=-O0",
            "CXXFLAGS=-O0",
            uv.find_uv_bin(),
            "pip",
            "install",
            *options,
        ]
        processes.run([*command, f"--target={folder}/packages", "-r", str(lock)], log=layout.log(name))

    return layout.store.obtain(name, caches.key({"lock": lock.read_bytes()}), install) / "packages"
