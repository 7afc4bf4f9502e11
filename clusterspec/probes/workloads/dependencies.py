"""Build the graph of what each workload needs in order to start, so that circular dependencies can be found.

A workload needs the non-optional Secrets of its pods, and the Secrets from which Flux takes its values. A Secret
needs the ExternalSecret, Certificate or SealedSecret that creates it, and that object needs its operator. An
ExternalSecret also needs its store and the servers behind the store. A Certificate also needs its issuer.

Objects are named "KIND NAMESPACE/NAME", or "KIND NAME" if cluster-scoped. An edge is a pair (dependent,
dependency).
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from graphlib import CycleError, TopologicalSorter
from typing import Any, cast
from urllib.parse import urlsplit

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of, name_of, namespace_and_name, namespace_of
from clusterspec.probes.recovery.templates import list_secret_names
lazy from clusterspec.probes.cluster.kubeapi import Api

Edges = Iterator[tuple[str, str]]
_WORKLOADS = {"Deployment": "deployments", "DaemonSet": "daemonsets", "StatefulSet": "statefulsets"}
_SECRET_CREATORS = {
    "Certificate": ("cert-manager.io", "certificates", "cert-manager"),
    "ExternalSecret": ("external-secrets.io", "externalsecrets", "external-secrets"),
    "SealedSecret": ("bitnami.com", "sealedsecrets", "sealed-secrets"),
}
"""The kinds that create Secrets: API group, plural, and their operator's service in the inventory."""
_OPERATOR = r"(.+-)?{}(-(controller|webhook|cainjector|cert-controller))?"
"""The name pattern of an operator's own workloads. It excludes add-ons, such as cert-manager-webhook-pdns."""
_FLUX_KINDS = {
    "HelmRelease": ("helm.toolkit.fluxcd.io", "helmreleases", ("valuesFrom",)),
    "Kustomization": ("kustomize.toolkit.fluxcd.io", "kustomizations", ("postBuild", "substituteFrom")),
}
"""The kinds that write values of Secrets into what they install: API group, plural, and the field of the references."""


@dataclass(frozen=True, slots=True)
class Needs:
    """A dependency graph. `of` maps each object's name to the names of its direct dependencies."""

    of: Mapping[str, frozenset[str]]

    @property
    def cycle(self) -> tuple[str, ...]:
        """The objects of one cycle, in order, with the first one again at the end; empty without a cycle."""
        try:
            TopologicalSorter(self.of).prepare()
        except CycleError as error:
            return tuple(reversed(error.args[1]))
        return ()

    def workloads(self, namespace: str) -> tuple[str, ...]:
        """Return the workloads of a namespace that have dependencies, sorted."""
        prefixes = tuple(f"{kind} {namespace}/" for kind in _WORKLOADS)
        return tuple(sorted(name for name in self.of if name.startswith(prefixes)))

    def reach(self, start: str) -> frozenset[str]:
        """Return the direct and indirect dependencies of an object."""
        reached: set[str] = set()
        pending = [start]
        while pending:
            new = self.of.get(pending.pop(), frozenset()) - reached
            reached |= new
            pending += new
        return frozenset(reached)

    def __str__(self) -> str:
        cycle = " needs ".join(self.cycle) or "no cycle"
        return f"{sum(map(len, self.of.values()))} dependencies of {len(self.of)} objects: {cycle}"


def build_graph(api: Api, namespaces: Mapping[str, str]) -> Needs:
    """Build the cluster's dependency graph. `namespaces` maps each operator's inventory name to its namespace."""
    workloads = [
        (kind, item)
        for kind, plural in _WORKLOADS.items()
        for item in api.list(f"the {plural}", f"/apis/apps/v1/{plural}")
    ]
    graph: defaultdict[str, set[str]] = defaultdict(set)
    for edges in (
        _list_workload_edges(workloads),
        _list_creator_edges(api, workloads, namespaces),
        _list_store_edges(api, workloads),
        _list_issuer_edges(api),
        _list_flux_edges(api, workloads),
    ):
        for name, needed in edges:
            graph[name].add(needed)
    return Needs({name: frozenset(needed) for name, needed in graph.items()})


def _list_workload_edges(workloads: list[tuple[str, JsonObject]]) -> Edges:
    for kind, item in workloads:
        for secret in sorted(
            list_secret_names(get_mapping(item, "spec", "template", "spec"), optional=False)
        ):
            yield _format_name(kind, item), f"Secret {namespace_of(item)}/{secret}"


def _list_flux_edges(api: Api, workloads: list[tuple[str, JsonObject]]) -> Edges:
    for kind, (group, plural, field) in _FLUX_KINDS.items():
        for item in _list_custom_resources(api, group, plural):
            namespace, name = namespace_and_name(item)
            references = get_list(item, "spec", *field)
            secrets = [
                reference["name"]
                for reference in references
                if reference.get("kind") == "Secret" and not reference.get("optional")
            ]
            yield from ((_format_name(kind, item), f"Secret {namespace}/{secret}") for secret in secrets)
            labels = {f"{group}/namespace": namespace, f"{group}/name": name}.items()
            for workload_kind, workload in workloads if secrets else ():
                if labels <= labels_of(workload).items():
                    yield _format_name(workload_kind, workload), _format_name(kind, item)


