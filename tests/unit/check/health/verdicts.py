"""What a check says of a `Site`, in forms that a test can compare."""

from datetime import UTC, datetime

from clusterspec.check import health
from clusterspec.check.health.causes import walk


def taken(site):
    return health.snapshot_from_objects(site.items, site.logs, taken=datetime.now(UTC))


def causes(site):
    """The finding at the root of each failure. site: or a snapshot."""
    snapshot = site if isinstance(site, health.Snapshot) else taken(site)
    return [cause.finding for cause in health.find_root_causes(snapshot)]


def only_cause(site):
    (cause,) = causes(site)
    return cause


def names(site):
    return [f"{cause.object}: {cause.reason}" for cause in causes(site)]


def starting(site):
    """The workloads that are not judged yet."""
    return [
        str(finding.object)
        for finding in walk.list_findings_in_grace(taken(site))
        if finding.check == "workloads"
    ]
