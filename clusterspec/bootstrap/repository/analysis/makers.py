"""Find out what could create a referenced object that has no manifest in the repository.

A possible creator is a chart, an operator, a script, the Kubernetes distribution or a person. Finding one keeps the
reference from being wrongly reported as broken.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

from clusterspec.bootstrap.repository.analysis import known_charts, mentions, unseen
from clusterspec.bootstrap.repository.analysis.applied_objects import (
    AppliedObjects,
    get_created_secret,
    is_left_out,
)
from clusterspec.bootstrap.repository.analysis.reference_gaps import RenderedCluster, ref_of
from clusterspec.bootstrap.repository.reading.clusters import SOPS_PREFIX
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import filter_mappings, walk_values

CHART, OPERATOR, UNREAD, BY_HAND = (
    "an external chart",
    "an operator",
    "an unreadable file",
    "a person or a script",
)
_COMMON_KINDS = frozenset(
    "ClusterRole ConfigMap DaemonSet Deployment PersistentVolumeClaim Role Secret Service ServiceAccount "  # noqa: SIM905
    "StatefulSet".split()
)
"""Kinds that any chart or operator may create, under any name."""
_VALUES_ONLY_CHARTS = frozenset({"app-template"})
"""Charts that create only the objects described in their values."""
_PASSIVE_GROUPS = re.compile(
    r"|apps|batch|policy|autoscaling|bitnami\.com|(?:.*\.)?(?:k8s\.io|fluxcd\.io|cert-manager\.io|cilium\.io|"
    r"external-secrets\.io|traefik\.io|containo\.us|metallb\.io|argoproj\.io|envoyproxy\.io)"
)
_PASSIVE_KINDS = re.compile(
    r".*(?:Monitor|Rule|Dashboard|Policy|Probe|ScrapeConfig|Endpoint)|ReplicationSource"
)
"""Kinds whose controller creates only the objects that they name. The same holds for ``_PASSIVE_GROUPS``."""
_CERTIFICATE_ANNOTATIONS = ("cert-manager.io/", "kubernetes.io/tls-acme")
_REPLICATION_ANNOTATION = re.compile(r"reflect|replicat|kubed|[./]sync\b")


@dataclass(frozen=True, slots=True)
class Creator:
    """A possible creator of an object.

    Attributes:
        sort: The type of creator: CHART, OPERATOR, UNREAD or BY_HAND.
        said: The description of the creator in messages.
        named: Whether the creator mentions or implies the object's name, rather than only being able to create it.
        certain: Whether the manifests explicitly request the object.
    """

    sort: str
    said: str
    named: bool = True
    certain: bool = False


class CreatorFinder:
    """Finds the possible creators of objects in one cluster."""

    def __init__(self, repo: Repository, applied: AppliedObjects, rendered: RenderedCluster) -> None:
        self._repo, self._applied, self._rendered = repo, applied, rendered
        self._unrendered_releases = [release for release in applied.releases if release.rendered is None]

    def find_creators(self, target: Ref) -> Iterator[Creator]:
        """Yield the possible creators of an object lazily, because the later lookups are expensive."""
        # An object that only uses the target also mentions its name, which is then no sign of creating it.
        referrer_ids = {
            id(self._rendered.users.get(ref))
            for ref, reference in self._rendered.references.to.get(target, ())
            if reference.need != "perhaps"
        }
        referrer_ids |= {
            id(obj)
            for obj in self._custom_resources
            if obj.get("spec", "targetRef") or obj.get("spec", "targetRefs")
        }
        if target.kind == "Namespace":
            yield from self._find_namespace_creators(target.name)
        else:
            yield from self._find_requested_controllers(target)
            yield from self._find_charts(target, referrer_ids)
            yield from self._find_operators(target, referrer_ids)
        kind = target.kind.partition(".")[0]
        for written_as in (kind, "ExternalSecret", "SealedSecret") if kind == "Secret" else (kind,):
            yield from (
                Creator(UNREAD, description)
                for description in unseen.find_unrendered_creators(self._repo, written_as, target.name)
            )
        yield from self._find_manual_creators(target)

    def _find_namespace_creators(self, name: str) -> Iterator[Creator]:
        for release in self._unrendered_releases:
            is_mentioned = release.namespace != name and name in _collect_strings(release.values)
            if is_mentioned and "namespace" in str(release.values).lower():
                yield Creator(CHART, str(release), named=False)
        for obj in self._custom_resources:
            if not obj.namespace and name in self._strings_by_id[id(obj)] and not _is_passive(obj):
                yield Creator(OPERATOR, str(obj), named=False)

    def _find_charts(self, target: Ref, referrer_ids: set[int]) -> Iterator[Creator]:
        """Yield the unrendered Helm releases that suggest the target's name, or could create it in its namespace."""
        for release in self._unrendered_releases:
            is_in_scope = target.namespace in (release.namespace, "") or not release.namespace
            is_referrer, strings = id(release) in referrer_ids, self._strings_by_id[id(release)]
            # Another release may mention the name only to use the object, but the values do not show which.
            has_name = not is_referrer and target.name in strings
            # Charts derive names from the release: the release "wiki" suggests the Secret "wiki-postgresql".
            if is_in_scope and (has_name or any(stem in target.name for stem in _name_prefixes(release))):
                yield Creator(CHART, str(release), named=not is_referrer)
            elif known_charts.name_of(release) not in _VALUES_ONLY_CHARTS:
                may_create_here = is_in_scope and (target.kind in _COMMON_KINDS or is_referrer)
                may_create_elsewhere = has_name and target.namespace in strings and target.kind != "Gateway"
                if may_create_here or may_create_elsewhere:
                    yield Creator(CHART, str(release), named=False)

    def _find_requested_controllers(self, target: Ref) -> Iterator[Creator]:
        """Yield the controllers that create the object because of an annotation or a template."""
        for ref, reference in self._rendered.references.to.get(target, ()):
            referrer = self._rendered.users.get(ref)
            body = (
                referrer.values
                if isinstance(referrer, HelmRelease)
                else referrer and referrer.get("metadata")
            )
            if reference.role == "certificate" and any(key in str(body) for key in _CERTIFICATE_ANNOTATIONS):
                yield Creator(OPERATOR, "cert-manager", certain=True)
        for obj in self._applied.objects:
            if target.name in (obj.name, _get_created_secret_name(obj)) and _is_replicated(obj):
                yield Creator(OPERATOR, f"a copy of {obj}")
            if _creates_pvc(obj, target):
                yield Creator(OPERATOR, str(obj), certain=True)
            annotations = obj.get("metadata", "annotations", default={})
            # Reloader annotations only name objects that a workload reads.
            annotation_values = (value for key, value in annotations.items() if "reloader" not in key)
            if obj.namespace == target.namespace and target.name in annotation_values:
                yield Creator(OPERATOR, f"an annotation of {obj}", named=False)

    def _find_operators(self, target: Ref, referrer_ids: set[int]) -> Iterator[Creator]:
        """Yield the operators that may create the target, as for a database Cluster "db" and its Secret "db-app"."""
        for obj in self._custom_resources:
            is_in_scope = obj.namespace in (target.namespace, "") or not target.namespace
            is_active, strings = not _is_passive(obj), self._strings_by_id[id(obj)]
            has_name = id(obj) not in referrer_ids and (target.name in strings or obj.name == target.name)
            is_name_derived = is_in_scope and obj.name in target.name
            if is_active and (has_name or is_name_derived):
                yield Creator(OPERATOR, str(obj))
            elif is_active and target.namespace in strings and target.kind in _COMMON_KINDS:
                yield Creator(OPERATOR, str(obj), named=False)
            elif is_name_derived and (obj.kind, target.kind) == ("Gateway", "Service"):
                yield Creator(OPERATOR, str(obj))
        resource = f"{target.kind.lower()}s"
        for service_account in self._service_accounts_that_may_create.get((target.namespace, resource), ()):
            yield Creator(OPERATOR, service_account, named=False)

    @cached_property
    def _custom_resources(self) -> list[RenderedObject]:
        return [obj for obj in self._applied.objects if "." in obj.group and obj.kind != unseen.CRD_KIND]

    @cached_property
    def _strings_by_id(self) -> dict[int, set[str]]:
        release_strings = {
            id(release): _collect_strings(release.values) for release in self._unrendered_releases
        }
        return release_strings | {
            id(obj): {obj.namespace, *_collect_strings(obj.body)} for obj in self._custom_resources
        }

    @cached_property
    def _service_accounts_that_may_create(self) -> dict[tuple[str, str], list[str]]:
        """The ServiceAccounts with RBAC permission to create a resource, by namespace and resource name.

        The namespace is the RoleBinding's namespace, or the ServiceAccount's namespace for a ClusterRoleBinding.
        """
        roles = {ref_of(obj): obj for obj in self._applied.objects if obj.kind in ("Role", "ClusterRole")}
        accounts: dict[tuple[str, str], list[str]] = defaultdict(list)
        for binding in (obj for obj in self._applied.objects if obj.kind.endswith("RoleBinding")):
            kind, name = (str(binding.get("roleRef", key)) for key in ("kind", "name"))
            role = roles.get(Ref(kind, binding.namespace if kind == "Role" else "", name))
            resources = {
                str(resource)
                for rule in filter_mappings(role and role.get("rules"))
                if any(verb in ("create", "*") for verb in get(rule, "verbs", default=[]))
                for resource in get(rule, "resources", default=[])
            }
            if "*" in resources or (role is None and name in ("admin", "cluster-admin", "edit")):
                resources = {f"{kind.lower()}s" for kind in _COMMON_KINDS}
            for subject in filter_mappings(binding.get("subjects")):
                namespace = binding.namespace or str(subject.get("namespace"))
                for resource in resources if subject.get("kind") == "ServiceAccount" else ():
                    accounts[namespace, resource].append(f"a pod of the ServiceAccount {subject.get('name')}")
        return accounts

    def _find_manual_creators(self, target: Ref) -> Iterator[Creator]:
        kind = target.kind.partition(".")[0]
        if target.namespace.startswith("kube-") and kind in _COMMON_KINDS:
            yield Creator(BY_HAND, "the distribution", named=False)
        if target.name.startswith("argocd") and self._repo.synced:
            yield Creator(BY_HAND, "the installation of Argo CD", named=False)
        if kind in ("ConfigMap", "Secret"):
            for obj in self._applied.objects:
                if SOPS_PREFIX in obj.kind + obj.name:
                    yield Creator(UNREAD, f"{obj.file}, whose names are encrypted too", named=False)
        if kind in _COMMON_KINDS:
            for file in mentions.find_installs_into(self._repo, target.namespace):
                yield Creator(CHART, f"what {file} installs", named=False)
        for obj in self._unapplied_objects:
            creates_target = kind == "Secret" and _get_created_secret_name(obj) == target.name
            is_target = creates_target or (obj.kind, obj.name) == (kind, target.name)
            if is_target and obj.namespace in (target.namespace, "") and not is_left_out(self._repo, obj):
                yield Creator(BY_HAND, f"somebody who applies {obj.file}", named=False)
        yield from (
            Creator(BY_HAND, f"what {file} describes", named=False)
            for file in mentions.find_files_creating(self._repo, kind, target.name)
        )

    @cached_property
    def _unapplied_objects(self) -> list[RenderedObject]:
        applied = {obj.file for obj in self._applied.objects}
        applied |= {obj.file for cluster in self._repo.clusters for obj in cluster.objects}
        return [obj for obj in (*self._repo.manifests, *self._repo.written) if obj.file not in applied]


