"""Relates findings to the applications that a pull request changes, and to their edited fields."""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from clusterspec.bootstrap.throwaway.planning.revisions import Revisions
from clusterspec.bootstrap.throwaway.rewrite.kustomize_patches import NAME_HASH
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.verify.changes import FieldChange
from clusterspec.verify.changes.dependencies import CONTROLLER_KINDS
from clusterspec.verify.upgrade import edits
from clusterspec.verify.upgrade.edits import Edit
from clusterspec.verify.upgrade.rollout import Evidence
from clusterspec.verify.verdicts.faults import AttributedEntry


class Parts:
    """The changed, added and removed applications, and the shared objects among the changes.

    Attributes:
        names: All these parts.
        scenarios: The parts that each of the user's scenarios refers to, by its id.
        evidence: Tells who has generated an object that has no manifest; None without an upgrade.

    """

    def __init__(self, revisions: Revisions) -> None:
        self.names = (*revisions.changed, *revisions.added, *revisions.removed)
        self.scenarios: dict[str, set[str]] = {}
        self.evidence: Evidence | None = None
        self._old: Mapping[str, edits.Manifests] = (
            edits.index_manifests(revisions.old, self.names) if revisions.old else {}
        )
        self._new, self._removed = edits.index_manifests(revisions.new, self.names), revisions.removed
        self._owners = defaultdict[str, set[str]](set)
        for layout, index in ((revisions.old, self._old), (revisions.new, self._new)):
            for part, manifests in index.items():
                for name in manifests:
                    self._owners[name].add(part)
            for application in layout.applications if layout else ():
                for host in application.hosts if application.name in self.names else ():
                    self._owners[f"Website {host}"].add(application.name)

    def find_owners(self, name: str) -> set[str]:
        """Return the parts that declare or generate an object. An object that has moved belongs to its new part."""
        owners = next(filter(None, map(self._owners.get, self._list_ancestors(name))), set[str]())
        return owners.difference(self._removed) or owners

    def _list_ancestors(self, name: str) -> list[str]:
        names = [NAME_HASH.sub("", name)]
        if self.evidence is None:
            return names
        comparison = self.evidence.observation.comparison
        users = {
            marker.mount.pvc: marker.mount.container.workload for marker in self.evidence.markers.written
        }
        for ref in map(Ref.read, names):  # The list grows during the loop.
            state = comparison.now.objects.get(ref) or (
                comparison.before and comparison.before.objects.get(ref)
            )
            parents = (state and state.owner, state and state.applier, users.get(ref))
            names += (parent for parent in parents if parent and parent not in names)
        return names

    def find_culprits(self, entry: DigestEntry) -> set[str]:
        """Return the parts whose change explains a finding; none if it could be any of several."""
        cause = entry.cause
        on_path = entry.objects if isinstance(entry, AttributedEntry) and entry.is_on_path else ()
        candidates = (
            self.find_owners(cause.object),
            *(self.find_owners(f"Website {host}") for host in (*cause.affects, *cause.hosts)),
            {part for scenario in entry.scenarios for part in self.scenarios.get(scenario, ())},
            {part for name in (*on_path, *cause.effects) for part in self.find_owners(name)},
        )
        parts = next(filter(None, candidates), set[str]() if self.names[1:] else {*self.names})
        # A Kustomization that applies several applications names the object that it cannot apply.
        words = {*re.findall(r"[\w.-]*\w", cause.message)}
        named = {
            part
            for part in parts
            if any({ref.kind, ref.name} <= words for ref in map(Ref.read, self._new.get(part, ())))
        }
        return named or parts

    def describe_change(self, parts: Sequence[str], entry: DigestEntry) -> str:
        """Return the edited fields of these parts that are closest to a finding."""
        declared = (
            edit
            for part in parts
            if part in self._old
            for edit in edits.list_edits(self._old[part], self._new.get(part, {}))
        )
        # Argo CD has the values of a chart both in the Application and in the release.
        unique = {
            (edit.what if edit.field.path else edit): edit
            for edit in (*self._list_generated(parts), *declared)
        }
        added = [f"{part} is new" for part in parts if part not in self._old]
        described = edits.describe_edits([*unique.values()], entry.cause.object, entry.cause.message)
        return "; ".join(filter(None, (described, *added)))

    def _list_generated(self, parts: Sequence[str]) -> Iterator[Edit]:
        """Yield the changes to the workloads and PVCs of remote charts and operators."""
        for change in self.evidence.observation.comparison.differences if self.evidence else ():
            is_generated = change.object.kind in {*CONTROLLER_KINDS, "PersistentVolumeClaim"} and (
                change.object not in self._owners
            )
            if is_generated and not self.find_owners(change.object).isdisjoint({*parts} & self._old.keys()):
                fields = change.fields or [FieldChange("", change.action)]
                yield from (
                    Edit(change.object, field) for field in fields if field.path or field.action != "changed"
                )

    def list_edited(self, part: str) -> set[str]:
        """Return the objects of a part whose manifests differ."""
        return {edit.object for edit in edits.list_edits(self._old.get(part, {}), self._new.get(part, {}))}

    def is_deleted(self, name: str) -> bool:
        """Whether the upgrade has deleted an object."""
        return self.evidence is not None and name not in self.evidence.observation.comparison.now.objects

    def describe_versions(self, part: str) -> tuple[str, str]:
        """Return the version of a part in each revision; "" if it has none."""
        return edits.describe_versions(self._old.get(part, {}), self._new.get(part, {}))
