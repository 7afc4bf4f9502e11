"""Traces a client's error to a server that is ready but logs errors: the cluster DNS, an HTTP server or a provider.

Errors in a ready container's log are normally side issues (`Finding.aside`). They become a cause if a failing client
confirms them: a pod logs a DNS timeout, for example, while CoreDNS logs that its upstream server is unreachable.
Throughout this module, `effect` is the client's finding.
"""

import re
from collections.abc import Iterator

from clusterspec.check.health.analysis import collect_findings
from clusterspec.check.health.causes import providers as provider_causes
from clusterspec.check.health.fields import PodIndex, get_pod_template, is_ready, to_single_line
from clusterspec.check.health.logs import advice, lines, origins
from clusterspec.check.health.logs.quotes import list_log_evidence, quote_log
from clusterspec.check.health.logs.rules import DATA_UNUSABLE, ERROR_LOGGED, NO_SPACE_LEFT
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.name_servers import describe_custom_dns, list_dns_pods
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.network.services import Service
from clusterspec.check.health.nodes.certificate_requests import NODE_CERTIFICATE_NOT_APPROVED
from clusterspec.check.health.nodes.kubelets import KUBELET_REFUSES
from clusterspec.check.health.references import messages
from clusterspec.check.health.snapshot import Log, Snapshot
from clusterspec.core.findings.excerpts import quote_excerpt
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping

# lookup git.example.org on 10.96.0.10:53: read udp …: i/o timeout    lookup git.example.org: i/o timeout
_LOOKUP = re.compile(r"\blookup [\w.-]+(?: on \[?(?P<server>\S+?)\]?:53:|: i/o timeout)")
_NAME_DOES_NOT_EXIST = re.compile(r"(?i)no such host|nxdomain|enotfound|not known|does not resolve")
# [ERROR] plugin/errors: 2 git.example.org. A: …
_QUERIED_NAME = re.compile(r" ([\w.-]+)\. [A-Z]+: ")
_RECENT_SECONDS = 600
_MIN_UPSTREAM_ERRORS = 3
_LAST_ERROR_LINES = 3


def list_resolvers(snapshot: Snapshot, effect: Finding) -> list[Ref]:
    """Return the cluster DNS Service if a finding quotes a failed lookup that the cluster DNS may have caused."""
    lookups = _list_failed_lookups(snapshot, effect)
    unanswered = any(not _NAME_DOES_NOT_EXIST.search(text) for text in lookups)
    return messages.find_dns_services(snapshot) if unanswered else []


def find_failing_servers(snapshot: Snapshot, effect: Finding) -> Iterator[Finding]:
    """Yield the errors logged by the servers whose failed requests `effect` quotes."""
    yield from _find_missing_kubelet_certificates(snapshot, effect)
    providers = provider_causes.list_erring_providers(snapshot, effect)
    for finding in (
        *_find_dns_errors(snapshot, effect),
        *_find_server_errors(snapshot, effect),
        *(finding for provider in providers for finding in _list_log_findings(snapshot, provider)),
    ):
        is_disabled = snapshot.expectations.is_disabled(finding.reason, finding.rule)
        if finding.object != effect.object and not is_disabled:
            yield finding


def _find_missing_kubelet_certificates(snapshot: Snapshot, effect: Finding) -> Iterator[Finding]:
    is_refused = effect.rule is KUBELET_REFUSES and "tls:" in effect.message
    nodes = provider_causes.list_nodes_with_tls_errors(snapshot, "\n".join(_list_errors(effect)))
    for node in [effect.object] if is_refused else nodes:
        findings = snapshot.derived(collect_findings).get(node, ())
        yield from (finding for finding in findings if finding.rule is NODE_CERTIFICATE_NOT_APPROVED)


def _list_errors(effect: Finding) -> list[str]:
    """Return the client's own errors. Kubelet errors, such as failed image pulls, involve other network paths."""
    if quotes := list_log_evidence(effect):
        return [*quotes[0].text.splitlines()[-_LAST_ERROR_LINES:], effect.message.partition(": ")[2]]
    return [effect.message] if effect.check == "conditions" and effect.object.kind != "Node" else []