def _list_creator_edges(
    api: Api, workloads: list[tuple[str, JsonObject]], namespaces: Mapping[str, str]
) -> Edges:
    for kind, (group, plural, service) in _SECRET_CREATORS.items():
        operators = [
            _format_name(workload_kind, item)
            for workload_kind, item in workloads
            if namespace_of(item) == namespaces.get(service)
            and re.fullmatch(_OPERATOR.format(service), name_of(item))
        ]
        for item in _list_custom_resources(api, group, plural):
            creator, namespace = _format_name(kind, item), namespace_of(item)
            yield f"Secret {namespace}/{_get_target_secret(kind, item)}", creator
            yield from ((creator, operator) for operator in operators)
            yield from ((creator, source) for source in _get_issuer_or_store(kind, item))


def _get_target_secret(kind: str, item: JsonObject) -> str:
    if kind == "Certificate":
        return str(get_mapping(item, "spec").get("secretName") or name_of(item))
    if kind == "ExternalSecret":
        return str(get_mapping(item, "spec", "target").get("name") or name_of(item))
    return name_of(item)


def _get_issuer_or_store(kind: str, item: JsonObject) -> Iterator[str]:
    if kind == "Certificate":
        reference, default_kind = get_mapping(item, "spec", "issuerRef"), "Issuer"
    elif kind == "ExternalSecret":
        reference, default_kind = get_mapping(item, "spec", "secretStoreRef"), "SecretStore"
    else:
        return
    if reference.get("name"):
        source_kind = reference.get("kind") or default_kind
        prefix = "" if source_kind.startswith("Cluster") else f"{namespace_of(item)}/"
        yield f"{source_kind} {prefix}{reference['name']}"


def _list_store_edges(api: Api, workloads: list[tuple[str, JsonObject]]) -> Edges:
    services = {
        namespace_and_name(service): service for service in api.list("the services", "/api/v1/services")
    }
    for kind, plural in (("ClusterSecretStore", "clustersecretstores"), ("SecretStore", "secretstores")):
        for item in _list_custom_resources(api, "external-secrets.io", plural):
            vault = get_mapping(item, "spec", "provider", "vault")
            name, _, rest = (urlsplit(str(vault.get("server") or "")).hostname or "").partition(".")
            if service := services.get((rest.partition(".")[0], name)):
                for server in _list_backends(service, workloads):
                    yield _format_name(kind, item), server
            for secret in _find_secret_references(vault):
                yield _format_name(kind, item), secret


def _list_backends(service: JsonObject, workloads: list[tuple[str, JsonObject]]) -> Iterator[str]:
    """Yield the workloads that a Service selects."""
    selector, namespace = get_mapping(service, "spec", "selector").items(), namespace_of(service)
    for kind, item in workloads:
        labels = get_mapping(item, "spec", "template", "metadata", "labels").items()
        if selector and namespace_of(item) == namespace and selector <= labels:
            yield _format_name(kind, item)


def _find_secret_references(value: Any) -> Iterator[str]:
    """Yield the Secrets with a namespace that a store authenticates with, or verifies servers with."""
    if isinstance(value, dict):
        reference = cast("JsonObject", value)
        is_complete = all(reference.get(field) for field in ("namespace", "name", "key"))
        if is_complete and reference.get("type", "Secret") == "Secret":
            yield f"Secret {reference['namespace']}/{reference['name']}"
        for inner in reference.values():
            yield from _find_secret_references(inner)


def _list_issuer_edges(api: Api) -> Edges:
    certificate_secrets = [
        (namespace_of(certificate), get_mapping(certificate, "spec").get("secretName"))
        for certificate in _list_custom_resources(api, "cert-manager.io", "certificates")
    ]
    for item in _list_custom_resources(api, "cert-manager.io", "clusterissuers"):
        secret = get_mapping(item, "spec", "ca").get("secretName")
        # A ClusterIssuer's Secret is in a namespace that a cert-manager flag sets. Infer that namespace from the
        # Certificate that writes the Secret.
        for namespace in (namespace for namespace, name in certificate_secrets if secret and name == secret):
            yield _format_name("ClusterIssuer", item), f"Secret {namespace}/{secret}"


def _list_custom_resources(api: Api, group: str, plural: str) -> list[JsonObject]:
    """Return all objects of a kind; none without its CRD."""
    served = api.get(f"the group {group}", f"/apis/{group}", optional=True)
    version = get_mapping(served or {}, "preferredVersion").get("groupVersion")
    return api.list(f"the {plural}", f"/apis/{version}/{plural}") if version else []


def _format_name(kind: str, item: JsonObject) -> str:
    return str(Ref(kind, *namespace_and_name(item)))
