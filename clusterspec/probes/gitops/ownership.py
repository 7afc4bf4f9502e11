"""Drift from Git: objects that no source declares, and fields that were edited manually.

Only metadata is read, including for Secrets. Objects created by controllers or by Kubernetes itself need no owner in
Git. They are recognised by their managedFields, which list no interactive tool.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from fnmatch import fnmatchcase

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube import flux
from clusterspec.core.kube.field_managers import INTERACTIVE_TOOLS
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.objects import Kind
from clusterspec.probes.gitops.flux import Kustomization, object_key
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently

_CLUSTERSPEC_NAME = re.compile(r"clusterspec(-.+)?")
"""Names of objects that users apply for clusterspec: roles, nightly Jobs and the probe namespace."""
_CLUSTERSPEC_LABEL = ("app.kubernetes.io/managed-by", "clusterspec")
_HELM_RELEASE_LABEL = ("owner", "helm")
_CNI_RELEASE = re.compile(r"calico|cilium|(kube-)?flannel|tigera-operator")
"""Common Helm release names of CNI plugins. Flux needs the pod network, so it cannot install them."""


@dataclass(frozen=True, slots=True, order=True)
class Held:
    """An object that has drifted from Git.

    Attributes:
        key: The object, as "KIND.GROUP NAMESPACE/NAME".
        owner: The "NAMESPACE/NAME" of the Kustomization that applied the object or is named in its labels, or "".
        tools: The interactive tools, such as kubectl, that wrote any of its fields.
        tracked: Whether the object is in the owner's inventory.
        pruned: Whether the owner has deleted the object, but a finalizer blocks the removal.
        certificate: For a manually edited Secret that cert-manager issued, the name of its Certificate.
        hosts: The DNS names of that Certificate.

    """

    key: str
    owner: str = ""
    tools: tuple[str, ...] = ()
    tracked: bool = False
    pruned: bool = False
    certificate: str = ""
    hosts: tuple[str, ...] = ()

    def __str__(self) -> str:
        if self.certificate:
            return f"{self.key} of the Certificate {self.certificate}, edited with {', '.join(self.tools)}"
        whose = f"of {self.owner}" if self.owner else "of no Kustomization"
        lost = "" if self.tracked or not self.owner else ", whose Flux inventory does not list the object"
        by = f", written with {', '.join(self.tools)}" if self.tools else ""
        return f"{self.key} {whose}{lost}{by}{', being deleted' if self.pruned else ''}"


@dataclass(frozen=True, slots=True)
class Shared:
    """An object that several Kustomizations have applied. `owners` lists them as "NAMESPACE/NAME", sorted."""

    key: str
    owners: tuple[str, ...]

    def __str__(self) -> str:
        return f"{self.key} of {' and '.join(self.owners)}"


@dataclass(frozen=True, slots=True)
class Holdings:
    """The result of a search for drift: the number of `objects` that were searched, and those `found` to drift."""

    objects: int
    found: tuple[Held, ...] = ()

    def without(self, patterns: Collection[str]) -> Holdings:
        """Return a copy without objects whose key matches one of these patterns ("ConfigMap kube-system/*")."""
        remaining = (
            drifted
            for drifted in self.found
            if not any(fnmatchcase(drifted.key, pattern) for pattern in patterns)
        )
        return replace(self, found=tuple(remaining))

    @property
    def unowned(self) -> tuple[Held, ...]:
        """The objects that no Kustomization has applied."""
        return tuple(drifted for drifted in self.found if not (drifted.tracked or drifted.certificate))

    @property
    def edited(self) -> tuple[Held, ...]:
        """The manually edited objects that belong to a Kustomization or a Certificate."""
        return tuple(drifted for drifted in self.found if drifted.tracked or drifted.certificate)

    def __str__(self) -> str:
        return f"{self.objects} objects; drifted from Git: {'; '.join(map(str, self.found)) or 'none'}"


def find_drift(api: Api, kustomizations: Collection[Kustomization]) -> Holdings:
    """Search all objects without an owner reference, with one request for each kind and page.

    An object with nothing but a name has no field manager, and is not found.

    Raises:
        CannotObserve: also when a single kind could not be listed, or nothing exists.

    """
    owners = {key: kustomization.key for kustomization in kustomizations for key in kustomization.objects}
    with api.burst:
        listed = map_concurrently(
            lambda kind: _list_metadata(api, kind),
            objects.list_stored_kinds(api),
            most=objects.MAX_CONCURRENT_REQUESTS,
        )
    all_objects = [(kind, item) for kind, items in listed.items() for item in items]
    if not all_objects:
        raise CannotObserve(
            "the objects of the cluster", api.vantage.name, "the API lists no object of any kind"
        )
    return Holdings(len(all_objects), tuple(sorted(_find_drifted(all_objects, owners))))


def find_shared_objects(kustomizations: Collection[Kustomization]) -> tuple[Shared, ...]:
    """Return the objects that several Kustomizations have applied, sorted."""
    owners: dict[str, list[str]] = {}
    for kustomization in kustomizations:
        for key in kustomization.objects:
            owners.setdefault(key, []).append(kustomization.key)
    return tuple(Shared(key, tuple(sorted(names))) for key, names in sorted(owners.items()) if len(names) > 1)


def get_api_path(api: Api, key: str) -> str:
    """Return the API path of an object given as "KIND.GROUP NAMESPACE/NAME". Raises CannotObserve."""
    qualified_kind, _, rest = key.partition(" ")
    kind, _, group = qualified_kind.partition(".")
    namespace, _, name = rest.rpartition("/")
    for served_kind in objects.list_stored_kinds(api, group):
        if served_kind.name == kind:
            return f"{served_kind.group}{f'/namespaces/{namespace}' if namespace else ''}/{served_kind.plural}/{name}"
    raise CannotObserve(key, api.vantage.name, "the cluster does not serve this object's kind")


def get_owning_kustomization(api: Api, key: str) -> str:
    """Return the Kustomization that the labels of an object name, as "NAMESPACE/NAME". Raises CannotObserve."""
    return _get_labelled_owner(get_mapping(api.get(key, get_api_path(api, key)) or {}, "metadata", "labels"))


def _get_labelled_owner(labels: Mapping[str, str]) -> str:
    labelled_owner = flux.kustomization_of(labels)
    return f"{labelled_owner.namespace}/{labelled_owner.name}" if labelled_owner else ""


def _get_api_group(kind: Kind) -> str:
    return kind.group.split("/")[2] if kind.group.startswith("/apis/") else ""


def _list_metadata(api: Api, kind: Kind) -> Sequence[JsonObject]:
    resources = api.list(f"the {kind.plural}", f"{kind.group}/{kind.plural}", metadata=True)
    return [get_mapping(item, "metadata") for item in resources]


def _find_drifted(all_objects: Collection[tuple[Kind, JsonObject]], owners: dict[str, str]) -> Iterator[Held]:
    """Yield the objects that were written manually, or that have Flux's labels but are in no Flux inventory.

    `owners` maps the key of each object in a Kustomization's inventory to that Kustomization.
    """
    for kind, metadata in all_objects:
        labels: dict[str, str] = metadata.get("labels") or {}
        if (
            metadata.get("ownerReferences")
            or flux.RELEASE_NAME_LABEL in labels
            or {_CLUSTERSPEC_LABEL, _HELM_RELEASE_LABEL} & labels.items()
        ):
            continue
        key = object_key(kind.name, _get_api_group(kind), metadata.get("namespace", ""), metadata["name"])
        labelled_owner = _get_labelled_owner(labels)
        tools = tuple(sorted(set(_list_manual_tools(metadata))))
        if not labelled_owner and _is_installed_outside_git(metadata, tools):
            continue
        if key in owners:
            if tools:
                yield Held(key, owners[key], tools, tracked=True)
        elif tools and (issued := _parse_issued_secret(key, metadata, tools)):
            yield issued
        elif tools or labelled_owner:
            pruned = bool(labelled_owner) and "deletionTimestamp" in metadata
            yield Held(key, labelled_owner, tools, pruned=pruned)


def _is_installed_outside_git(metadata: JsonObject, tools: tuple[str, ...]) -> bool:
    """Whether an object belongs to clusterspec itself, or to a CNI plugin that Helm installed."""
    if any(_CLUSTERSPEC_NAME.fullmatch(metadata.get(field, "")) for field in ("namespace", "name")):
        return True
    release = get_mapping(metadata, "annotations").get("meta.helm.sh/release-name", "")
    return tools == ("helm",) and bool(_CNI_RELEASE.fullmatch(release))


def _parse_issued_secret(key: str, metadata: JsonObject, tools: tuple[str, ...]) -> Held | None:
    """Return the drift record of a Secret that cert-manager issued, or None for any other object.

    The field manager is checked too, because a copied Secret has the same annotations as the original.
    """
    annotations = get_mapping(metadata, "annotations")
    certificate = annotations.get("cert-manager.io/certificate-name", "")
    managers = (entry.get("manager") for entry in get_list(metadata, "managedFields"))
    if not certificate or "cert-manager-certificates-issuing" not in managers:
        return None
    hosts = tuple(filter(None, str(annotations.get("cert-manager.io/alt-names", "")).split(",")))
    return Held(key, tools=tools, certificate=certificate, hosts=hosts)


def _list_manual_tools(metadata: JsonObject) -> Iterator[str]:
    """Yield the interactive tools that wrote fields other than the status."""
    for entry in get_list(metadata, "managedFields"):
        name = str(entry.get("manager", ""))
        if not entry.get("subresource") and INTERACTIVE_TOOLS.fullmatch(name):
            yield name
