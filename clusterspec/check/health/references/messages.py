"""Extract the objects that an error message or log points to as the cause."""

import re
from collections import defaultdict
from collections.abc import Iterator

from clusterspec.check.health.fields import get_pod_template
from clusterspec.check.health.logs import signatures
from clusterspec.check.health.network.addresses import extract_addresses
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.references.index import WEBHOOK_KINDS
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_list, get_mapping, mapping_or_empty

DNS_FAILURE = re.compile(rf"{signatures.UNRESOLVED_HOST_PATTERN.pattern}|\bnxdomain\b")
# dial tcp 10.96.0.7:6379: i/o timeout
NO_RESPONSE = re.compile(
    r"(?i)timed? ?out|etimedout|deadline exceeded|no route to host|unreachable|no response"
)
# waiting for db:5432    no endpoints available for service "webhook"
NO_CONNECTION = re.compile(
    rf"(?i)refused|no endpoints|(?:can'?t|cannot|could not|failed to|unable to) (?:connect|reach)|waiting for|"
    rf"unavailable|\b50[234]\b|sealed|{DNS_FAILURE.pattern[4:]}|{NO_RESPONSE.pattern[4:]}"
)
# failed calling webhook "validate.example.org"
_WEBHOOK = re.compile(r'(?:failed calling|admission) webhook \\?"([^"\\]+)')
_QUOTA = re.compile(r"exceeded quota: ([\w.-]+)")
# secrets "login" not found
_MISSING_OBJECT = re.compile(
    r"(?i)\b(secret|configmap|serviceaccount|persistentvolumeclaim)s? "
    r"\\?[\"'](?:([\w-]+)/)?([\w.-]+)\\?[\"']:? not found"
)
# Flux: timeout waiting for: [Deployment/shop/web status: 'InProgress']
_AWAITED_OBJECT = re.compile(r"\b([A-Z]\w+)/(?:([\w.-]+)/)?([\w.:-]+) status: ")
_ADDRESS = re.compile(r"(?<![\d.])\d{1,3}(?:\.\d{1,3}){3}(?![\d.])")
# lookup cache on 10.96.0.10:53: no such host
_LOOKUP = re.compile(r"lookup (\S+) on \S+: no such host")
# wget: bad address 'cache'    getaddrinfo ENOTFOUND cache
_UNRESOLVED = re.compile(
    r"(?i)(?:lookup|resolve(?: host)?:?|find|bad address|host name|enotfound|unknownhostexception:|upstream)"
    r" \\?[\"']?([a-z][a-z0-9.-]*[a-z0-9])(?![a-z0-9.-]*://)"
)
_DNS_PORT = 53
_KINDS = {kind.lower(): kind for kind in ("Secret", "ConfigMap", "ServiceAccount", "PersistentVolumeClaim")}


def find_blamed_objects(snapshot: Snapshot, message: str, namespace: str) -> tuple[Ref, ...]:
    """Return the objects that a message reports as missing, awaited, exceeded or unreachable."""
    causes = [
        Ref(_KINDS[kind.lower()], named_namespace or namespace, name)
        for kind, named_namespace, name in _MISSING_OBJECT.findall(message)
    ]
    causes += (Ref(*awaited) for awaited in _AWAITED_OBJECT.findall(message))
    causes += (Ref("ResourceQuota", namespace, name) for name in _QUOTA.findall(message))
    causes += find_mentioned_webhooks(snapshot, message)
    if "unable to handle the request" in message or "unable to fetch metrics" in message:
        causes += (
            ref
            for ref in snapshot.of("APIService")
            if (group := ref.name.partition(".")[2]) and group in message
        )
    return tuple(dict.fromkeys((*causes, *find_unreachable_services(snapshot, message, namespace))))


def find_mentioned_webhooks(snapshot: Snapshot, message: str) -> list[Ref]:
    """Return the configurations of the webhooks that a message names."""
    names = _WEBHOOK.findall(message)
    return [
        ref
        for kind in (WEBHOOK_KINDS if names else ())
        for ref, item in snapshot.of(kind).items()
        if any(webhook["name"] in names for webhook in get_list(item, "webhooks"))
    ]


def find_unreachable_services(
    snapshot: Snapshot, text: str, namespace: str, *, anywhere: bool = True
) -> Iterator[Ref]:
    """Yield the Services named in connection errors, last line first.

    If `anywhere` is true, a Service name matches in any position, not only where a hostname is expected.
    """
    service_names = {service.name for service in snapshot.of("Service", namespace)}
    for error_line in filter(NO_CONNECTION.search, reversed(text.splitlines())):
        # Remove the DNS server's address: a server that responds "no such host" is reachable.
        failure = _LOOKUP.sub(r"lookup \1: no such host", error_line)
        hosts = [host for host, _ in extract_addresses(failure, service_names, anywhere=anywhere)]
        hosts += _ADDRESS.findall(failure)
        hosts += _UNRESOLVED.findall(failure) if DNS_FAILURE.search(failure) else ()
        yield from filter(None, (resolve_service(snapshot, host, namespace) for host in hosts))


def find_dns_services(snapshot: Snapshot) -> list[Ref]:
    """Return the Service of the cluster's DNS."""
    return [
        ref
        for ref, service in snapshot.of("Service", "kube-system").items()
        if any(port["port"] == _DNS_PORT for port in get_list(service, "spec", "ports"))
    ]


def find_controllers_by_permission(snapshot: Snapshot, group: str, resource: str, verb: str) -> list[Ref]:
    """Return the workloads whose ServiceAccount explicitly has a permission, which identifies a controller."""
    roles = {
        ref.name
        for ref, role in snapshot.of("ClusterRole").items()
        for rule in get_list(role, "rules")
        if group in (rule.get("apiGroups") or ())
        and {resource, "*" if group else resource} & {*(rule.get("resources") or ())}
        and {verb, "*"} & {*(rule.get("verbs") or ())}
    }
    return [
        workload
        for binding in snapshot.of("ClusterRoleBinding").values()
        if get_mapping(binding, "roleRef").get("name") in roles
        for subject in get_list(binding, "subjects")
        for workload in snapshot.derived(_index_by_service_account).get(
            (subject.get("namespace", ""), subject["name"]), ()
        )
    ]


def _index_by_service_account(snapshot: Snapshot) -> dict[tuple[str, str], list[Ref]]:
    workloads = defaultdict[tuple[str, str], list[Ref]](list)
    for kind in ("Deployment", "StatefulSet", "DaemonSet"):
        for ref, item in snapshot.of(kind).items():
            service_account = (
                mapping_or_empty(get_pod_template(item), "spec").get("serviceAccountName") or "default"
            )
            workloads[ref.namespace, service_account].append(ref)
    return workloads
