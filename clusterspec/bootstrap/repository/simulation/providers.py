"""Connect each reference, such as a pod's Secret, to the steps that create its target, such as an ExternalSecret.

``Providers`` first indexes what each object and chart creates, and at which step the result is usable: most objects
once they exist, an issuer or a generated Secret once its resource is ready, and a chart's objects once it is installed.
The ``connect_*`` methods then turn each reference into a need, through ``build_need``.

A reference counts only if a known object provides the target. Any other possible provider, such as unread input that
mentions it, is an additional option. Other unread input changes nothing, so it cannot hide a deadlock.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial

from clusterspec.bootstrap.repository.analysis import known_charts, unseen
from clusterspec.bootstrap.repository.reading.helm import HelmRelease
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.rules.manifests import storage_classes_exist
from clusterspec.bootstrap.repository.simulation import archives, crds, references
from clusterspec.bootstrap.repository.simulation.outside import ExistingObjects
from clusterspec.bootstrap.repository.simulation.references import PVC
from clusterspec.bootstrap.repository.simulation.steps import (
    CRD,
    OPERATOR,
    Link,
    Member,
    Need,
    Reference,
    Stage,
    Step,
    Target,
    Use,
)
from clusterspec.bootstrap.repository.values import RenderedObject, UnreadFile, get
from clusterspec.core.jsonobjects import walk_values

_USABLE_WHEN_READY = re.compile(r"\w*(?:Issuer|SecretStore|Repository)|Bucket|HelmChart")
_COPY_ANNOTATION = re.compile(r"reflect|replicat|kubed|[./]sync\b")
_SECRET_DISTRIBUTORS = ("Bundle", "ClusterExternalSecret", "ClusterSecret")
_CROSSPLANE_GROUP = re.compile(r"(\w+)(?:\.m)?\.(?:crossplane|upbound)\.io$")
_EMBEDDING_KINDS = ("ResourceSet", "Object")


class Providers:
    """An index of the steps that create each object in one cluster. A Service name that ends in "*" is a prefix."""

    def __init__(
        self, repo: Repository, stages: Sequence[Stage], unread: Iterable[tuple[UnreadFile, Step]]
    ) -> None:
        """``unread`` pairs each unread input with the step that would apply it."""
        self._members = [member for stage in stages for member in stage.members]
        self._existing = ExistingObjects(repo, [member.object for member in self._members])
        self._unread = list(unread)
        self._providers: dict[Target, list[tuple[Step, Member]]] = defaultdict(list)
        self._copied: dict[str, list[Step]] = defaultdict(list)  # by name; copied to other namespaces
        self._possible_steps: dict[Target, list[Step]] = {}
        self._consumers: dict[Target, list[Step]] = defaultdict(list)  # the workloads that use each PVC
        self._releases = {
            member: [archives.render_archive(repo, release) for release in member.releases]
            for member in self._members
        }
        self.charts = [(release, member) for member in self._members for release in self._releases[member]]
        # Charts that no stage is known to install, such as the helmCharts of a kustomization.
        placed = {id(release) for member in self._members for release in member.releases}
        flux_objects = {
            id(obj) for cluster in repo.clusters if not cluster.guessed for obj in cluster.objects
        }
        self._other_charts = {
            known_charts.name_of(release)
            for release in repo.releases
            if id(release) not in placed and id(release.object) not in flux_objects
        }
        self._late_binding_classes = {
            member.object.name
            for member in self._members
            if member.object.get("volumeBindingMode") == "WaitForFirstConsumer"
        }
        for member in self._members:
            for release in self._releases[member]:
                self._index_chart(release, member)
            self._index_object(member)

    def _index_chart(self, release: HelmRelease, member: Member) -> None:
        for target in _list_chart_targets(release):
            self._providers[target].append((member.installed, member))
        for obj in _list_installed_objects(release):
            if name := _get_copied_name(obj):
                self._copied[name].append(member.installed)
        for hook in filter(_is_early_hook, release.rendered or ()):
            for target in (_to_target(hook), *references.list_written_targets(hook)):
                self._providers[target].append((member.exists, member))

    def _index_object(self, member: Member) -> None:
        obj = member.object
        for target in references.list_defined_targets(obj):
            self._providers[target].append((member.exists, member))
        usable = member.ready if _USABLE_WHEN_READY.fullmatch(obj.kind) else member.exists
        self._providers[_to_target(obj)].append((member.installed if obj.kind == PVC else usable, member))
        for target in references.list_written_targets(obj):
            # An operator writes its Secrets before the database or other workload is ready.
            self._providers[target].append(
                (member.exists if obj.kind == "Cluster" else member.written, member)
            )
        if _is_main_operator_resource(obj):
            self._providers[Target("Service", obj.namespace, f"{obj.name}*")].append((member.exists, member))
        if obj.kind in _EMBEDDING_KINDS:
            for target in references.list_embedded_targets(obj.get("spec"), obj.namespace):
                self._providers[target].append((member.exists, member))
        if obj.kind in _SECRET_DISTRIBUTORS:
            names = {
                obj.name,
                obj.get("spec", "externalSecretName"),
                obj.get("spec", "externalSecretSpec", "target", "name"),
            }
            for name in filter(None, names):
                self._copied[str(name)].append(member.exists)
        elif name := _get_copied_name(obj):
            self._copied[name].append(member.ready)

    def add_namespace(self, name: str, step: Step) -> None:
        """Record that a step creates a Namespace that has no manifest there."""
        self._get_possible(Target("Namespace", "", name)).append(step)

    def _get_possible(self, target: Target) -> list[Step]:
        if target not in self._possible_steps:
            self._possible_steps[target] = list(self._find_possible(target))
        return self._possible_steps[target]

    def _build_use(self, user: Member | Stage, reference: Reference, kind: str = "") -> Use:
        target = reference.target
        providers = tuple(dict.fromkeys(member for _, member in self._find_known(target, kind)))
        exists_before = self._existing.is_declared(target) or bool(self._existing.find_mention(target))
        possible = tuple(self._get_possible(target))
        return Use(user, reference, providers, possible, exists_before)

    def keep_known(self, wanted: Iterable[Reference]) -> Iterator[Reference]:
        """Yield the references whose target the simulation creates."""
        return (reference for reference in wanted if self._providers.get(reference.target))

    def list_key_references(self, kustomization: RenderedObject) -> Iterator[Reference]:
        """Yield the decryption key if only an operator creates it. A key's manifest is encrypted, so a person must."""
        wanted = references.read_reference(kustomization, "Secret", "spec", "decryption", "secretRef")
        for key in self.keep_known(wanted):
            if all(member.object.kind != "Secret" for _, member in self._providers[key.target]):
                yield replace(key, certain=not self._existing.has_key_instructions)

    def list_steps(self, target: Target) -> list[Step]:
        """Return the steps at which an object is ready, or at least exists if a chart or operator creates it."""
        return [
            member.ready if _to_target(member.object) == target else step
            for step, member in self._providers.get(target, ())
        ]

    def build_need(
        self, user: str, reference: Reference, member: Member | None = None, kind: str = ""
    ) -> Need | None:
        """Return the need for a reference, or None if it cannot block. ``kind`` selects the CRD of an API group.

        It cannot block if the target has no known provider, or may exist independently of the simulation. ``user`` is
        the subject of the need's text, and ``member`` the object that has the reference.
        """
        target = reference.target
        known = self._find_known(target, kind)
        if member:
            member.stage.pending_uses.append(partial(self._build_use, member, reference, kind))
        if not known or self._existing.is_declared(target):
            return None
        is_admission = target.kind in (CRD, "Namespace")
        for _, provider in known:
            # Helm and Argo CD create their own CRDs and Namespaces first, whatever the sync wave is.
            if is_admission and member and _is_installed_together(provider, member):
                return None
            if not provider.releases and self._existing.is_applied_by_hand(provider.object):
                return None
        if target.kind == CRD and any(
            crds.is_named_after(chart, target.name) or target.name in known_charts.API_GROUPS.get(chart, ())
            for chart in self._other_charts
        ):
            return None
        options = tuple(dict.fromkeys((*(step for step, _ in known), *self._get_possible(target))))
        origin = "" if options[0].subject == str(target) else f" from {options[0].subject}"
        text = f"{user} {'needs' if reference.certain else 'may need'} {target}{origin}"
        if mention := self._existing.find_mention(target):
            text += f", unless {mention} creates that first"
        is_certain = reference.certain and not mention
        link = Link.ADMISSION if is_admission else Link.REFERENCE
        return Need(link, options, text, reference.place, member, target, is_certain, bool(mention))

    def _find_known(self, target: Target, kind: str) -> list[tuple[Step, Member]]:
        known = list(self._providers.get(target, ()))
        if target.kind == CRD:
            known += self._providers.get(Target(CRD, kind or "ServiceMonitor", target.name), ())
            if product := _CROSSPLANE_GROUP.search(target.name):
                known += self._providers.get(Target("Provider", "", f"{product[1]}.crossplane"), ())
            known += (
                (member.installed, member)
                for release, member in self.charts
                if release.rendered is None and crds.installs_group(release, target.name)
            )
        elif target.kind == "Service" and not known:
            # Charts and operators prefix a Service with the name of the release or custom resource.
            words = target.name.split("-")
            for count in range(len(words), 0, -1):
                known += self._providers.get(target._replace(name="-".join(words[:count]) + "*"), ())
        return known

    def _find_possible(self, target: Target) -> Iterator[Step]:
        """Yield the steps that may create a target: Secret replication, an unknown chart, or unread input."""
        if target.kind in ("ConfigMap", "Secret"):
            yield from self._copied.get(target.name, ())
        for release, member in self.charts if target.kind == CRD else ():
            chart = known_charts.name_of(release)
            is_unknown = release.rendered is None and chart not in known_charts.API_GROUPS
            if is_unknown and (crds.is_named_after(chart, target.name) or chart == "crds"):
                yield member.installed
        yield from (step for unread, step in self._unread if _may_define(unread, target))

    def list_admission_needs(self, member: Member, obj: RenderedObject, user: str) -> Iterator[Need]:
        """Yield the needs for the CRD and the Namespace of an object: the member's own, or one of its chart."""
        wanted: list[Reference] = []
        if crds.needs_crd(obj.group):
            wanted.append(Reference(Target(CRD, "", obj.group), obj.at("kind")))
        if obj.namespace:
            wanted.append(Reference(Target("Namespace", "", obj.namespace), obj.at("metadata", "namespace")))
        yield from filter(None, (self.build_need(user, reference, member, obj.kind) for reference in wanted))

    def add_needs(self, step: Step, wanted: Iterable[Reference], member: Member | None = None) -> None:
        """Make a step wait for the targets of these references."""
        unique: dict[Target, Reference] = {}
        for reference in wanted:
            unique.setdefault(reference.target, reference)
            if reference.target.kind == PVC and member:
                self._consumers[reference.target].append(member.installed)
        if step.stage and not member:
            step.stage.pending_uses += (
                partial(self._build_use, step.stage, entry) for entry in unique.values()
            )
        step.needs += filter(
            None, (self.build_need(step.subject, reference, member) for reference in unique.values())
        )

    def connect_object(self, member: Member) -> None:
        """Add the needs that an object has in order to become ready."""
        obj, operator = member.object, Target(OPERATOR, "", member.object.group)
        step = member.installed if obj.kind == PVC else member.ready
        self.add_needs(step, references.list_object_references(obj), member)
        releases = [other.releases[0] for _, other in self._providers.get(operator, ())]
        namespace = releases[0].namespace if releases else "cert-manager"
        self.add_needs(step, references.list_cluster_issuer_references(obj, namespace), member)
        if releases and any(references.list_written_targets(obj)):
            self.add_needs(member.written, [Reference(operator, obj.at("kind"))], member)

    def connect_chart(self, member: Member, *, waits: bool) -> None:
        """Add what a release needs to be installed and, if its controller waits for it, to become ready."""
        for release in self._releases[member]:
            if release.rendered is None:
                self.add_needs(member.installed, references.list_monitor_references(release), member)
                named = self.keep_known(references.list_named_secrets(release))
                in_values = (*references.list_values_references(release), *named)
                self.add_needs(member.ready, in_values if waits else (), member)
            for obj in _list_installed_objects(release):
                member.installed.needs += self.list_admission_needs(
                    member, obj, f"{member.name} installs {obj}, which"
                )
                wanted = references.list_object_references(obj)
                if crds.needs_crd(
                    obj.group
                ):  # Helm waits for these only since version 4, which Flux 2.8 has.
                    wanted = (replace(entry, certain=False) for entry in wanted)
                if _is_early_hook(obj) and obj.kind in ("Job", "Pod"):
                    has_hooks = release.object.get("spec", "install", "disableHooks") is not True
                    self.add_needs(member.installed, wanted if has_hooks else (), member)
                elif waits:
                    self.add_needs(member.ready, wanted, member)

    def connect_pvcs(self) -> None:
        """Make each PVC that binds late wait for its first pod. Call this after all workloads are connected."""
        for member in self._members:
            obj = member.object
            if obj.kind != PVC or obj.get("spec", "volumeName"):
                continue
            binds_late = str(obj.get("spec", "storageClassName")) in self._late_binding_classes
            if binds_late and (pods := self._consumers.get(_to_target(obj))):
                text = f"{obj} stays Pending (WaitForFirstConsumer) until {pods[0].subject} uses it"
                options = tuple(dict.fromkeys((*pods, *self._find_possible_users(obj))))
                place = obj.at("spec", "storageClassName")
                member.ready.needs.append(Need(Link.REFERENCE, options, text, place, member, _to_target(obj)))

    def _find_possible_users(self, pvc: RenderedObject) -> Iterator[Step]:
        """Yield the charts and other objects that name a PVC in a field that is not modelled."""
        for member in self._members:
            bodies = [
                release.values for release in member.releases if release.namespace in (pvc.namespace, "")
            ]
            if member.object.namespace == pvc.namespace and member.object.kind not in (PVC, "Service"):
                bodies.append(member.object.get("spec"))
            keys = (str(path[-1]) for path, value in walk_values(bodies) if value == pvc.name)
            if any(re.search("claim|pvc", key, re.IGNORECASE) for key in keys):
                yield member.installed


