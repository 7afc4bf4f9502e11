"""Obtains the credentials of a kubeconfig's user for each request, in the same way as client-go.

The official Python client is not used for this. It runs an exec credential plugin for every request and without a
timeout, continues anonymously if the plugin fails, reads `tokenFile` only once, and ignores impersonation.
"""

import atexit
import contextlib
import json
import os
import re
import signal
import subprocess
import sys
import threading
import time
from base64 import b64decode
from dataclasses import dataclass, field
from datetime import datetime
from pathlib import Path
from typing import Any, cast
from urllib.parse import quote

import kubernetes.client
import kubernetes.config

from clusterspec.core import userfiles
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.core.text import encode_base64, take_end
from clusterspec.probes import memory, sent
from clusterspec.probes.cluster import oidc_provider
from clusterspec.probes.cluster.kubeconfig import Kubeconfig

PLUGIN_TIMEOUT_SECONDS = 120.0
"""The timeout for a credential plugin, long enough to sign in with a browser."""
_RENEWAL_MARGIN_SECONDS = 10.0
"""A credential is renewed this many seconds before it expires."""
_MIN_CACHE_SECONDS = 10.0
"""A plugin's result is cached for at least this many seconds, even if it failed or was rejected."""
_TOKEN = re.compile(r"[ -~]+")
_CLUSTER_KEYS = (
    "server",
    "tls-server-name",
    "insecure-skip-tls-verify",
    "certificate-authority-data",
    "proxy-url",
)
_config: Any = kubernetes.config


class NoCredential(Exception):
    """The user's credential cannot be obtained. The message says why, and never contains a secret."""


@dataclass(frozen=True, slots=True)
class Credential:
    """A user's Authorization header and client certificate and key paths. Missing values are ""."""

    authorization: str = field(default="", repr=False)
    certificate: str = ""
    key: str = ""


def get_credential(config: Kubeconfig, seconds: float) -> Credential:
    """Return the user's current credential, waiting up to `seconds` for a plugin. Raises NoCredential."""
    user = config.user
    static = Credential(
        _build_authorization(config),
        _resolve_file(user, "client-certificate"),
        _resolve_file(user, "client-key"),
    )
    if static != Credential() or not user.get("exec"):
        return static
    return _get_plugin(config).credential(seconds)


def invalidate_credential(config: Kubeconfig) -> None:
    """Record that the server rejected the credential, so that a credential plugin runs again."""
    if config.user.get("exec"):
        _get_plugin(config).invalidate()


def impersonation_headers(config: Kubeconfig) -> list[tuple[str, str]]:
    """Return the Impersonate-* headers for the user's `as` and `as-*` settings. Header names may repeat."""
    user = config.user
    extra = get_mapping(user, "as-user-extra")
    headers = [
        ("Impersonate-User", user.get("as")),
        ("Impersonate-Uid", user.get("as-uid")),
        *(("Impersonate-Group", group) for group in user.get("as-groups") or ()),
        *((f"Impersonate-Extra-{quote(key, safe='')}", value) for key in extra for value in extra[key]),
    ]
    # A header is sent as Latin-1, and the server reads UTF-8.
    return [(name, str(value).encode().decode("latin-1")) for name, value in headers if value]


def write_memory_file(content: str | bytes, *_: object, **__: object) -> str:
    """Store content in an in-memory file and return its path.

    A temporary file on disk would leave private keys behind if the process were killed.
    """
    data = content.encode() if isinstance(content, str) else content
    if b"PRIVATE KEY" in data:
        sent.announce_secret("the client's private key", data.decode(errors="replace"))
    return str(memory.get_cached_file("kubeconfig", data))


_config.kube_config._create_temp_file_with_content = write_memory_file  # noqa: SLF001 - it has no option for this


def inline_data_path(entry: JsonObject, name: str) -> str:
    """Return the path of an in-memory file with an entry's `NAME-data`, or "". Raises NoCredential."""
    try:
        return write_memory_file(b64decode(data)) if (data := entry.get(f"{name}-data")) else ""
    except TypeError, ValueError:
        raise NoCredential(f"{name}-data is not base64") from None


def _resolve_file(user: JsonObject, name: str) -> str:
    path = inline_data_path(user, name) or str(user.get(name) or "")
    if path and not os.access(path, os.R_OK):
        raise NoCredential(f"{name} {path} cannot be read")
    return path


