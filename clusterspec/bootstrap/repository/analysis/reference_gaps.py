"""Find unresolved references by running the rules of `clusterspec check` on a repository's rendered objects.

Those rules expect a ``Snapshot`` of a live cluster, so this module builds one from the manifests.
"""

import difflib
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from clusterspec.bootstrap.repository.analysis.applied_objects import AppliedObjects, get_created_secret
from clusterspec.bootstrap.repository.analysis.words import PLACEHOLDER, is_off
from clusterspec.bootstrap.repository.reading import argo
from clusterspec.bootstrap.repository.reading.clusters import SOPS_PREFIX
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.kustomizations import to_builtin_types
from clusterspec.bootstrap.repository.values import FileLocation, RenderedObject, get
from clusterspec.check.health.references import missing, policy_targets
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.references.missing import KEY_NOT_FOUND, SERVICE_PORT_NOT_FOUND
from clusterspec.check.health.references.model import Reference
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.jsonobjects import filter_mappings, get_list, walk_values
from clusterspec.core.kube.objects import qualify_kind

OBJECT, KEY, PORT, LISTENER = "object", "key", "port", "listener"
"""The parts of a reference's target that can be missing."""
_HELM_VALUES_KIND = "HelmValues"
"""Pseudo-kind that wraps the values of an unrendered chart, so that they are searched for references."""
_GATEWAY_API = "gateway.networking.k8s.io"
_KINDS_BY_VALUES_KEY = {"existingClaim": "PersistentVolumeClaim", "existingSecret": "Secret"}
_REFERENCE_SUFFIX = "From"
"""The field name suffix by which the cluster rules recognise a reference."""
_SIMILARITY = 0.8


@dataclass(frozen=True, slots=True)
class UnresolvedReference:
    """A reference that does not resolve.

    Attributes:
        user: The object or Helm release that contains the reference.
        lacks: The part that is missing: OBJECT, KEY, PORT or LISTENER.
        wanted: The requested key, port or listener, or "" if the whole object is missing.
        offered: The keys, ports or listeners that the target does have.
    """

    user: RenderedObject | HelmRelease
    reference: Reference
    lacks: str
    wanted: str = ""
    offered: tuple[str, ...] = ()

    @property
    def target(self) -> Ref:
        """The referenced object."""
        return self.reference.target

    @property
    def where(self) -> str:
        """A description of the field that holds the reference."""
        where = self.reference.where
        return where.removesuffix(_REFERENCE_SUFFIX) if where.startswith("its existing") else where

    @property
    def place(self) -> FileLocation:
        """The file and line of the unresolved name, key or port."""
        body = self.user.values if isinstance(self.user, HelmRelease) else self.user.body
        if self.target.kind == "Namespace":
            return self.user.at("metadata", "namespace")
        paths = _find_paths(body, self.wanted or self.target.name) or _find_paths(body, self.target.name)
        words = self.reference.where.lower().split()
        return self.user.at(
            *max(paths, key=lambda path: _score_path(path, self.target, words), default=("spec",))
        )


def _find_paths(body: Any, text: str) -> list[tuple[str | int, ...]]:
    return [path for path, value in walk_values(body) if isinstance(value, str | int) and str(value) == text]


def _score_path(path: tuple[str | int, ...], target: Ref, words: list[str]) -> int:
    """Score how likely a field is to be the reference to the target.

    The target's name often also appears in the referring object's own name, labels and selectors.
    """
    steps = [str(step).lower() for step in path]
    names_target = any(target.kind.lower() in step or step in words for step in steps[-3:])
    is_own_identity = "metadata" in steps or "labels" in str(steps) or "selector" in steps
    return (2 if names_target else 0) - (1 if is_own_identity else 0)


def ref_of(obj: RenderedObject) -> Ref:
    """Return the kind, namespace and name that identify an object in a snapshot."""
    return Ref(qualify_kind(obj.kind, obj.api_version), obj.namespace, obj.name)


