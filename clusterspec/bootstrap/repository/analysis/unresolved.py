"""Classify each unresolved reference (a "gap") as a violation, or as impossible to check from the repository.

`ReferenceChecker.findings` applies the first case that fits:

1. The target lacks the requested key, port or listener, or its name is a typo of a known name: a ``Violation``.
2. The repository is not expected to define the target, such as a built-in or bootstrap object: no finding.
3. A chart, an operator or a person may create the target: ``Undetermined``, or no finding if the creator is certain.
4. Nothing can create the target: a ``Violation``.
"""

import re
from collections.abc import Iterator
from functools import cached_property

from clusterspec.bootstrap.repository.analysis import applied_objects, pod_templates, reference_gaps, spelling
from clusterspec.bootstrap.repository.analysis.applied_objects import AppliedObjects
from clusterspec.bootstrap.repository.analysis.makers import BY_HAND, Creator, CreatorFinder
from clusterspec.bootstrap.repository.analysis.reference_gaps import RenderedCluster, UnresolvedReference
from clusterspec.bootstrap.repository.analysis.words import PLACEHOLDER
from clusterspec.bootstrap.repository.decision import Undetermined, Violation
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.reading.sources import FLUX_SYSTEM, normalize_repo_url
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject, get
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import join_with_and

_KINDS_OF_OTHER_RULES = re.compile(r"(?:Cluster)?(?:Issuer|SecretStore)|StorageClass")
_ROLES_OF_OTHER_RULES = ("prerequisite", "generator", "issuer")
_NAMESPACED = frozenset(
    "Bucket ConfigMap DaemonSet Deployment Gateway GitRepository GRPCRoute HelmChart HelmRepository HTTPRoute "  # noqa: SIM905
    "Middleware OCIRepository PersistentVolumeClaim Role Secret Service ServiceAccount StatefulSet".split()
)
"""Namespaced kinds that users write manifests for. The scope and creator of other kinds are unknown."""
_BUILT_IN = re.compile(
    r"Namespace (?:default|kube-system|kube-public|kube-node-lease)|PriorityClass system-.*|"
    r"ClusterRole (?:system:.*|admin|cluster-admin|edit|view)|Role kube-system/(?:system:|extension-apiserver-).*|"
    r"Service (?:default/kubernetes|kube-system/kube-dns)|ServiceAccount .*/default|ConfigMap .*/kube-root-ca\.crt"
)
_STRICT_GROUPS = re.compile(r"|apps|batch|.*\.k8s\.io|.*\.fluxcd\.io|traefik\..*")
"""API groups in which a reference defaults to the object's namespace. Operators may default to their own."""


