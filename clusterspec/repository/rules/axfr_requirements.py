"""The PowerDNS manifests have the settings that AXFR requires."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from functools import partial
from itertools import chain
from typing import Any

from clusterspec.repository.decision import Decision, Violation
from clusterspec.repository.repository import Repository
from clusterspec.repository.rules import _charts, _pods, _powerdns, _words
from clusterspec.repository.rules._powerdns import Server
from clusterspec.repository.values import Place, maps, walk

SYSCTL = "net.ipv4.tcp_mtu_probing"
DENYLIST = "io.cilium.proxy.denylist"
CLUSTER = "externalTrafficPolicy: Cluster"
PRIVILEGED = "pod-security.kubernetes.io/enforce"


def check(repo: Repository) -> Iterator[Violation]:
    """Report each AXFR requirement that a PowerDNS server does not meet."""
    for server in _powerdns.servers(repo):
        yield from _sysctl(server)
        if _cilium(repo):
            yield from _denylist(server)
        yield from _policy(repo, server)
        yield from _namespace(repo, server)
        yield from _transfer(repo, server)
    yield from _kubelet(repo, next(_powerdns.servers(repo)))


def _sysctl(server: Server) -> Iterator[Violation]:
    given, place = _of_pods(server, ("spec", "securityContext", "sysctls"), "podSecurityContext", "sysctls")
    if {str(each.get("value")) for each in maps(given) if each.get("name") == SYSCTL} != {"1"}:
        yield Violation(place, server.said, f"its pods are not given {SYSCTL}", f"the sysctl {SYSCTL} = 1")


def _of_pods(server: Server, inside: tuple[str, ...], *values: str) -> tuple[Any, Place]:
    """A setting of the server's pods, from their template or from the chart's values, and its place."""
    if server.pods is None:
        return server.value(*values)
    path = (*(_pods.template(server.pods) or ()), *inside)
    return server.pods.get(*path), server.pods.at(*path)


def _denylist(server: Server) -> Iterator[Violation]:
    given, place = _of_pods(server, ("metadata", "annotations"), "podAnnotations")
    said = str(_words.table(given).get(DENYLIST, ""))
    missing = [each for each in ("53/TCP", "53/UDP") if each not in said]
    if missing:
        found = f"its pods' annotation {DENYLIST} lacks {' and '.join(missing)}"
        yield Violation(place, server.said, found, f'{DENYLIST}: "53/TCP,53/UDP"', "proxy")


def _cilium(repo: Repository) -> bool:
    """Whether Terraform or Flux installs Cilium."""
    by_terraform = (chart for _, chart in _charts.by_terraform(repo.blocks))
    return "cilium" in {*by_terraform, *map(_charts.name_of, repo.releases)}


def _policy(repo: Repository, server: Server) -> Iterator[Violation]:
    said = "externalTrafficPolicy is Local, so the VIP answers only at the node of the pod"
    for one in _powerdns.services(repo, server):
        if one.get("spec", "externalTrafficPolicy") == "Local" and one.get("spec", "type") == "LoadBalancer":
            yield Violation(one.at("spec", "externalTrafficPolicy"), str(one), said, CLUSTER, "policy")
    local = server.release.local if server.release else None
    bodies = [server.release.values] if server.release else []
    bodies += [local.values.body] if local and local.values else []
    paths = [
        path
        for body in bodies
        for path, value in walk(body)
        if path[-1:] == ("externalTrafficPolicy",) and value == "Local"
    ]
    if paths:
        yield Violation(server.value(*map(str, paths[0]))[1], server.said, said, CLUSTER, "policy")


def _namespace(repo: Repository, server: Server) -> Iterator[Violation]:
    for one in {
        each.at(): each for each in (*repo.kinds("Namespace"), *repo.written) if each.kind == "Namespace"
    }.values():
        if one.name == server.namespace and one.get("metadata", "labels", PRIVILEGED) != "privileged":
            found = f"pod security is {one.get('metadata', 'labels', PRIVILEGED, default='not set')}"
            yield Violation(
                one.at("metadata", "labels"),
                str(one),
                f"{found}, and the sysctl needs privileged",
                f"{PRIVILEGED}: privileged",
            )


def _transfer(repo: Repository, server: Server) -> Iterator[Violation]:
    """By default, PowerDNS allows transfers only from its own host."""
    for place, key, value in _settings(repo, server):
        if key == "disable-axfr" and str(value).lower() in {"yes", "true", "on"}:
            yield Violation(place, server.said, "disable-axfr is on", "disable-axfr: no")
    names = {key for _, key, _ in _settings(repo, server)}
    if server.release and "allow-axfr-ips" not in names:
        yield Violation(
            server.place, server.said, "it sets no allow-axfr-ips", "allow-axfr-ips with the VPS' address"
        )


def _settings(repo: Repository, server: Server) -> Iterator[tuple[Place, str, Any]]:
    bodies: list[tuple[Any, Callable[..., Place]]] = []
    if server.release:
        release = server.release.object
        bodies.append((server.release.values, partial(release.at, "spec", "values")))
        local = server.release.local
        if local and local.values:
            bodies.append((local.values.body, local.values.at))
    elif server.pods:
        bodies.append((server.pods.body, server.pods.at))
        bodies += [
            (each.body, each.at) for each in repo.kinds("ConfigMap") if each.namespace == server.namespace
        ]
    for body, at in bodies:
        for path, each in walk(body):
            name, value = _words.variable(path, each)
            yield at(*path), name.lower().removeprefix("pdns_").replace("_", "-"), value
            if isinstance(value, str) and "\n" in value:
                for key, said in re.findall(r"^\s*([a-z-]+)\s*=\s*(\S*)", value, re.MULTILINE):
                    yield at(*path), key, said


def _kubelet(repo: Repository, server: Server) -> Iterator[Violation]:
    """The kubelets must allow the sysctl, if the repository configures the machines."""
    machines = any("machine_configuration" in each for block in repo.blocks for each in block.labels) or any(
        "talos" in document.file for document in repo.documents
    )
    keys = (str(path) for each in (*repo.documents, *repo.blocks) for path, _ in walk(each.body))
    texts = (text for _, text in _words.everywhere(repo))
    if machines and not any("allowed-unsafe-sysctls" in each for each in chain(texts, keys)):
        found = f"no machine's kubelet allows {SYSCTL}, and refuses its pods"
        yield Violation(
            server.place, server.said, found, f"allowed-unsafe-sysctls: {SYSCTL} in the machines' kubelets"
        )


DECISION = Decision(
    slug="axfr-requirements",
    optional=True,
    signs=r"(?i)pdns|powerdns|mtu|dnsproxy",
    incident="axfr-pmtud-blackhole",
    reads=("yaml", "rendered", "hcl"),
    applies=_powerdns.why_not_applicable,
    check=check,
)
