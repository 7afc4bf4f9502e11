"""Finds the object change and the Git commit behind a new problem that ``clusterspec verify`` reports.

The search begins with the objects that the failing object depends on (its dependency path). It then widens to the
dependencies of the affected websites and scenarios, and finally to all changes. A `Difference` is one changed object;
its ``range`` is the commit range that changed it, if any. A `Blame` names the responsible commit and how to revert
it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec import text
from clusterspec.changes import Blame, Difference, Fingerprint, commits, diff, origin, paths, suspects
from clusterspec.changes.checkout import Checkout
from clusterspec.changes.paths import PathStart
from clusterspec.findings.ref import Ref
from clusterspec.reports.digest import DigestEntry
from clusterspec.reports.model import Cause, Scenario
from clusterspec.verify.comparison import Comparison
from clusterspec.websites import promises, served
from clusterspec.websites.names import is_dns_writer

_CHANGES_SHOWN = 3
_MAY_BE_OLDER = "no earlier run has looked for this problem, so it may predate the change"
_LOGIN_MISMATCH_KINDS = frozenset({"Client", "IdentityProvider"})
"""The kinds of cause that say only that an application and its identity provider disagree."""


@dataclass(frozen=True, slots=True)
class Attribution:
    """Finds the change behind a problem.

    Attributes:
        comparison: The cluster's current state compared with the run before the change.
        checkout: The Git checkout of the cluster's repository.
        scenarios: The current scenario results.
        starts: Returns the objects that a scenario directly depends on.

    """

    comparison: Comparison
    checkout: Checkout
    scenarios: Sequence[Scenario]
    starts: suspects.PathStartFinder

    def attribute(self, entry: DigestEntry) -> DigestEntry:
        """Return a problem with its change, its commit, and the command that reverts it."""
        before, now, cause = self.comparison.before, self.comparison.now, entry.cause
        if before is None:
            return entry
        direct_origin = origin.trace_finding(before, now, cause, self.checkout)
        if direct_origin.changes and not self._is_plausible(direct_origin.changes):
            direct_origin = origin.FindingOrigin()
        nearby_changes = direct_origin.changes or (
            () if direct_origin else self._find_nearby_changes(before, entry)
        )
        blame = (
            direct_origin.blame
            if direct_origin.blame.commit or not nearby_changes
            else self._find_commit(nearby_changes)
        )
        if nearby_changes or direct_origin:
            is_known = self._was_checked_before(entry) or self.comparison.has_snapshot_check(entry.scenarios)
            cause = _with_change(cause, nearby_changes, blame, "" if is_known else _MAY_BE_OLDER)
            return replace(entry, cause=_blame_changed_side(cause, nearby_changes))
        if not self._was_checked_before(entry):
            return entry
        all_changes = _prefer_significant(self._deliberate_changes or self.comparison.differences)
        blame = self._find_commit(all_changes) if all_changes else self._find_commit_by_revision(before)
        if not (all_changes or blame.range):
            return entry
        return replace(
            entry,
            cause=_with_change(
                cause, all_changes, blame, "no known dependency of the failing object has changed"
            ),
        )

    def attribute_warning(self, entry: DigestEntry) -> DigestEntry:
        """Return a regression warning with its commit, if a dependency has changed. Others are returned as they are."""
        before = self.comparison.before
        is_regression = (
            promises.STILL_SERVED in entry.scenarios
            and origin.parse_finding_object(entry.cause.object).kind != "Host"
        )
        if before and is_regression and origin.find_changes(before, self.comparison.now, entry.cause):
            return self.attribute(entry)
        return entry

    def _find_nearby_changes(self, before: Fingerprint, entry: DigestEntry) -> Sequence[Difference]:
        for starts in self._iter_start_points(entry):
            on_path = [
                difference
                for difference, _ in paths.list_changes_with_distances(before, self.comparison.now, starts)
            ]
            if on_path and self._is_plausible(on_path):
                return _prefer_significant(on_path)
        return ()

    @property
    def _deliberate_changes(self) -> list[Difference]:
        """The changes made by a commit or by hand, excluding the routine writes of controllers."""
        return [
            difference
            for difference in self.comparison.differences
            if difference.range or difference.is_by_hand
        ]

    def _is_plausible(self, changes: Sequence[Difference]) -> bool:
        """Whether changes are a plausible cause. Label changes count only if nothing significant changed."""
        return not all(map(_is_metadata_only, changes)) or all(
            map(suspects.is_slight, self._deliberate_changes)
        )

    def _iter_start_points(self, entry: DigestEntry) -> Iterator[list[PathStart]]:
        """Yield groups of objects whose dependencies are searched for changes, most relevant group first."""
        cause = entry.cause
        websites = [*dict.fromkeys((*cause.affects, *cause.hosts))]
        if origin.parse_finding_object(cause.object).kind == "Name":
            # A DNS record depends on its route and its writer, but not on the application behind the route.
            routes = (PathStart(Ref("Host", "", name), alone=True) for name in websites)
            yield [*routes, *map(PathStart, self._list_dns_writers())]
        path_refs = [origin.parse_finding_object(hop.name) for hop in cause.path]
        other_hosts = [hop.name for hop in path_refs if hop.kind == "Host" and hop.name not in websites]
        host_groups = (
            [websites, other_hosts]
            if not other_hosts or self._may_login_request_differ(websites)
            else [other_hosts, websites]
        )
        yield from ([PathStart(Ref("Host", "", name)) for name in host_group] for host_group in host_groups)
        yield [PathStart(hop) for hop in path_refs]
        yield [
            start
            for result in self.scenarios
            if result.id in entry.scenarios
            for start in self.starts(result)
        ]

    def _list_dns_writers(self) -> list[Ref]:
        return [
            ref
            for fingerprint in filter(None, (self.comparison.before, self.comparison.now))
            for ref, state in fingerprint.objects.items()
            if is_dns_writer(ref, (value for path, value in state.fields.items() if path.endswith(".image")))
        ]

    def _may_login_request_differ(self, websites: Sequence[str]) -> bool:
        """Whether a website's login request may have changed. If it has not, the identity provider changed."""
        earlier = self.comparison.earlier
        records = (
            earlier and earlier.last_result(promises.STILL_SERVED),
            next((result for result in self.scenarios if result.id == promises.STILL_SERVED), None),
        )
        then, now = (
            {
                response.seen
                for response in served.load_served_entries(record)
                if response.part == "login" and response.host in websites
            }
            for record in records
        )
        return not then or then != now

    def _find_commit(self, changes: Sequence[Difference]) -> Blame:
        """Find the commit behind changes. Objects that an operator generates have no commit of their own."""
        declared = [difference for difference in changes if not _is_derived(difference)] or changes
        direct_blame = origin.blame_changes(declared, self.checkout)
        if direct_blame.candidates or not (direct_blame.range or all(map(_is_derived, changes))):
            return direct_blame
        # Flux variable substitution can change an object whose manifest did not change.
        from_git = [difference for difference in self.comparison.differences if difference.range]
        blames = (origin.blame_changes([difference], self.checkout) for difference in from_git)
        unique_blames = {blame.commit: blame for blame in blames if blame.candidates}
        return next(iter(unique_blames.values())) if len(unique_blames) == 1 else direct_blame

    def _find_commit_by_revision(self, before: Fingerprint) -> Blame:
        """Find the commit from the applied revisions, for invisible changes such as a Secret's value."""
        now = self.comparison.now
        moved = (
            (revision.applier, diff.find_revision_change(before, now, revision.applier))
            for revision in now.revisions
        )
        blames = (
            commits.blame_folder(Difference(applier, "changed", revisions=revisions), self.checkout)
            for applier, revisions in moved
            if revisions
        )
        unique_blames = {blame.candidates: blame for blame in blames if blame.revert}
        return next(iter(unique_blames.values())) if len(unique_blames) == 1 else Blame()

    def _was_checked_before(self, entry: DigestEntry) -> bool:
        """Whether an earlier run checked for this problem. If not, it may be much older than the change."""
        earlier = self.comparison.earlier
        return earlier is not None and any(earlier.last_result(scenario) for scenario in entry.scenarios)


