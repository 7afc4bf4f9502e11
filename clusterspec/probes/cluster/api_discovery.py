"""Discover the resource kinds that an API server can list."""

from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from email.utils import parsedate_to_datetime
from http import HTTPStatus

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.cluster.resources import Served
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.together import map_concurrently

_AGGREGATED_DISCOVERY_TYPE = (
    "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList,application/json"
)


def get_with_media_type(api: Api, what: str, path: str, accept: str) -> tuple[bytes, Mapping[str, str]]:
    """GET a path in the media type `accept`, and return the body and headers.

    If the request fails, raise CannotObserve, whose message describes the requested data as `what`.
    """
    reply = api.request("GET", path, what=what, extra={"Accept": accept})
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(what, api.vantage.name, f"{reply} ({api.server})")
    if reply.status != HTTPStatus.OK:
        raise CannotObserve(what, api.vantage.name, format_api_error(reply))
    return reply.data, reply.headers


def discover_listable_kinds(api: Api) -> tuple[list[Served], datetime]:
    """Return the kinds that can be listed, each in its preferred version, and the server's time."""
    served_kinds: dict[tuple[str, str], Served] = {}
    now = datetime.now(UTC)
    for root in ("/api", "/apis"):
        data, headers = get_with_media_type(api, "the kinds of the API", root, _AGGREGATED_DISCOVERY_TYPE)
        with suppress(ValueError):
            now = parsedate_to_datetime(headers.get("Date", ""))
        document = parse_json_object(data) or {}
        if document.get("kind") != "APIGroupDiscoveryList":
            return _discover_by_group(api), now
        for group in get_list(document, "items"):
            for served in _parse_group(root, group):
                served_kinds.setdefault((served.group, served.kind), served)
    return list(served_kinds.values()), now


def _parse_group(root: str, group: JsonObject) -> Iterator[Served]:
    """Yield the listable kinds of a group from aggregated discovery, the preferred version first."""
    name = get_mapping(group, "metadata").get("name", "")
    for version in get_list(group, "versions"):
        path = "/".join(filter(None, (root, name, version["version"])))
        if version.get("freshness") == "Stale":
            continue
        for resource in get_list(version, "resources"):
            kind = get_mapping(resource, "responseKind").get("kind", "")
            if "list" in (resource.get("verbs") or ()):
                yield Served(kind, name, path, resource["resource"], resource.get("scope") == "Namespaced")


def _discover_by_group(api: Api) -> list[Served]:
    """Query each API group separately, for Kubernetes before 1.30, which lacks aggregated discovery."""

    def fetch_resources(path: str) -> list[JsonObject]:
        try:
            return get_list(api.get(f"the kinds of {path}", path) or {}, "resources")
        except CannotObserve:
            return []

    group_by_path = {
        path: group for group, paths in objects.discover_group_versions(api).items() for path in paths
    }
    served_kinds: dict[tuple[str, str], Served] = {}
    resources_by_path = map_concurrently(fetch_resources, group_by_path, most=objects.MAX_CONCURRENT_REQUESTS)
    for path, resources in resources_by_path.items():
        for resource in resources:
            name, namespaced = resource["name"], bool(resource.get("namespaced"))
            if "/" not in name and "list" in (resource.get("verbs") or ()):
                served = Served(resource["kind"], group_by_path[path], path, name, namespaced)
                served_kinds.setdefault((served.group, served.kind), served)
    return list(served_kinds.values())
