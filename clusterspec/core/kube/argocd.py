"""Reads the Applications and ApplicationSets of Argo CD.

Argo CD first compares the live objects with the manifests of a revision (a refresh), and then applies the differences
(a sync operation). The "settings" of a source are its declared fields, such as the path and the Helm values. They can
change without a new revision.
Status handling follows Argo CD 3.1: `autoSync` in controller/appcontroller.go, and controller/{state,sync}.go.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from itertools import zip_longest
from typing import Any, cast

from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition, list_conditions
from clusterspec.core.kube.gitops import BRANCH_REF_PREFIX, AppliedObject, SyncStage, commit_of
from clusterspec.core.kube.status import count_failed_syncs

GROUP = "argoproj.io"
APPLICATION_KINDS = ("Application", f"Application.{GROUP}")
"""The kinds by which an Application is referenced. The group is added if another CRD has the same kind."""
APPLICATION_SET_KIND = "ApplicationSet"
TRACKING_KEYS = (f"argocd.{GROUP}/instance", f"argocd.{GROUP}/tracking-id")
"""The label and the annotation by which an object names its Application."""
DEFAULT_BRANCH = "HEAD"
_PERSISTENT_ATTEMPTS = 4
"""With the default back-off, these take 70 s. The retries may never end. operators.toml has the same number."""
_SETTINGS_NUMBER_KEY = "clusterspecSettings"
_TRUE_STRINGS = frozenset({"1", "t", "true"})


def is_application(item: JsonObject) -> bool:
    """Whether an object is an Application of Argo CD; other products have a kind of this name too."""
    return item.get("kind") == "Application" and str(item.get("apiVersion")).startswith(f"{GROUP}/")


def list_managed_objects(item: JsonObject) -> list[AppliedObject]:
    """Return the objects that an Application manages."""
    return [*map(_parse_resource, Application(item).resources)]


def store_settings_ids(item: JsonObject) -> None:
    """Store the result of `Application.settings` in each status entry that records source settings.

    The numbers show which entries had equal settings, even after possibly secret values are removed from the object.
    """
    application = Application(item)
    for entry in filter(None, (application.compared_to, application.result, *application.syncs)):
        entry[_SETTINGS_NUMBER_KEY] = application.settings(entry)


@dataclass(frozen=True, slots=True)
class Source:
    """A source of an Application at one revision.

    `url` may contain credentials. `target` is the tracked branch, tag or version (`targetRevision`), and `revision`
    is the resolved commit or chart version; "" if unknown. `chart` is "" for a Git source. `fields` is the source
    as it appears in the Application.
    """

    url: str
    target: str
    path: str
    chart: str
    revision: str
    fields: JsonObject = field(default_factory=dict[str, Any], repr=False, compare=False)


@dataclass(frozen=True, slots=True, repr=False)
class Application:
    """Accessors for an Argo CD Application. `item` is the object as the API server returns it."""

    item: JsonObject

    @property
    def compared(self) -> list[Source]:
        """The sources at the last compared revisions. A failed comparison has no revisions."""
        return _parse_sources(self._spec, self._sync_status)

    @property
    def applied(self) -> list[Source]:
        """The sources at the last successful revisions. A comparison without differences counts as success."""
        return self._select_sources(next(iter(self.syncs), dict[str, object]()))

    @property
    def attempted(self) -> list[Source]:
        """The sources at the last attempted revisions."""
        return self._select_sources(self.result)

    @property
    def history(self) -> list[Source]:
        """The sources of past syncs, newest first."""
        return [source for entry in self.syncs for source in _parse_sources(entry, entry)]

    @property
    def syncs(self) -> list[JsonObject]:
        """The history entries, newest first. Dry runs and partial syncs add no entry."""
        return filter_mappings(mapping_or_empty(self.item, "status").get("history"))[::-1]

    @property
    def compared_to(self) -> JsonObject:
        """The Application's sources as they were declared at the last comparison."""
        return mapping_or_empty(self._sync_status, "comparedTo")

    @property
    def compared_at(self) -> str:
        """The time of the last refresh; "" if there was none."""
        return str(mapping_or_empty(self.item, "status").get("reconciledAt") or "")

    @property
    def result(self) -> JsonObject:
        """The sync result of the last operation."""
        return mapping_or_empty(self.operation, "syncResult")

    @property
    def operation(self) -> JsonObject:
        """The state of the last sync operation, which Argo CD keeps until the next operation."""
        return mapping_or_empty(self.item, "status", "operationState")

    @property
    def resources(self) -> list[JsonObject]:
        """The objects that the Application manages, each with its sync status."""
        return filter_mappings(mapping_or_empty(self.item, "status").get("resources"))

    @property
    def differing(self) -> list[AppliedObject]:
        """The objects whose live state differs from their manifests."""
        return [_parse_resource(entry) for entry in self._out_of_sync if not entry.get("requiresPruning")]

    @property
    def left_over(self) -> list[AppliedObject]:
        """The objects that are no longer declared and require pruning."""
        entries = () if self._is_synced else self._out_of_sync
        return [_parse_resource(entry) for entry in entries if entry.get("requiresPruning")]

    @property
    def comparison_error(self) -> JsonObject:
        """The ComparisonError condition if manifest generation failed, which leaves no compared commit; else {}."""
        if any(map(commit_of, _list_revisions(self._sync_status))):
            return {}
        return get_condition(self.item, "ComparisonError")

    @property
    def is_automated(self) -> bool:
        """Whether automated sync is enabled."""
        automated = mapping_or_empty(self.item, "spec", "syncPolicy").get("automated")
        return automated is not None and mapping_or_empty(automated).get("enabled") is not False

    @property
    def heals(self) -> bool:
        """Whether selfHeal is enabled."""
        return self._has_sync_option("selfHeal")

    @property
    def attempts_to_heal(self) -> int:
        """The number of consecutive self-heal attempts."""
        count = self._sync_request.get("autoHealAttemptsCount")
        return count if isinstance(count, int) else 0

    @property
    def has_synced_all(self) -> bool:
        """Whether the last full sync, including hooks, applied the last compared revision."""
        full_syncs = self.syncs[:1]
        if self._phase == "Succeeded" and not self._was_partial:
            full_syncs.append(self.result)
        return any(map(self._matches_comparison, full_syncs))

    @property
    def is_operation_overtaken(self) -> bool:
        """Whether a failed operation is obsolete: nothing is left to sync, so no new operation will replace it.

        Hooks do not affect the sync status, so a failed hook stays relevant until the revision or the settings
        change.
        """
        if self._is_syncing or not (self._is_synced or self._only_needs_pruning):
            return False
        attempted_revisions = _list_revisions(self.result or self._sync_request)
        has_new_revision = attempted_revisions != _list_revisions(self._sync_status)
        if any(attempted_revisions) and (has_new_revision or not self._has_same_settings(self.result)):
            return True
        # The failure concerns the current revision. It is obsolete only if ordinary objects failed, which now match.
        failed = [entry for entry in filter_mappings(self.result.get("resources")) if _has_failed(entry)]
        return bool(failed) and not any(entry.get("hookType") for entry in failed)

    def settings(self, entry: JsonObject) -> int:
        """Return a number that identifies the source settings recorded in a status entry.

        Entries with equal settings get the same number. The number is 0 if the settings equal the current spec.
        """
        if isinstance(number := entry.get(_SETTINGS_NUMBER_KEY), int):
            return number
        sections = (self._spec, self.compared_to, self.result, *self.syncs, entry)
        all_settings = [_without_defaults(_list_declared_sources(section)) for section in sections]
        entry_settings = all_settings[-1]
        return all_settings.index(entry_settings)

    def stage(self, *, lags: bool) -> tuple[SyncStage, str]:
        """Return the sync stage and its reason. `lags` means that the revision has not been compared yet."""
        errors = [
            app_condition["type"]
            for app_condition in list_conditions(self.item)
            if str(app_condition.get("type")).endswith("Error")
        ]
        annotations = mapping_or_empty(self.item, "metadata", "annotations")
        if str(annotations.get(f"argocd.{GROUP}/skip-reconcile")).lower() in _TRUE_STRINGS:
            return "held", "it has the annotation skip-reconcile"
        if self._is_syncing:
            is_current = not lags and self._matches_comparison(self.result)
            keeps_failing = is_current and count_failed_syncs(self.item) >= _PERSISTENT_ATTEMPTS
            return ("failed", "its sync keeps failing") if keeps_failing else ("syncing", "it is syncing")
        # An invalid spec prevents Argo CD from comparing any revision.
        if "InvalidSpecError" in errors:
            return "failed", "it fails with InvalidSpecError"
        if not self._sync_status.get("status") or self._has_new_settings:
            return "under way", "it has not been compared with its spec yet"
        if lags:
            return "behind", "it has not been compared with the revision yet"
        return ("failed", f"it fails with {errors[0]}") if errors else self._classify_sync()

    def _classify_sync(self) -> tuple[SyncStage, str]:
        was_attempted = self._matches_comparison(self.result)
        if was_attempted and self._phase in {"Failed", "Error"} and not self.is_operation_overtaken:
            return "failed", "its sync has failed"
        # Argo CD syncs a revision once. Objects that differ after a full sync were changed by others or await pruning.
        if self._is_synced or self.has_synced_all:
            return "applied", ""
        if self._only_needs_pruning and not self._has_sync_option("prune"):
            return "applied", ""
        if was_attempted and self._was_partial and not self.heals:
            return (
                "held",
                "its last sync was a dry run or partial, and Argo CD will not sync again automatically",
            )
        if not self.is_automated:
            return "held", "it is OutOfSync, and automated sync is disabled"
        return "under way", "it has not been synced yet"

    def _select_sources(self, status: JsonObject) -> list[Source]:
        """Return the sources at a sync's revisions. If Synced, the compared revisions are live even without a sync."""
        return self.compared if self._is_synced else _parse_sources(self._spec, status)

    def _matches_comparison(self, entry: JsonObject) -> bool:
        return _list_revisions(entry) == _list_revisions(self._sync_status) and self._has_same_settings(entry)

    def _has_same_settings(self, entry: JsonObject) -> bool:
        """Whether an entry has the compared settings. Chart values can change without a new revision."""
        if not (_has_sources(entry) and _has_sources(self.compared_to)):
            return True
        return self.settings(entry) == self.settings(self.compared_to)

    def _has_sync_option(self, option: str) -> bool:
        return (
            self.is_automated and mapping_or_empty(self._spec, "syncPolicy", "automated").get(option) is True
        )

    @property
    def _has_new_settings(self) -> bool:
        both_have_sources = _has_sources(self._spec) and _has_sources(self.compared_to)
        return both_have_sources and self.settings(self.compared_to) != 0

    @property
    def _spec(self) -> JsonObject:
        return mapping_or_empty(self.item, "spec")

    @property
    def _sync_status(self) -> JsonObject:
        return mapping_or_empty(self.item, "status", "sync")

    @property
    def _is_synced(self) -> bool:
        return self._sync_status.get("status") == "Synced"

    @property
    def _out_of_sync(self) -> list[JsonObject]:
        return [entry for entry in self.resources if entry.get("status") == "OutOfSync"]

    @property
    def _only_needs_pruning(self) -> bool:
        return bool(self.left_over) and not self.differing

    @property
    def _phase(self) -> object:
        return self.operation.get("phase")

    @property
    def _is_syncing(self) -> bool:
        return bool(self.item.get("operation")) or self._phase in {"Running", "Terminating"}

    @property
    def _sync_request(self) -> JsonObject:
        return mapping_or_empty(self.operation, "operation", "sync")

    @property
    def _was_partial(self) -> bool:
        """Whether the last sync was partial or a dry run.

        A sync that is started with kubectl inherits both fields from the previous operation.
        """
        return bool(self._sync_request.get("dryRun") or self._sync_request.get("resources"))


