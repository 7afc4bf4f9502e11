"""Reads the Applications of Argo CD.

The order in which a status is written is that of Argo CD 3.
"""

from __future__ import annotations

from dataclasses import dataclass
from itertools import zip_longest

from clusterspec.jsonobjects import JsonObject, table, tables
from clusterspec.kube.conditions import conditions
from clusterspec.kube.gitops import AppliedObject, Stage

GROUP = "argoproj.io"
KINDS = ("Application", f"Application.{GROUP}")
"""As a `Ref` has it: with its group if another product has an Application of the same name."""
MARKS = (f"argocd.{GROUP}/instance", f"argocd.{GROUP}/tracking-id")
"""The label and the annotation by which an object names its Application."""


def is_application(item: JsonObject) -> bool:
    """Whether an object is an Application of Argo CD; other products have a kind of this name too."""
    return item.get("kind") == "Application" and str(item.get("apiVersion")).startswith(f"{GROUP}/")


def resources(item: JsonObject) -> list[AppliedObject]:
    """Return what an Application manages."""
    return [
        AppliedObject(*(str(entry.get(key) or "") for key in ("kind", "group", "namespace", "name")))
        for entry in tables(table(item, "status").get("resources"))
    ]


@dataclass(frozen=True, slots=True)
class Source:
    """A source of an Application at one revision.

    url: as written, perhaps with a login. target: the branch, tag or version that it follows. chart: "" for one in Git.
    revision: a commit, or the version of a chart; "" for none.
    """

    url: str
    target: str
    path: str
    chart: str
    revision: str


@dataclass(frozen=True, slots=True, repr=False)
class Application:
    """An Application."""

    item: JsonObject

    @property
    def compared(self) -> list[Source]:
        """Its sources, at the revisions that the cluster was last compared with."""
        return _sources(table(self.item, "spec"), self._sync)

    @property
    def applied(self) -> list[Source]:
        """Its sources, at the last revisions that have succeeded. A comparison counts if nothing differs."""
        return self._unless_synced(next(iter(self._history), dict[str, object]()))

    @property
    def attempted(self) -> list[Source]:
        """Its sources, at the last revisions that it has tried."""
        return self._unless_synced(table(self._operation, "syncResult"))

    @property
    def history(self) -> list[Source]:
        """The sources that it has synced, the latest first."""
        return [source for entry in self._history for source in _sources(entry, entry)]

    def stage(self, *, lags: bool) -> tuple[Stage, str]:
        """Return how far it has come, and why. lags: the revision in question has not reached it."""
        errors = [said["type"] for said in conditions(self.item) if str(said.get("type")).endswith("Error")]
        if self.item.get("operation") or self._operation.get("phase") in {"Running", "Terminating"}:
            return "syncing", "it is syncing"
        if errors:
            return "failed", f"it fails with {errors[0]}"
        if lags or not self._sync.get("status"):
            return "under way", "it has not been compared with the revision yet"
        return ("applied", "") if self._is_synced else self._out_of_sync()

    def _out_of_sync(self) -> tuple[Stage, str]:
        phase, policy = self._operation.get("phase"), table(self.item, "spec", "syncPolicy")
        if phase and _revisions(table(self._operation, "syncResult")) == _revisions(self._sync):
            # Argo CD syncs a revision once. What differs after a good sync was changed by others, or awaits pruning.
            return ("applied", "") if phase == "Succeeded" else ("failed", "its sync has failed")
        if policy.get("automated") is None or table(policy, "automated").get("enabled") is False:
            return "held", "it is OutOfSync, and syncs only by hand"
        return "under way", "it has not been synced yet"

    def _unless_synced(self, status: JsonObject) -> list[Source]:
        return self.compared if self._is_synced else _sources(table(self.item, "spec"), status)

    @property
    def _sync(self) -> JsonObject:
        return table(self.item, "status", "sync")

    @property
    def _is_synced(self) -> bool:
        return self._sync.get("status") == "Synced"

    @property
    def _operation(self) -> JsonObject:
        return table(self.item, "status", "operationState")

    @property
    def _history(self) -> list[JsonObject]:
        return tables(table(self.item, "status").get("history"))[::-1]


def _sources(spec: JsonObject, status: JsonObject) -> list[Source]:
    """With `sources`, Argo CD ignores `source`, and writes `revisions` in the same order."""
    declared = tables(spec.get("sources")) or [table(spec, "source")]
    return [
        Source(
            url=str(source.get("repoURL") or ""),
            target=str(source.get("targetRevision") or "HEAD"),
            path=str(source.get("path") or ""),
            chart=str(source.get("chart") or ""),
            revision=revision or "",
        )
        for source, revision in zip_longest(declared, _revisions(status))
        if source is not None
    ]


def _revisions(status: JsonObject) -> list[str]:
    return [str(revision or "") for revision in status.get("revisions") or [status.get("revision")]]