def _is_derived(difference: Difference) -> bool:
    is_generated = len(difference.declared_by) > 1 or difference.object.kind == "Secret"
    return is_generated and not (difference.range or difference.is_by_hand)


def _is_metadata_only(difference: Difference) -> bool:
    """Whether only metadata changed, which restarts nothing, unlike a change to the pod template."""
    return suspects.is_slight(difference) and all(
        field.path.startswith("metadata.") for field in difference.fields
    )


def _prefer_significant(changes: Iterable[Difference]) -> list[Difference]:
    all_changes = list(changes)
    return [difference for difference in all_changes if not suspects.is_slight(difference)] or all_changes


def _with_change(cause: Cause, changes: Sequence[Difference], blame: Blame, caveat: str = "") -> Cause:
    descriptions = [f"{difference.object}: {difference.what}" for difference in changes]
    when = changes[0].when if len(changes) == 1 and not blame.range else ""
    rest = (
        [text.pluralize(len(descriptions) - _CHANGES_SHOWN, "more object")]
        if descriptions[_CHANGES_SHOWN:]
        else []
    )
    return replace(
        cause,
        change="; ".join(filter(None, (caveat, *descriptions[:_CHANGES_SHOWN], *rest, when, str(blame)))),
        commit=blame.commit.id if blame.commit else "",
        revert=blame.revert,
    )


def _blame_changed_side(cause: Cause, changes: Sequence[Difference]) -> Cause:
    """Point a login mismatch at the side that changed. Adapting the other side would entrench the mistake."""
    if not changes or origin.parse_finding_object(cause.object).kind not in _LOGIN_MISMATCH_KINDS:
        return cause
    names = text.join_with_and([str(difference.object) for difference in changes], _CHANGES_SHOWN)
    advice = (
        f"Correct or revert the change to {names}. If it is intended, make the login settings of the "
        "application and the identity provider match."
    )
    message = f"{cause.object}: {cause.message}"
    return replace(cause, object=str(changes[0].object), message=message, remediation=advice)