class ReferenceChecker:
    """Evaluates the unresolved references of one cluster."""

    def __init__(self, repo: Repository, applied: AppliedObjects) -> None:
        self._repo, self._applied = repo, applied
        self._rendered = RenderedCluster(applied)
        # A manifest that no Argo CD Application applies may be a leftover, a patch or a base.
        managed = set(map(id, applied_objects.list_managed_objects(repo)))
        self._gaps = [
            gap
            for gap in self._rendered.gaps()
            if not (managed or repo.synced) or isinstance(gap.user, HelmRelease) or id(gap.user) in managed
        ]
        self._finder = CreatorFinder(repo, applied, self._rendered)
        self._creator_cache: dict[Ref, Creator | None] = {}
        self._missing_counts: dict[str, int] = {}

    def findings(self) -> Iterator[Violation | Undetermined]:
        """Yield at most one finding per unresolved reference."""
        for obj in self._rendered.malformed:
            yield Undetermined(
                obj.at(),
                str(obj),
                "cannot determine its references: a field is missing or has the wrong type",
            )
        for gap in self._gaps:
            if gap.lacks != reference_gaps.OBJECT:
                yield from _report_missing_part(gap)
            elif typo := self._detect_typo(gap):
                yield typo
            elif self._should_be_defined(gap):
                finding = self._check_missing_object(gap)
                # Only the chart knows what its values mean, so report them only if the name is definitely wrong.
                if isinstance(finding, Violation) or (finding and not isinstance(gap.user, HelmRelease)):
                    yield finding

    def _detect_typo(self, gap: UnresolvedReference) -> Violation | None:
        """Return a violation if the target's name is a typo of another defined or referenced name."""
        target = gap.target
        if (
            not self._is_in_scope(gap)
            or PLACEHOLDER.search(str(target))
            or self._rendered.find_same_name(target)
        ):
            return None
        names = self._known_names.get((target.kind, target.namespace), ())
        name = spelling.find_intended_name(self._repo, target.name, names, gap.place.file)
        intended = Ref(target.kind, target.namespace, name)
        is_defined = self._rendered.has(intended)
        # If neither name is defined, either could be the typo.
        if not name or (not is_defined and not spelling.is_established(self._repo, name, target.name)):
            return None
        if target.kind == "Namespace" and target.name in self._created_namespaces:
            return None
        if any(creator.certain for creator in self._finder.find_creators(target)):
            return None
        return _report_missing_object(gap, str(intended) if is_defined else f"a reference to {intended}")

    @cached_property
    def _known_names(self) -> dict[tuple[str, str], set[str]]:
        """The names that are defined now, or referenced now or before the change, by kind and namespace."""
        in_use = (
            ref for rendered in (self._rendered, *self._earlier_rendered) for ref in rendered.references.to
        )
        names: dict[tuple[str, str], set[str]] = {}
        for ref in (*self._rendered.snapshot.objects, *in_use):
            names.setdefault((ref.kind, ref.namespace), set()).add(ref.name)
        return names

    def _is_in_scope(self, gap: UnresolvedReference) -> bool:
        """Whether this rule covers a reference, and its target is neither built in nor declared as provided."""
        target = gap.target
        if _KINDS_OF_OTHER_RULES.fullmatch(target.kind) or gap.reference.role in _ROLES_OF_OTHER_RULES:
            return False
        return not (_BUILT_IN.fullmatch(str(target)) or self._repo.is_provided(str(target)))

    def _should_be_defined(self, gap: UnresolvedReference) -> bool:
        """Whether the target is missing and this repository is expected to define it."""
        target, snapshot = gap.target, self._rendered.snapshot
        if not self._is_in_scope(gap) or self._is_created_by_bootstrap(gap):
            return False
        # An object with this name in another namespace is a mistake, unless the reference may resolve there.
        if same_name_refs := self._rendered.find_same_name(target):
            is_strict = isinstance(gap.user, HelmRelease) or _STRICT_GROUPS.fullmatch(gap.user.group)
            # A manifest without a namespace gets one when it is applied.
            has_namespaces = target.namespace and all(ref.namespace for ref in same_name_refs)
            return bool(is_strict and has_namespaces and target.kind in _NAMESPACED)
        if self._was_defined(target):
            return True
        if gap.reference.role == "certificate":
            return self._has_certificates  # if Git has none, TLS Secrets come from elsewhere
        # If the repository defines no object of some other kind, assume that the cluster provides that kind.
        return target.kind in _NAMESPACED or bool(snapshot.of(target.kind))

    def _is_created_by_bootstrap(self, gap: UnresolvedReference) -> bool:
        """Whether the bootstrap, Flux or Argo CD creates the target before the manifests are applied."""
        target, user = gap.target, gap.user
        if target.kind == "Namespace":
            return target.name in self._created_namespaces
        if isinstance(user, HelmRelease):
            return False
        if target.kind == "Secret":
            is_own_source = normalize_repo_url(str(user.get("spec", "url"))) in self._repo.addresses
            is_decryption_key = get(user.body, "spec", "decryption", "secretRef", "name") == target.name
            return (
                is_own_source
                or is_decryption_key
                or user.kind.endswith("SecretStore")
                or user.kind == "FluxInstance"
            )
        return target.kind in ("GitRepository", "OCIRepository") and target.name in self._root_sources

    @cached_property
    def _root_sources(self) -> set[str]:
        """The names of the Flux sources that the bootstrap creates."""
        roots = [cluster.root for cluster in self._repo.clusters]
        instances = (obj for obj in self._repo.written if obj.kind == "FluxInstance")
        names = {FLUX_SYSTEM, *(root.source.name for root in roots if root.source)}
        names |= {str(obj.get("spec", "sync", "name") or obj.namespace) for obj in instances}
        names |= {str(get(document.body, "instance", "sync", "name")) for document in self._repo.documents}
        names |= {str(get(release.values, "instance", "sync", "name")) for release in self._repo.releases}
        # An unapplied source manifest that points to this repository is assumed to be applied manually.
        applied = {obj.name for obj in self._repo.objects if obj.kind == "GitRepository"}
        own_sources = (
            obj
            for obj in self._repo.written
            if normalize_repo_url(str(obj.get("spec", "url"))) in self._repo.addresses
        )
        return names | ({obj.name for obj in own_sources} - applied)

    @cached_property
    def _created_namespaces(self) -> set[str]:
        """The namespaces that exist without a manifest, because the bootstrap, Helm or Argo CD creates them."""
        repo = self._repo
        names = {FLUX_SYSTEM, *(cluster.root.key[0] for cluster in repo.clusters)}
        names |= {
            release.namespace
            for release in self._applied.releases
            if release.object.get("spec", "install", "createNamespace") is True
        }
        for source in (synced.source for synced in repo.synced):
            names.add(source.object.namespace or "argocd")
            sync_options = get(source.application, "spec", "syncPolicy", "syncOptions", default=[])
            if "CreateNamespace=true" in sync_options:
                names.add(source.namespace)
        return names

    @cached_property
    def _has_certificates(self) -> bool:
        objects = self._applied.objects
        return any(
            obj.kind == "Certificate" or "kubernetes.io/tls" in str(obj.get("type")) for obj in objects
        )

    def _was_defined(self, target: Ref) -> bool:
        return target in self._earlier_refs

    @cached_property
    def _earlier_refs(self) -> set[Ref]:
        """The objects that this cluster's manifests defined before the change."""
        clusters = applied_objects.applied_by_cluster(self._repo.earlier) if self._repo.earlier else ()
        objects = [
            obj for applied in clusters if applied.name == self._applied.name for obj in applied.objects
        ]
        secrets = (
            Ref("Secret", obj.namespace, secret[0])
            for obj in objects
            if (secret := applied_objects.get_created_secret(obj))
        )
        return {*map(reference_gaps.ref_of, objects), *secrets}

    def _check_missing_object(self, gap: UnresolvedReference) -> Violation | Undetermined | None:
        target, user = gap.target, str(gap.user)
        refs = (target, *self._rendered.snapshot.of(target.kind))
        if any(_may_become(ref, target) for ref in refs if PLACEHOLDER.search(f"{ref} {target}")):
            reason = f"cannot determine whether {target} will exist: a name contains a variable"
            return Undetermined(gap.place, user, reason, "variable")
        if target not in self._creator_cache:
            self._creator_cache[target] = self._find_creator(gap)
        if creator := self._creator_cache[target]:
            # The text after ": not rendered here" depends on other manifests, so it is ignored when findings are
            # compared with the baseline.
            reason = (
                f"cannot determine whether {creator.sort} creates the {target}: "
                f"not rendered here: {creator.said}"
            )
            return None if creator.certain else Undetermined(gap.place, user, reason, "maker")
        similar = [str(ref) for ref in self._rendered.find_similar(target)]
        return _report_missing_object(gap, join_with_and(similar) if similar else "")

    def _find_creator(self, gap: UnresolvedReference) -> Creator | None:
        """Return a plausible creator of the missing object, or None if the reference should count as broken."""
        target = gap.target
        # If the change removed the object or redirected the reference, only a creator linked to the name counts.
        if self._was_defined(target) or self._is_redirected(gap):
            return next((creator for creator in self._finder.find_creators(target) if creator.named), None)
        creator = next(iter(self._finder.find_creators(target)), None)
        if creator or not self._may_be_created_manually(gap):
            return creator
        # An unreferenced object with a similar name is probably the intended target.
        unused = (
            ref for ref in self._rendered.find_similar(target) if ref not in self._rendered.references.to
        )
        is_misspelt = any(unused) and (target.kind != "Secret" or not self._is_in_values(target))
        return None if is_misspelt else Creator(BY_HAND, "nothing in the repository")

    def _is_redirected(self, gap: UnresolvedReference) -> bool:
        """Whether the change redirects a reference from an object in Git to a name that no other file mentions."""
        if not isinstance(gap.user, RenderedObject):
            return False
        user = next((ref for ref, user in self._rendered.users.items() if user is gap.user), None)
        for earlier in self._earlier_rendered:
            for old_target, uses in earlier.references.to.items():
                was_target = old_target.kind == gap.target.kind and any(
                    ref == user and reference.where == gap.reference.where for ref, reference in uses
                )
                if not was_target or not self._rendered.has(old_target):
                    continue
                if user not in dict(self._rendered.references.to.get(old_target, ())):
                    return spelling.is_only_in(self._repo, gap.target.name, gap.place.file)
        return False

    @cached_property
    def _earlier_rendered(self) -> list[RenderedCluster]:
        clusters = applied_objects.applied_by_cluster(self._repo.earlier) if self._repo.earlier else ()
        return [RenderedCluster(applied) for applied in clusters if applied.name == self._applied.name]

    def _is_at_most_one_missing(self, kind: str) -> bool:
        """Whether at most one object of a kind is missing. Several suggest that the kind is managed outside Git."""
        if kind not in self._missing_counts:
            gaps = (
                gap for gap in self._gaps if gap.target.kind == kind and gap.lacks == reference_gaps.OBJECT
            )
            needed = {gap.target for gap in gaps if self._should_be_defined(gap)}
            self._missing_counts[kind] = sum(
                all(creator.sort == BY_HAND for creator in self._finder.find_creators(ref)) for ref in needed
            )
        return self._missing_counts[kind] <= 1

    def _is_in_values(self, target: Ref) -> bool:
        """Whether every object with a name similar to the target's is mentioned in some release's Helm values."""
        similar = self._rendered.find_similar(target)
        return all(
            any(ref.name in str(release.values) for release in self._applied.releases) for ref in similar
        )

    def _may_be_created_manually(self, gap: UnresolvedReference) -> bool:
        """Whether the target may be created by hand, because the repository does not seem to manage such objects."""
        target, snapshot, repo = gap.target, self._rendered.snapshot, self._repo
        has_same_kind_in_namespace = bool(snapshot.of(target.kind, target.namespace))
        if not (repo.clusters or repo.synced) or any(cluster.guessed for cluster in repo.clusters):
            # The cluster may receive objects other than these manifests.
            return True
        if target.kind == "Namespace" and self._has_only_custom_resources(target.name):
            return True
        # Git is assumed to manage these kinds if it defines similar objects, and only this one is missing.
        if target.kind in ("Namespace", "Secret"):
            return not (has_same_kind_in_namespace and self._is_at_most_one_missing(target.kind))
        if target.kind == "ConfigMap" and not self._is_at_most_one_missing(target.kind):
            return True
        if target.kind in ("Gateway", "GitRepository"):
            return not snapshot.of(target.kind)
        # A bootstrap commonly passes its values to Flux through substituteFrom.
        is_bootstrap_input = gap.reference.role == "substitutions"
        return (
            is_bootstrap_input
            or target.kind not in _NAMESPACED
            or not (has_same_kind_in_namespace or self._is_managed_namespace(target.namespace))
        )

    def _has_only_custom_resources(self, namespace: str) -> bool:
        """Whether a namespace has only custom resources, which means that their operator is installed separately."""
        groups = {obj.group for obj in self._applied.objects if obj.namespace == namespace}
        return not any(map(_STRICT_GROUPS.fullmatch, groups))

    def _is_managed_namespace(self, namespace: str) -> bool:
        """Whether the repository manages a namespace, rather than adding to a separate installation."""
        snapshot = self._rendered.snapshot
        has_workloads = any(snapshot.of(kind, namespace) for kind in (*pod_templates.KINDS, "HelmRelease"))
        return (
            has_workloads
            or namespace in ("default", FLUX_SYSTEM)
            or self._rendered.has(Ref("Namespace", "", namespace))
        )


