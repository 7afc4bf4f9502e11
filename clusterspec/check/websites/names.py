"""Checks that every hostname of the cluster's Ingresses and routes resolves in DNS."""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace

from clusterspec.check import health
from clusterspec.check.diagnosis.request_rules import NAME_NOT_RESOLVED
from clusterspec.check.health.fields import get_containers, get_pod_template
from clusterspec.check.health.ingress.hosts import PublishedHost
from clusterspec.check.tracing import answers, gateways, objects
from clusterspec.check.websites.outcome import HostNotChecked, HostPassed, HostResult
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.check.websites.visits import is_internal_only
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.path import BROKEN, Link
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import join_with_and

_DNS_WRITER = re.compile(r"external-dns|k8s[-_]gateway")


def check_dns(survey: WebsiteSurvey, host: PublishedHost) -> Iterator[HostResult]:
    """Yield the DNS result of one host.

    A hostname without an address is not reported if the resolver does not respond at all, or if the host is internal
    and the client may be outside the cluster's private network (not ``at_home``).
    """
    host_resolution = survey.names[host.name]
    client_name = host_resolution.vantage.name
    resolvable_hosts = [
        survey.hosts[other] for other, resolution in survey.names.items() if resolution.addresses
    ]
    if host_resolution.addresses:
        yield HostPassed(host.name, f"{', '.join(host_resolution.addresses)} for {client_name}")
    elif not (host_resolution.denied or resolvable_hosts):
        yield HostNotChecked(host.name, f"the resolver of {client_name} does not respond", blocked=True)
    elif is_internal_only(host) and not (
        survey.visitor.at_home or any(map(is_internal_only, resolvable_hosts))
    ):
        yield HostNotChecked(
            host.name,
            f"the host is internal, and {client_name} cannot resolve any internal hostname",
            blocked=True,
        )
    else:
        yield from _explain_missing_record(
            survey.snapshot, host, f"{host.name} does not resolve from {client_name}"
        )


def _advise_on_record(snapshot: health.Snapshot) -> str:
    writers = [
        str(ref)
        for ref, item in snapshot.of("Deployment").items()
        if is_dns_writer(ref, (str(spec.get("image")) for spec in get_containers(get_pod_template(item))))
    ]
    if writers:
        return f"Check the sources, filters and log of {join_with_and(writers)}, which should publish this DNS record."
    return "Add the DNS record to the zone, or read the log of the controller that manages the records."


def is_dns_writer(workload: Ref, images: Iterable[str]) -> bool:
    """Whether a workload publishes DNS records for the cluster's routes."""
    return workload.kind == "Deployment" and any(map(_DNS_WRITER.search, (workload.name, *images)))


def _explain_missing_record(
    snapshot: health.Snapshot, host: PublishedHost, observed: str
) -> Iterator[HostResult]:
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
            remediation=_advise_on_record(snapshot),
            affects=(host.name,),
            path=(Link(cause.object, BROKEN, observed),),
        )
