"""Provides the ID token of a kubeconfig's OIDC `auth-provider`, and leaves its renewal to kubectl.

Many providers accept a refresh token only once. A client must therefore store the new refresh token in the user's
kubeconfig, or the user is signed out. kubectl does that, and also verifies the provider's certificate.
"""

import fcntl
import os
import shutil
import subprocess
import tempfile
import threading
import time
from base64 import urlsafe_b64decode
from dataclasses import dataclass
from pathlib import Path

from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty, parse_json_object
from clusterspec.core.text import take_end
from clusterspec.probes import sent
from clusterspec.probes.cluster import kubeconfig, kubefiles
from clusterspec.probes.cluster.kubeconfig import Kubeconfig

_EXPIRY_MARGIN_SECONDS = 10.0
"""kubectl renews a token only if it expires within this time."""
_RETRY_SECONDS = 10.0
_KUBECTL_TIMEOUT_SECONDS = 120.0
"""Generous, because a kubectl that is killed during the renewal may lose the new refresh token."""
_SECRET_KEYS = ("id-token", "refresh-token", "client-secret")


class NotRenewed(Exception):
    """An expired ID token was not renewed. The message says why, and contains no secret."""


@dataclass(slots=True)
class _State:
    """The newest known version of a context, and the last failure to renew its token."""

    config: Kubeconfig
    failure: str = ""
    retry_at: float = 0.0


_states: dict[str, _State] = {}
_lock = threading.Lock()


def get_id_token(config: Kubeconfig) -> str:
    """Return an ID token that has not expired. Raises NotRenewed."""
    if _is_current(config):
        return _get_token(config)
    with _lock:
        state = _states.setdefault(config.destination, _State(config))
        if not _is_current(state.config):
            if time.monotonic() < state.retry_at:
                raise NotRenewed(state.failure)
            try:
                state.config = _renew(config)
            except (NotRenewed, OSError, kubefiles.Unusable) as error:
                reason = (
                    f"the kubeconfig cannot be locked: {error}" if isinstance(error, OSError) else str(error)
                )
                state.failure, state.retry_at = reason, time.monotonic() + _RETRY_SECONDS
                raise NotRenewed(state.failure) from None
        _ = state.config.path  # updates the copy from which kubectl runs commands in pods
        return _get_token(state.config)


def _get_settings(config: Kubeconfig) -> JsonObject:
    return mapping_or_empty(config.user, "auth-provider", "config")


def _get_token(config: Kubeconfig) -> str:
    return str(_get_settings(config).get("id-token") or "")


def _is_current(config: Kubeconfig) -> bool:
    try:
        _, payload, _ = _get_token(config).split(".")
        claims = parse_json_object(urlsafe_b64decode(f"{payload}==")) or {}
        return float(claims["exp"]) > time.time() + _EXPIRY_MARGIN_SECONDS
    except KeyError, TypeError, ValueError:
        return False


def _renew(config: Kubeconfig) -> Kubeconfig:
    """Return the context with a current token, which another process may already have stored."""
    if not all(file.is_file() for file in config.files):
        raise NotRenewed("the kubeconfig is not a regular file; sign in again")
    user_file = _find_user_file(config)
    with user_file.open("rb") as lock:
        # Providers may revoke the whole login if two workers present the same refresh token.
        fcntl.flock(lock, fcntl.LOCK_EX)
        if _is_current(latest := _reload(config)):
            return latest
        if not _get_settings(latest).get("refresh-token"):
            raise NotRenewed("the kubeconfig has no refresh-token; sign in again")
        _require_writable(latest, user_file)
        errors = _run_kubectl(latest)
        renewed = _reload(config)
    if _get_token(renewed) == _get_token(latest):
        for key in _SECRET_KEYS:
            if secret := _get_settings(latest).get(key):
                errors = errors.replace(str(secret), f"[redacted: {key}]")
        raise NotRenewed(
            f"kubectl did not renew it: {' '.join(take_end(errors, 500).split()) or 'no reason given'}"
        )
    return renewed


def _reload(config: Kubeconfig) -> Kubeconfig:
    latest = kubeconfig.read(config.files, config.context)
    if latest.destination != config.destination:
        raise NotRenewed(f"the context {config.context} now has another cluster or user; start the run again")
    for key in _SECRET_KEYS:
        if secret := _get_settings(latest).get(key):
            sent.announce_secret(f"the kubeconfig's {key}", str(secret))
    return latest


def _find_user_file(config: Kubeconfig) -> Path:
    for file in config.files:
        if config.names["user"] in kubefiles.parse_section(file, kubefiles.parse_file(file), "users"):
            return file
    raise NotRenewed(f"the user {config.names['user']} was removed from the kubeconfig; sign in again")


def _require_writable(config: Kubeconfig, user_file: Path) -> None:
    """Raise NotRenewed unless kubectl can store the new tokens. kubectl finds out only after using the old token."""
    for file in config.files:
        if (lock_file := Path(f"{file}.lock")).exists():
            raise NotRenewed(f"{lock_file} exists; remove it if no kubectl is running")
        try:
            # kubectl creates a lock file beside every kubeconfig.
            tempfile.TemporaryFile(dir=file.parent).close()
            file.open("r+b" if file == user_file else "rb").close()
        except OSError:
            raise NotRenewed(
                f"kubectl cannot store new tokens in {file}; run kubectl with the original kubeconfig, "
                "or use a ServiceAccount token"
            ) from None


def _run_kubectl(config: Kubeconfig) -> str:
    """Make kubectl send one request, before which it renews the token. Return its error output."""
    if not (kubectl := shutil.which("kubectl")):
        raise NotRenewed("kubectl is not installed; install it, or sign in again")
    try:
        return subprocess.run(
            [kubectl, f"--context={config.context}", "get", "--raw=/version"],
            env={**os.environ, "KUBECONFIG": str(config)},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            timeout=_KUBECTL_TIMEOUT_SECONDS,
            start_new_session=True,  # Ctrl-C must not interrupt the renewal
            check=False,
        ).stderr.decode(errors="replace")
    except subprocess.TimeoutExpired:
        return f"it timed out after {_KUBECTL_TIMEOUT_SECONDS:g} s"
    except OSError as error:
        return f"it cannot be started: {error.strerror}"
