"""A cluster of a few objects, as the finders of facts get it."""

from datetime import UTC, datetime

from clusterspec.cli.discovery.cluster import KINDS, Cluster
from clusterspec.cli.discovery.known import DiscoveredCluster
from clusterspec.core.kube.objects import Objects

_VERSIONS = {kind: f"{group}/v1".lstrip("/") for group, kinds in KINDS.items() for kind in kinds}


def known_of(objects, server="https://127.0.0.1"):
    """objects: by kind."""
    items = (
        {**item, "kind": kind, "apiVersion": _VERSIONS[kind]}
        for kind, found in objects.items()
        for item in found
    )
    return DiscoveredCluster.of(Cluster(Objects(items, datetime.now(UTC), {}), server, "v1.34.3"))
