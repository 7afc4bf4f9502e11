"""Preload container images onto a lab node.

Each node gets a copy of the image seed, with hard links for the files that never change.
"""

import errno
import os
import subprocess
from pathlib import Path

_DATABASES = ("*.db", "*/*.db")


def preload_images(seed: Path, into: Path) -> None:
    """Make ``into`` (missing or empty) a containerd root like ``seed``, in less than a second.

    Blobs and unpacked layers are hard links: containerd replaces or removes such files and never writes into one, and
    containers use them through an overlay. Databases (``*.db``), into which it does write, are copied. On another file
    system everything is copied. Raises FileExistsError if ``into`` is not empty, and OSError if copying fails.
    """
    into.mkdir(parents=True, exist_ok=True)
    if any(into.iterdir()):
        raise FileExistsError(errno.EEXIST, "the containerd data directory is not empty", str(into))
    # Use cp: while other threads run, Python needs seconds for these 12,000 files.
    try:
        _copy("--link", f"{seed}/.", into)
    except OSError:
        _copy("--remove-destination", f"{seed}/.", into)
        return
    for database in (file for pattern in _DATABASES for file in seed.glob(pattern)):
        _copy("--remove-destination", database, into / database.relative_to(seed))


def _copy(option: str, source: str | Path, target: Path) -> None:
    process = subprocess.run(["cp", "--archive", option, source, target], capture_output=True, check=False)
    if process.returncode:
        raise OSError(os.fsdecode(process.stderr).partition("\n")[0])
