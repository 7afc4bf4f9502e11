"""A secret that a command prints, such as `secret-tool lookup`, `pass show` or `sops decrypt`."""

from __future__ import annotations

import subprocess
from collections.abc import Sequence
from pathlib import Path

from clusterspec import userfiles
from clusterspec.probes import memory, sent
from clusterspec.probes.outcomes import CannotObserve

SECONDS = 120
"""The command's timeout, long enough to type a passphrase."""


def text(name: str, command: Sequence[str]) -> str:
    """Return the command's output, without trailing newlines. Takes at most `SECONDS`.

    Raises:
        CannotObserve: it fails. The error has none of its output, which may be the secret.

    """
    try:
        process = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, timeout=SECONDS, check=False
        )
        if process.returncode == 0 and len(process.stdout) <= userfiles.MAX_FILE_BYTES:
            value = userfiles.decode_text(process.stdout).rstrip("\n")
            sent.announce(name, value)
            return value
        reason = (
            f"exited with code {process.returncode}"
            if process.returncode
            else "printed too much for a secret"
        )
    except subprocess.TimeoutExpired:
        reason = f"did not finish within {SECONDS} s"
    except OSError as error:
        reason = f"cannot start: {error.strerror}"
    except ValueError:
        reason = "printed no text"
    raise CannotObserve(f"the credential {name}", "this machine", f"`{command[0]}` {reason}")


def content(value: str) -> bytes:
    """Return a secret as file content. OpenSSH rejects a key without a trailing newline."""
    return (f"{value.rstrip()}\n" if "\n" in value else value).encode()


def file(name: str, command: Sequence[str]) -> Path:
    """Return a file in memory with the command's output; it lasts as long as this process. Raises as `text`."""
    return memory.get_cached_file(name, content(text(name, command)))
