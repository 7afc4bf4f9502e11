"""Exponential backoff for rejected credentials, so that frequent runs do not lock an account.

No value derived from a secret is stored: even a salted hash would let a reader test guesses. A credential is
identified by its name in the inventory, and a change is recognized by the modification time of its file.
"""

import hashlib
import json
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path

from clusterspec.core import text
from clusterspec.core.state import atomic
from clusterspec.probes.outcomes import CannotObserve

_DELAYS_SECONDS = (20 * 60, 2 * 3600, 24 * 3600)
"""The delays after the first, the second and each further consecutive rejection.

The first delay is short, because a restarting server may reject a correct password, but exceeds the 15 minutes for
which Vault counts failed logins.
"""
_MAX_EARLY_RETRIES = 2
"""How often a modified file may end a delay early. A secret agent may rewrite the same password before every run."""
_PREFIX = "backoff-"


@dataclass(frozen=True, slots=True)
class _Record:
    """The consecutive rejections of one credential. `at` and the file's mtime `modified` refer to the last one."""

    count: int = 0
    at: float = 0.0
    modified: int = 0
    early_retries: int = 0

    def get_remaining_seconds(self, now: float) -> float:
        if self.count < 1:
            return 0.0
        delay = _DELAYS_SECONDS[min(self.count, len(_DELAYS_SECONDS)) - 1]
        # A time further in the future means that the clock was set back.
        return max(self.at + delay - now, 0.0) if self.at - now < delay else 0.0


@dataclass(frozen=True, slots=True)
class LoginBackoff:
    """The backoff state of an inventory's credentials. Other secrets, such as a test's wrong password, are not delayed.

    Attributes:
        folder: Holds one file for each credential and server that has refused it.
        modified: For each credential name, the modification time of its file before the run, or 0.
        names: Maps the value of each loaded credential, plain or encoded, to the credential's name.

    """

    folder: Path
    modified: Mapping[str, int]
    names: dict[str, str] = field(default_factory=dict[str, str], repr=False)
    now: Callable[[], float] = time.time

    def note_secret(self, name: str, value: str) -> None:
        """Remember a loaded secret if it is one of the inventory's credentials."""
        if name in self.modified and value.strip():
            self.names[value.strip()] = min(name, self.names.get(value.strip(), name))

    def require_due(self, server: str, account: str, secret: str) -> None:
        """Raise CannotObserve if the secret must not be sent yet."""
        if not (name := self._find_name(secret)):
            return
        record = _read_record(self._get_file(server, account, name))
        remaining = record.get_remaining_seconds(self.now())
        may_retry_early = bool(self.modified[name]) and record.early_retries < _MAX_EARLY_RETRIES
        if remaining and not (may_retry_early and self.modified[name] != record.modified):
            advice = ", and repeat `clusterspec nightly install`, or `clusterspec nightly --first-heartbeat`"
            reason = (
                f"the credential {name} was refused in an earlier run, and is withheld for another "
                f"{text.format_duration(remaining)} so that no account is locked; correct it"
                f"{'' if may_retry_early else advice}"
            )
            raise CannotObserve(f"a login at {server}", "this machine", reason)

    def record_refusal(self, server: str, account: str, secret: str) -> None:
        """Start the next delay."""
        if name := self._find_name(secret):
            file, now = self._get_file(server, account, name), self.now()
            last = _read_record(file)
            early_retries = last.early_retries + bool(last.get_remaining_seconds(now))
            record = _Record(last.count + 1, now, self.modified[name], early_retries)
            # Ignoring the error is safe: no run starts unless its folder on the same volume is writable.
            with suppress(OSError):
                atomic.write(file, json.dumps(asdict(record)).encode())

    def record_acceptance(self, server: str, account: str, secret: str) -> None:
        """Forget the earlier refusals."""
        if name := self._find_name(secret):
            with suppress(OSError):
                self._get_file(server, account, name).unlink()

    def _find_name(self, secret: str) -> str:
        """Return the name of the credential in a password, a header such as "Bearer TOKEN", or lines of passwords."""
        parts = {secret.strip(), secret.partition(" ")[2].strip(), *map(str.strip, secret.splitlines())}
        return min((self.names[part] for part in parts if part in self.names), default="")

    def _get_file(self, server: str, account: str, name: str) -> Path:
        digest = hashlib.sha256(json.dumps([server, account.lower(), name]).encode()).hexdigest()
        return self.folder / f"{_PREFIX}{digest[:32]}"


def reset_delays(folder: Path) -> None:
    """End all delays. Raises OSError."""
    for file in folder.glob(f"{_PREFIX}*"):
        file.unlink(missing_ok=True)


def _read_record(file: Path) -> _Record:
    try:
        stored = json.loads(file.read_bytes())
        return _Record(
            int(stored["count"]), float(stored["at"]), int(stored["modified"]), int(stored["early_retries"])
        )
    except OSError, ValueError, LookupError, TypeError:
        return _Record()