def _get_created_secret_name(obj: RenderedObject) -> str:
    secret = get_created_secret(obj)
    return secret[0] if secret else ""


def _is_replicated(obj: RenderedObject) -> bool:
    keys = (key for _, inner in walk_values(obj.body) for key in get(inner, "annotations", default={}))
    return bool(_REPLICATION_ANNOTATION.search(" ".join(keys)))


def _creates_pvc(obj: RenderedObject, target: Ref) -> bool:
    """Whether the target is a PVC that a StatefulSet creates for one of its pods."""
    if (target.kind, target.namespace) != ("PersistentVolumeClaim", obj.namespace):
        return False
    templates = filter_mappings(obj.get("spec", "volumeClaimTemplates"))
    prefixes = (f"{get(template, 'metadata', 'name')}-{obj.name}" for template in templates)
    return target.name.rpartition("-")[0] in prefixes


def _is_passive(obj: RenderedObject) -> bool:
    """Whether an object's controller creates nothing except the objects that the manifest names."""
    is_broad_kind = obj.kind.startswith(("Cluster", "Bundle", "ArgoCD", "Rollout"))
    if is_broad_kind and not obj.kind.endswith(("Role", "Binding", "Issuer", "Store")):
        return False
    return bool(_PASSIVE_GROUPS.fullmatch(obj.group) or _PASSIVE_KINDS.fullmatch(obj.kind))


def _name_prefixes(release: HelmRelease) -> set[str]:
    overrides = (get(release.values, key, default="") for key in ("fullnameOverride", "nameOverride"))
    global_overrides = (
        get(release.values, "global", key, default="") for key in ("fullnameOverride", "nameOverride")
    )
    return {
        release.release_name,
        known_charts.name_of(release),
        *map(str, (*overrides, *global_overrides)),
    } - {""}


def _collect_strings(value: object) -> set[str]:
    """Return all keys and strings in a value."""
    entries = list(walk_values(value))
    return {text for _, text in entries if isinstance(text, str)} | {
        str(path[-1]) for path, _ in entries if path
    }
