"""Repository rule: the PowerDNS manifests have the settings that DNS zone transfers (AXFR) require."""

import re
from collections.abc import Callable, Iterator
from functools import partial
from itertools import chain
from typing import Any

from clusterspec.bootstrap.repository.analysis import known_charts, pod_templates, powerdns, words
from clusterspec.bootstrap.repository.analysis.powerdns import Server
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty, walk_values

SYSCTL = "net.ipv4.tcp_mtu_probing"
DENYLIST = "io.cilium.proxy.denylist"
CLUSTER_TRAFFIC_POLICY = "externalTrafficPolicy: Cluster"
POD_SECURITY_LABEL = "pod-security.kubernetes.io/enforce"


def check(repo: Repository) -> Iterator[Violation]:
    """Report each AXFR requirement that a PowerDNS server does not meet."""
    for server in powerdns.find_servers(repo):
        yield from _check_sysctl(server)
        if _has_cilium(repo):
            yield from _check_denylist(server)
        yield from _check_traffic_policy(repo, server)
        yield from _check_pod_security(repo, server)
        yield from _check_transfer_settings(repo, server)
    yield from _check_kubelet(repo, next(powerdns.find_servers(repo)))


def _check_sysctl(server: Server) -> Iterator[Violation]:
    sysctls, place = _get_pod_setting(
        server, ("spec", "securityContext", "sysctls"), "podSecurityContext", "sysctls"
    )
    values = {str(sysctl.get("value")) for sysctl in filter_mappings(sysctls) if sysctl.get("name") == SYSCTL}
    if values != {"1"}:
        yield Violation(
            place, server.said, f"its pods do not set the sysctl {SYSCTL}", f"the sysctl {SYSCTL} = 1"
        )


def _get_pod_setting(
    server: Server, template_path: tuple[str, ...], *values_path: str
) -> tuple[Any, FileLocation]:
    """Return a pod setting and its location, from the workload's pod template or else from the Helm values."""
    if server.pods is None:
        return server.value(*values_path)
    path = (*(pod_templates.find_template_path(server.pods) or ()), *template_path)
    return server.pods.get(*path), server.pods.at(*path)


def _check_denylist(server: Server) -> Iterator[Violation]:
    annotations, place = _get_pod_setting(server, ("metadata", "annotations"), "podAnnotations")
    denylist = str(mapping_or_empty(annotations).get(DENYLIST, ""))
    missing = [port for port in ("53/TCP", "53/UDP") if port not in denylist]
    if missing:
        message = f"its pods' annotation {DENYLIST} lacks {' and '.join(missing)}"
        yield Violation(place, server.said, message, f'{DENYLIST}: "53/TCP,53/UDP"', "proxy")


def _has_cilium(repo: Repository) -> bool:
    """Whether Terraform or Flux installs Cilium."""
    by_terraform = (chart for _, chart in known_charts.list_terraform_releases(repo.blocks))
    return "cilium" in {*by_terraform, *map(known_charts.name_of, repo.releases)}


def _check_traffic_policy(repo: Repository, server: Server) -> Iterator[Violation]:
    message = "externalTrafficPolicy is Local, so the VIP only responds on the node that runs the pod"
    for service in powerdns.find_dns_services(repo, server):
        if (
            service.get("spec", "externalTrafficPolicy") == "Local"
            and service.get("spec", "type") == "LoadBalancer"
        ):
            yield Violation(
                service.at("spec", "externalTrafficPolicy"),
                str(service),
                message,
                CLUSTER_TRAFFIC_POLICY,
                "policy",
            )
    local = server.release.local if server.release else None
    bodies = [server.release.values] if server.release else []
    bodies += [local.values.body] if local and local.values else []
    paths = [
        path
        for body in bodies
        for path, value in walk_values(body)
        if path[-1:] == ("externalTrafficPolicy",) and value == "Local"
    ]
    if paths:
        yield Violation(
            server.value(*map(str, paths[0]))[1], server.said, message, CLUSTER_TRAFFIC_POLICY, "policy"
        )


def _check_pod_security(repo: Repository, server: Server) -> Iterator[Violation]:
    namespaces = {
        obj.at(): obj for obj in (*repo.kinds("Namespace"), *repo.written) if obj.kind == "Namespace"
    }
    for namespace in namespaces.values():
        level = namespace.get("metadata", "labels", POD_SECURITY_LABEL, default="not set")
        if namespace.name == server.namespace and level != "privileged":
            yield Violation(
                namespace.at("metadata", "labels"),
                str(namespace),
                f"pod security is {level}, but the sysctl requires the privileged level",
                f"{POD_SECURITY_LABEL}: privileged",
            )


def _check_transfer_settings(repo: Repository, server: Server) -> Iterator[Violation]:
    """Report settings that block zone transfers. By default, PowerDNS allows them only from localhost."""
    for place, key, value in _read_settings(repo, server):
        if key == "disable-axfr" and str(value).lower() in {"yes", "true", "on"}:
            yield Violation(place, server.said, "disable-axfr is on", "disable-axfr: no")
    names = {key for _, key, _ in _read_settings(repo, server)}
    if server.release and "allow-axfr-ips" not in names:
        yield Violation(
            server.place, server.said, "it sets no allow-axfr-ips", "allow-axfr-ips with the VPS' address"
        )


def _read_settings(repo: Repository, server: Server) -> Iterator[tuple[FileLocation, str, Any]]:
    bodies: list[tuple[Any, Callable[..., FileLocation]]] = []
    if server.release:
        release = server.release.object
        bodies.append((server.release.values, partial(release.at, "spec", "values")))
        local = server.release.local
        if local and local.values:
            bodies.append((local.values.body, local.values.at))
    elif server.pods:
        bodies.append((server.pods.body, server.pods.at))
        bodies += [
            (config_map.body, config_map.at)
            for config_map in repo.kinds("ConfigMap")
            if config_map.namespace == server.namespace
        ]
    for body, locate in bodies:
        for path, entry in walk_values(body):
            name, value = words.parse_setting(path, entry)
            yield locate(*path), name.lower().removeprefix("pdns_").replace("_", "-"), value
            if isinstance(value, str) and "\n" in value:
                for key, setting in re.findall(r"^\s*([a-z-]+)\s*=\s*(\S*)", value, re.MULTILINE):
                    yield locate(*path), key, setting


def _check_kubelet(repo: Repository, server: Server) -> Iterator[Violation]:
    """Report if the repository configures the machines but no kubelet allows the sysctl."""
    configures_machines = any(
        "machine_configuration" in text for block in repo.blocks for text in block.labels
    ) or any("talos" in document.file for document in repo.documents)
    keys = (str(path) for source in (*repo.documents, *repo.blocks) for path, _ in walk_values(source.body))
    texts = (text for _, text in words.list_all_strings(repo))
    if configures_machines and not any("allowed-unsafe-sysctls" in text for text in chain(texts, keys)):
        message = f"no kubelet allows the sysctl {SYSCTL}, so its pods are rejected"
        yield Violation(
            server.place, server.said, message, f"allowed-unsafe-sysctls: {SYSCTL} in the machines' kubelets"
        )


DECISION = Decision(
    slug="axfr-requirements",
    optional=True,
    signs=r"(?i)pdns|powerdns|mtu|dnsproxy",
    incident="axfr-pmtud-blackhole",
    reads=("yaml", "rendered", "hcl"),
    applies=powerdns.why_not_applicable,
    check=check,
)
