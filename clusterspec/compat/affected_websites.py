"""Backward compatibility: the website check that ``clusterspec verify`` ran in earlier releases.

The check covers only affected websites, which are those whose dependencies changed since the baseline run.
"""

from collections.abc import Sequence

from clusterspec.findings.ref import Ref
from clusterspec.health.ingress.hosts import published_hosts
from clusterspec.health.settings.acceptance import Acceptance
from clusterspec.probes.waiting import NO_PROGRESS, Progress
from clusterspec.reports.model import Scenario
from clusterspec.verify.watch import ClusterObservation
from clusterspec.verify.websites import check_until_stable
from clusterspec.websites import checking
from clusterspec.websites.survey import WebsiteSurvey
from clusterspec.websites.visitor import WebsiteClient


def websites(
    look: ClusterObservation,
    visitor: WebsiteClient,
    accepted: Sequence[Acceptance],
    progress: Progress = NO_PROGRESS,
) -> tuple[Scenario, ...]:
    """Check the affected websites and return the scenario results, or nothing if no website is affected.

    `look` is a snapshot of the cluster and its comparison with the baseline run. `accepted` are the findings that the
    user has chosen to accept.
    """
    hosts = [
        name for name in published_hosts(look.snapshot) if look.comparison.touches(Ref("Host", "", name))
    ]
    if not hosts:
        return ()
    return check_until_stable(
        look,
        lambda: checking.check_websites(WebsiteSurvey(look.snapshot, visitor, hosts), accepted),
        progress,
    )
