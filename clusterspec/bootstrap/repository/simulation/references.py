"""List what an object or Helm release needs in order to become ready, and what it creates for others."""

import re
from collections.abc import Callable, Iterator
from typing import Any

from clusterspec.bootstrap.repository.analysis import applied_objects, pod_templates, secrets
from clusterspec.bootstrap.repository.analysis.words import PLACEHOLDER, is_off
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.simulation.steps import CRD, Reference, Target
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, get
from clusterspec.core.jsonobjects import filter_mappings, mapping_or_empty, walk_strings, walk_values

Path = tuple[str | int, ...]
PVC = "PersistentVolumeClaim"
_LOAD_BALANCER_ADDRESS = Target("LoadBalancer", "", "address")
_MOUNTING_KEY = re.compile(r"volume|mount|envfrom", re.IGNORECASE)
_CLUSTER_SCOPED = ("ClusterIssuer", "ClusterSecretStore", "Namespace", "StorageClass")
_POD_FIELDS = {
    ("secretKeyRef", "name"): "Secret",
    ("secretRef", "name"): "Secret",
    ("secret", "secretName"): "Secret",
    ("configMapKeyRef", "name"): "ConfigMap",
    ("configMapRef", "name"): "ConfigMap",
    ("configMap", "name"): "ConfigMap",
    ("persistentVolumeClaim", "claimName"): PVC,
}
"""The last two keys of the pod fields that refer to another object. Charts copy these fields from their values."""
_VALUES_KEYS = {
    re.compile(r"existing\w*Secret(?:Name)?|\w*[eE]nvFromSecret|extraEnvVarsSecret"): "Secret",
    re.compile(r"existingConfig[mM]ap(?:Name)?|extraEnvVarsCM"): "ConfigMap",
    re.compile(r"existingClaim"): PVC,
    re.compile(r"storageClass(?:Name)?"): "StorageClass",
}
_NOT_AWAITED_SECTION = re.compile(r"cron|backup|ingress|monitor|pullsecret|^tests?$", re.IGNORECASE)
"""Sections of Helm values that describe objects for which Helm does not wait."""
_MONITOR_SWITCH = re.compile(r"(?:podmonitor|prometheusrule|servicemonitor)\.(?:create|enabled)")
_SERVICE_HOST = re.compile(r"(?<![\w-])([a-z0-9-]{1,63})\.([a-z0-9-]{1,63})\.svc\b")
_SECRET_NAME_PATHS = {
    "Terraform": ("spec", "writeOutputsToSecret", "name"),
    "VaultDynamicSecret": ("spec", "destination", "name"),
    "VaultStaticSecret": ("spec", "destination", "name"),
}


def build_target(kind: str, namespace: str, name: str) -> Target:
    """Return a target, without the namespace if its kind has none."""
    return Target(kind, "" if kind in _CLUSTER_SCOPED else namespace, name)


def read_reference(obj: RenderedObject, kind: str, *path: str | int) -> Iterator[Reference]:
    """Yield the required reference at a path, which is a mapping with ``name`` and perhaps ``kind``."""
    entry = obj.get(*path, default={})
    if entry.get("name") and entry.get("optional") is not True:
        namespace = str(entry.get("namespace") or obj.namespace)
        yield Reference(
            build_target(str(entry.get("kind") or kind), namespace, str(entry["name"])), obj.at(*path)
        )


def read_references(obj: RenderedObject, kind: str, *path: str | int) -> Iterator[Reference]:
    """Yield the required references in the list at a path."""
    for index in range(len(obj.get(*path, default=[]))):
        yield from read_reference(obj, kind, *path, index)


