"""Keeps the suite from locking an account: a credential that a server has refused is not sent there again.

Every probe that presents a credential does so inside `track_attempt`; for HTTP, `web.http` does it for all requests.

* Within a run, other threads and workers wait until the first use of a credential has finished. If the server refused
  the credential, later uses get the recorded refusal without a request, and polling loops (`waiting`) stop early.
* Across runs, an account gets at most three refused passwords in five minutes: Grafana locks one after five.
* Frequent runs also withhold a refused credential of the inventory for up to a day (`login_backoff`).
* A published default password that was refused is not tried again for 13 hours (`try_default_password`).

The Kubernetes API is left out: it locks nothing, and its clients renew a token after a refusal.
"""

import fcntl
import hashlib
import hmac
import json
import time
from collections.abc import Callable, Generator
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import IO

from clusterspec.core.state import atomic, permissions
from clusterspec.probes.login_backoff import LoginBackoff
from clusterspec.probes.outcomes import CannotObserve

_MAX_REFUSALS = 3
"""The limit of failed logins per account within `_LOCKOUT_WINDOW_SECONDS`. Leaves room for a typo by the owner."""
_LOCKOUT_WINDOW_SECONDS = 5 * 60
_DEFAULT_PASSWORD_RETRY_SECONDS = 13 * 3600
"""Longer than the 12 hours for which Keycloak counts failed logins, but shorter than the nightly run interval."""
_MAX_RESERVED_TOTP_PERIODS = 10
"""A reservation further in the future means that the clock was set back."""
_ACCEPTED = "accepted"
NOT_SENT_AGAIN = "the credential was refused earlier in this run, and is not sent again"


@dataclass(frozen=True, slots=True)
class Credential:
    """A password, token or key for one server. `account` is the username for a password, and otherwise ""."""

    server: str
    secret: str = field(repr=False)
    account: str = ""

    def __str__(self) -> str:
        return f"the password of {self.account}" if self.account else "the credential"


@dataclass(frozen=True, slots=True)
class Refusal:
    """A record that a server rejected a credential.

    `status` is the HTTP status, or a command-line client's exit code. `error` is a fixed error code, never free text
    from the server.
    """

    status: int
    error: str = ""


@dataclass(frozen=True, slots=True)
class Ledger:
    """The directories in which login attempts are recorded.

    Attributes:
        run: A directory shared by the processes of one run, with one state file per credential.
        lasting: A directory shared by all runs against a cluster. It stores refusal times and no secrets.
        key: The HMAC key that turns a credential into a file name in `run`. The key is never written to disk.
        recovering: Whether the current scenario disrupts the platform. A restarting server may briefly refuse a
            correct credential, so a credential that was accepted earlier in the run may then be sent again.
        now: Returns the current Unix time.
        backoff: The delays after refusals in earlier runs; only frequent runs have them.

    """

    run: Path
    lasting: Path
    key: bytes = field(repr=False)
    recovering: bool = False
    now: Callable[[], float] = time.time
    backoff: LoginBackoff | None = None


@dataclass(slots=True)
class Attempt:
    """One use of a credential. The caller sets `refusal` or `accepted` if the server checked the credential.

    Attributes:
        earlier: The refusal recorded earlier in this run, if any. If set, the caller must not send the credential.
        is_outage: Whether `refusal` is only a precaution, because the server failed. Later runs are not delayed.

    """

    earlier: Refusal | None = None
    refusal: Refusal | None = None
    accepted: bool = False
    is_outage: bool = False


_ledgers: list[Ledger | None] = [None]
"""A stack of ledgers. All threads of this process use the last one."""
_refusal_messages: list[str] = []


@contextmanager
def use_ledger(ledger: Ledger | None) -> Generator[None]:
    """Use a ledger for a block."""
    _ledgers.append(ledger)
    try:
        yield
    finally:
        _ledgers.pop()


@contextmanager
def allow_retries() -> Generator[None]:
    """Allow refused credentials to be resent in a block that waits for its own new server to accept them."""
    with use_ledger(None):
        yield


@contextmanager
def suspend_and_reset() -> Generator[Ledger | None]:
    """Allow retries while a block builds, breaks or repairs the platform, then forget the run's earlier results.

    Yields the ledger that was in use, for `use_ledger`.
    """
    ledger = _ledgers[-1]
    try:
        with allow_retries():
            yield ledger
    finally:
        for file in ledger.run.glob("*") if ledger else ():
            file.unlink(missing_ok=True)


def watch() -> Callable[[], str | None]:
    """Return a function that reports the first refusal after this call, or None if there has been none."""
    initial_count = len(_refusal_messages)
    return lambda: _refusal_messages[initial_count] if len(_refusal_messages) > initial_count else None


