"""Choose the applications that a run deploys, add their prerequisites, and leave out the rest.

Kustomizations and Applications keep their `dependsOn` and their sync waves. One that a selected application only has to
wait for is deployed without its content, so the selection never improves on the repository's order.
"""

import difflib
from collections import deque
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field
from fnmatch import fnmatchcase

from clusterspec.bootstrap.repository.simulation import crds, references
from clusterspec.bootstrap.repository.simulation.steps import CRD, Member, Target
from clusterspec.bootstrap.throwaway.planning import journeys
from clusterspec.bootstrap.throwaway.planning.applications import (
    Application,
    Layout,
    Unit,
    get_namespace,
    get_short_name,
    is_flux_component,
    is_unit_manifest,
    is_workload,
    name_member,
)
from clusterspec.bootstrap.throwaway.planning.deployment import name_release
from clusterspec.bootstrap.throwaway.planning.entrances import CLASS_KINDS
from clusterspec.bootstrap.throwaway.planning.prerequisites import GATEWAY_GROUP, Prerequisite, Provider
from clusterspec.bootstrap.throwaway.planning.viability import Obstacle, Viability, name_provider
from clusterspec.bootstrap.throwaway.rewrite.changes import ChangeLog
from clusterspec.bootstrap.throwaway.rewrite.editing import Editor, identify_document
from clusterspec.core.text import join_with_and
from clusterspec.target.inventory.problem import UserError

_ONLY_ON_DEMAND = (
    *(references.PVC, "PersistentVolume", "APIService", "Ingress", "IngressRoute"),
    *("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration"),
)
"""Shared objects that stay pending, or break the API server, without the application that they are meant for."""
_ARGO_CD = ("argo-cd", "argocd-application-controller", "argocd-repo-server")


@dataclass(frozen=True, slots=True)
class Request:
    """The applications to deploy.

    Attributes:
        names: Names or patterns of applications, or of the Kustomizations, Applications or objects that hold them.
        is_derived: Whether the names come from a comparison. Those that cannot run are then skipped, not refused.
        journeys: The text of each feature in which a user signs in, with the hosts of the login form.
        changed_since: A Git revision. The applications that differ from it replace `names`.

    """

    names: tuple[str, ...] = ()
    is_derived: bool = False
    journeys: tuple[tuple[str, frozenset[str]], ...] = ()
    changed_since: str | None = None


@dataclass(frozen=True, slots=True)
class Selection:
    """What a copy deploys.

    Attributes:
        applications: All applications of the repository.
        requested: The names of the selected applications and shared objects; empty without a selection.
        deployed: The applications that the copy deploys, with the prerequisites.
        reasons: Why each prerequisite is deployed.
        unavailable: The applications that cannot run on a throwaway cluster.
        empty: The Kustomizations and Applications that are deployed only for their place in the order.
        substituted: The StorageClasses, IngressClasses, GatewayClasses and CRDs that the run supplies.
        refused: The changed applications that cannot run.

    """

    applications: tuple[Application, ...] = ()
    requested: tuple[str, ...] = ()
    deployed: tuple[str, ...] = ()
    reasons: Mapping[str, str] = field(default_factory=dict[str, str])
    unavailable: Mapping[str, Obstacle] = field(default_factory=dict[str, Obstacle])
    empty: frozenset[str] = frozenset()
    substituted: frozenset[Target] = frozenset()
    obstacles: tuple[Obstacle, ...] = ()
    refused: Mapping[str, Obstacle] = field(default_factory=dict[str, Obstacle])


class NothingSelected(UserError):
    """No application that can run has changed. `refused` says why each changed one cannot run."""

    def __init__(self, says: str, refused: Mapping[str, Obstacle] | None = None) -> None:
        super().__init__(says, "")
        self.refused = refused or {}