class RenderedCluster:
    """The rendered objects of one cluster, as a snapshot that the cluster rules can analyze.

    Attributes:
        users: The repository object or Helm release behind each snapshot entry.
        malformed: The objects that an API server would reject.
        references: The index of all references between the objects.
    """

    def __init__(self, applied: AppliedObjects) -> None:
        self.users: dict[Ref, RenderedObject | HelmRelease] = {}
        self.malformed: list[RenderedObject] = []
        manifests = self._convert_objects(applied.objects) | _collect_secrets(applied)
        for number, release in enumerate(applied.releases):
            ref = Ref(_HELM_VALUES_KIND, release.namespace, str(number))
            manifest = _build_stub(ref) | {"spec": _effective_values(release.values)}
            if release.rendered is None and release.local is None and _is_wellformed(manifest):
                manifests[ref], self.users[ref] = manifest, release
        # A target only counts as missing if the snapshot claims to list all objects of its kind.
        targets = _build_snapshot(list(manifests.values())).derived(ReferenceIndex).to
        self.snapshot = _build_snapshot(
            list(manifests.values()), {ref.kind for ref in (*targets, *manifests)}
        )
        self.references = self.snapshot.derived(ReferenceIndex)

    def _convert_objects(self, objects: tuple[RenderedObject, ...]) -> dict[Ref, dict[str, Any]]:
        manifests: dict[Ref, dict[str, Any]] = {}
        for obj in objects:
            manifest = _to_manifest(obj)
            if not _is_wellformed(manifest):
                self.malformed.append(obj)
                manifest = {key: manifest[key] for key in ("apiVersion", "kind", "metadata")}
                if not _is_wellformed(manifest):
                    continue
            ref = ref_of(obj)
            # Objects with the same name may belong to different clusters, so their keys and ports are unknown.
            if ref in manifests and manifests[ref] != manifest:
                manifest.pop("data", None)
                get(manifest, "spec", default={}).pop("ports", None)
            manifests[ref], self.users[ref] = manifest, obj
        return manifests

    def gaps(self) -> Iterator[UnresolvedReference]:
        """The required references that do not resolve."""
        yield from self._find_missing_targets()
        for finding in policy_targets.analyze(self.snapshot):
            if isinstance(user := self.users.get(finding.object), RenderedObject):
                yield from (
                    UnresolvedReference(user, Reference(target, "its target"), OBJECT)
                    for target in finding.related
                )
        for user in self.users.values():
            if isinstance(user, RenderedObject):
                yield from self._check_namespace_and_listeners(user)

    def _find_missing_targets(self) -> Iterator[UnresolvedReference]:
        for finding in missing.analyze(self.snapshot):
            target = finding.related[0] if finding.rule is SERVICE_PORT_NOT_FOUND else finding.object
            manifest = self.snapshot.get(target)
            for ref, reference in self.references.to[target]:
                if (user := self.users.get(ref)) is None or not _is_required(user, reference):
                    continue
                if finding.rule is NOT_FOUND:
                    yield UnresolvedReference(user, reference, OBJECT)
                elif finding.rule is KEY_NOT_FOUND and reference.key not in ("", *manifest["data"]):
                    yield UnresolvedReference(
                        user, reference, KEY, reference.key, tuple(sorted(manifest["data"]))
                    )
                elif finding.rule is SERVICE_PORT_NOT_FOUND and missing.lacks_port(manifest, reference):
                    ports = (port.get(key) for port in manifest["spec"]["ports"] for key in ("port", "name"))
                    yield UnresolvedReference(
                        user, reference, PORT, str(reference.port), tuple(map(str, filter(None, ports)))
                    )

    def _check_namespace_and_listeners(self, obj: RenderedObject) -> Iterator[UnresolvedReference]:
        """Check namespaces and Gateway listeners. In a live cluster, the API server and route status cover these."""
        namespace = Ref("Namespace", "", obj.namespace)
        if obj.namespace and SOPS_PREFIX not in obj.namespace and namespace not in self.snapshot.objects:
            yield UnresolvedReference(obj, Reference(namespace, "its namespace"), OBJECT)
        for parent in filter_mappings(obj.get("spec", "parentRefs")) if obj.group == _GATEWAY_API else ():
            kind, gateway_namespace = parent.get("kind", "Gateway"), parent.get("namespace") or obj.namespace
            gateway = Ref(str(kind), str(gateway_namespace), str(parent.get("name")))
            listeners = filter_mappings(get(self.snapshot.get(gateway), "spec", "listeners"))
            names = tuple(str(listener.get("name")) for listener in listeners)
            if names and (section := parent.get("sectionName")) and section not in names:
                yield UnresolvedReference(
                    obj, Reference(gateway, "its parentRefs"), LISTENER, str(section), names
                )

    def has(self, target: Ref) -> bool:
        """Whether there is such an object."""
        return target in self.snapshot.objects

    def find_same_name(self, target: Ref) -> list[Ref]:
        """The objects of this kind and name in any namespace."""
        return [ref for ref in self.snapshot.of(target.kind) if ref.name == target.name]

    def find_similar(self, target: Ref) -> list[Ref]:
        """The objects that may have been meant: with a similar name, or in another namespace."""
        names = [ref.name for ref in self.snapshot.of(target.kind, target.namespace)]
        similar = difflib.get_close_matches(target.name, names, n=2, cutoff=_SIMILARITY)
        return [*(Ref(target.kind, target.namespace, name) for name in similar), *self.find_same_name(target)]


