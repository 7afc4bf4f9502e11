"""Discover the identity provider and its OIDC clients.

The sources, best first, are the application's login redirect, its settings, and its typical configuration. Each may
yield the same key; the draft keeps the first of the most certain facts. No user signs in, and no secret is sent.
"""

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from clusterspec.cli.discovery.credentials import find_client_secret
from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.names import find_ca_bundles
from clusterspec.cli.discovery.products import IDENTITY_PROVIDERS
from clusterspec.cli.discovery.provider_host import discover_provider_host
from clusterspec.cli.discovery.signin import discover_sign_in
from clusterspec.probes import memory
from clusterspec.probes.network.pinned import Pinned
from clusterspec.probes.oidc.relying_party import Start
from clusterspec.probes.oidc.walk import LoginSession, host_of
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.products.application import Application
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.products.matrix.api import list_sso_providers
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage

_DEFAULT_SCOPES = ("openid", "email", "profile")
"""The scopes to suggest if an application's own cannot be discovered."""
_REALM = re.compile(r"/realms/[^/\s\"']+")
_TIMEOUT_SECONDS = 5.0


ConfiguredValues = Mapping[str, tuple[tuple[str, ...], str]]
"""Maps an inventory key to the values found in an application's settings, and to where they were read."""
_NOT_CONFIGURED: tuple[tuple[str, ...], str] = ((), "")


@dataclass(frozen=True, slots=True)
class Login:
    """The start of an application's login flow.

    Attributes:
        client_id: The OIDC client ID that the application typically uses.
        login_start: The URL at which the application typically starts an SSO login.
        redirect_uri: The application's typical OIDC callback URL.
        said: The values that are actually configured in the application's settings.
        role: The role to request at login, if the application has one.
        started: The authorization request that the application redirected to, or None if none was observed.

    """

    client_id: str
    login_start: str
    redirect_uri: str
    said: ConfiguredValues
    role: str | None = None
    started: Start | None = None


def discover_logins(known: DiscoveredCluster, workstation: Vantage) -> Iterator[Fact]:
    """Yield `[sign_in]` for any provider, and `[identity]` and `[relying_parties]` for a supported one."""
    sign_in_facts = list(discover_sign_in(known, workstation))
    yield from sign_in_facts
    if not known.hosts(known.provider):
        return
    ingress_address = next((address for _, address in known.balancers("ingress")), "")
    vantage = Pinned(workstation, ingress_address) if ingress_address else workstation
    names = [name for name in APPLICATIONS if known.host(name)]
    logins = map_concurrently(lambda name: _inspect_login(known, name, vantage), names)
    redirects = [login.started for login in logins.values() if login and login.started]
    targets = {start.host for start in redirects} | set(_list_provider_hosts(sign_in_facts))
    if (host_fact := discover_provider_host(known, vantage, targets)) is None:
        return
    yield host_fact
    host = str(host_fact.value)
    for fact in _discover_provider(known, host, redirects):
        yield replace(fact, guess=True) if host_fact.guess and fact.key == "identity.issuer" else fact
    for name, login in logins.items():
        if login:
            yield from _discover_relying_party(known, name, login, host)


def _list_provider_hosts(sign_in_facts: Iterable[Fact]) -> Iterator[str]:
    for fact in sign_in_facts:
        if fact.key == "sign_in.issuer":
            yield host_of(str(fact.value))
        elif fact.key == "sign_in.provider":
            yield str(fact.value)


def _discover_provider(known: DiscoveredCluster, host: str, redirects: list[Start]) -> Iterator[Fact]:
    workload, running_providers = known.products[known.provider], known.products.keys() & IDENTITY_PROVIDERS
    yield Fact("identity.kind", known.provider, str(workload)).tied_with(running_providers)
    if known.provider == "authentik":
        yield Fact("identity.issuer", f"https://{host}/application/o/{{client}}/", "usual for authentik")
    texts = [
        (start.location, f"a login at {start.redirect_uri}") for start in redirects if start.host == host
    ]
    for name in APPLICATIONS:
        texts += [
            (setting.value, setting.source) for setting in known.settings(name, ".*") if host in setting.value
        ]
    for text, source in texts:
        if match := _REALM.search(text):
            yield Fact("identity.issuer", f"https://{host}{match[0]}", source)
    yield from known.setting("identity.administrator", known.provider, "ADMIN_USERNAME|KEYCLOAK_ADMIN")


