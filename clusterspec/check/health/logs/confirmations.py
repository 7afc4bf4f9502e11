"""Uses cluster state to confirm or explain an error in a ready container's log."""

from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.access import subjects
from clusterspec.check.health.fields import is_alive, quote_event
from clusterspec.check.health.logs import origins
from clusterspec.check.health.network import peers
from clusterspec.check.health.network.name_servers import describe_custom_dns
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.references import messages
from clusterspec.check.health.secrets import values
from clusterspec.check.health.snapshot import Log, Snapshot, last_seen
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.conditions import get_condition

_MIN_PROBE_FAILURES = 3
_RECENT_SECONDS = 120


def escalate_if_confirmed(snapshot: Snapshot, log: Log, finding: Finding) -> Finding:
    """Escalate a recurring error to a problem if a broken Service or failing probe confirms it."""
    for text in filter(origins.is_connection_failure, finding.evidence[0].text.splitlines()):
        for service in messages.find_unreachable_services(snapshot, text, log.pod.namespace, anywhere=False):
            if explanation := _explain_unreachable(snapshot, service, text):
                return replace(
                    finding, level="problem", message=f"{finding.message}; {service} {explanation}"
                )
    ready_seconds = snapshot.age(get_condition(snapshot.get(log.pod), "Ready").get("lastTransitionTime"))
    for event in snapshot.events(log.pod, "Unhealthy"):
        is_same_container = mapping_or_empty(event, "involvedObject").get("fieldPath", "") in {
            "",
            f"spec.containers{{{log.container}}}",
        }
        # Probes also fail while a container starts.
        recent = snapshot.age(last_seen(event)) < min(ready_seconds, _RECENT_SECONDS)
        if is_same_container and recent and (event.get("count") or 1) >= _MIN_PROBE_FAILURES:
            return replace(
                finding, level="problem", evidence=(*finding.evidence, quote_event(log.pod, event))
            )
    return finding


def _explain_unreachable(snapshot: Snapshot, service: Ref, text: str) -> str:
    if snapshot.lacks(service):
        # An unqualified hostname may refer to a machine outside the cluster instead of a Service.
        qualified = f"{service.name}.{service.namespace}" in text
        return "does not exist" if qualified and messages.DNS_FAILURE.search(text) else ""
    # Pods that are not ready have a finding of their own, or are still starting.
    can_check_pods = mapping_or_empty(snapshot.get(service), "spec", "selector") and snapshot.knows(
        "Pod", service.namespace
    )
    if can_check_pods and not any(map(is_alive, Service(snapshot, service).pods().values())):
        return "has no pods"
    return ""


def add_implicated_findings(snapshot: Snapshot, log: Log, finding: Finding) -> Iterator[Finding]:
    """Yield a finding, then findings about the Secrets and Services that its log implicates."""
    causes = [
        *values.find_blamed_variables(snapshot, log.pod, log.container, finding.evidence[0]),
        *peers.check_mixed_backends(snapshot, finding.object, finding.evidence[0]),
        *subjects.find_misdirected_bindings(snapshot, log.pod, finding.evidence[0]),
    ]
    servers = describe_custom_dns(snapshot, snapshot.get(log.pod))
    if servers and messages.DNS_FAILURE.search(finding.evidence[0].text):
        finding = replace(
            finding,
            message=f"{finding.message}; possible cause: the pod queries {servers}, not the cluster's DNS",
        )
    yield replace(finding, because=(*(cause.object for cause in causes), *finding.because))
    yield from causes
