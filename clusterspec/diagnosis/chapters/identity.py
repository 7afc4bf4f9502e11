"""Snapshot of SSO: the identity provider's responses and settings, each login redirect, and waiting pods."""

from __future__ import annotations

from base64 import b64decode
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import Any, TypeVar
from urllib.parse import quote, urlsplit

from clusterspec.applications.catalogue import APPLICATIONS
from clusterspec.applications.gitea import api as gitea
from clusterspec.diagnosis.snapshot import QUICK, Collector, Context, Unavailable, tried
from clusterspec.inventory import Identity
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.probes.oidc import codes, discovery, tokens
from clusterspec.probes.oidc.discovery import Discovery
from clusterspec.probes.oidc.relying_party import Start
from clusterspec.probes.oidc.signin import Callback, Denied, LoginPage
from clusterspec.probes.oidc.tokens import Client, RefusedExchange, Tokens
from clusterspec.probes.oidc.walk import Page, Walker, host_of
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import tls
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.together import at_once
from clusterspec.probes.vantage import Vantage
from clusterspec.probes.web import http
from clusterspec.probes.web.http import Response
from clusterspec.probes.workloads import restarts
from clusterspec.probes.workloads.restarts import Waiting

T = TypeVar("T")
DISABLED = "DISABLED"
"""Keycloak's requirement value for an authentication step that is skipped."""
ID_TOKEN, USERINFO = "id.token.claim", "userinfo.token.claim"
"""Keycloak mapper settings that add a claim to the ID token and to the userinfo response."""
_SLOW = 8.0
"""Page timeout in seconds. An application that has just started responds slowly."""
_HTTPS, _OK = 443, 200
_TIME = "%a %b %d %H:%M:%S %Z %Y"
_SCRATCH = "clusterspec-"
"""Prefix of the scenarios' temporary namespaces. Failures there are not platform failures."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The SSO settings from the inventory.

    host: the identity provider's hostname.
    code_lifetime: the authorization code lifetime in seconds.
    administrators: the admin group of each relying party, or "" if it has none.
    """

    host: str
    code_lifetime: float
    administrators: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Described:
    """A summary of an OIDC discovery document.

    asked: the issuer whose document was requested.
    hosts: the hosts and ports of the document's endpoints.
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
        return any(each[-1:] == "*" for each in self.redirect_uris)


@dataclass(frozen=True, slots=True)
class Step:
    """A step of the login flow. level: its depth; the steps of a subflow follow it, one level deeper."""

    name: str
    requirement: str
    level: int


@dataclass(frozen=True, slots=True)
class Realm:
    """The settings of a Keycloak realm. code_lifetime: in seconds. clients: by relying party.

    groups_in: where the requested scopes add the groups claim: `ID_TOKEN`, `USERINFO`.
    """

    code_lifetime: float
    groups_in: frozenset[str]
    flow: tuple[Step, ...]
    clients: Mapping[str, Registered]

    @property
    def taken(self) -> frozenset[str]:
        """The active steps of the flow: neither they nor a flow around them is disabled."""
        return frozenset(_taken(self.flow))


def _taken(flow: Iterable[Step]) -> Iterator[str]:
    left_out: int | None = None
    for step in flow:
        if left_out is not None and step.level > left_out:
            continue
        left_out = step.level if step.requirement == DISABLED else None
        if left_out is None:
            yield step.name


@dataclass(frozen=True, slots=True)
class Observations:
    """A snapshot of SSO as seen from the public internet.

    shown: the TLS handshake at the identity provider's public hostname.
    described: the discovery document of each issuer.
    logins: the start of a login at each relying party.
    exchanges: for each relying party, the result of exchanging an invalid code with its client secret.
    ahead: how far the identity provider's clock is ahead, in seconds.
    gitea_groups: Gitea's admin groups.
    waiting: the waiting pods, excluding pods that scenarios created.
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


def _identity(context: Context) -> Identity:
    if context.inventory.identity is None:
        raise LookupError("the inventory has no [identity]")
    return context.inventory.identity


def _outside(context: Context) -> Vantage:
    return context.vantages.get("internet") or context.vantages["workstation"]


def _host(context: Context) -> str:
    return host_of(_identity(context).issuer)


def _plan(context: Context) -> Plan:
    groups = {name: party.admin_group or "" for name, party in context.inventory.relying_parties.items()}
    return Plan(_host(context), _identity(context).code_lifetime, groups)


def _shown(context: Context) -> Handshake | NetworkFailure:
    outside, host = _outside(context), _host(context)
    return tls.handshake(outside, host, _HTTPS, host, context.inventory.public_roots, timeout=QUICK)


def described(context: Context) -> Mapping[str, Described | Response | NetworkFailure | Unavailable]:
    """Request the discovery document of each client's issuer at the provider's public name."""
    identity = _identity(context)
    ids = [each.client_id for each in context.inventory.relying_parties.values()] or [""]

    def ask(issuer: str) -> Described | Response | NetworkFailure:
        # The request has no secret, so the certificate need not be trusted.
        address, outside = discovery.address_of(issuer), _outside(context)
        answer = http.get(outside, address, verify=False, timeout=_SLOW)
        if isinstance(answer, NetworkFailure) or answer.status != _OK:
            return answer
        document = Discovery(issuer, answer.json())
        hosts = frozenset(urlsplit(url).netloc for url in document.endpoints.values())
        return Described(issuer, document.issuer, hosts)

    return _each(ask, sorted({identity.issuer_of(each) for each in ids}))