def list_object_references(obj: RenderedObject) -> Iterator[Reference]:
    """Yield what an object needs to become ready. Kinds whose readiness is not known need nothing."""
    if obj.get("spec", "suspend") is True:
        return
    if (template := pod_templates.find_template_path(obj)) is not None:
        if obj.kind != "CronJob" and obj.get("spec", "replicas") != 0:
            yield from _list_workload_references(obj, (*template, "spec"))
    elif obj.kind == PVC and not obj.get("spec", "volumeName"):
        yield from _read_name(obj, "StorageClass", "spec", "storageClassName")
    else:
        yield from _list_custom_references(obj)


def _list_custom_references(obj: RenderedObject) -> Iterator[Reference]:
    if (obj.group, obj.kind) == (secrets.GROUP, "ExternalSecret"):
        for store in secrets.list_store_refs(obj):
            yield Reference(build_target(store.kind, obj.namespace, store.name), store.place)
    elif obj.group == secrets.GROUP and obj.kind.endswith("SecretStore"):
        yield from _list_store_references(obj)
    elif (obj.group, obj.kind) == ("cert-manager.io", "Certificate"):
        yield from read_reference(obj, "Issuer", "spec", "issuerRef")
    elif (obj.group, obj.kind) == ("cert-manager.io", "Issuer"):
        yield from _read_name(obj, "Secret", "spec", "ca", "secretName")
    elif (obj.group, obj.kind) == ("infra.contrib.fluxcd.io", "Terraform"):
        yield from read_reference(obj, "GitRepository", "spec", "sourceRef")
        yield from read_references(obj, "Secret", "spec", "varsFrom")
        yield from read_references(obj, "Secret", "spec", "backendConfigsFrom")
        yield from _list_pod_references(obj, ("spec", "runnerPodTemplate"))
    elif obj.kind == "ArtifactGenerator":
        yield from read_references(obj, "GitRepository", "spec", "sources")
    elif obj.group == "source.toolkit.fluxcd.io":
        yield from read_reference(obj, "Secret", "spec", "secretRef")
    elif (obj.group, obj.kind) == ("postgresql.cnpg.io", "Cluster"):
        yield from _read_name(obj, "StorageClass", "spec", "storage", "storageClass")
        yield from read_reference(obj, "Secret", "spec", "bootstrap", "initdb", "secret")


def list_cluster_issuer_references(obj: RenderedObject, namespace: str) -> Iterator[Reference]:
    """Yield the Secret of a ClusterIssuer's CA, which cert-manager reads from its own ``namespace``."""
    if obj.kind == "ClusterIssuer" and (name := obj.get("spec", "ca", "secretName")):
        yield Reference(Target("Secret", namespace, str(name)), obj.at("spec", "ca", "secretName"))


def _read_name(obj: RenderedObject, kind: str, *path: str | int) -> Iterator[Reference]:
    if name := obj.get(*path):
        yield Reference(build_target(kind, obj.namespace, str(name)), obj.at(*path))


def _list_workload_references(obj: RenderedObject, pod: Path) -> Iterator[Reference]:
    yield from _list_pod_references(obj, pod)
    yield from _read_name(obj, "ServiceAccount", *pod, "serviceAccountName")
    for index in range(len(obj.get("spec", "volumeClaimTemplates", default=[]))):
        yield from _read_name(
            obj, "StorageClass", "spec", "volumeClaimTemplates", index, "spec", "storageClassName"
        )
    yield from _list_services(obj.get(*pod), pod, obj.at, certain=False)


def _list_pod_references(obj: RenderedObject, pod: Path) -> Iterator[Reference]:
    for path, name in walk_values(obj.get(*pod), pod):
        kind = isinstance(name, str) and _get_pod_field_kind(path)
        if kind and obj.get(*path[:-1], "optional") is not True:
            yield Reference(Target(kind, obj.namespace, name), obj.at(*path))


def _get_pod_field_kind(path: Path) -> str:
    if path[-2:] == ("secret", "name") and "projected" in path:
        return "Secret"
    return _POD_FIELDS.get((str(path[-2]), str(path[-1])), "") if len(path) > 1 else ""


