"""Distinguish an identity provider's own hostname from the application hosts that it proxies.

Several hosts can route to the provider's pods, but a drafted inventory needs the one that serves the login page.
"""

import re
from collections.abc import Collection, Iterator

from clusterspec.cli.discovery.fact import Fact
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.cli.discovery.settings import read_settings
from clusterspec.cli.discovery.workloads import find_services
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.probes.oidc.entrances import Stranger
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage

PROVIDER_HOST_KEY = "services.identity.host"
_TIMEOUT_SECONDS = 3.0
_MAX_CONCURRENCY = 16
_OUTPOST_PATH = "/outpost.goauthentik.io"
"""With forward authentication, an application's host passes only this path to authentik."""
_HOSTNAME_SETTINGS = "KC_HOSTNAME|KC_HOSTNAME_URL|AUTHENTIK_HOST|AUTHENTIK_HOST_BROWSER"
_ISSUER = re.compile(r"https://([\w.-]+)(?::\d+)?(?:/auth)?/(?:realms|application/o)/")


def discover_provider_host(
    known: DiscoveredCluster, vantage: Vantage, targets: Collection[str]
) -> Fact | None:
    """Return the provider's host as an inventory value, marked as a guess if ambiguous; None if there is none.

    `targets` are the hosts to which application logins were seen to redirect.
    """
    hosts = [host for host in known.hosts(known.provider) if not _is_outpost_only(known, host)]
    if confirmed := [host for host in hosts if host in targets]:
        return Fact(PROVIDER_HOST_KEY, confirmed[0], "logins lead there").tied_with(confirmed)
    client = Stranger(vantage, None, frozenset(known.published), _TIMEOUT_SECONDS)
    redirects = map_concurrently(
        lambda host: client.entrance(f"https://{host}/").provider, hosts, most=_MAX_CONCURRENCY
    )
    if confirmed := [host for host in hosts if host in redirects.values()]:
        return Fact(PROVIDER_HOST_KEY, confirmed[0], "logins lead there").tied_with(confirmed)
    # A host that redirects to another host for login belongs to an application, not to the provider.
    hosts = [host for host in hosts if not redirects[host]]
    configured_hosts = {host: source for host, source in _find_configured_hosts(known) if host in hosts}
    if configured_hosts:
        host, source = next(iter(configured_hosts.items()))
        return Fact(PROVIDER_HOST_KEY, host, source).tied_with(configured_hosts)
    if not hosts:
        return None
    source = f"this host routes to {known.products[known.provider]}, but no login redirect to it was observed"
    return Fact(PROVIDER_HOST_KEY, hosts[0], source, guess=len(hosts) > 1, assumed=True).tied_with(hosts)


def _is_outpost_only(known: DiscoveredCluster, host: str) -> bool:
    workload = known.products[known.provider]
    provider_services = {namespace_and_name(service) for service in find_services(known.cluster, workload)}
    for path in known.published[host].paths:
        services = {(backend.service.namespace, backend.service.name) for backend in path.backends}
        if services & provider_services and not path.value.startswith(_OUTPOST_PATH):
            return False
    return True


def _find_configured_hosts(known: DiscoveredCluster) -> Iterator[tuple[str, str]]:
    """Yield each provider hostname that appears in workload settings, with where it was read."""
    for setting in known.settings(known.provider, _HOSTNAME_SETTINGS):
        yield re.split("[:/]", setting.value.rpartition("://")[2])[0], setting.source
    for workload in known.workloads:
        for setting in read_settings(known.cluster, workload):
            yield from ((host, setting.source) for host in _ISSUER.findall(setting.value))