def _is_installed_together(first: Member, second: Member) -> bool:
    application = first.stage.application
    return first is second or (application is not None and application is second.stage.application)


def _to_target(obj: RenderedObject) -> Target:
    if obj.kind == CRD:
        return Target(CRD, str(obj.get("spec", "names", "kind")), str(obj.get("spec", "group")))
    return references.build_target(obj.kind, obj.namespace, obj.name)


def _is_main_operator_resource(obj: RenderedObject) -> bool:
    """Whether an object is an operator's main resource: a Cluster, or a kind that is named after its API group."""
    is_main_kind = obj.kind == "Cluster" or obj.group.startswith(f"{obj.kind.lower()}.")
    return is_main_kind and not obj.group.endswith("k8s.io")


def _get_copied_name(obj: RenderedObject) -> str:
    """Return the name of the Secret or ConfigMap that annotations ask a controller to copy to other namespaces."""
    written = next(references.list_written_targets(obj), None)
    if not (written or obj.kind in ("ConfigMap", "Secret")):
        return ""
    keys = (str(path[-1]) for path, _ in walk_values(obj.body) if "annotations" in path[-2:-1])
    return (written or obj).name if any(map(_COPY_ANNOTATION.search, keys)) else ""


def _is_early_hook(obj: RenderedObject) -> bool:
    """Whether Helm creates an object, and waits for it if it runs, before the other objects of its chart."""
    return "pre-install" in str(obj.get("metadata", "annotations", "helm.sh/hook"))


