"""Validates the inventory's OIDC identity provider and relying parties (the applications that use it)."""

import difflib
import re
from collections.abc import Iterator, Mapping
from urllib.parse import urlsplit

from clusterspec.probes import products
from clusterspec.target.inventory.cluster import Cluster
from clusterspec.target.inventory.mistake import Check, Mistake
from clusterspec.target.inventory.services import Credential, EndpointSpec, Identity, RelyingParty, Service
from clusterspec.target.inventory.signin import TEST_ACCOUNT, SignIn, provider_of
from clusterspec.target.inventory.users import User

MAX_AUTH_CODE_SECONDS = 600.0
"""The maximum lifetime of an authorization code in seconds (RFC 6749, 4.1.2)."""


def _check_provider(identity: Identity | None, services: Mapping[str, Service]) -> Iterator[Mistake]:
    if identity is None:
        return
    host, service = urlsplit(identity.issuer).hostname, services.get("identity")
    if service is None:
        yield Mistake("services.identity", "nothing", "a table, which [identity] needs")
    elif service.host != host:
        yield Mistake(
            "identity.issuer", f'"{identity.issuer}"', f"an address of services.identity, {service.host}"
        )
    if identity.code_lifetime > MAX_AUTH_CODE_SECONDS:
        yield Mistake(
            "identity.code_lifetime",
            f"{identity.code_lifetime:g} s",
            f"at most {MAX_AUTH_CODE_SECONDS:g} s (RFC 6749, section 4.1.2)",
        )


def _check_relying_parties(
    identity: Identity | None, parties: Mapping[str, RelyingParty]
) -> Iterator[Mistake]:
    if parties and identity is None:
        yield Mistake("identity", "nothing", "a table, which [relying_parties] needs")
    owners: dict[str, str] = {}
    for name, party in parties.items():
        key = f"relying_parties.{name}"
        yield from _check_endpoints(name, party)
        first_owner = owners.setdefault(party.client_id, key)
        if first_owner != key:
            yield Mistake(
                f"{key}.client_id", f'"{party.client_id}", which {first_owner} has too', "a unique client ID"
            )
        if "openid" not in party.scopes:
            yield Mistake(
                f"{key}.scopes", 'no "openid"', "a list that includes it: OpenID Connect requires this scope"
            )
        host = urlsplit(party.redirect_uri).hostname
        if urlsplit(party.login_start).hostname != host:
            yield Mistake(
                f"{key}.login_start", f'"{party.login_start}"', f"a URL on {host}, the host of redirect_uri"
            )


def _check_endpoints(name: str, party: RelyingParty) -> Iterator[Mistake]:
    key = f"relying_parties.{name}"
    if party.whoami is None:
        if name not in products.NAMES:
            suggestions = difflib.get_close_matches(name, products.NAMES, n=1)
            hint = f' (did you mean "{suggestions[0]}"?)' if suggestions else ""
            allowed = f"a table with whoami, or one of {', '.join(products.NAMES)}"
            yield Mistake(key, f"an application without an adapter{hint}", allowed)
        elif party.is_admin or party.logout or party.account or party.checks_audience:
            yield Mistake(
                f"{key}.whoami",
                "nothing",
                "a table, which is_admin, logout, account and checks_audience need",
            )
        return
    if not re.fullmatch(r"[a-z][a-z0-9-]*", name):
        yield Mistake(key, f'the name "{name}"', "a lower-case name of letters, digits and hyphens")
    for table, counts, allowed in (
        ("whoami", {1}, "exactly one of json, pattern, cookie"),
        ("is_admin", {0, 1}, "at most one of json, pattern"),
        ("logout", {0}, "none of json, pattern, cookie"),
    ):
        readers = [
            field for field in ("json", "pattern", "cookie") if getattr(getattr(party, table), field, None)
        ]
        if len(readers) not in counts or (table, readers) == ("is_admin", ["cookie"]):
            yield Mistake(f"{key}.{table}", " and ".join(readers) or "no way to read the username", allowed)
        yield from _check_headers(f"{key}.{table}", getattr(party, table))
    if party.whoami.pattern and not re.compile(party.whoami.pattern).groups:
        yield Mistake(
            f"{key}.whoami.pattern", "no group", "a regular expression with a group for the username"
        )
    if party.account and "{user}" not in party.account:
        yield Mistake(f"{key}.account", f'"{party.account}"', "a path with {user}")


def _check_headers(key: str, endpoint: EndpointSpec | None) -> Iterator[Mistake]:
    """Refuse a fixed credential: it would reach the reports, and belongs to another user than the one under test."""
    for header in endpoint.headers if endpoint else ():
        if re.match(r"(?i)(authorization|cookie):", header) and "{cookie." not in header:
            yield Mistake(f"{key}.headers", "a fixed credential (not shown)", "a value with {cookie.NAME}")


def _check_sign_in(
    sign_in: SignIn | None,
    identity: Identity | None,
    credentials: Mapping[str, Credential],
    users: Mapping[str, User],
) -> Iterator[Mistake]:
    if sign_in is None or sign_in.account is None:
        return
    provider = provider_of(sign_in, identity)
    user = None if TEST_ACCOUNT in credentials else users.get(sign_in.account)
    if TEST_ACCOUNT not in credentials and user is None:
        allowed = f"a name from [users], or a user name whose password is the credential {TEST_ACCOUNT}"
        yield Mistake("sign_in.account", f'"{sign_in.account}"', allowed)
    if user and provider and not any(_get_hostname(host) == provider for host in user.hosts):
        allowed = f"a list with {provider}, the provider of [sign_in]"
        yield Mistake(f"users.{sign_in.account}.hosts", ", ".join(user.hosts), allowed)
    if not provider:
        allowed = (
            "the provider's issuer, or sign_in.provider: the password of sign_in.account is typed only there"
        )
        yield Mistake("sign_in.issuer", "nothing", allowed)


def _get_hostname(host: str) -> str | None:
    return urlsplit(f"//{host.rpartition('//')[2]}").hostname


def _check_lab_provider(cluster: Cluster, identity: Identity | None) -> Iterator[Mistake]:
    if cluster.provider != "lab":
        return
    if identity is None:
        yield Mistake("identity", "nothing", 'a table, which the provider "lab" needs')
    elif identity.kind != "keycloak":
        yield Mistake("identity.kind", f'"{identity.kind}"', '"keycloak", which the provider "lab" builds')


CHECKS = (
    Check(_check_provider, ("identity", "services"), whole=("services",)),
    Check(_check_relying_parties, ("identity", "relying_parties"), whole=("identity",)),
    Check(
        _check_sign_in,
        ("sign_in", "identity", "credentials", "users"),
        whole=("sign_in", "identity", "credentials", "users"),
    ),
    Check(_check_lab_provider, ("cluster", "identity"), whole=("identity",)),
)
