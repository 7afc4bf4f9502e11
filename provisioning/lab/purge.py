"""Remove all that labs have put on this machine: every lab, its layer 00, and the cache."""

from __future__ import annotations

import contextlib
import fcntl
from pathlib import Path

from clusterspec.inventory.problem import Refusal
from clusterspec.provisioning.lab import sweep
from clusterspec.provisioning.lab.artifacts import cache
from clusterspec.provisioning.lab.lab import HOME


def folders() -> list[Path]:
    """Those of the labs' folders that exist."""
    return [folder for folder in (HOME, cache.default_root()) if folder.exists()]


def purge() -> None:
    """Remove every lab and `folders`.

    Raises, before anything is removed:
        Problem: something is mounted below a folder.
        Refusal: another process builds a lab or an artifact.

    """
    for folder in folders():
        cache.refuse_mounts(folder)
    locks = [*HOME.glob("persistent/*/lock"), *cache.default_root().glob("*/.locks/*")]
    for file in locks:
        with file.open() as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise Refusal(
                    f"another process is building, and holds {file}", "wait until it has ended"
                ) from None
    for lab in sweep.labs():
        sweep.sweep(lab)
    for folder in folders():
        _empty(folder)
        # A volume that is mounted there, or a link to one, is the machine's own.
        with contextlib.suppress(OSError):
            folder.rmdir()


def _empty(folder: Path) -> None:
    for entry in sorted(folder.iterdir()):
        if entry.is_symlink() or entry.is_file():
            entry.unlink()
        else:
            cache.remove(entry)