def _is_required(user: RenderedObject | HelmRelease, reference: Reference) -> bool:
    # "perhaps" marks a reference that may not be needed. A pod also starts if its image pull secret or its
    # StatefulSet's headless Service ("peers") is missing.
    return (
        reference.need != "perhaps"
        and bool(reference.target.name)
        and reference.role not in {"pull-secret", "peers"}
        and not (isinstance(user, HelmRelease) and PLACEHOLDER.search(str(reference)))
    )


def _build_snapshot(manifests: list[dict[str, Any]], complete: set[str] | None = None) -> Snapshot:
    return Snapshot(manifests, datetime.now(UTC), dict.fromkeys(complete or (), ("*",)))


def _build_stub(ref: Ref) -> dict[str, Any]:
    return {"apiVersion": "v1", "kind": ref.kind, "metadata": {"name": ref.name, "namespace": ref.namespace}}


def _to_manifest(obj: RenderedObject) -> dict[str, Any]:
    manifest: dict[str, Any] = _build_stub(Ref(obj.kind, obj.namespace, obj.name)) | {
        "apiVersion": obj.api_version
    }
    # Helm values are searched separately, in the namespace of their release.
    if argo.is_application(obj) or obj.kind in ("CustomResourceDefinition", "Secret"):
        return manifest
    annotations = obj.get("metadata", "annotations", default={})
    manifest["metadata"]["annotations"] = {key: str(value) for key, value in annotations.items()}
    manifest |= {
        key: to_builtin_types(obj.body[key]) for key in ("spec", "roleRef", "webhooks") if key in obj.body
    }
    if obj.kind == "HelmRelease":
        get(manifest, "spec", default={}).pop("values", None)
    if obj.kind == "ConfigMap":
        keys = [*obj.get("data", default={}), *obj.get("binaryData", default={})]
        manifest |= {"data": dict.fromkeys(keys, "")} if keys else {}
    return manifest


def _is_wellformed(manifest: dict[str, Any]) -> bool:
    """Whether the cluster rules can process a manifest. They assume that the API server has validated it."""
    try:
        references = _build_snapshot([manifest]).derived(ReferenceIndex).to
        ports = get_list(manifest, "spec", "ports") if manifest["kind"] == "Service" else []
        has_numbers = all(port["port"] for port in ports)
    except KeyError, TypeError, AttributeError, ValueError:
        return False
    texts = (text for target in references for text in (target.kind, target.namespace, target.name))
    keys = (reference.key for uses in references.values() for _, reference in uses)
    return has_numbers and all(type(text) is str for text in (*texts, *keys))


def _collect_secrets(applied: AppliedObjects) -> dict[Ref, dict[str, Any]]:
    """Return a stub for each Secret that is in Git or that a controller creates, with its keys if known."""
    secrets: dict[Ref, dict[str, Any]] = {}
    for obj in applied.objects:
        if written := get_created_secret(obj):
            name, keys = written
            ref = Ref("Secret", obj.namespace, name)
            is_known = keys is not None and ref not in secrets
            secrets[ref] = _build_stub(ref) | ({"data": dict.fromkeys(keys or (), "")} if is_known else {})
    return secrets


def _effective_values(values: Any) -> Any:
    """Drop disabled sections from Helm values, and turn ``existingSecret`` and ``existingClaim`` into references."""
    if isinstance(values, dict):
        if is_off(values, ()):
            return {}
        existing = {
            f"{key}{_REFERENCE_SUFFIX}": {"kind": kind, "name": values[key]}
            for key, kind in _KINDS_BY_VALUES_KEY.items()
            if isinstance(values.get(key), str)
        }
        return {key: _effective_values(inner) for key, inner in values.items()} | existing
    return list(map(_effective_values, values)) if isinstance(values, list) else to_builtin_types(values)