@dataclass(frozen=True, slots=True)
class GitGenerator:
    """An ApplicationSet generator that creates an Application for each matching directory or file in Git.

    `target` is the tracked revision. `of_files` is true if the path patterns in `included` and `excluded` select
    files rather than directories.
    """

    url: str
    target: str
    of_files: bool
    included: tuple[str, ...]
    excluded: tuple[str, ...]


def git_generators(node: JsonObject) -> Iterator[GitGenerator]:
    """Yield the Git generators of an ApplicationSet spec, including those in a matrix or merge."""
    for generator in filter_mappings(node.get("generators")):
        if git := mapping_or_empty(generator, "git"):
            patterns = filter_mappings(git.get("directories")) or filter_mappings(git.get("files"))
            yield GitGenerator(
                url=str(git.get("repoURL") or ""),
                target=_normalize_target_revision(git.get("revision")),
                of_files=not git.get("directories"),
                included=tuple(str(entry.get("path")) for entry in patterns if not entry.get("exclude")),
                excluded=tuple(str(entry.get("path")) for entry in patterns if entry.get("exclude")),
            )
        for nesting in ("matrix", "merge"):
            yield from git_generators(mapping_or_empty(generator, nesting))


def _parse_resource(entry: JsonObject) -> AppliedObject:
    return AppliedObject(*(str(entry.get(key) or "") for key in ("kind", "group", "namespace", "name")))


