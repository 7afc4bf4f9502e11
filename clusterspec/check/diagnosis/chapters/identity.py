"""Snapshot of SSO: the identity provider's responses and settings, each login redirect, and waiting pods."""

from base64 import b64decode
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any
from urllib.parse import quote, urlsplit

from clusterspec.check.diagnosis.snapshot import (
    REQUEST_TIMEOUT_SECONDS,
    Collector,
    Context,
    Unavailable,
    try_observe,
)
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.oidc import codes, discovery, tokens
from clusterspec.probes.oidc.discovery import Discovery
from clusterspec.probes.oidc.relying_party import Start
from clusterspec.probes.oidc.signin import Callback, Denied, LoginPage
from clusterspec.probes.oidc.tokens import Client, RefusedExchange, Tokens
from clusterspec.probes.oidc.walk import LoginSession, Page, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.products.gitea import api as gitea
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.bodies import fail_if_stalled
from clusterspec.probes.web.http import Response
from clusterspec.probes.workloads import restarts
from clusterspec.probes.workloads.restarts import Waiting
from clusterspec.target.inventory import Identity
from clusterspec.target.inventory.applications import get_application

DISABLED = "DISABLED"
"""Keycloak's requirement value for an authentication step that is skipped."""
ID_TOKEN, USERINFO = "id.token.claim", "userinfo.token.claim"
"""Keycloak mapper settings that add a claim to the ID token and to the userinfo response."""
_PAGE_TIMEOUT_SECONDS = 8.0
"""Page timeout in seconds. An application that has just started responds slowly."""
_HTTPS_PORT, _OK = 443, 200
_SERVER_TIME_FORMAT = "%a %b %d %H:%M:%S %Z %Y"
_SCRATCH_PREFIX = "clusterspec-"
"""Prefix of the scenarios' temporary namespaces. Failures there are not platform failures."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The expected SSO settings from the inventory.

    Attributes:
        host: The identity provider's hostname.
        code_lifetime: The authorization code lifetime, in seconds.
        administrators: The admin group of each relying party, or "" if it has none.

    """

    host: str
    code_lifetime: float
    administrators: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Described:
    """A summary of an OIDC discovery document.

    Attributes:
        asked: The issuer URL whose document was requested.
        issuer: The issuer URL that the document contains.
        hosts: The hosts and ports of the document's endpoints.

    """

    asked: str
    issuer: str
    hosts: frozenset[str]

    @property
    def own(self) -> bool:
        """Whether the document names the requested issuer, and all its endpoints are on the issuer's host."""
        return self.issuer == self.asked and self.hosts == frozenset({urlsplit(self.asked).netloc})


@dataclass(frozen=True, slots=True)
class Login:
    """The start of a login at a relying party. `arrived` is the identity provider's response to the redirect."""

    start: Start | Page | NetworkFailure | Unavailable
    arrived: LoginPage | Callback | Denied | NetworkFailure | Unavailable | None = None


@dataclass(frozen=True, slots=True)
class Registered:
    """A registered OIDC client. `signature` is its ID token algorithm, or "" for the realm's default."""

    redirect_uris: tuple[str, ...]
    public: bool
    signature: str

    @property
    def open(self) -> bool:
        """Whether a redirect URI has a wildcard: in Keycloak a `*` at the end."""
        return any(uri[-1:] == "*" for uri in self.redirect_uris)


@dataclass(frozen=True, slots=True)
class Step:
    """A step of Keycloak's browser authentication flow.

    Attributes:
        name: The authenticator's id, or the display name of a subflow.
        requirement: Keycloak's requirement setting, such as "DISABLED".
        level: The nesting depth. The steps of a subflow are listed after the subflow, one level deeper.

    """

    name: str
    requirement: str
    level: int


@dataclass(frozen=True, slots=True)
class Realm:
    """The settings of a Keycloak realm.

    Attributes:
        code_lifetime: The authorization code lifetime, in seconds.
        groups_in: The responses that include the groups claim: `ID_TOKEN`, `USERINFO`, both or neither.
        clients: The registered OIDC clients, keyed by relying party.

    """

    code_lifetime: float
    groups_in: frozenset[str]
    flow: tuple[Step, ...]
    clients: Mapping[str, Registered]

    @property
    def taken(self) -> frozenset[str]:
        """The steps of the browser authentication flow that are neither disabled nor inside a disabled subflow."""
        return frozenset(_iter_active_steps(self.flow))


