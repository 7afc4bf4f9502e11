"""Replaces a file so that a reader, or a kill, finds the old content or the new one, never a part."""

from __future__ import annotations

import os
from pathlib import Path


def write(file: Path, content: bytes, *, private: bool = False) -> None:
    """Write a file, and make its folder. Secrets are not looked for: `reports.store.write` does that. Raises OSError.

    private: only its owner can read it, from its first byte on.
    """
    file.parent.mkdir(parents=True, exist_ok=True)
    temporary = file.with_name(f".{file.name}.{os.getpid()}.tmp")
    try:
        if private:
            temporary.unlink(missing_ok=True)
            temporary.touch(0o600, exist_ok=False)
        temporary.write_bytes(content)
        temporary.replace(file)
    finally:
        temporary.unlink(missing_ok=True)
