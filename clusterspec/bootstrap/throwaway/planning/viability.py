"""Simulate the rewritten copy: find what cannot run because something else is left out, and what else is missing."""

import json
from collections import defaultdict
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field, replace
from functools import cached_property

from clusterspec.bootstrap.repository.simulation.outside import ExistingObjects
from clusterspec.bootstrap.repository.simulation.references import PVC
from clusterspec.bootstrap.repository.simulation.steps import CRD, Member, Target
from clusterspec.bootstrap.throwaway.planning.applications import (
    Application,
    Layout,
    Unit,
    is_workload,
    name_member,
)
from clusterspec.bootstrap.throwaway.planning.entrances import Entrances
from clusterspec.bootstrap.throwaway.planning.prerequisites import (
    GATEWAY_GROUP,
    Prerequisite,
    Prerequisites,
    Provider,
)
from clusterspec.bootstrap.throwaway.rewrite import placeholders, secret_stores
from clusterspec.bootstrap.throwaway.rewrite.changes import ChangeLog
from clusterspec.target.inventory.throwaway import Throwaway

KIND_STORAGE_CLASS = "standard"
_REPORTED_KINDS = ("Secret", "ConfigMap", PVC, "StorageClass", "Gateway", CRD)
_REPORTED_SUFFIXES = ("SecretStore", "Issuer")


@dataclass(frozen=True, slots=True, order=True)
class Obstacle:
    """Something that will probably stop a bootstrap.

    Attributes:
        advice: It ends with a line for the inventory, if one helps.
        late_crds: The API group whose CRDs a release installs too late, if that is the obstacle.

    """

    what: str
    advice: str
    target: Target | None = field(default=None, compare=False)
    late_crds: str = ""

    def __str__(self) -> str:
        return f"{self.what}\n    to do: {self.advice}"


def name_provider(provider: Provider) -> str:
    """Return the name of an object, release or unit."""
    return str(provider) if isinstance(provider, Unit) else name_member(provider)