def _inspect_login(known: DiscoveredCluster, name: str, vantage: Vantage) -> Login | None:
    """Return how a login at an application begins; None if nothing shows that it uses an identity provider."""
    application, host = APPLICATIONS[name], known.host(name)
    configured = {key: _read_setting(known, application, key) for key in application.sign_in.settings}
    # "source" is not an inventory key, but the application's name for the provider, which appears in its login URLs.
    auth_source_names, _ = configured.get("source", _NOT_CONFIGURED)
    auth_source_name = auth_source_names[0] if auth_source_names else ""
    if name == "matrix" and not auth_source_name:
        auth_source_name = _find_matrix_provider(known, vantage, host)
    if "{source}" in application.sign_in.start and not auth_source_name:
        return None
    if not find_client_secret(known, name) and not any(values for values, _ in configured.values()):
        return None
    start = f"https://{host}{application.sign_in.start.format(source=auth_source_name)}"
    redirect_uri = f"https://{host}{application.sign_in.back.format(source=auth_source_name)}"
    login = Login(name, start, redirect_uri, configured)
    return replace(login, started=_start_login(known, application, vantage, login))


def _discover_relying_party(
    known: DiscoveredCluster, name: str, login: Login, provider: str
) -> Iterator[Fact]:
    application, key = APPLICATIONS[name], f"relying_parties.{name}"
    default_source = f"usual for {application.name}"
    if login.started is not None and login.started.host == provider:
        login_source = f"a login at {known.host(name)}"
        yield Fact(f"{key}.client_id", login.started.client_id, login_source)
        yield Fact(f"{key}.redirect_uri", login.started.redirect_uri, login_source)
        yield Fact(f"{key}.scopes", list(login.started.scopes), login_source)
    for field, (values, source) in login.said.items():
        if values and field == "scopes":
            words = [word for value in values for word in re.split(r"[\s,]+", value)]
            yield Fact(f"{key}.scopes", list(dict.fromkeys(("openid", *words))), source)
        elif values and field != "source":
            yield Fact(f"{key}.{field}", values[0], source).tied_with(values)
    yield Fact(f"{key}.client_id", name, default_source, guess=True)
    yield Fact(f"{key}.login_start", login.login_start, default_source, assumed=login.started is None)
    yield Fact(f"{key}.redirect_uri", login.redirect_uri, default_source, assumed=True)
    yield Fact(f"{key}.scopes", list(_DEFAULT_SCOPES), default_source, guess=True)
    yield Fact(f"{key}.username_claim", application.sign_in.username_claim, default_source, guess=True)


def _read_setting(
    known: DiscoveredCluster, application: Application, key: str
) -> tuple[tuple[str, ...], str]:
    """Return the values that the application's settings have for a key, and their source."""
    name_pattern, *value_patterns = application.sign_in.settings[key]
    settings = known.settings(application.name.lower(), name_pattern)
    if settings and not value_patterns:
        return tuple(setting.value for setting in settings), settings[0].source
    for setting in settings:
        if match := re.search(value_patterns[0], setting.value):
            return (match[1],), setting.source
    return _NOT_CONFIGURED


def _start_login(
    known: DiscoveredCluster, application: Application, vantage: Vantage, login: Login
) -> Start | None:
    """Start a login and return the authorization request, or None if the application does not redirect."""
    for ca_bundle in _list_ca_bundles(known):
        try:
            outcome = application.api.begin(LoginSession(vantage, ca_bundle, timeout=_TIMEOUT_SECONDS), login)
        except CannotObserve:
            return None
        if isinstance(outcome, Start):
            return outcome
    return None


def _find_matrix_provider(known: DiscoveredCluster, vantage: Vantage, host: str) -> str:
    """Return the provider that Synapse offers to its clients, without "oidc-"; "" if it offers none."""
    for ca_bundle in _list_ca_bundles(known):
        providers = list_sso_providers(LoginSession(vantage, ca_bundle, timeout=_TIMEOUT_SECONDS), host)
        if isinstance(providers, tuple) and providers:
            return providers[0].removeprefix("oidc-")
    return ""


def _list_ca_bundles(known: DiscoveredCluster) -> Iterator[Path | None]:
    """Yield the CA bundles to try: this machine's trust store, then the cluster's bundles.

    The cluster's bundles include the roots of ACME staging environments and private CAs.
    """
    yield None
    if content := "\n".join(dict.fromkeys(text for _, _, text in find_ca_bundles(known))):
        yield memory.get_cached_file("roots", content.encode())