def _logins(context: Context) -> Mapping[str, Login]:
    kind, planned = _identity(context).kind, context.inventory.relying_parties

    def ask(name: str) -> Login:
        walker = Walker(_outside(context), context.inventory.public_roots, timeout=_SLOW)
        start = tried(lambda: APPLICATIONS[name].api.begin(walker, planned[name]))
        if not isinstance(start, Start):
            return Login(start)
        return Login(start, tried(lambda: codes.arrive(walker, kind, start.location)))

    found = _each(ask, planned)
    return {name: Login(each) if isinstance(each, Unavailable) else each for name, each in found.items()}


@dataclass(frozen=True, slots=True)
class _ClientSecret:
    """A client secret."""

    value: str = field(repr=False)

    def reveal(self) -> str:
        return self.value


def _exchanges(context: Context) -> Mapping[str, Tokens | RefusedExchange | NetworkFailure | Unavailable]:
    """Exchange an invalid code: with the right client secret the error is invalid_grant."""
    identity, planned = _identity(context), context.inventory.relying_parties
    outside, roots = _outside(context), context.inventory.public_roots

    def ask(name: str) -> Tokens | RefusedExchange | NetworkFailure:
        party = planned[name]
        found = discovery.discover(outside, identity.issuer_of(party.client_id), roots, timeout=_SLOW)
        endpoint = found.url("token_endpoint") if isinstance(found, Discovery) else ""
        place = urlsplit(identity.issuer)
        if urlsplit(endpoint)[:2] != place[:2]:
            raise LookupError(f"the token endpoint is not at {place.netloc}: {found}")
        client = Client(party.client_id, _kept(context, name), party.redirect_uri)
        return tokens.exchange(outside, endpoint, client, "no-code", roots, timeout=_SLOW)

    return _each(ask, planned)


def _kept(context: Context, name: str) -> _ClientSecret:
    credential = context.inventory.credentials.get(f"{name}-client")
    kept = credential.kubernetes_secret if credential else None
    if kept is None:
        raise LookupError(f"the inventory has no [credentials.{name}-client] that refers to a Kubernetes Secret")
    where = f"/api/v1/namespaces/{kept.namespace}/secrets/{kept.name}"
    value = part(context.api().get(where, where, optional=True) or {}, "data").get(kept.key)
    if not value:
        raise LookupError(f"there is no {kept.key} in the Secret {kept.namespace}/{kept.name}")
    return _ClientSecret(b64decode(value).decode())


def _realm(context: Context) -> Realm:
    """Read the realm through Keycloak's admin API. This fails for other identity providers."""
    settings = _administration(context, "")
    planned = context.inventory.relying_parties
    asked = {scope for party in planned.values() for scope in party.scopes}
    known = {str(each["clientId"]): each for each in _administration(context, "/clients")}
    clients = {name: known[party.client_id] for name, party in planned.items() if party.client_id in known}
    scopes = [each for each in _administration(context, "/client-scopes") if each["name"] in asked]
    mappers = [part(one, "config") for owner in (*scopes, *clients.values()) for one in _mappers(owner)]
    stated = [each for each in mappers if each.get("claim.name") == "groups"]
    flow = quote(str(settings["browserFlow"]), safe="")
    steps = _administration(context, f"/authentication/flows/{flow}/executions")
    return Realm(
        code_lifetime=float(settings["accessCodeLifespan"]),
        groups_in=frozenset(
            place for place in (ID_TOKEN, USERINFO) for each in stated if each.get(place) == "true"
        ),
        flow=tuple(map(_step, steps)),
        clients={name: _registered(each) for name, each in clients.items()},
    )


def _administration(context: Context, path: str) -> Any:
    if context.administration is None:
        raise LookupError("the inventory has no [identity]")
    return context.administration(path)


def _mappers(owner: JsonObject) -> list[JsonObject]:
    return parts(owner, "protocolMappers")


def _step(found: JsonObject) -> Step:
    name = found["displayName"] if found.get("authenticationFlow") else found["providerId"]
    return Step(str(name), str(found["requirement"]), int(found.get("level", 0)))


def _registered(client: JsonObject) -> Registered:
    return Registered(
        redirect_uris=tuple(map(str, client.get("redirectUris") or ())),
        public=bool(client.get("publicClient")),
        signature=part(client, "attributes").get("id.token.signed.response.alg") or "",
    )


def _ahead(context: Context) -> float:
    time = part(_administration(context, "/admin/serverinfo"), "systemInfo").get("serverTime", "")
    there = datetime.strptime(time, _TIME).replace(tzinfo=UTC)
    return round((there - datetime.now(tz=UTC)).total_seconds())


def _gitea_groups(context: Context) -> tuple[str, ...]:
    return gitea.admin_groups(context.api(), context.inventory.services["gitea"].namespace)


def waiting(context: Context) -> tuple[Waiting, ...]:
    """Return the waiting pods, without those in namespaces of scenarios."""
    found = context.ask(restarts.waiting)
    return tuple(each for each in found if not each.namespace.startswith(_SCRATCH))


def _each(ask: Callable[[str], T], names: Iterable[str]) -> dict[str, T | Unavailable]:
    """Call a probe concurrently for each name. One failure does not hide the other results."""
    return at_once(lambda name: tried(lambda: ask(name)), names)


COLLECTORS: Mapping[str, Collector] = {
    "plan": _plan,
    "shown": _shown,
    "described": described,
    "logins": _logins,
    "exchanges": _exchanges,
    "realm": _realm,
    "ahead": _ahead,
    "gitea_groups": _gitea_groups,
    "waiting": waiting,
}