@contextmanager
def track_attempt(credential: Credential) -> Generator[Attempt]:
    """Wrap a block that sends a credential, and record the outcome. The block must check `Attempt.earlier` first.

    Raises:
        CannotObserve: another refusal could lock the account.

    """
    ledger = _ledgers[-1]
    if ledger is None:
        yield Attempt()
        return
    name = hmac.new(ledger.key, json.dumps(asdict(credential)).encode(), hashlib.sha256).hexdigest()
    ledger.run.mkdir(parents=True, exist_ok=True)
    with (ledger.run / name).open("a+", encoding="utf-8") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        file.seek(0)
        state = file.read()  # "" before the first result, then `_ACCEPTED` or a `Refusal` as JSON
        if state == _ACCEPTED:
            fcntl.flock(file, fcntl.LOCK_UN)  # an accepted credential may be used concurrently
        elif state:
            _refusal_messages.append(_describe_refusal(credential))
            yield Attempt(earlier=Refusal(**json.loads(state)))
            return
        else:
            _prevent_lockout(ledger, credential)
        outcome = Attempt()
        yield outcome
        if outcome.refusal and not (state == _ACCEPTED and ledger.recovering):
            _write_state(file, json.dumps(asdict(outcome.refusal)))
            _count_refusal(ledger, credential)
            if ledger.backoff and not (state or outcome.is_outage):
                ledger.backoff.record_refusal(credential.server, credential.account, credential.secret)
            _refusal_messages.append(_describe_refusal(credential))
        elif outcome.accepted and not state:
            _write_state(file, _ACCEPTED)
            if ledger.backoff:
                ledger.backoff.record_acceptance(credential.server, credential.account, credential.secret)


def try_default_password(server: str, account: str, published: str, works: Callable[[], bool]) -> bool:
    """Return whether an account still has the product's default password, `published`.

    `works` performs the login. If the password was refused in the last 13 hours, return False without trying it.

    Raises:
        CannotObserve: `works` raised it, or no login was tried because the attempt could not be recorded.

    """
    ledger = _ledgers[-1]
    if ledger is None:
        return works()
    file = _get_persistent_file(ledger, "guess", server, account, published)
    if _read_recent_times(ledger, file, _DEFAULT_PASSWORD_RETRY_SECONDS):
        return False
    try:
        atomic.write(file, b"")  # check that a refusal could be recorded
    except OSError as error:
        reason = f"no password was tried, because the attempt cannot be recorded in {ledger.lasting}: {error.strerror}"
        raise CannotObserve(f"the default passwords at {server}", "this machine", reason) from None
    if works():
        return True
    atomic.write(file, f"{ledger.now()}\n".encode())
    return False


def reserve_totp_period(credential: Credential, current_period: int) -> int:
    """Return the first TOTP period, from `current_period` on, whose code no run has used for this account.

    A server rejects a code that it has accepted before (RFC 6238, section 5.2), and counts that as a failed login.
    """
    ledger, period = _ledgers[-1], current_period
    if ledger is None:
        return period
    path = _get_persistent_file(ledger, "totp", credential.server, credential.account.lower())
    with suppress(OSError):
        permissions.create_folder(ledger.lasting, permissions.PRIVATE_FOLDER)
        with path.open("a+", encoding="ascii", errors="replace") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            file.seek(0)
            last_used = file.read()
            if last_used.isdigit() and 0 <= int(last_used) - period < _MAX_RESERVED_TOTP_PERIODS:
                period = int(last_used) + 1
            _write_state(file, str(period))
    return period


def _describe_refusal(credential: Credential) -> str:
    return f"{credential.server} refuses {credential}, so it is not sent again in this run"


def _write_state(file: IO[str], state: str) -> None:
    fcntl.flock(file, fcntl.LOCK_EX)
    file.truncate(0)
    file.write(state)
    file.flush()


def _get_persistent_file(ledger: Ledger, kind: str, *names: str) -> Path:
    return ledger.lasting / f"{kind}-{hashlib.sha256(json.dumps(names).encode()).hexdigest()[:32]}"


def _read_recent_times(ledger: Ledger, file: Path, seconds: float) -> list[float]:
    """Return the recent Unix times in a file; one that is missing or broken has none."""
    try:
        times = [float(line) for line in file.read_text(encoding="utf-8").split()]
    except OSError, ValueError:
        return []
    return [timestamp for timestamp in times if 0 <= ledger.now() - timestamp < seconds]


def _read_refusals(ledger: Ledger, credential: Credential) -> tuple[Path, list[float]]:
    file = _get_persistent_file(ledger, "refused", credential.server, credential.account.lower())
    return file, _read_recent_times(ledger, file, _LOCKOUT_WINDOW_SECONDS)


def _prevent_lockout(ledger: Ledger, credential: Credential) -> None:
    if ledger.backoff:
        try:
            ledger.backoff.require_due(credential.server, credential.account, credential.secret)
        except CannotObserve as error:
            _refusal_messages.append(f"{credential.server}: {error.because}")
            raise
    _, times = _read_refusals(ledger, credential)
    if credential.account and len(times) >= _MAX_REFUSALS:
        reason = (
            f"{len(times)} logins of {credential.account} were refused in the last five minutes, and more could "
            "lock the account; run again in five minutes"
        )
        _refusal_messages.append(f"{credential.server}: {reason}")
        raise CannotObserve(f"a login at {credential.server}", "this machine", reason)


def _count_refusal(ledger: Ledger, credential: Credential) -> None:
    if credential.account:
        file, times = _read_refusals(ledger, credential)
        # Without this folder, the limit of one refusal in a run still holds.
        with suppress(OSError):
            atomic.write(file, "".join(f"{timestamp}\n" for timestamp in (*times, ledger.now())).encode())
