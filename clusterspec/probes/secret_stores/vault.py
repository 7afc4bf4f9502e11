"""Read the state, Raft peers and secrets of a HashiCorp Vault or OpenBao server.

Requests are sent with the hvac library and take at most twice the client's timeout. Secret values are returned only
as digests.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Any, cast
from urllib.parse import quote
lazy from pathlib import Path

import hvac
import hvac.exceptions
import requests

from clusterspec.core.json_limits import JsonTooDeep
from clusterspec.core.jsonobjects import (
    JsonObject,
    format_json_excerpt,
    get_list,
    get_mapping,
    parse_json_object,
)
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes.digests import short_sha256
from clusterspec.probes.network.time_limit import TimeLimitedVantage
from clusterspec.probes.outcomes import Malformed, NetworkFailure, TimedOut, classify
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import LimitExceeded
lazy from clusterspec.probes.vantage import Vantage

PORT = 8200
_INVALID_REDIRECT_URI = "https://nowhere.invalid/"
_hvac: Any = hvac
_errors: Any = hvac.exceptions
_STATUS: dict[Any, int] = {
    _errors.InvalidRequest: 400,
    _errors.Unauthorized: 401,
    _errors.Forbidden: 403,
    _errors.InvalidPath: 404,
    _errors.RateLimitExceeded: 429,
    _errors.InternalServerError: 500,
    _errors.VaultNotInitialized: 501,
    _errors.BadGateway: 502,
    _errors.VaultDown: 503,
}
"""The HTTP status of each exception of hvac."""


@dataclass(frozen=True, slots=True)
class VaultClient:
    """The settings for connecting to Vault.

    `url` is "https://HOST:PORT". `token` is the token file, or None for anonymous requests. `timeout` is in seconds.
    """

    vantage: Vantage
    url: str
    roots: Path | None = None
    token: Path | None = None
    timeout: float = 5.0


@dataclass(frozen=True, slots=True)
class VaultRefused(NetworkFailure):
    """An error response from Vault, such as when it is sealed. `status` is the HTTP status, or 0 if unknown."""

    status: int
    reason: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"Vault refused ({self.status}): {self.reason}"


class State(StrEnum):
    """The state of a server."""

    ACTIVE = "active"
    STANDBY = "standby"
    SEALED = "sealed"
    UNINITIALIZED = "uninitialized"


@dataclass(frozen=True, slots=True)
class Member:
    """The status of one Vault server. `since` is when it became active (UTC), or None if it is not active."""

    name: str
    state: State
    version: str = field(default="", compare=False)
    since: datetime | None = None

    @property
    def unsealed(self) -> bool:
        """Whether the server is unsealed and can decrypt its storage."""
        return self.state in (State.ACTIVE, State.STANDBY)

    def __str__(self) -> str:
        since = f" since {self.since:%H:%M:%S}" if self.since else ""
        return f"{self.name} is {self.state.value}{since}" + (f" ({self.version})" if self.version else "")


@dataclass(frozen=True, slots=True)
class Peer:
    """A Raft peer, as the leader lists it. `address` is the "HOST:PORT" at which other peers reach it."""

    id: str
    address: str
    voter: bool
    leader: bool = False

    def __str__(self) -> str:
        role = "leads" if self.leader else "votes" if self.voter else "does not vote"
        return f"{self.id} at {self.address} {role}"


@dataclass(frozen=True, slots=True)
class Logins:
    """The enabled auth methods. `kinds` maps each mount path to its type, such as "kubernetes/" to "kubernetes"."""

    kinds: Mapping[str, str]

    def __str__(self) -> str:
        return ", ".join(f"{kind} at {path}" for path, kind in self.kinds.items()) or "none"


@dataclass(frozen=True, slots=True)
class KvSecret:
    """One version of a secret in a KV v2 engine, with the digest of each value by key. `created` is in UTC."""

    version: int
    digests: Mapping[str, str] = field(repr=False)
    created: datetime | None = field(default=None, compare=False)

    def __str__(self) -> str:
        return f"version {self.version} with {', '.join(sorted(self.digests)) or 'nothing'}"


def try_call[T](client: VaultClient, call: Callable[[Any], T]) -> T | NetworkFailure:
    """Make one call of hvac's client; return its result or the failure.

    Raises:
        CannotObserve: the machine or pod that should send the request is unusable (see `Vantage.dial`).

    """
    token = client.token.read_text(encoding="utf-8").strip() if client.token else ""
    with (
        TimeLimitedVantage(client.vantage, 2 * client.timeout) as bounded,
        http.session(bounded, verify=client.roots, timeout=client.timeout) as web,
    ):
        api = _hvac.Client(
            url=client.url, token=token, session=web, timeout=client.timeout, allow_redirects=False
        )
        try:
            reply = call(api)
        except _errors.VaultError as error:
            refused = VaultRefused(_STATUS.get(type(error), 0), _format_errors(text := str(error.text or "")))
            # Vault's own errors are JSON. A 404 page from a proxy must not be taken for a missing secret.
            return Malformed(str(refused)) if parse_json_object(text.encode()) is None else refused
        except RecursionError:  # hvac parses the JSON itself
            raise LimitExceeded("Vault's response", client.vantage.name, str(JsonTooDeep())) from None
        except (requests.RequestException, OSError) as error:
            failure = TimedOut(client.timeout) if bounded.expired else classify(error, after=client.timeout)
            if failure is None:
                raise
            return failure
    if isinstance(reply, requests.Response) and reply.is_redirect:  # a standby server without a leader
        return VaultRefused(
            reply.status_code, f"redirected to {reply.headers.get('Location', 'another server')}"
        )
    return reply


def _format_errors(text: str) -> str:
    """Return the list "errors" of a response as text."""
    message = ", ".join(map(str, (parse_json_object(text.encode()) or {}).get("errors") or ())) or text
    return " ".join(redact_and_truncate(message, 300).split()) or "no reason given"


def read_server_state(client: VaultClient, name: str) -> Member | NetworkFailure:
    """Return the state that a server reports. Needs no token and no other server."""
    health = _request_json(client, lambda api: api.sys.read_health_status(method="GET"))
    if isinstance(health, NetworkFailure):
        return health
    if "sealed" not in health:
        return Malformed(f"not a Vault health response: {format_json_excerpt(health)}")
    state, version = _parse_state(health), str(health.get("version", ""))
    if state is not State.ACTIVE:
        return Member(name, state, version)
    leader = _request_json(client, lambda api: api.sys.read_leader_status())
    if isinstance(leader, NetworkFailure):
        return leader
    return Member(name, state, version, _parse_time(leader.get("active_time")))


def _parse_state(health: JsonObject) -> State:
    if not health.get("initialized"):
        return State.UNINITIALIZED
    if health["sealed"]:
        return State.SEALED
    return State.STANDBY if health.get("standby") else State.ACTIVE


def list_peers(client: VaultClient) -> tuple[Peer, ...] | NetworkFailure:
    """Return the Raft peers, sorted by id. Needs a token."""
    data = _request_data(client, lambda api: api.sys.read_raft_config())
    if isinstance(data, NetworkFailure):
        return data
    raft_peers = (
        Peer(
            str(server["node_id"]),
            str(server["address"]),
            bool(server.get("voter")),
            bool(server.get("leader")),
        )
        for server in get_list(data, "config", "servers")
    )
    return tuple(sorted(raft_peers, key=lambda peer: peer.id))


def list_engines(client: VaultClient) -> Mapping[str, str] | NetworkFailure:
    """Return the secrets engines by path ("kv/": "kv version 2", "sys/": "system"). Needs a token."""
    return _list_mounts(client, lambda api: api.sys.list_mounted_secrets_engines())


def list_auth_methods(client: VaultClient) -> Logins | NetworkFailure:
    """Return the enabled auth methods. Needs a token."""
    methods = _list_mounts(client, lambda api: api.sys.list_auth_methods())
    return methods if isinstance(methods, NetworkFailure) else Logins(methods)


def accepts_role(client: VaultClient, kind: str, path: str, role: str) -> bool | NetworkFailure:
    """Tell whether an auth method ("kubernetes", "oidc") at this path has a role.

    The login itself cannot succeed: it has no valid token or redirect URI. Vault names an unknown role in its error;
    where the auth method is not enabled, it returns only "permission denied".
    """
    mount = path.strip("/")
    reply = _request_data(
        client,
        (lambda api: api.auth.kubernetes.login(role, "no token", use_token=False, mount_point=mount))
        if kind == "kubernetes"
        else (
            lambda api: api.auth.jwt.oidc_authorization_url_request(role, _INVALID_REDIRECT_URI, path=mount)
        ),
    )
    if not isinstance(reply, VaultRefused):
        return reply if isinstance(reply, NetworkFailure) else True
    if reply.status not in {_STATUS[_errors.InvalidRequest], _STATUS[_errors.Forbidden]}:
        return reply
    return f'"{role}"' not in reply.reason


def read_secret(
    client: VaultClient, mount: str, path: str, version: int | None = None
) -> KvSecret | NetworkFailure | None:
    """Return the latest or another version of a secret; None if it does not exist or was deleted."""
    data = _request_data(
        client,
        lambda api: api.secrets.kv.v2.read_secret_version(
            path, version=version, mount_point=mount.strip("/"), raise_on_deleted_version=True
        ),
    )
    if isinstance(data, VaultRefused) and data.status == 404:  # noqa: PLR2004 - HTTP
        return None
    if isinstance(data, NetworkFailure):
        return data
    metadata = get_mapping(data, "metadata")
    values = {key: _digest(value) for key, value in get_mapping(data, "data").items()}
    return KvSecret(int(metadata.get("version", 0)), values, _parse_time(metadata.get("created_time")))


def read_filled_keys(client: VaultClient, path: str) -> tuple[str, ...] | NetworkFailure | None:
    """Return the sorted keys with a value in the KV secret "MOUNT/PATH"; None if it does not exist or was deleted.

    Raises:
        ValueError: the path is in another kind of secrets engine, where reading may create a credential.

    """

    def read(api_path: str) -> JsonObject | NetworkFailure:
        return _request_data(client, lambda api: api.adapter.get(f"/v1/{quote(api_path)}"))

    # Any token that may read the secret may use this endpoint, unlike sys/mounts.
    mount = read(f"sys/internal/ui/mounts/{path}")
    if isinstance(mount, NetworkFailure):
        return mount
    if mount.get("type") not in {"kv", "generic"}:
        raise ValueError(f"{path} is in a secrets engine of the type {mount.get('type')}, not kv")
    is_versioned = get_mapping(mount, "options").get("version") == "2"
    data = read(f"{mount['path']}data/{path.removeprefix(mount['path'])}" if is_versioned else path)
    if isinstance(data, NetworkFailure):
        return None if data == VaultRefused(_STATUS[_errors.InvalidPath]) else data
    values = get_mapping(data, "data") if is_versioned else data
    return tuple(sorted(key for key, value in values.items() if _serialize_value(value)))


def _list_mounts(client: VaultClient, call: Callable[[Any], Any]) -> Mapping[str, str] | NetworkFailure:
    data = _request_data(client, call)
    if isinstance(data, NetworkFailure):
        return data
    return {path: _describe_mount(mount) for path, mount in sorted(data.items())}


def _describe_mount(mount: JsonObject) -> str:
    version = get_mapping(mount, "options").get("version")
    return str(mount.get("type", "")) + (f" version {version}" if version else "")


def _request_data(client: VaultClient, call: Callable[[Any], Any]) -> JsonObject | NetworkFailure:
    """Return the "data" field, which every successful response has."""
    reply = _request_json(client, call)
    if isinstance(reply, NetworkFailure):
        return reply
    return get_mapping(reply, "data") or Malformed(
        f"a response without data: {', '.join(reply) or 'nothing'}"
    )


def _request_json(client: VaultClient, call: Callable[[Any], Any]) -> JsonObject | NetworkFailure:
    """Return the JSON object of a response of any status; hvac parses only status 200."""
    reply = try_call(client, call)
    if isinstance(reply, NetworkFailure):
        return reply
    body = parse_json_object(reply.content) if isinstance(reply, requests.Response) else reply
    return cast("JsonObject", body) if isinstance(body, dict) else Malformed("not a JSON object")


def _digest(value: object) -> str:
    """Return the digest that this value would have in a Kubernetes Secret, or "" for an empty value."""
    return (text := _serialize_value(value)) and short_sha256(text)


def _serialize_value(value: object) -> str:
    """Return a value as External Secrets writes it into a Secret."""
    if value is None or isinstance(value, str):
        return value or ""
    # Match Go's json.Marshal, which sorts keys and escapes characters that are special in HTML or JavaScript.
    text = json.dumps(value, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
    return re.sub("[<>&\u2028\u2029]", lambda match: f"\\u{ord(match[0]):04x}", text)


def _parse_time(text: str | None) -> datetime | None:
    """Parse a time with nanoseconds; the year 0001 means never."""
    return datetime.fromisoformat(text) if text and not text.startswith("0001") else None