def _has_failed(result: JsonObject) -> bool:
    return result.get("status") == "SyncFailed" or result.get("hookPhase") in {"Failed", "Error"}


def _has_sources(section: JsonObject) -> bool:
    return any(_list_declared_sources(section))


def _list_declared_sources(spec: JsonObject) -> list[JsonObject]:
    """Return the declared sources. `sources` overrides `source` and has the same order as `revisions`."""
    return filter_mappings(spec.get("sources")) or [mapping_or_empty(spec, "source")]


def _without_defaults(node: object, *, in_chart_values: bool = False) -> object:
    """Drop empty values, as Argo CD does when it copies a source. In chart values, drop only nulls."""
    if isinstance(node, list):
        return [
            _without_defaults(member, in_chart_values=in_chart_values) for member in cast("list[Any]", node)
        ]
    if not isinstance(node, dict):
        return node
    inner = {
        key: _without_defaults(value, in_chart_values=in_chart_values or key == "valuesObject")
        for key, value in cast("JsonObject", node).items()
    }
    return {key: value for key, value in inner.items() if value or (in_chart_values and value is not None)}


def _normalize_target_revision(revision: object) -> str:
    return str(revision or DEFAULT_BRANCH).removeprefix(BRANCH_REF_PREFIX)


def _parse_sources(spec: JsonObject, status: JsonObject) -> list[Source]:
    return [
        Source(
            url=str(source.get("repoURL") or ""),
            target=_normalize_target_revision(source.get("targetRevision")),
            path=str(source.get("path") or ""),
            chart=str(source.get("chart") or ""),
            revision=revision or "",
            fields=source,
        )
        for source, revision in zip_longest(_list_declared_sources(spec), _list_revisions(status))
        if source is not None
    ]


def _list_revisions(status: JsonObject) -> list[str]:
    return [str(revision or "") for revision in status.get("revisions") or [status.get("revision")]]
