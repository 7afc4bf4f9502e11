"""Files in memory, for programs that read a secret from a path. The kernel frees them with this process."""

from __future__ import annotations

import os
from pathlib import Path


def file(name: str, content: bytes) -> int:
    """Return the descriptor of a new file that only this user can read. name: for messages; not unique."""
    descriptor = os.memfd_create(name)
    os.fchmod(descriptor, 0o600)
    with open(descriptor, "wb", closefd=False) as opened:
        opened.write(content)
    return descriptor


def path(descriptor: int) -> Path:
    """Return the path by which all processes of this user open the file, in any network namespace."""
    return Path(f"/proc/{os.getpid()}/fd/{descriptor}")
