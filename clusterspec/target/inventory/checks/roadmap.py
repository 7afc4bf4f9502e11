"""Checks that ``cluster.roadmap`` points to a valid roadmap file."""

from collections.abc import Iterator

from clusterspec.target.inventory import roadmap
from clusterspec.target.inventory.cluster import Cluster
from clusterspec.target.inventory.mistake import Check, Mistake


def _check_roadmap_file(cluster: Cluster) -> Iterator[Mistake]:
    if cluster.roadmap is None or cluster.roadmap == roadmap.BUILTIN_ROADMAP:
        return
    try:
        roadmap.read(cluster.roadmap)
    except roadmap.Invalid as error:
        for key, actual, allowed in error.mistakes:
            location = f"{key} of {cluster.roadmap}" if key else cluster.roadmap
            yield Mistake("cluster.roadmap", f"{actual} in {location}", allowed)


CHECKS = (Check(_check_roadmap_file, ("cluster",)),)