def _list_store_references(store: RenderedObject) -> Iterator[Reference]:
    provider = ("spec", "provider")
    for path, _ in walk_values(store.get(*provider), provider):
        if str(path[-1]).lower().endswith("secretref") or path[-2] == "secretRef":
            yield from read_reference(store, "Secret", *path)
    # External Secrets Operator marks these stores Ready only after it has reached their server.
    for server in ((*provider, "vault", "server"), (*provider, "onepassword", "connectHost")):
        yield from _list_services(store.get(*server), server, store.at, certain=True)


def _list_services(
    value: Any, base_path: Path, locate: Callable[..., FileLocation], *, certain: bool
) -> Iterator[Reference]:
    for path, text in walk_strings(value):
        for name, namespace in _SERVICE_HOST.findall(text) if ".svc" in text else ():
            yield Reference(Target("Service", namespace, name), locate(*base_path, *path), certain)


def list_values_references(release: HelmRelease) -> Iterator[Reference]:
    """Yield the objects that the values of a remote chart name for its workloads."""
    values = release.values
    for path, text in walk_strings(values):
        kind = _get_values_kind(values, path)
        if not (kind or ".svc" in text) or not _is_awaited(values, path):
            continue
        if kind and text and not PLACEHOLDER.search(text):
            yield Reference(build_target(kind, release.namespace, text), release.at(*path))
        yield from _list_services(text, path, release.at, certain=False)


def list_named_secrets(release: HelmRelease) -> Iterator[Reference]:
    """Yield every value under a key about Secrets as a reference. It counts only if a Secret has that name."""
    for path, text in walk_strings(release.values):
        keys = [key for key in path[-3:] if isinstance(key, str) and "secret" in key.lower()]
        if keys and not _get_values_kind(release.values, path) and _is_awaited(release.values, path):
            # Any other key may name a Secret that the chart creates, or that its application reads later.
            is_name = isinstance(path[-1], int) or path[-1] == "secretName"
            is_mounted = is_name and any(map(_MOUNTING_KEY.search, keys))
            yield Reference(Target("Secret", release.namespace, text), release.at(*path), is_mounted)


def _get_values_kind(values: Any, path: Path) -> str:
    key = str(path[-1])
    if key == "name" and "persistence" in path:  # the app-template chart
        return {"secret": "Secret", "configMap": "ConfigMap"}.get(str(get(values, *path[:-1], "type")), "")
    if key == "name" and len(path) > 1 and "existing" in str(path[-2]):
        key = str(path[-2])
    return _get_pod_field_kind(path) or next(
        (kind for pattern, kind in _VALUES_KEYS.items() if pattern.fullmatch(key)), ""
    )


def _is_awaited(values: Any, path: Path) -> bool:
    """Whether a value belongs to a workload that runs when the chart is installed."""
    sections = [mapping_or_empty(get(values, *path[:length])) for length in range(len(path))]
    return not (
        is_off(values, path)
        or any(_NOT_AWAITED_SECTION.search(str(key)) for key in path)
        or any(
            section.get("optional") is True
            or "apiVersion" in section
            or section.get("type") == "cronjob"
            or 0 in (section.get("replicas"), section.get("replicaCount"))
            for section in sections
        )
    )


def list_monitor_references(release: HelmRelease) -> Iterator[Reference]:
    """Yield a reference to the Prometheus Operator's CRDs if the values enable one of its kinds.

    The reference is uncertain, because many charts omit these objects when the CRDs are missing.
    """
    for path, value in walk_values(release.values):
        key = ".".join(map(str, path[-2:])).lower() if value is True else ""
        if _MONITOR_SWITCH.fullmatch(key) and not is_off(release.values, path):
            yield Reference(Target(CRD, "", "monitoring.coreos.com"), release.at(*path), certain=False)