def _iter_active_steps(flow: Iterable[Step]) -> Iterator[str]:
    disabled_level: int | None = None
    for step in flow:
        if disabled_level is not None and step.level > disabled_level:
            continue
        disabled_level = step.level if step.requirement == DISABLED else None
        if disabled_level is None:
            yield step.name


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of SSO as seen from the public internet.

    Attributes:
        shown: The TLS handshake at the identity provider's public hostname.
        described: The discovery document of each issuer.
        logins: The start of a login at each relying party.
        exchanges: For each relying party, the result of exchanging an invalid code with its client secret.
        ahead: The number of seconds by which the identity provider's clock is ahead of this machine's clock.
        gitea_groups: Gitea's admin groups.
        waiting: The waiting pods, excluding pods that scenarios created.

    """

    plan: Plan | Unavailable
    shown: Handshake | NetworkFailure | Unavailable
    described: Mapping[str, Described | Response | NetworkFailure | Unavailable] | Unavailable
    logins: Mapping[str, Login] | Unavailable
    exchanges: Mapping[str, Tokens | RefusedExchange | NetworkFailure | Unavailable] | Unavailable
    realm: Realm | Unavailable
    ahead: float | Unavailable
    gitea_groups: tuple[str, ...] | Unavailable
    waiting: tuple[Waiting, ...] | Unavailable


def _require_identity(context: Context) -> Identity:
    if context.inventory.identity is None:
        raise LookupError("the inventory has no [identity]")
    return context.inventory.identity


def _get_external_vantage(context: Context) -> Vantage:
    return context.vantages.get("internet") or context.vantages["workstation"]


def _get_provider_host(context: Context) -> str:
    return host_of(_require_identity(context).issuer)


def _read_expected_settings(context: Context) -> Plan:
    groups = {name: party.admin_group or "" for name, party in context.inventory.relying_parties.items()}
    return Plan(_get_provider_host(context), _require_identity(context).code_lifetime, groups)


def _probe_certificate(context: Context) -> Handshake | NetworkFailure:
    vantage, host = _get_external_vantage(context), _get_provider_host(context)
    return tls.handshake(
        vantage, host, _HTTPS_PORT, host, context.inventory.public_roots, timeout=REQUEST_TIMEOUT_SECONDS
    )


def fetch_discovery_documents(
    context: Context,
) -> Mapping[str, Described | Response | NetworkFailure | Unavailable]:
    """Request the discovery document of each client's issuer at the provider's public name."""
    identity = _require_identity(context)
    ids = [party.client_id for party in context.inventory.relying_parties.values()] or [""]

    def fetch_document(issuer: str) -> Described | Response | NetworkFailure:
        # The request has no secret, so the certificate need not be trusted.
        address, vantage = discovery.document_url(issuer), _get_external_vantage(context)
        response = fail_if_stalled(http.get(vantage, address, verify=False, timeout=_PAGE_TIMEOUT_SECONDS))
        if isinstance(response, NetworkFailure) or response.status != _OK:
            return response
        document = Discovery(issuer, response.json())
        hosts = frozenset(urlsplit(url).netloc for url in document.endpoints.values())
        return Described(issuer, document.issuer, hosts)

    return _probe_concurrently(fetch_document, sorted({identity.issuer_of(client_id) for client_id in ids}))


def _start_logins(context: Context) -> Mapping[str, Login]:
    kind, parties = _require_identity(context).kind, context.inventory.relying_parties

    def start_login(name: str) -> Login:
        login_session = LoginSession(
            _get_external_vantage(context), context.inventory.public_roots, timeout=_PAGE_TIMEOUT_SECONDS
        )
        start = try_observe(
            lambda: get_application(context.inventory, name).api.begin(login_session, parties[name])
        )
        if not isinstance(start, Start):
            return Login(start)
        return Login(
            start, try_observe(lambda: codes.open_authorization(login_session, kind, start.location))
        )

    logins = _probe_concurrently(start_login, parties)
    return {name: Login(login) if isinstance(login, Unavailable) else login for name, login in logins.items()}


@dataclass(frozen=True, slots=True)
class _ClientSecret:
    value: str = field(repr=False)

    def reveal(self) -> str:
        return self.value


def _exchange_invalid_codes(
    context: Context,
) -> Mapping[str, Tokens | RefusedExchange | NetworkFailure | Unavailable]:
    """Exchange an invalid code: with the right client secret the error is invalid_grant."""
    identity, parties = _require_identity(context), context.inventory.relying_parties
    vantage, ca_bundle = _get_external_vantage(context), context.inventory.public_roots

    def exchange_code(name: str) -> Tokens | RefusedExchange | NetworkFailure:
        party = parties[name]
        document = discovery.discover(
            vantage, identity.issuer_of(party.client_id), ca_bundle, timeout=_PAGE_TIMEOUT_SECONDS
        )
        endpoint = document.url("token_endpoint") if isinstance(document, Discovery) else ""
        issuer_url = urlsplit(identity.issuer)
        if urlsplit(endpoint)[:2] != issuer_url[:2]:
            raise LookupError(f"the token endpoint is not at {issuer_url.netloc}: {document}")
        client = Client(party.client_id, _read_client_secret(context, name), party.redirect_uri)
        return tokens.redeem_code(
            vantage, endpoint, client, "no-code", ca_bundle, timeout=_PAGE_TIMEOUT_SECONDS
        )

    return _probe_concurrently(exchange_code, parties)


def _read_client_secret(context: Context, name: str) -> _ClientSecret:
    credential = context.inventory.credentials.get(f"{name}-client")
    secret_ref = credential.kubernetes_secret if credential else None
    if secret_ref is None:
        raise LookupError(
            f"the inventory has no [credentials.{name}-client] that refers to a Kubernetes Secret"
        )
    path = f"/api/v1/namespaces/{secret_ref.namespace}/secrets/{secret_ref.name}"
    value = get_mapping(context.api().get(path, path, optional=True) or {}, "data").get(secret_ref.key)
    if not value:
        raise LookupError(
            f"there is no {secret_ref.key} in the Secret {secret_ref.namespace}/{secret_ref.name}"
        )
    return _ClientSecret(b64decode(value).decode())


def _read_realm(context: Context) -> Realm:
    """Read the realm through Keycloak's admin API. This fails for other identity providers."""
    settings = _query_admin_api(context, "")
    parties = context.inventory.relying_parties
    requested_scopes = {scope for party in parties.values() for scope in party.scopes}
    clients_by_id = {str(client["clientId"]): client for client in _query_admin_api(context, "/clients")}
    clients = {
        name: clients_by_id[party.client_id]
        for name, party in parties.items()
        if party.client_id in clients_by_id
    }
    scopes = [
        scope for scope in _query_admin_api(context, "/client-scopes") if scope["name"] in requested_scopes
    ]
    mappers = [
        get_mapping(mapper, "config")
        for owner in (*scopes, *clients.values())
        for mapper in get_list(owner, "protocolMappers")
    ]
    group_mappers = [mapper for mapper in mappers if mapper.get("claim.name") == "groups"]
    flow = quote(str(settings["browserFlow"]), safe="")
    steps = _query_admin_api(context, f"/authentication/flows/{flow}/executions")
    return Realm(
        code_lifetime=float(settings["accessCodeLifespan"]),
        groups_in=frozenset(
            setting
            for setting in (ID_TOKEN, USERINFO)
            for mapper in group_mappers
            if mapper.get(setting) == "true"
        ),
        flow=tuple(map(_parse_step, steps)),
        clients={name: _parse_client(client) for name, client in clients.items()},
    )


