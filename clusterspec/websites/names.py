"""Checks that every hostname of the cluster's Ingresses and routes resolves in DNS.

A `Survey` caches the DNS and HTTP results of the cluster's hosts. Each result is `Kept` (the check passed),
`Undecided` (it could not be performed) or a `Finding`.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from clusterspec import health
from clusterspec.diagnosis.request_rules import NAME_NOT_RESOLVED
from clusterspec.findings.finding import Finding
from clusterspec.findings.path import BROKEN, Link
from clusterspec.findings.ref import Ref
from clusterspec.health.ingress.hosts import PublishedHost
from clusterspec.tracing import answers, gateways, objects
from clusterspec.websites.outcome import Kept, Result, Undecided
from clusterspec.websites.survey import Survey
from clusterspec.websites.visits import is_internal_only


def check_dns(survey: Survey, host: PublishedHost) -> Iterator[Result]:
    """Yield the DNS result of one host.

    A hostname without an address is not reported if the resolver does not respond at all, or if the host is internal
    and the client may be outside the cluster's private network (not ``at_home``).
    """
    name = survey.names[host.name]
    vantage_name = name.vantage.name
    resolving = [survey.hosts[other] for other, resolution in survey.names.items() if resolution.addresses]
    if name.addresses:
        yield Kept(host.name, f"{', '.join(name.addresses)} for {vantage_name}")
    elif not (name.denied or resolving):
        yield Undecided(host.name, f"the resolver of {vantage_name} does not answer", blocked=True)
    elif is_internal_only(host) and not (survey.visitor.at_home or any(map(is_internal_only, resolving))):
        yield Undecided(
            host.name, f"the host is internal, and {vantage_name} resolves no internal name", blocked=True
        )
    else:
        yield from _explain_missing_record(
            survey.snapshot, host, f"{host.name} has no address for {vantage_name}"
        )


def _explain_missing_record(
    snapshot: health.Snapshot, host: PublishedHost, observed: str
) -> Iterator[Result]:
    """Explain a missing DNS record.

    DNS controllers create records from the address in a route's status. A route that no ingress controller or Gateway
    accepts has no such address.
    """
    unaccepted = filter(None, (gateways.check_route_accepted(snapshot, host, route) for route in host.routes))
    findings = [*answers.ingress_class_findings(snapshot, host.name), *(() if host.listeners else unaccepted)]
    for finding in findings:
        cause = objects.find_deepest_cause(snapshot, finding)
        yield replace(cause, affects=(host.name,)).with_evidence(observed)
    if not findings:
        cause = Finding.of(
            NAME_NOT_RESOLVED, Ref("Name", "", host.name), observed, f"{host.routes[0]} publishes it"
        )
        yield replace(
            cause,
            remediation="Add the DNS record to the zone, or read the log of the controller that manages the records.",
            affects=(host.name,),
            path=(Link(cause.object, BROKEN, observed),),
        )