class Viability:
    """Compares the prerequisites in the copy with those in the repository.

    Attributes:
        blocked: The objects that need something that is left out, each with the obstacle.
        unavailable: The applications that cannot run, by name.

    """

    def __init__(self, original: Layout, layout: Layout, log: ChangeLog, settings: Throwaway) -> None:
        self.layout, self._log, self._settings = layout, log, settings
        self._prerequisites, self._entrances = Prerequisites(layout), Entrances(original, layout)
        self._existing = ExistingObjects(
            layout.deployment.repository, [member.object for member in layout.members]
        )
        self._former_providers = defaultdict[Target, list[Provider]](list)
        before = Prerequisites(original)
        for user in (*original.units, *original.members):
            for prerequisite in before.list_for(user):
                self._former_providers[prerequisite.target] += prerequisite.providers
        self._remaining: dict[Provider, list[Prerequisite]] = {}
        self.blocked: dict[Member, Obstacle] = {}
        self.unavailable: dict[str, Obstacle] = {}
        for application in layout.applications:
            if why := self._explain_absence(application):
                self.unavailable[application.name] = why
        while self._block_users():
            pass

    def list_for(self, user: Provider) -> list[Prerequisite]:
        """Return what an object or unit needs from the copy, with only the providers that can run."""
        if user not in self._remaining:
            routes = self._entrances.list_for(user, self.blocked) if isinstance(user, Member) else ()
            self._remaining[user] = [
                replace(
                    found, providers=tuple(other for other in found.providers if other not in self.blocked)
                )
                for found in (*self._prerequisites.list_for(user), *routes)
                if not self._is_supplied(found)
            ]
        return self._remaining[user]

    def _is_supplied(self, prerequisite: Prerequisite) -> bool:
        """Return whether the run itself creates the target."""
        target = prerequisite.target
        if "${" in target.name:  # only the cluster knows its name
            return not prerequisite.providers
        if target.kind == "StorageClass":
            return target.name in {KIND_STORAGE_CLASS, "-", *self._settings.storage_classes}
        if target.name in {placeholders.CA_NAME, "kube-root-ca.crt"}:  # both are in every namespace
            return True
        if target.kind == "Secret" and not prerequisite.providers:
            names = {f"{target.namespace}/{target.name}", f"{placeholders.ANY_NAMESPACE}/{target.name}"}
            return not names.isdisjoint(self._settings.secrets)
        return target.kind == CRD and self._existing.is_declared(target)

    def is_lost(self, prerequisite: Prerequisite) -> bool:
        """Return whether only objects that are left out provide a target."""
        return not prerequisite.providers and bool(self._former_providers[prerequisite.target])

    def _explain_absence(self, application: Application) -> Obstacle | None:
        unit = self.layout.find_unit(application)
        missing = application.workloads - {*map(name_member, self.layout.list_members(application))}
        is_main_missing = any(name.endswith(f"/{application.name}") for name in missing)
        if unit and not (missing and (is_main_missing or missing == application.workloads)):
            return None
        for name in (*sorted(missing), application.unit):
            if change := self._log.find_reason(name):
                why = change.what.removeprefix("left out: ")
                if change.is_outside:
                    return Obstacle(
                        why, f"if it may act on production, add to [throwaway]: accept = [{json.dumps(name)}]"
                    )
                return Obstacle(why, "select another application")
        return Obstacle("its parent is left out", "select another application")

    def _block_users(self) -> bool:
        """Block the objects that need a left-out or blocked one. Return whether there were any."""
        count = len(self.blocked)
        for member in self.layout.members:
            if member in self.blocked or self._log.is_accepted(name_member(member)):
                continue
            if obstacle := next(self._list_losses(member), None):
                self.blocked[member] = obstacle
                application = self.layout.get_application(member)
                if application and name_member(member) in application.workloads:
                    self.unavailable.setdefault(application.name, obstacle)
                    rest = Obstacle(f"its application {application.name} cannot run", obstacle.advice)
                    for other in self.layout.list_members(application):
                        if is_workload(other) or other.object.kind == PVC:
                            self.blocked.setdefault(other, rest)
        return len(self.blocked) > count

    def _list_losses(self, member: Member) -> Iterator[Obstacle]:
        for prerequisite in self._prerequisites.list_for(member):
            target = prerequisite.target
            is_replaceable = target.kind == "StorageClass" or target == Target(CRD, "", GATEWAY_GROUP)
            if not prerequisite.is_required or is_replaceable or self._is_supplied(prerequisite):
                continue
            former = prerequisite.providers or self._former_providers[target]
            is_gone = all(provider in self.blocked for provider in prerequisite.providers)
            if former and is_gone and not (target.kind == "Namespace" and prerequisite.exists_before):
                what = f"it needs {target}"
                if (provider := name_provider(former[0])) != str(target):
                    what += f" from {provider}"
                yield Obstacle(f"{what}, which is left out", self._advise(target, name_member(member)))

    def _list_missing(self, users: Collection[Provider]) -> Iterator[tuple[Provider, Prerequisite]]:
        """Yield the certain needs of these objects and units that nothing is known to meet."""
        for user in users:
            for prerequisite in self.list_for(user):
                kind = prerequisite.target.kind
                is_reported = kind in _REPORTED_KINDS or kind.endswith(_REPORTED_SUFFIXES)
                is_certain = prerequisite.is_required or kind == "Gateway"
                if is_reported and is_certain and not prerequisite.providers:
                    yield user, prerequisite

    def list_obstacles(
        self, users: Collection[Provider], substituted: Collection[Target]
    ) -> Iterator[Obstacle]:
        """Yield one obstacle for each missing target, except those that the run substitutes."""
        by_target = defaultdict[Target, dict[str, None]](dict)
        for user, prerequisite in self._list_missing(users):
            if prerequisite.target not in substituted and not prerequisite.exists_before:
                by_target[prerequisite.target][name_provider(user)] = None
        for target, (first, *others) in by_target.items():
            subject = f"{first} and {len(others)} more need" if others else f"{first} needs"
            yield Obstacle(f"{subject} {target}, which nothing creates", self._advise(target, first), target)

    @cached_property
    def expected_keys(self) -> defaultdict[str, set[str]]:
        """The keys that objects read, by Secret name."""
        return secret_stores.find_expected_keys(member.object for member in self.layout.members)

    def _advise(self, target: Target, user: str) -> str:
        if target.kind == "Secret":
            entry = json.dumps(f"{target.namespace}/{target.name}")
            return f"add it to the repository, or let the run generate it: [throwaway.secrets.{entry}]"
        if target.kind == "StorageClass":
            return (
                f"add it to the repository, or to [throwaway]: storage_classes = [{json.dumps(target.name)}]"
            )
        where = "the repository or to throwaway.steps" if target.kind == CRD else "the repository"
        return f"add what is missing to {where}, or add to [throwaway]: skip = [{json.dumps(user)}]"
