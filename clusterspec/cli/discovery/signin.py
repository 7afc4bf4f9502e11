"""Discover any OIDC provider by its discovery document, and the websites that use it.

The sources, best first, are the login redirects of published hosts, URLs of those hosts in workload settings, and the
only host with a discovery document at its root. No user signs in.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator

from clusterspec.check.websites import entrances
from clusterspec.cli.discovery.fact import Fact, pick_first_candidate
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.settings import read_settings
from clusterspec.probes.oidc import issuers
from clusterspec.probes.oidc.discovery import Discovery
from clusterspec.probes.oidc.entrances import Entrance, Stranger
from clusterspec.probes.oidc.walk import host_of, strip_query
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage

_PROVIDER_SETTING = re.compile(r"issuer|oidc|openid|oauth|sso|authority|discover", re.IGNORECASE)
_URL = re.compile(r"https://[\w.-]+(?::\d+)?(?:/[\w./~%-]*)?")
_TIMEOUT_SECONDS = 3.0
_MAX_CONCURRENCY = 16
_MAX_ISSUERS = 12


def discover_sign_in(known: DiscoveredCluster, workstation: Vantage) -> Iterator[Fact]:
    """Yield the `[sign_in]` settings. Hosts are probed as in a test run, so that a run gets the same results."""
    client = Stranger(workstation, None, frozenset(known.published), _TIMEOUT_SECONDS)
    start_urls = entrances.list_start_urls(known.published)
    login_pages = map_concurrently(client.entrance, start_urls, most=_MAX_CONCURRENCY).values()
    sso_pages = [entrance for entrance in login_pages if entrance.provider in known.published]
    if sso_pages:
        yield from _discover_from_redirects(client, sso_pages)
        return
    responsive_hosts = {entrance.host for entrance in login_pages if entrance.outage is None}
    # Some applications can act as a provider too.
    responsive_hosts -= {known.host(name) for name in APPLICATIONS}
    facts = _discover_from_settings(client, known, responsive_hosts)
    yield from facts or _discover_from_root_urls(client, responsive_hosts)


def _discover_from_redirects(client: Stranger, sso_pages: list[Entrance]) -> Iterator[Fact]:
    """Choose the host that gets the most authorization requests, or else the most common login portal."""
    candidates = [entrance for entrance in sso_pages if entrance.request] or sso_pages
    votes = Counter(entrance.provider for entrance in candidates)
    provider, *alternatives = (host for host, count in votes.items() if count == max(votes.values()))
    first = next(entrance for entrance in candidates if entrance.provider == provider)
    metadata = issuers.find_provider(client, first)
    if issuer := _issuer_of(metadata.document if metadata else None):
        yield Fact(
            "sign_in.issuer",
            issuer,
            f"the OIDC discovery document, found by following the login redirect of {first.host}",
        ).tied_with(alternatives)
    else:
        yield Fact("sign_in.provider", provider, f"the login of {first.host}").tied_with(alternatives)
    if websites := entrances.list_provider_logins(sso_pages, provider):
        yield Fact(
            "sign_in.websites",
            [website.url for website in websites],
            f"these websites redirect to {provider} for login",
        )


def _discover_from_settings(client: Stranger, known: DiscoveredCluster, hosts: set[str]) -> list[Fact]:
    source_by_url: dict[str, str] = {}
    for workload in known.workloads:
        for setting in read_settings(known.cluster, workload):
            url_match = _PROVIDER_SETTING.search(setting.name) and _URL.search(setting.value)
            if url_match and host_of(url_match[0]) in hosts:
                for url in issuers.list_parent_urls(strip_query(url_match[0])):
                    source_by_url[url] = setting.source
    issuer_by_url = _fetch_issuers(client, list(source_by_url)[:_MAX_ISSUERS])
    candidates = [(issuer, source_by_url[url]) for url, issuer in issuer_by_url.items()]
    return list(pick_first_candidate("sign_in.issuer", candidates))


def _discover_from_root_urls(client: Stranger, hosts: set[str]) -> list[Fact]:
    issuer_by_url = _fetch_issuers(client, (f"https://{host}" for host in sorted(hosts)))
    source = "the only published host with an OIDC discovery document"
    return [
        Fact("sign_in.issuer", issuer, source) for issuer in issuer_by_url.values() if len(issuer_by_url) == 1
    ]


def _fetch_issuers(client: Stranger, candidates: Iterable[str]) -> dict[str, str]:
    """Map each candidate URL that serves a valid discovery document to its issuer."""
    documents = map_concurrently(
        lambda url: issuers.fetch_provider(client, url).document, candidates, most=_MAX_CONCURRENCY
    )
    return {url: issuer for url, document in documents.items() if (issuer := _issuer_of(document))}


def _issuer_of(document: object) -> str:
    """Return a discovery document's issuer if it matches the URL that was queried, and "" otherwise."""
    if isinstance(document, Discovery) and document.issuer.rstrip("/") == document.asked.rstrip("/"):
        return document.issuer
    return ""