def _list_failed_lookups(snapshot: Snapshot, effect: Finding) -> list[str]:
    """Return the client's DNS failures, except lookups that went to a server other than the cluster DNS."""
    texts = [
        text for text in _list_errors(effect) if messages.DNS_FAILURE.search(text) or _LOOKUP.search(text)
    ]
    if not texts or describe_custom_dns(snapshot, get_pod_template(snapshot.get(effect.object))):
        return []
    services = messages.find_dns_services(snapshot)
    # None stands for a lookup error that does not name its DNS server.
    addresses = {None, *(get_mapping(snapshot.get(service), "spec").get("clusterIP") for service in services)}
    return [text for text in texts if not (lookup := _LOOKUP.search(text)) or lookup["server"] in addresses]


def _find_dns_errors(snapshot: Snapshot, effect: Finding) -> Iterator[Finding]:
    """Yield a cluster DNS pod's error if it names the client's hostname, or if upstream queries keep failing."""
    lookups = _list_failed_lookups(snapshot, effect)
    pods = list_dns_pods(snapshot) if lookups else []
    for log in (log for log in snapshot.logs if log.pod in pods and is_ready(snapshot.get(log.pod))):
        errors = _list_recent_dns_errors(snapshot, log)
        errors_for_host = [
            error
            for error in errors
            if (name := _QUERIED_NAME.search(error)) and any(_has_host(text, name[1]) for text in lookups)
        ]
        # The cluster DNS resolves Service names without its upstream servers.
        needs_upstream = any(
            not _NAME_DOES_NOT_EXIST.search(text)
            and not any(service in snapshot.objects for service in _list_services(snapshot, effect, text))
            for text in lookups
        )
        upstream_errors = [*filter(origins.is_connection_failure, errors)] if needs_upstream else []
        if errors_for_host or len(upstream_errors) >= _MIN_UPSTREAM_ERRORS:
            yield _report_dns_error(snapshot, log, to_single_line((errors_for_host or upstream_errors)[-1]))


def _has_host(text: str, host: str) -> bool:
    return bool(re.search(rf"(?<![\w.-]){re.escape(host)}(?!\.?[\w-])", text))


def _list_recent_dns_errors(snapshot: Snapshot, log: Log) -> list[str]:
    recent = (line for line in lines.parse_timestamped(log.errors) if snapshot.age(line.at) < _RECENT_SECONDS)
    return [line.text for line in recent] if log.errors else [*filter(lines.is_error, log.text.splitlines())]


def _report_dns_error(snapshot: Snapshot, log: Log, error: str) -> Finding:
    workload, rule = snapshot.derived(PodIndex).top(log.pod), lines.match_rule(error) or ERROR_LOGGED
    return next(_list_log_findings(snapshot, workload), None) or Finding.of(
        rule,
        workload,
        f"container {log.container} is ready, but fails to answer DNS queries: {error}",
        quote_log(log.pod, log.container, error),
        *quote_excerpt(f"container {log.container}", [error]),
        remediation=advice.advise_on_logged_error(snapshot, log.pod, log.container, rule, error),
        aside=True,
    )


def _list_log_findings(snapshot: Snapshot, workload: Ref) -> Iterator[Finding]:
    """Return the findings for errors that a workload's containers log although they are ready."""
    findings = snapshot.derived(collect_findings).get(workload, ())
    return (
        finding for finding in findings if finding.aside and not finding.latent and list_log_evidence(finding)
    )


def _list_services(snapshot: Snapshot, effect: Finding, text: str) -> list[Ref]:
    """Return the Services that an error names, other than the cluster DNS."""
    namespace = effect.object.namespace
    local = {service.name for service in snapshot.of("Service", namespace)}
    services = (resolve_service(snapshot, host, namespace) for host, _ in extract_addresses(text, local))
    return [
        service for service in services if service and service not in messages.find_dns_services(snapshot)
    ]


def _find_server_errors(snapshot: Snapshot, effect: Finding) -> Iterator[Finding]:
    """Yield the errors of a server that responds with status 5xx, or that passes on an error of its storage.

    Other errors that both sides log, such as a wrong password or query, are the client's fault.
    """
    for text in _list_errors(effect):
        rule, is_server_error = lines.match_rule(text), lines.has_server_error(text)
        if lines.is_failed_request(text) and not origins.is_own(text):
            continue  # the pod's own access log
        for service in _list_services(snapshot, effect, text) if rule or is_server_error else ():
            for workload in Service(snapshot, service).workloads():
                for finding in _list_log_findings(snapshot, workload):
                    if is_server_error or (finding.rule is rule and rule in {NO_SPACE_LEFT, DATA_UNUSABLE}):
                        yield finding
