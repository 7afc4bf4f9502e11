"""Runs Git to query a local checkout."""

import os
import subprocess
from collections.abc import Mapping
from pathlib import Path


def build_environment() -> dict[str, str]:
    """Return the environment without GIT_* variables, which point to another repository or index in a Git hook."""
    return {name: value for name, value in os.environ.items() if not name.startswith("GIT_")}


def run(
    folder: Path,
    *arguments: str,
    timeout: float | None,
    env: Mapping[str, str] | None = None,
    stdin: bytes = b"",
) -> subprocess.CompletedProcess[bytes]:
    """Run Git in a folder, with a timeout in seconds. Raises ``OSError`` and ``subprocess.TimeoutExpired``."""
    # Disable fsmonitor, which would run a program named in the checkout's configuration.
    command = ["git", "-c", "core.fsmonitor=false", "-C", str(folder), *arguments]
    env = build_environment() if env is None else env
    return subprocess.run(command, env=env, input=stdin, capture_output=True, check=False, timeout=timeout)


def read(folder: Path, *arguments: str, timeout: float | None) -> str:
    """Return Git's output; "" if Git is missing, fails or times out."""
    try:
        process = run(folder, *arguments, timeout=timeout)
    except OSError, subprocess.TimeoutExpired:
        return ""
    return "" if process.returncode else os.fsdecode(process.stdout)
