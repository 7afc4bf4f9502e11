"""Atomic file writes: a reader sees the old or the new content, even if the writer is killed."""

import os
from pathlib import Path


def write(file: Path, content: bytes, *, private: bool = False) -> None:
    """Write a file atomically, creating its folder. Raises OSError.

    A ``private`` file is readable only by its owner from the moment it is created. This function does not check for
    secrets; `reports.store.write` does.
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