def _build_authorization(config: Kubeconfig) -> str:
    user = config.user
    if user.get("auth-provider"):
        return _get_provider_token(config)
    if file := user.get("tokenFile"):
        # Read for each request: the kubelet replaces the token of a pod long before the pod ends.
        try:
            return _format_bearer(userfiles.read_text(Path(file)), f"tokenFile {file}")
        except (OSError, userfiles.Unreadable) as error:
            if not user.get("token"):
                reason = getattr(error, "strerror", error)
                raise NoCredential(f"tokenFile {file} cannot be read: {reason}") from None
    if user.get("token"):
        return _format_bearer(user["token"], "token")
    if user.get("username"):
        return "Basic " + encode_base64(f"{user['username']}:{user.get('password', '')}")
    return ""


def _format_bearer(token: object, source: str) -> str:
    text = str(token).strip()
    if not _TOKEN.fullmatch(text):
        raise NoCredential(f"{source} is {'not one line of ASCII' if text else 'empty'}")
    return f"Bearer {text}"


_providers: dict[str, Any] = {}
_plugins: dict[str, _Plugin] = {}
_lock = threading.Lock()


def _get_provider_token(config: Kubeconfig) -> str:
    """Return the token of an `auth-provider`. The official client handles only providers that kubectl has dropped."""
    name = get_mapping(config.user, "auth-provider").get("name")
    if name == "oidc":
        try:
            return _format_bearer(oidc_provider.get_id_token(config), "id-token")
        except oidc_provider.NotRenewed as error:
            raise NoCredential(f"the OIDC id-token is missing or has expired, and {error}") from None
    provider = json.dumps(config.user["auth-provider"], default=str)
    with _lock:
        try:
            if provider not in _providers:
                document = {
                    "contexts": [{"name": "it", "context": {"cluster": "it", "user": "it"}}],
                    "clusters": [{"name": "it", "cluster": {"server": "http://unused"}}],
                    "users": [{"name": "it", "user": {"auth-provider": json.loads(provider)}}],
                }
                _providers[provider] = _config.kube_config.KubeConfigLoader(document, "it")
            settings = cast("Any", kubernetes.client).Configuration()
            _providers[provider].load_and_set(settings)
        except Exception as error:  # noqa: BLE001 - any error message here may quote a token
            raise NoCredential(f"the auth-provider {name} failed: {type(error).__name__}") from None
    if "BearerToken" not in settings.api_key:
        raise NoCredential(f"the auth-provider {name} returned no token")
    return _format_bearer(settings.api_key["BearerToken"].removeprefix("Bearer "), f"the token of {name}")


def _get_plugin(config: Kubeconfig) -> _Plugin:
    with _lock:
        return _plugins.setdefault(repr((config.user["exec"], config.cluster)), _Plugin(config))


