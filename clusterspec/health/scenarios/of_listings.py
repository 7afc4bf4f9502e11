"""The rules of a snapshot for a program that has a `Listing`, as the functions in `probes` offer them."""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime

from clusterspec.findings.finding import Finding
from clusterspec.findings.rule import Check
from clusterspec.health.scenarios.definitions import scenario_of
from clusterspec.health.snapshot import Snapshot
from clusterspec.health.snapshots.files import of_objects
from clusterspec.kube.objects import EVERYWHERE
from clusterspec.probes.cluster.listing import Listing
from clusterspec.probes.cluster.snapshots import api_version
from clusterspec.probes.recovery.templates import Template


def snapshot_for(listing: Listing, check: Check, templates: Iterable[Template] | None = None) -> Snapshot:
    """Return a snapshot of the kinds that a scenario reads. templates: only their workloads."""
    subject = scenario_of(check)
    kinds = (*subject.kinds, *subject.needs, *subject.reads)
    if templates is None:
        items = [item for kind in kinds for item in listing.all(kind)]
    else:
        items = [item for kind in kinds if kind not in subject.kinds for item in listing.all(kind)]
        items += (template.item for template in templates)
    versioned = ({"apiVersion": api_version(item["kind"]), **item} for item in items)
    return of_objects(versioned, taken=datetime.now(UTC), complete=dict.fromkeys(kinds, (EVERYWHERE,)))


def stated(defects: Iterable[Finding]) -> list[Finding]:
    """Return findings as a step hands them over, sorted."""
    return sorted(defect for defect in dict.fromkeys(defects))