def _query_admin_api(context: Context, path: str) -> Any:
    if context.administration is None:
        raise LookupError("the inventory has no [identity]")
    return context.administration(path)


def _parse_step(execution: JsonObject) -> Step:
    name = execution["displayName"] if execution.get("authenticationFlow") else execution["providerId"]
    return Step(str(name), str(execution["requirement"]), int(execution.get("level", 0)))


def _parse_client(client: JsonObject) -> Registered:
    return Registered(
        redirect_uris=tuple(map(str, client.get("redirectUris") or ())),
        public=bool(client.get("publicClient")),
        signature=get_mapping(client, "attributes").get("id.token.signed.response.alg") or "",
    )


def _measure_clock_offset(context: Context) -> float:
    time = get_mapping(_query_admin_api(context, "/admin/serverinfo"), "systemInfo").get("serverTime", "")
    server_time = datetime.strptime(time, _SERVER_TIME_FORMAT).replace(tzinfo=UTC)
    return round((server_time - datetime.now(tz=UTC)).total_seconds())


def _read_gitea_admin_groups(context: Context) -> tuple[str, ...]:
    return gitea.admin_groups(context.api(), context.inventory.services["gitea"].namespace)


def list_waiting_pods(context: Context) -> tuple[Waiting, ...]:
    """Return the waiting pods, without those in namespaces of scenarios."""
    pods = context.ask(restarts.list_waiting)
    return tuple(pod for pod in pods if not pod.namespace.startswith(_SCRATCH_PREFIX))


def _probe_concurrently[T](probe: Callable[[str], T], names: Iterable[str]) -> dict[str, T | Unavailable]:
    """Call a probe concurrently for each name. One failure does not hide the other results."""
    return map_concurrently(lambda name: try_observe(lambda: probe(name)), names)


COLLECTORS: Mapping[str, Collector] = {
    "plan": _read_expected_settings,
    "shown": _probe_certificate,
    "described": fetch_discovery_documents,
    "logins": _start_logins,
    "exchanges": _exchange_invalid_codes,
    "realm": _read_realm,
    "ahead": _measure_clock_offset,
    "gitea_groups": _read_gitea_admin_groups,
    "waiting": list_waiting_pods,
}
