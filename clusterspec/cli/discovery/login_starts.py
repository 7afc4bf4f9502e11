"""SSO entry paths of known applications whose pages have no login link to follow."""

from urllib.parse import urlencode

from clusterspec.cli.discovery.cluster import Cluster
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.core.kube.objects import Objects
from clusterspec.probes.products.catalogue import APPLICATIONS
from clusterspec.probes.products.matrix.api import CLIENT_PAGE

_SCRIPTED_LOGINS = ("grafana", "harbor")
"""Applications that start SSO from JavaScript. Gitea has a link, and Vault needs a POST."""
_MATRIX_SSO_PATH = "/_matrix/client/v3/login/sso/redirect"
"""Without a provider ID, a homeserver redirects to its only provider."""


def map_login_paths(snapshot: Objects) -> dict[str, tuple[str, ...]]:
    """Return the SSO entry paths by host. The paths lead to a login only if SSO is configured."""
    known = DiscoveredCluster.of(Cluster(snapshot))
    starts = {known.host(name): APPLICATIONS[name].sign_in.start for name in _SCRIPTED_LOGINS}
    matrix = known.host("matrix")
    starts[matrix] = f"{_MATRIX_SSO_PATH}?{urlencode({'redirectUrl': f'https://{matrix}{CLIENT_PAGE}'})}"
    return {host: (start,) for host, start in starts.items() if host}