def _list_installed_objects(release: HelmRelease) -> Iterator[RenderedObject]:
    for obj in release.rendered or ():
        if "install" in str(obj.get("metadata", "annotations", "helm.sh/hook", default="install")):
            yield obj


def _list_chart_targets(release: HelmRelease) -> Iterator[Target]:
    for obj in _list_installed_objects(release):
        yield _to_target(obj)
        yield from references.list_written_targets(obj)
    if release.object.get("spec", "install", "createNamespace") is True:
        yield Target("Namespace", "", release.namespace)
    if not (chart := known_charts.name_of(release)).endswith("-crds"):
        yield from (Target(OPERATOR, "", group) for group in known_charts.API_GROUPS.get(chart, ()))
    if release.rendered is None:
        yield from references.list_embedded_targets(release.values, release.namespace)
        yield from (Target("StorageClass", "", name) for name in _list_chart_classes(release))
        for prefix in {
            release.release_name,
            str(get(release.values, "fullnameOverride", default=release.release_name)),
        }:
            yield Target("Service", release.namespace, f"{prefix}*")


def _list_chart_classes(release: HelmRelease) -> Iterator[str]:
    chart = known_charts.name_of(release)
    if any(word in chart for word in storage_classes_exist.STORAGE_CHART_WORDS):
        yield from storage_classes_exist.DEFAULTS.get(chart, "").split()
        yield from known_charts.list_storage_classes(release)


def _may_define(unread: UnreadFile, target: Target) -> bool:
    """Whether unread input mentions the target. The text of a remote input is its URL."""
    if unread.text and not unread.elsewhere:
        return unseen.may_define(unread, target.kind, target.name)
    description = f"{unread.text or ''} {unread.renderer}"
    if target.kind == CRD:
        return crds.is_named_after(description, target.name) or (not unread.text and "crd" in unread.renderer)
    return target.kind in ("Namespace", "StorageClass") and target.name.removesuffix("-system") in description
