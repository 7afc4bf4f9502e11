"""Distinguish an identity provider's own hostname from the application hosts that it proxies."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator

from clusterspec.discovery.fact import Fact
from clusterspec.discovery.known import Known
from clusterspec.discovery.settings import settings
from clusterspec.discovery.workloads import services_of
from clusterspec.kube.fields import place
from clusterspec.probes.oidc.entrances import Stranger
from clusterspec.probes.together import at_once
from clusterspec.probes.vantage import Vantage

KEY = "services.identity.host"
_TIMEOUT_SECONDS = 3.0
_AT_ONCE = 16
_OF_THE_PROXY = "/outpost.goauthentik.io"
"""With forward authentication, an application's host passes only this path to authentik."""
_OWN_NAME = "KC_HOSTNAME|KC_HOSTNAME_URL|AUTHENTIK_HOST|AUTHENTIK_HOST_BROWSER"
_ISSUER = re.compile(r"https://([\w.-]+)(?::\d+)?(?:/auth)?/(?:realms|application/o)/")


def of_provider(known: Known, vantage: Vantage, targets: Collection[str]) -> Fact | None:
    """Return the provider's host, as a guess if ambiguous. `targets` are observed login redirect hosts."""
    hosts = [host for host in known.hosts(known.provider) if not _has_only_the_proxy(known, host)]
    if confirmed := [host for host in hosts if host in targets]:
        return Fact(KEY, confirmed[0], "logins lead there").tied_with(confirmed)
    stranger = Stranger(vantage, None, frozenset(known.published), _TIMEOUT_SECONDS)
    leads = at_once(lambda host: stranger.entrance(f"https://{host}/").provider, hosts, most=_AT_ONCE)
    if confirmed := [host for host in hosts if host in leads.values()]:
        return Fact(KEY, confirmed[0], "logins lead there").tied_with(confirmed)
    # A host whose login leads elsewhere is an application's.
    hosts = [host for host in hosts if not leads[host]]
    named = {host: source for host, source in _named(known) if host in hosts}
    for host, source in named.items():
        return Fact(KEY, host, source).tied_with(named)
    if not hosts:
        return None
    source = f"no login was seen to lead there, but it leads to {known.products[known.provider]}"
    return Fact(KEY, hosts[0], source, guess=len(hosts) > 1, assumed=True).tied_with(hosts)


def _has_only_the_proxy(known: Known, host: str) -> bool:
    workload = known.products[known.provider]
    own = {place(service) for service in services_of(known.cluster, workload)}
    return all(
        path.value.startswith(_OF_THE_PROXY)
        for path in known.published[host].paths
        if any((backend.service.namespace, backend.service.name) in own for backend in path.backends)
    )


def _named(known: Known) -> Iterator[tuple[str, str]]:
    """Yield the hosts that settings give as the provider's, each with its source."""
    for setting in known.settings(known.provider, _OWN_NAME):
        yield re.split("[:/]", setting.value.rpartition("://")[2])[0], setting.source
    for workload in known.workloads:
        for setting in settings(known.cluster, workload):
            yield from ((host, setting.source) for host in _ISSUER.findall(setting.value))