def list_health_references(obj: RenderedObject) -> Iterator[Reference]:
    """Yield what a route, a Gateway or a LoadBalancer Service needs to be healthy for Argo CD, but not for Flux."""
    spec = obj.get("spec", default={})
    if (obj.group, obj.kind) == ("gateway.networking.k8s.io", "Gateway"):
        for index in range(len(get(spec, "listeners", default=[]))):
            yield from read_references(obj, "Secret", "spec", "listeners", index, "tls", "certificateRefs")
    elif obj.group == "gateway.networking.k8s.io" and obj.kind in ("GRPCRoute", "HTTPRoute"):
        for index in range(len(get(spec, "rules", default=[]))):
            yield from read_references(obj, "Service", "spec", "rules", index, "backendRefs")
    elif obj.kind == "Service" and spec.get("type") == "LoadBalancer" and "loadBalancerClass" not in spec:
        yield Reference(_LOAD_BALANCER_ADDRESS, obj.at("spec", "type"))


def list_defined_targets(obj: RenderedObject) -> Iterator[Target]:
    """Yield the addresses of a pool, and the CRDs that a controller such as Crossplane derives from an object.

    The groups of a Crossplane provider are not known, so it gets a target of its own.
    """
    if obj.kind in ("CiliumLoadBalancerIPPool", "IPAddressPool"):
        yield _LOAD_BALANCER_ADDRESS
    if (obj.group, obj.kind) == ("pkg.crossplane.io", "Provider"):
        product = re.search(r"/provider-(?:upjet-|family-)?([a-z0-9]+)", str(obj.get("spec", "package")))
        yield from [Target("Provider", "", f"{product[1]}.crossplane")] if product else ()
    group = obj.get("spec", "group") if obj.kind != CRD else None
    kinds = [obj.get("spec", "names", "kind"), obj.get("spec", "claimNames", "kind")]
    if obj.kind == "ConstraintTemplate":
        group, kinds = "constraints.gatekeeper.sh", [obj.get("spec", "crd", "spec", "names", "kind")]
    elif obj.kind == "ResourceGraphDefinition":
        group, kinds = obj.get("spec", "schema", "group") or obj.group, [obj.get("spec", "schema", "kind")]
    yield from (Target(CRD, str(kind), str(group)) for kind in kinds if group and kind)


def list_written_targets(obj: RenderedObject) -> Iterator[Target]:
    """Yield the objects that a controller creates for this one."""
    if obj.kind == "Secret" or obj.get("spec", "target", "creationPolicy") in ("Merge", "None"):
        return
    if created := applied_objects.get_created_secret(obj):
        yield Target("Secret", obj.namespace, created[0])
    elif obj.kind in _SECRET_NAME_PATHS and (name := obj.get(*_SECRET_NAME_PATHS[obj.kind])):
        yield Target("Secret", obj.namespace, str(name))
    elif (obj.group, obj.kind) == ("postgresql.cnpg.io", "Cluster"):
        yield from (Target("Secret", obj.namespace, f"{obj.name}-{role}") for role in ("app", "superuser"))
    elif obj.kind == "OpenTelemetryCollector":
        yield Target("Service", obj.namespace, f"{obj.name}-collector")
    elif obj.kind == "ArtifactGenerator":
        artifacts = filter_mappings(obj.get("spec", "artifacts"))
        yield from (Target("ExternalArtifact", obj.namespace, str(entry.get("name"))) for entry in artifacts)


def list_embedded_targets(value: Any, namespace: str) -> Iterator[Target]:
    """Yield the objects whose manifests are part of Helm values or of another object."""
    for _, section in walk_values(value):
        for manifest in filter_mappings(section if isinstance(section, list) else [section]):
            if "apiVersion" in manifest and (name := get(manifest, "metadata", "name")):
                kind = str(manifest.get("kind"))
                manifest_namespace = str(get(manifest, "metadata", "namespace") or namespace)
                yield build_target(kind, manifest_namespace, str(name))
                if kind.endswith("Secret"):
                    yield Target(
                        "Secret", manifest_namespace, str(get(manifest, "spec", "target", "name") or name)
                    )
