"""Asks the websites on whose path something has changed."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from clusterspec.findings.ref import Ref
from clusterspec.health.ingress.hosts import ROUTE_KINDS, published_hosts
from clusterspec.health.settings.acceptance import Acceptance
from clusterspec.probes.waiting import SILENT, NeverHappened, Progress, Timeouts, eventually
from clusterspec.reports.model import Scenario
from clusterspec.verify.comparison import Comparison
from clusterspec.verify.watch import Look
from clusterspec.websites import checking
from clusterspec.websites.survey import Survey
from clusterspec.websites.visitor import Visitor

_OF_A_ROLLOUT = Timeouts(within=10, every=5)
"""A proxy learns of new pods a moment after they are ready."""
_OF_A_NEW_HOST = Timeouts(within=180, every=30)
"""Its name is published by a controller with an interval of a minute, and resolvers remember that it was absent."""


def websites(
    look: Look, visitor: Visitor, accepted: Sequence[Acceptance], progress: Progress = SILENT
) -> tuple[Scenario, ...]:
    """Return the scenarios of the affected websites; none if there is none. A new failure is asked for again."""
    comparison = look.comparison
    hosts = [name for name in published_hosts(look.snapshot) if comparison.touches(Ref("Host", "", name))]
    if not hosts:
        return ()
    asked: list[tuple[Scenario, ...]] = []

    def ask() -> str:
        asked.append(tuple(checking.of_websites(Survey(look.snapshot, visitor, hosts), accepted)))
        return next((cause.statement for cause in comparison.new(asked[-1])), "no website has a new failure")

    # What the objects show as broken needs no second request.
    is_explained = any(comparison.new(look.scenarios)) or comparison.earlier is None
    timeouts = _OF_A_NEW_HOST if _has_new_host(comparison) else _OF_A_ROLLOUT
    with suppress(NeverHappened):
        eventually(
            ask,
            lambda _: is_explained or not any(comparison.new(asked[-1])),
            expected="the websites answer",
            timeouts=timeouts,
            progress=progress,
        )
    return asked[-1]


def _has_new_host(comparison: Comparison) -> bool:
    if comparison.before is None:
        return False
    known = {host for state in comparison.before.objects.values() for host in state.hosts}
    routes = (state for ref, state in comparison.now.objects.items() if ref.kind in ROUTE_KINDS)
    return any(host not in known for state in routes for host in state.hosts)
