"""List the image repositories that a pull-through registry cache has stored.

The repository catalogue is used because the cache forwards tag requests upstream, so they succeed even for images
that are not cached.
"""

from functools import partial
from urllib.parse import quote, urlsplit
lazy from pathlib import Path

from clusterspec.core.jsonobjects import parse_json_object, require_object_list
from clusterspec.probes.outcomes import Malformed, NetworkFailure
from clusterspec.probes.web import http
lazy from clusterspec.probes.vantage import Vantage
lazy from clusterspec.probes.web.http import Response

_OK = 200
_PAGE_SIZE, _MAX_PAGES = 100, 1000
"""Harbor's maximum page size, and the maximum number of pages to read."""


def list_repositories(
    vantage: Vantage, endpoint: str, roots: Path | None = None, *, timeout: float = 10.0
) -> frozenset[str] | NetworkFailure:
    """Return the names of the image repositories in a registry.

    `endpoint` is the mirror URL as configured on a node: "https://HOST/v2/PROJECT" or "https://HOST/PROJECT" for a
    public Harbor project, or "https://HOST/PREFIX" for a CNCF Distribution registry. Each request may take `timeout`
    seconds.
    """
    parts = urlsplit(endpoint)
    api = f"{parts.scheme}://{parts.netloc}/api/v2.0"
    get = partial(http.get, vantage, verify=roots, timeout=timeout)
    system_info = get(f"{api}/systeminfo")
    if isinstance(system_info, NetworkFailure):
        return system_info
    if system_info.status != _OK or "auth_mode" not in (parse_json_object(system_info.body) or {}):
        return _parse_repositories(get(f"{endpoint.rstrip('/')}/v2/_catalog?n=1000"))
    project = parts.path.removeprefix("/v2").strip("/")
    repositories: set[str] = set()
    for page in range(1, _MAX_PAGES):
        query = f"page={page}&page_size={_PAGE_SIZE}"
        names = _parse_repositories(get(f"{api}/projects/{quote(project)}/repositories?{query}"), project)
        if isinstance(names, NetworkFailure):
            return names
        repositories |= names
        if len(names) < _PAGE_SIZE:
            break
    return frozenset(repositories)


def _parse_repositories(
    reply: Response | NetworkFailure, project: str = ""
) -> frozenset[str] | NetworkFailure:
    """Parse a Distribution registry's catalogue, or one page of a Harbor project's repositories."""
    if isinstance(reply, NetworkFailure) or reply.status != _OK:
        return reply if isinstance(reply, NetworkFailure) else Malformed(str(reply))
    try:
        if project:
            return frozenset(
                str(repository["name"]).removeprefix(f"{project}/")
                for repository in require_object_list(reply.json())
            )
        return frozenset(map(str, reply.json()["repositories"] or ()))
    except ValueError, TypeError, KeyError, AttributeError:
        return Malformed(str(reply))