class _Plugin:
    """Runs an exec credential plugin and caches its result.

    Concurrent callers share one run in a background thread, so that each caller can apply its own timeout.
    """

    def __init__(self, config: Kubeconfig) -> None:
        self._spec, self._cluster = get_mapping(config.user, "exec"), config.cluster
        self._name = f"the credential plugin `{self._spec.get('command')}`"
        self._lock = threading.Lock()
        self._running: threading.Thread | None = None
        self._credential_or_error: Credential | str = ""
        self._obtained_at = self._renew_at = 0.0

    def credential(self, seconds: float) -> Credential:
        terminal = self._spec.get("interactiveMode") != "Never" and _has_terminal()
        with self._lock:
            if self._running is None and time.time() >= self._renew_at:
                self._running = threading.Thread(target=self._renew, args=(terminal,), daemon=True)
                self._running.start()
            running = self._running
        if running is not None:
            running.join(None if terminal else seconds)
            if running.is_alive():
                raise NoCredential(
                    f"{self._name} did not respond within {seconds:g} s; sign in with kubectl first"
                )
        if isinstance(self._credential_or_error, str):
            raise NoCredential(self._credential_or_error)
        return self._credential_or_error

    def invalidate(self) -> None:
        with self._lock:
            self._renew_at = min(self._renew_at, self._obtained_at + _MIN_CACHE_SECONDS)

    def _renew(self, terminal: bool) -> None:  # noqa: FBT001 - the argument of a thread
        try:
            credential_or_error, renew_at = self._parse_credential(self._run_plugin(terminal=terminal))
        except NoCredential as error:
            credential_or_error, renew_at = f"{self._name} {error}", time.time() + _MIN_CACHE_SECONDS
        except (AttributeError, KeyError, TypeError, ValueError) as error:
            credential_or_error = f"{self._name} or its output is malformed ({type(error).__name__})"
            renew_at = time.time() + _MIN_CACHE_SECONDS
        with self._lock:
            self._credential_or_error = credential_or_error
            self._obtained_at, self._renew_at = time.time(), renew_at
            self._running = None

    def _parse_credential(self, output: bytes) -> tuple[Credential, float]:
        """Return the credential of an ExecCredential, and the Unix time at which to renew it."""
        status = get_mapping(parse_json_object(output) or {}, "status")
        token, certificate, key = map(status.get, ("token", "clientCertificateData", "clientKeyData"))
        if not (token or (certificate and key)):
            raise NoCredential("printed no ExecCredential with a token or a certificate")
        files = (write_memory_file(certificate), write_memory_file(key)) if certificate and key else ()
        expiration = status.get("expirationTimestamp")
        remaining_seconds = (
            datetime.fromisoformat(expiration).timestamp() - time.time() if expiration else float("inf")
        )
        renew_at = time.time() + max(remaining_seconds - _RENEWAL_MARGIN_SECONDS, remaining_seconds / 2)
        return Credential(_format_bearer(token, "printed a token that") if token else "", *files), renew_at

    def _run_plugin(self, *, terminal: bool) -> bytes:
        if self._spec.get("interactiveMode") == "Always" and not terminal:
            raise NoCredential("needs a terminal (interactiveMode: Always), which a run does not have")
        try:
            process = subprocess.Popen(
                [str(argument) for argument in (self._spec["command"], *(self._spec.get("args") or ()))],
                stdin=None if terminal else subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=None if terminal else subprocess.PIPE,
                env=self._build_environment(terminal=terminal),
                start_new_session=not terminal,
            )
        except OSError as error:
            hint = " ".join(str(self._spec.get("installHint") or "").split())
            raise NoCredential(f"cannot be started: {error.strerror}. {hint}".rstrip(". ")) from None

        def kill_plugin() -> None:
            with contextlib.suppress(ProcessLookupError, PermissionError):
                (os.kill if terminal else os.killpg)(process.pid, signal.SIGKILL)

        atexit.register(kill_plugin)
        with process:
            try:
                output, stderr = process.communicate(timeout=PLUGIN_TIMEOUT_SECONDS)
            except subprocess.TimeoutExpired as expired:
                kill_plugin()
                raise NoCredential(
                    f"timed out after {PLUGIN_TIMEOUT_SECONDS:g} s{_format_stderr(expired.stderr)}"
                ) from None
            finally:
                atexit.unregister(kill_plugin)
        if process.returncode:
            raise NoCredential(f"exited with status {process.returncode}{_format_stderr(stderr)}")
        return output

    def _build_environment(self, *, terminal: bool) -> dict[str, str]:
        spec: dict[str, Any] = {"interactive": terminal}
        if self._spec.get("provideClusterInfo"):
            spec["cluster"] = {key: self._cluster[key] for key in _CLUSTER_KEYS if key in self._cluster}
            for extension in get_list(self._cluster, "extensions"):
                if extension.get("name") == "client.authentication.k8s.io/exec":
                    spec["cluster"]["config"] = extension.get("extension")
        request = {"apiVersion": self._spec.get("apiVersion"), "kind": "ExecCredential", "spec": spec}
        plugin_env = {
            str(variable["name"]): str(variable["value"]) for variable in get_list(self._spec, "env")
        }
        return {**os.environ, **plugin_env, "KUBERNETES_EXEC_INFO": json.dumps(request, default=str)}


def _has_terminal() -> bool:
    with contextlib.suppress(AttributeError, ValueError):  # it is None, or closed
        return sys.stdin.isatty() and sys.stderr.isatty()
    return False


def _format_stderr(stderr: bytes | None) -> str:
    text = " ".join((stderr or b"").decode(errors="replace").split())
    return f": {take_end(text, 500)}" if text else ""
