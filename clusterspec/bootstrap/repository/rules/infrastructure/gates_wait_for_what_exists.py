"""Repository rule: bootstrap gates wait for objects that the manifests create.

A "gate" is a script command that blocks until something is ready, such as `kubectl wait` or `curl` in a loop. A
gate with a wrong name or address can never pass.
"""

import re
from collections.abc import Iterator
from ipaddress import IPv4Address, IPv4Network

from clusterspec.bootstrap.repository.analysis import gates, known_charts, pod_templates, words
from clusterspec.bootstrap.repository.analysis.gates import KubectlWait
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation
from clusterspec.bootstrap.repository.reading.hcl import all_blocks
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.shell import Command, Script
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import get
from clusterspec.core.jsonobjects import filter_mappings, walk_strings, walk_values

BUILTIN = {"default", "flux-system", "kube-node-lease", "kube-public", "kube-system"}
"""Namespaces that exist without a manifest."""
MADE_BY_MANIFESTS = {
    "DaemonSet",
    "Deployment",
    "HelmRelease",
    "Ingress",
    "Kustomization",
    "Service",
    "StatefulSet",
}
URL = re.compile(r"https?://((?:\d{1,3}\.){3}\d{1,3})(?::(\d+))?")
API_PORTS = {"", "6443", "50000"}
"""Ports on which the API VIP serves the Kubernetes and Talos APIs."""


def check(repo: Repository) -> Iterator[Violation | Undetermined]:
    """Report objects, namespaces and addresses that a script waits for but no manifest creates."""
    namespaces = _list_namespaces(repo)
    for wait in gates.find_waits(repo):
        if wait.namespace and wait.namespace not in namespaces:
            yield Violation(
                wait.place,
                _display_name(wait),
                f"a script waits in the namespace {wait.namespace}, which nothing creates",
                f"the object's actual namespace{_suggest_namespaces(repo, wait)}",
            )
        elif wait.kind in MADE_BY_MANIFESTS:
            yield from _check_object(repo, wait)
        elif wait.kind == "Namespace" and wait.name not in namespaces:
            yield Violation(
                wait.place,
                _display_name(wait),
                "nothing creates this namespace",
                "a namespace that the manifests create",
            )
    yield from _check_addresses(repo)


def _display_name(wait: KubectlWait) -> str:
    name = f"{wait.namespace}/{wait.name}" if wait.namespace else wait.name
    return f"{wait.kind or 'object'} {name}"


def _suggest_namespaces(repo: Repository, wait: KubectlWait) -> str:
    others = sorted(
        {obj.namespace for obj in repo.objects if obj.name == wait.name and obj.kind == wait.kind}
    )
    others += [release.namespace for release in repo.releases if release.release_name == wait.name]
    return f" ({', '.join(dict.fromkeys(others))})" if others else ""


def _list_namespaces(repo: Repository) -> set[str]:
    namespaces = {obj.name for obj in repo.written if obj.kind == "Namespace"} | BUILTIN
    namespaces |= {kustomization.target_namespace for kustomization in repo.kustomizations}
    namespaces |= {
        release.namespace
        for release in repo.releases
        if release.object.get("spec", "install", "createNamespace")
    }
    for block in all_blocks(repo.blocks):
        if block.labels[:1] == ("helm_release",) and block.body.get("create_namespace") is True:
            namespaces.add(str(block.body.get("namespace")))
        if block.labels[:1] in {("kubernetes_namespace",), ("kubernetes_namespace_v1",)}:
            namespaces |= {str(get(metadata.body, "name")) for metadata in block.inner("metadata")}
    for document in repo.documents:
        namespaces |= {
            str(release.get("namespace")) for release in filter_mappings(get(document.body, "releases"))
        }
    return namespaces


