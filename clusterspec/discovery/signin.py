"""Discover any OIDC provider by its discovery document, and the websites that use it.

The sources, best first, are the login redirects of published hosts, URLs of those hosts in workload settings, and the
only host with a discovery document at its root. No user signs in.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator

from clusterspec.applications.catalogue import APPLICATIONS
from clusterspec.discovery.fact import Fact, first_of
from clusterspec.discovery.known import Known
from clusterspec.discovery.settings import settings
from clusterspec.probes.oidc import issuers
from clusterspec.probes.oidc.discovery import Discovery
from clusterspec.probes.oidc.entrances import Entrance, Stranger
from clusterspec.probes.oidc.walk import bare, host_of
from clusterspec.probes.together import at_once
from clusterspec.probes.vantage import Vantage
from clusterspec.websites import entrances

_OF_A_PROVIDER = re.compile(r"issuer|oidc|openid|oauth|sso|authority|discover", re.IGNORECASE)
_URL = re.compile(r"https://[\w.-]+(?::\d+)?(?:/[\w./~%-]*)?")
_TIMEOUT_SECONDS = 3.0
_AT_ONCE = 16
_MOST_ISSUERS = 12


def of_sign_in(known: Known, workstation: Vantage) -> Iterator[Fact]:
    """Yield `[sign_in]`. Hosts are probed as in a test run, so that a run can confirm the draft."""
    stranger = Stranger(workstation, None, frozenset(known.published), _TIMEOUT_SECONDS)
    found = list(at_once(stranger.entrance, entrances.addresses(known.published), most=_AT_ONCE).values())
    leading = [entrance for entrance in found if entrance.provider in known.published]
    if leading:
        yield from _of_logins(stranger, leading)
        return
    answering = {entrance.host for entrance in found if entrance.outage is None}
    # Some applications can act as a provider too.
    answering -= {known.host(name) for name in APPLICATIONS}
    yield from _of_settings(stranger, known, answering) or _of_roots(stranger, answering)


def _of_logins(stranger: Stranger, leading: list[Entrance]) -> Iterator[Fact]:
    """Choose the host that gets the most authorization requests, or else the most common login portal."""
    requesting = [entrance for entrance in leading if entrance.request] or leading
    votes = Counter(entrance.provider for entrance in requesting)
    provider, *equals = (host for host, number in votes.items() if number == max(votes.values()))
    first = next(entrance for entrance in requesting if entrance.provider == provider)
    described = issuers.search(stranger, first)
    if issuer := _issuer_of(described.document if described else None):
        yield Fact(
            "sign_in.issuer", issuer, f"its discovery document, found by the login of {first.host}"
        ).tied_with(equals)
    else:
        yield Fact("sign_in.provider", provider, f"the login of {first.host}").tied_with(equals)
    if websites := entrances.websites(leading, provider):
        yield Fact(
            "sign_in.websites", [website.url for website in websites], f"their logins lead to {provider}"
        )


def _of_settings(stranger: Stranger, known: Known, hosts: set[str]) -> list[Fact]:
    sources = {
        issuer: setting.source
        for workload in known.workloads
        for setting in settings(known.cluster, workload)
        if _OF_A_PROVIDER.search(setting.name)
        for url in _URL.findall(setting.value)[:1]
        if host_of(url) in hosts
        for issuer in issuers.above(bare(url))
    }
    served = _served(stranger, list(sources)[:_MOST_ISSUERS])
    return [*first_of("sign_in.issuer", ((issuer, sources[asked]) for asked, issuer in served.items()))]


def _of_roots(stranger: Stranger, hosts: set[str]) -> list[Fact]:
    served = _served(stranger, (f"https://{host}" for host in sorted(hosts)))
    source = "the only published host with a discovery document"
    return [Fact("sign_in.issuer", issuer, source) for issuer in served.values() if len(served) == 1]


def _served(stranger: Stranger, candidates: Iterable[str]) -> dict[str, str]:
    """Map each candidate URL that serves a valid discovery document to its issuer."""
    documents = at_once(lambda asked: issuers.described(stranger, asked).document, candidates, most=_AT_ONCE)
    return {asked: issuer for asked, document in documents.items() if (issuer := _issuer_of(document))}


def _issuer_of(document: object) -> str:
    """Return the issuer that a document names, if it is served there; else ""."""
    if isinstance(document, Discovery) and document.issuer.rstrip("/") == document.asked.rstrip("/"):
        return document.issuer
    return ""