class Slice:
    """A set of units and objects that is closed under their prerequisites."""

    def __init__(self, viability: Viability) -> None:
        self._viability, self._layout = viability, viability.layout
        self.units: dict[Unit, None] = {}
        self.members: dict[Member, None] = {}
        self.applications: dict[str, None] = {}
        self.requested: dict[str, None] = {}
        self.reasons: dict[str, str] = {}
        self._refused: dict[str, Obstacle] = {}
        self._pending = deque[tuple[Provider, Prerequisite]]()

    def add_everything(self) -> None:
        """Add whatever can run."""
        self.units = dict.fromkeys(self._layout.units)
        self.members = dict.fromkeys(m for m in self._layout.members if m not in self._viability.blocked)
        names = (application.name for application in self._layout.applications)
        self.applications = dict.fromkeys(name for name in names if name not in self._viability.unavailable)

    def add_request(self, request: Request) -> None:
        """Add the requested applications and their prerequisites. Raises UserError."""
        refused = self._refused
        for pattern in request.names:
            applications, members = self._resolve(pattern, is_derived=request.is_derived)
            unavailable = {
                **{name_member(m): why for m in members if (why := self._viability.blocked.get(m))},
                **{
                    app.name: why
                    for app in applications
                    if (why := self._viability.unavailable.get(app.name))
                },
            }
            if len(unavailable) == len(applications) + len(members):
                refused |= unavailable
            for application in applications:
                if application.name not in unavailable:
                    self.requested[application.name] = None
                    self._add_application(application, "", is_whole=True)
            for member in members:
                if name_member(member) not in unavailable:
                    self.requested[name_member(member)] = None
                    self._add_member(member, "")
        if (refused and not request.is_derived) or not self.requested:
            lines = [f"{name} cannot run: {obstacle}" for name, obstacle in refused.items()]
            message = "\n  ".join(lines) or "no application that can run has changed"
            raise NothingSelected(message, refused) if request.is_derived else UserError(message, "")
        self._add_identity_providers(request)
        self._complete()
        self._add_harmless()

    def _add_identity_providers(self, request: Request) -> None:
        applications = self._layout.applications
        for text, hosts in request.journeys:
            if tested := sorted(journeys.find_applications(text, applications) & self.requested.keys()):
                providers = journeys.find_applications(" ".join(f'"{host}"' for host in hosts), applications)
                for provider in (
                    application for application in applications if application.name in providers
                ):
                    self._add_application(provider, f"a feature of {tested[0]} signs in there", is_whole=True)

    def _resolve(self, pattern: str, *, is_derived: bool) -> tuple[list[Application], list[Member]]:
        layout = self._layout
        applications = [
            application
            for application in layout.applications
            if any(fnmatchcase(name, pattern) for name in _list_names(application, is_exact=is_derived))
        ]
        members = [member for member in layout.members if name_member(member) == pattern]
        if not (applications or is_derived):
            applications = [
                app
                for app in layout.applications
                if any(name.endswith(f"/{pattern}") for name in app.workloads)
            ]
        if not (applications or members or is_derived):
            units = [
                unit
                for unit in layout.units
                if pattern in {unit.name, f"{unit.object.namespace}/{unit.name}"}
            ]
            for unit in units:  # The list grows during the loop.
                units += (other for other in layout.units if other.manifest in unit.members)
            applications = [app for app in layout.applications if app.unit in {*map(str, units)}]
            members = [
                member for unit in units[:1] for member in unit.members if not layout.get_application(member)
            ]
            if not units:
                names = sorted(application.name for application in layout.applications)
                similar = difflib.get_close_matches(pattern, names, n=1)
                raise UserError(
                    f'the repository has no application "{pattern}"',
                    f'did you mean "{similar[0]}"?'
                    if similar
                    else f"choose from {join_with_and(names, limit=40)}",
                )
        return applications, [member for member in members if not is_unit_manifest(member)]

    def _add_application(self, application: Application, why: str, *, is_whole: bool = False) -> None:
        """Add an application. A prerequisite comes without its own routes, dashboards and the like, at first."""
        unit = self._layout.find_unit(application)
        is_new = application.name not in self.applications
        if unit is None or application.name in self._viability.unavailable or not (is_new or is_whole):
            return
        self.applications[application.name] = None
        if why and application.name not in self.requested:
            self.reasons.setdefault(application.name, why)
        self._add_unit(unit)
        for member in self._layout.list_members(application):
            if is_whole or not _is_optional(member):
                self._add_member(member, "")
        for dependency in unit.depends_on:
            self._add_dependency(dependency, application, f"{unit} depends on {dependency}")

    def _add_dependency(self, unit: Unit, dependent: Application, why: str) -> None:
        """A dependency on a product asks for that product. One on a layer of many products only gives an order."""
        applications = [other for other in self._layout.applications if other.unit == str(unit)]
        if len(applications) == 1:
            self._add_application(applications[0], why)
        for member in () if applications else unit.members:
            if get_namespace(member) == dependent.namespace and not is_unit_manifest(member):
                self._add_member(member, why)

    def _add_unit(self, unit: Unit) -> None:
        if unit in self.units:
            return
        self.units[unit] = None
        if unit.manifest:
            self._add_member(unit.manifest, "")
        for dependency in unit.depends_on:
            self._add_unit(dependency)
        self._pending += ((unit, prerequisite) for prerequisite in self._viability.list_for(unit))
        for member in unit.members:
            # The controller is installed from these manifests.
            if is_flux_component(member) or (is_workload(member) and get_short_name(member) in _ARGO_CD):
                self._add_member(member, "")

    def _add_member(self, member: Member, why: str) -> None:
        unit = self._layout.get_unit(member.stage)
        if member in self.members or member in self._viability.blocked or unit is None:
            return
        self.members[member] = None
        application = self._layout.get_application(member)
        is_obvious = member.object.kind in {"Namespace", "AppProject"}
        if why and not is_obvious and not (application and application.name in self.applications):
            self.reasons.setdefault(name_member(member), why)
        self._add_unit(unit)
        if not is_flux_component(member):
            self._pending += ((member, prerequisite) for prerequisite in self._viability.list_for(member))
        # Argo CD renders a chart as a whole.
        if application and (is_workload(member) or member.object.template):
            self._add_application(application, why)

    def _complete(self) -> None:
        """Add the prerequisites of everything that was added."""
        deferred = deque[tuple[Provider, Prerequisite]]()
        while self._pending or deferred:
            # A need with alternatives waits, because another need may bring one of them.
            is_first_try = bool(self._pending)
            user, prerequisite = (self._pending or deferred).popleft()
            present = [provider for provider in prerequisite.providers if self._has(provider)]
            if is_first_try and len(prerequisite.providers) > 1 and not present:
                deferred.append((user, prerequisite))
            elif providers := present or prerequisite.providers:
                why = f"{name_provider(user)} needs {_describe(prerequisite.target)}"
                self._add_provider(providers[0], why, needs_pods=prerequisite.needs_pods)

    def _add_provider(self, provider: Provider, why: str, *, needs_pods: bool) -> None:
        if isinstance(provider, Unit):
            applications = [other for other in self._layout.applications if other.unit == str(provider)]
            self._add_unit(provider)
        else:
            application = self._layout.get_application(provider)
            applications = [application] if application and (needs_pods or is_workload(provider)) else []
        for application in applications[:1]:
            self._add_application(application, why)
        if isinstance(provider, Member):
            self._add_member(provider, why)
            group = provider.object.get("spec", "group") if provider.object.kind == CRD else None
            for other in provider.stage.members if group else ():
                if other.object.kind == CRD and other.object.get("spec", "group") == group:
                    self._add_member(other, "")

    def _has(self, provider: Provider) -> bool:
        return provider in self.members or provider in self.units

    def _add_harmless(self) -> None:
        """Add the other objects of the deployed units that need nothing more. The model may not know their use."""
        candidates = [member for unit in self.units for member in unit.members if self._may_accompany(member)]
        while harmless := [
            member for member in candidates if member not in self.members and self._is_met(member)
        ]:
            self.members |= dict.fromkeys(harmless)

    def _may_accompany(self, member: Member) -> bool:
        obj = member.object
        if member in self._viability.blocked or is_workload(member) or is_unit_manifest(member):
            return False
        if application := self._layout.get_application(member):
            return application.name in self.applications
        is_source = obj.group == "source.toolkit.fluxcd.io" and not self._is_root_source(member)
        is_route = "backendRefs" in str(obj.get("spec", "rules"))
        return not (
            is_source or is_route or obj.kind in _ONLY_ON_DEMAND or any(references.list_written_targets(obj))
        )

    def _is_root_source(self, member: Member) -> bool:
        root = self._layout.units[0].object
        return (member.object.kind, member.object.name) == (
            "GitRepository",
            root.get("spec", "sourceRef", "name"),
        )

    def _is_met(self, member: Member) -> bool:
        is_plain = not _is_optional(member)
        return all(
            any(map(self._has, prerequisite.providers))
            or (is_plain and not prerequisite.is_required and prerequisite.target.kind != "Secret")
            or (not prerequisite.providers and prerequisite.target.kind in {"Namespace", "Operator"})
            or (is_plain and not (prerequisite.is_required or prerequisite.providers))
            or (prerequisite.target.kind == "Namespace" and prerequisite.exists_before)
            for prerequisite in self._viability.list_for(member)
        )

    def list_substituted(self) -> Iterator[Target]:
        """Yield the classes and CRDs whose providers cannot run."""
        targets: set[Target] = set()
        lacks_gateway_api = False
        for member in self.members:
            for prerequisite in self._viability.list_for(member):
                target = prerequisite.target
                is_storage = target.kind == "StorageClass" and self._viability.is_lost(prerequisite)
                if is_storage or (target.kind in CLASS_KINDS and not prerequisite.providers):
                    targets.add(target)
                lacks_gateway_api |= target == Target(CRD, "", GATEWAY_GROUP) and not prerequisite.providers
        yield from targets
        if lacks_gateway_api and any(target.kind == "GatewayClass" for target in targets):
            yield Target(CRD, "", GATEWAY_GROUP)

    def summarize(self) -> Selection:
        """Return the result for the plan."""
        viability, substituted = self._viability, frozenset(self.list_substituted())
        users = [*self.units, *(member for member in self.members if not is_flux_component(member))]
        suspended = {str(unit) for unit in self.units if self._is_suspended(unit)}
        return Selection(
            applications=self._layout.applications,
            requested=tuple(self.requested),
            deployed=tuple(
                application.name
                for application in self._layout.applications
                if application.name in self.applications and application.unit not in suspended
            ),
            reasons={name: why for name, why in self.reasons.items() if name not in map(str, substituted)},
            unavailable=viability.unavailable,
            empty=frozenset(
                str(unit) for unit in self.units if not unit.unread and not any(map(self._has, unit.members))
            ),
            substituted=substituted,
            refused=self._refused,
            obstacles=tuple(sorted(viability.list_obstacles(users, substituted))),
        )

    def _is_suspended(self, unit: Unit) -> bool:
        parent = self._layout.get_unit(unit.manifest.stage) if unit.manifest else None
        return unit.object.get("spec", "suspend") is True or bool(parent and self._is_suspended(parent))

    def leave_out_rest(self, editor: Editor, log: ChangeLog, substituted: Collection[Target]) -> None:
        """Remove the other units and objects from the copy, and the classes that the run creates instead."""
        layout = self._layout
        for member in list(self.members):
            if Target(member.object.kind, "", member.object.name) in substituted:
                del self.members[member]
                log.record_left_out(name_member(member), "the run creates a substitute")
        # Several objects may be rendered from one manifest, and a root may apply its own.
        objects = (*(member.object for member in self.members), *(unit.object for unit in self.units))
        needed = {identify_document(obj.file, obj.source.body) for obj in objects if obj.source}
        for unit in (unit for unit in layout.units if unit.source and unit not in self.units):
            obj = unit.object
            if any(other.object is obj for other in self.units):
                editor.leave_out_generated(obj, unit.name)
            elif not (obj.source and identify_document(obj.file, obj.source.body) in needed):
                editor.leave_out(obj)  # Without its parent, an Application would look like a root.
        for member in (
            member for unit in self.units for member in unit.members if member not in self.members
        ):
            obj = member.releases[0].object if member.releases else member.object
            is_shared = obj.source and identify_document(obj.file, obj.source.body) in needed
            if member.releases and not (is_shared and obj.kind == "HelmRelease"):
                editor.leave_out_release(member.releases[0])
            elif is_shared or not editor.leave_out(obj):
                continue
            if why := self._explain_omission(member):
                log.record_left_out(name_member(member), why)
            log.gone.add(name_member(member))

    def _explain_omission(self, member: Member) -> str:
        if obstacle := self._viability.blocked.get(member):
            return obstacle.what
        if (application := self._layout.get_application(member)) and application.name in self.applications:
            return f"{application.name} is only a prerequisite; select it to test this object"
        return ""

    def list_unselected(self, original: Layout) -> set[str]:
        """Return the names of the objects that belong to no deployed application, and that the copy does not deploy."""
        names = {
            name
            for layout in (original, self._layout)
            for name in (*map(name_member, layout.members), *map(str, layout.units))
        }
        if not original.deployment.cluster:  # Argo CD's render has more than the roots lead to
            names |= {
                *map(str, original.deployment.objects),
                *map(name_release, original.deployment.releases),
            }
        relevant = [
            member
            for application in original.applications
            if application.name in self.applications
            for member in original.list_members(application)
        ]
        rendered = (
            str(obj)
            for member in self.members
            for release in member.releases
            for obj in release.rendered or ()
        )
        return names - {*rendered, *map(name_member, (*self.members, *relevant)), *map(str, self.units)}


def _list_names(application: Application, *, is_exact: bool) -> tuple[str, ...]:
    short = application.name.rpartition("/")[2]
    return (application.name,) if is_exact else (application.name, short, f"{application.namespace}/{short}")


def _is_optional(member: Member) -> bool:
    """Return whether an object only makes use of another product, so that its application can run without it."""
    obj = member.object
    is_foreign = obj.kind == "Ingress" or crds.needs_crd(obj.group)
    return is_foreign and not (
        obj.template or is_workload(member) or any(references.list_written_targets(obj))
    )


def _describe(target: Target) -> str:
    return "an ingress controller" if target == Target("IngressClass", "", "") else str(target)
