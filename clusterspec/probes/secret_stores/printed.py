"""Read a credential from the output of a command, such as `secret-tool lookup`, `pass show` or `sops decrypt`."""

import subprocess
from collections.abc import Sequence
from pathlib import Path

from clusterspec.core import userfiles
from clusterspec.probes import memory, sent
from clusterspec.probes.outcomes import CannotObserve

TIMEOUT_SECONDS = 120
"""The command's timeout, long enough to type a passphrase."""


def capture_text(name: str, command: Sequence[str]) -> str:
    """Run the command and return its output without trailing newlines.

    The output is registered for redaction under `name`, the credential's name.

    Raises:
        CannotObserve: the command failed or timed out. The error omits the output, which may be the secret.

    """
    try:
        process = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, timeout=TIMEOUT_SECONDS, check=False
        )
        if process.returncode == 0 and len(process.stdout) <= userfiles.MAX_FILE_BYTES:
            value = userfiles.decode_text(process.stdout).rstrip("\n")
            sent.announce_secret(name, value)
            return value
        reason = (
            f"exited with code {process.returncode}"
            if process.returncode
            else "printed too much output for a secret"
        )
    except subprocess.TimeoutExpired:
        reason = f"did not finish within {TIMEOUT_SECONDS} s"
    except OSError as error:
        reason = f"cannot start: {error.strerror}"
    except ValueError:
        reason = "printed no text in UTF-8"
    raise CannotObserve(f"the credential {name}", "this machine", f"`{command[0]}` {reason}")


def to_file_content(value: str) -> bytes:
    """Return a secret as file content. OpenSSH rejects a key without a trailing newline."""
    return (f"{value.rstrip()}\n" if "\n" in value else value).encode()


def capture_to_file(name: str, command: Sequence[str]) -> Path:
    """Like `capture_text`, but return the path of an in-memory file that holds the output until this process exits."""
    return memory.get_cached_file(name, to_file_content(capture_text(name, command)))
