"""Checks that ``cluster.roadmap`` points to a valid roadmap file."""

from __future__ import annotations

from collections.abc import Iterator

from clusterspec.inventory import roadmap
from clusterspec.inventory.cluster import Cluster
from clusterspec.inventory.mistake import Check, Mistake


def _readable(cluster: Cluster) -> Iterator[Mistake]:
    if cluster.roadmap is None or cluster.roadmap == roadmap.SHIPPED:
        return
    try:
        roadmap.read(cluster.roadmap)
    except roadmap.Invalid as error:
        for key, found, allowed in error.mistakes:
            place = f"{key} of {cluster.roadmap}" if key else cluster.roadmap
            yield Mistake("cluster.roadmap", f"{found} in {place}", allowed)


CHECKS = (Check(_readable, ("cluster",)),)