def _check_object(repo: Repository, wait: KubectlWait) -> Iterator[Violation | Undetermined]:
    if any(obj.kind == wait.kind and obj.name == wait.name for obj in (*repo.objects, *repo.written)):
        return
    if wait.namespace == "kube-system" or (not wait.namespace and wait.kind != "Namespace"):
        return
    unknown_releases: list[HelmRelease] = []
    workloads: list[str] = []
    for release in (candidate for candidate in repo.releases if candidate.namespace == wait.namespace):
        chart_workloads = known_charts.list_workloads(release)
        if chart_workloads is None:
            unknown_releases.append(release)
        else:
            workloads += [f"{kind} {name}" for kind, name in chart_workloads]
    if f"{wait.kind} {wait.name}" in workloads:
        return
    if unknown_releases or wait.kind == "Service":
        charts = ", ".join(sorted({candidate.chart for candidate in unknown_releases})) or "its charts"
        yield Undetermined(
            wait.place,
            _display_name(wait),
            f"cannot determine whether it will exist: not rendered here: {charts}",
        )
    else:
        hint = f"; there is {', '.join(workloads)}" if workloads else ""
        yield Violation(
            wait.place,
            _display_name(wait),
            f"nothing creates this object{hint}",
            "the name of a workload that the manifests create",
        )


def _check_addresses(repo: Repository) -> Iterator[Violation]:
    configured_networks = list_configured_networks(repo)
    api_vips = find_api_vips(repo)
    uses_host_network = any(
        obj.get(*template_path, "spec", "hostNetwork")
        for obj in repo.objects
        if (template_path := pod_templates.find_template_path(obj)) is not None
    )
    for script in repo.scripts:
        for command in script.commands:
            for address, port in _find_polled_urls(script, command):
                if address.is_loopback or address.is_unspecified:
                    continue
                if not any(address in network for network in configured_networks):
                    message = f"a script polls {address}, an address that is not in the configuration"
                    yield Violation(
                        command.place, f"gate for {address}", message, "an address that is configured"
                    )
                elif address in api_vips and port not in API_PORTS and not uses_host_network:
                    message = (
                        f"a script polls port {port} of {address}, the API server VIP, where nothing else "
                        "listens"
                    )
                    yield Violation(
                        command.place, f"gate for {address}", message, "the address of the service itself"
                    )


def _find_polled_urls(script: Script, command: Command) -> Iterator[tuple[IPv4Address, str]]:
    is_request = command.name in {"curl", "wget", "nc"}
    if not (is_request and gates.LOOP.search(gates.line_of(script, command.place))):
        return
    for address, port in URL.findall(" ".join(command.words)):
        for ip in words.find_ipv4_addresses(address):
            yield ip, port


def list_configured_networks(repo: Repository) -> tuple[IPv4Network, ...]:
    """Return every IPv4 address in the manifests and Terraform, and every network up to the size of a /16."""
    networks: set[IPv4Network] = set()
    texts = [text for document in repo.documents for _, text in walk_strings(document.body)]
    texts += [text for block in all_blocks(repo.blocks) for _, text in walk_strings(block.body)]
    for text in texts:
        networks |= {IPv4Network(address) for address in words.find_ipv4_addresses(text)}
        for part in re.findall(r"(?:\d{1,3}\.){3}\d{1,3}(?:/\d{1,2}|\s*-\s*(?:\d{1,3}\.){3}\d{1,3})", text):
            bounds = words.parse_address_range(part)
            if bounds is None or int(bounds[1]) - int(bounds[0]) >= 2**16:
                continue
            if "-" in part:
                networks.update(map(IPv4Network, range(int(bounds[0]), int(bounds[1]) + 1)))
            else:
                networks.add(IPv4Network(part))
    return tuple(networks)


def find_api_vips(repo: Repository) -> set[IPv4Address]:
    """Return the API server VIPs, from Terraform variables and Talos network interfaces."""
    addresses: set[IPv4Address] = set()
    for block in all_blocks(repo.blocks):
        if block.kind == "variable" and block.labels and re.search(r"cluster_vip|api_vip", block.labels[0]):
            addresses |= set(words.find_ipv4_addresses(str(block.body.get("default", ""))))
    for document in repo.documents:
        for path, value in walk_values(document.body):
            if path[-2:] == ("vip", "ip") and isinstance(value, str):
                addresses |= set(words.find_ipv4_addresses(value))
    return addresses


def _skip_reason(repo: Repository) -> str:
    if not repo.scripts:
        return "this repository has no shell scripts"
    if next(gates.find_waits(repo), None):
        return ""
    for script in repo.scripts:
        if any(url for command in script.commands for url in _find_polled_urls(script, command)):
            return ""
    return "no script in this repository waits for an object or an address"


DECISION = Decision(
    slug="gates-wait-for-what-exists",
    optional=True,
    incident="gate-wrong-names",
    reads=("yaml", "rendered", "hcl", "shell"),
    applies=_skip_reason,
    check=check,
)