def _report_missing_object(gap: UnresolvedReference, similar: str) -> Violation:
    message = f"it needs {gap.target} for {gap.where}, which nothing defines"
    if similar:
        message += f"; similar name: {similar}"
    expected = f"an applied {gap.target.kind} with that name, or a reference to an existing one"
    return Violation(gap.place, str(gap.user), message, expected, cause=str(gap.target))


def _may_become(ref: Ref, target: Ref) -> bool:
    """Whether two references could become equal once their variables are substituted."""
    if PLACEHOLDER.search(f"{target.namespace} {target.name}"):
        return True
    pattern = ".*".join(map(re.escape, re.split(r"\$\{[^}]*\}|\{\{.*?\}\}", str(ref))))
    return bool(re.fullmatch(pattern, str(target)))


def _report_missing_part(gap: UnresolvedReference) -> Iterator[Violation]:
    if PLACEHOLDER.search(" ".join((gap.wanted, *gap.offered))):
        return
    yield Violation(
        gap.place,
        str(gap.user),
        f"it needs the {gap.lacks} {gap.wanted} of {gap.target} for {gap.where}, but that "
        f"object only has {join_with_and(list(gap.offered))}",
        f"a {gap.lacks} that the {gap.target.kind} has",
        cause=f"{gap.target} {gap.lacks}",
    )
