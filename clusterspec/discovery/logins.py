"""Discover the identity provider and its OIDC clients.

The sources, best first, are the application's login redirect, its settings, and its typical configuration. No user
signs in, and no secret is sent.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.applications.application import Application
from clusterspec.applications.catalogue import APPLICATIONS
from clusterspec.applications.matrix.api import offers
from clusterspec.discovery.credentials import client_secret
from clusterspec.discovery.fact import Fact
from clusterspec.discovery.known import Known
from clusterspec.discovery.names import trusted
from clusterspec.discovery.products import PROVIDERS
from clusterspec.discovery.provider_host import of_provider
from clusterspec.discovery.signin import of_sign_in
from clusterspec.probes import memory
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.oidc.relying_party import Start
from clusterspec.probes.oidc.walk import Walker, host_of
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import at_once
from clusterspec.probes.vantage import Vantage

_SCOPES = ("openid", "email", "profile")
"""The scopes to suggest if an application's own cannot be discovered."""
_REALM = re.compile(r"/realms/[^/\s\"']+")
_TIMEOUT = 5.0


Said = Mapping[str, tuple[tuple[str, ...], str]]
"""The values that an application's settings have for a key of the inventory, and their source."""
_NOTHING: tuple[tuple[str, ...], str] = ((), "")


@dataclass(frozen=True, slots=True)
class Login:
    """The start of an application's login flow.

    client_id, login_start, redirect_uri, role: the application's typical values. said: the values in its settings.
    started: the authorization request that it redirects to, or None if it did not respond.
    """

    client_id: str
    login_start: str
    redirect_uri: str
    said: Said
    role: str | None = None
    started: Start | None = None


def of_logins(known: Known, workstation: Vantage) -> Iterator[Fact]:
    """Yield `[sign_in]` for any provider, and `[identity]` and `[relying_parties]` for a supported one."""
    signing = list(of_sign_in(known, workstation))
    yield from signing
    if not known.hosts(known.provider):
        return
    entrance = next((address for _, address in known.balancers("ingress")), "")
    place = Pinned(workstation, entrance) if entrance else workstation
    names = [name for name in APPLICATIONS if known.host(name)]
    begun = at_once(lambda name: _begin(known, name, place), names)
    seen = [one.started for one in begun.values() if one and one.started]
    targets = {start.host for start in seen} | set(_providers(signing))
    if (found := of_provider(known, place, targets)) is None:
        return
    yield found
    host = str(found.value)
    for fact in _provider(known, host, seen):
        yield replace(fact, guess=True) if found.guess and fact.key == "identity.issuer" else fact
    for name, login in begun.items():
        if login:
            yield from _party(known, name, login, host)


def _providers(signing: Iterable[Fact]) -> Iterator[str]:
    for fact in signing:
        if fact.key == "sign_in.issuer":
            yield host_of(str(fact.value))
        elif fact.key == "sign_in.provider":
            yield str(fact.value)


def _provider(known: Known, host: str, seen: list[Start]) -> Iterator[Fact]:
    workload, running = known.products[known.provider], known.products.keys() & PROVIDERS
    yield Fact("identity.kind", known.provider, str(workload)).tied_with(running)
    if known.provider == "authentik":
        yield Fact("identity.issuer", f"https://{host}/application/o/{{client}}/", "usual for authentik")
    settings = (one for name in APPLICATIONS for one in known.settings(name, ".*") if host in one.value)
    texts = [*((one.location, f"a login at {one.redirect_uri}") for one in seen if one.host == host)]
    texts += [(one.value, one.source) for one in settings]
    for text, source in texts:
        if match := _REALM.search(text):
            yield Fact("identity.issuer", f"https://{host}{match[0]}", source)
    yield from known.setting("identity.administrator", known.provider, "ADMIN_USERNAME|KEYCLOAK_ADMIN")


def _begin(known: Known, name: str, place: Vantage) -> Login | None:
    """Return how a login at an application begins; None if nothing shows that it uses an identity provider."""
    application, host = APPLICATIONS[name], known.host(name)
    said = {key: _said(known, application, key) for key in application.sign_in.settings}
    source = next(iter(said.get("source", _NOTHING)[0]), "")
    if name == "matrix" and not source:
        source = _offered(known, place, host)
    if "{source}" in application.sign_in.start and not source:
        return None
    if not client_secret(known, name) and not any(values for values, _ in said.values()):
        return None
    start, back = (
        f"https://{host}{path.format(source=source)}"
        for path in (application.sign_in.start, application.sign_in.back)
    )
    login = Login(name, start, back, said)
    return replace(login, started=_started(known, application, place, login))


def _party(known: Known, name: str, login: Login, provider: str) -> Iterator[Fact]:
    application, key = APPLICATIONS[name], f"relying_parties.{name}"
    usual = f"usual for {application.name}"
    if login.started is not None and login.started.host == provider:
        seen = f"a login at {known.host(name)}"
        yield Fact(f"{key}.client_id", login.started.client_id, seen)
        yield Fact(f"{key}.redirect_uri", login.started.redirect_uri, seen)
        yield Fact(f"{key}.scopes", list(login.started.scopes), seen)
    for each, (values, source) in login.said.items():
        if values and each == "scopes":
            words = [word for value in values for word in re.split(r"[\s,]+", value)]
            yield Fact(f"{key}.scopes", list(dict.fromkeys(("openid", *words))), source)
        elif values and each != "source":
            yield Fact(f"{key}.{each}", values[0], source).tied_with(values)
    yield Fact(f"{key}.client_id", name, usual, guess=True)
    yield Fact(f"{key}.login_start", login.login_start, usual, assumed=login.started is None)
    yield Fact(f"{key}.redirect_uri", login.redirect_uri, usual, assumed=True)
    yield Fact(f"{key}.scopes", list(_SCOPES), usual, guess=True)
    yield Fact(f"{key}.username_claim", application.sign_in.username_claim, usual, guess=True)


def _said(known: Known, application: Application, key: str) -> tuple[tuple[str, ...], str]:
    """Return the values that the application's settings have for a key, and their source."""
    name, *value = application.sign_in.settings[key]
    found = known.settings(application.name.lower(), name)
    if value:
        matches = ((re.search(value[0], one.value), one.source) for one in found)
        return next((((match[1],), source) for match, source in matches if match), ((), ""))
    return tuple(one.value for one in found), found[0].source if found else ""


def _started(known: Known, application: Application, place: Vantage, login: Login) -> Start | None:
    """Return the request to which a login at the application redirects; None if it does not, or does not answer."""
    for roots in _roots(known):
        try:
            found = application.api.begin(Walker(place, roots, timeout=_TIMEOUT), login)
        except CannotObserve:
            return None
        if isinstance(found, Start):
            return found
    return None


def _offered(known: Known, place: Vantage, host: str) -> str:
    """Return the provider that Synapse offers to its clients, without its prefix; "" if it offers none."""
    for roots in _roots(known):
        found = offers(Walker(place, roots, timeout=_TIMEOUT), host)
        if isinstance(found, tuple) and found:
            return found[0].removeprefix("oidc-")
    return ""


def _roots(known: Known) -> Iterator[Path | None]:
    """Yield the CA bundles to try: this machine's trust store, then the cluster's bundles.

    The cluster's bundles include the roots of ACME staging environments and private CAs.
    """
    yield None
    if content := "\n".join(dict.fromkeys(text for _, _, text in trusted(known))):
        yield memory.kept("roots", content.encode())
