"""Finds the object change and the Git commit behind a new problem that ``clusterspec verify`` reports.

The search begins with the objects that the failing object depends on (its "path"). It then widens to the paths of the
affected websites and scenarios, then to all changed objects, and finally to the commits that the cluster has applied.

``baseline`` is the cluster's state before this change. ``before`` also undoes the earlier edits that no result has
ruled out, so that those edits are candidates too. A "repair" is an edit to an object that is blamed for an open
problem; it may only have uncovered the new problem. A `FindingOrigin` is false if nothing was found.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec.check.websites import promises, served
from clusterspec.check.websites.names import is_dns_writer
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.evaluation.digest import DigestEntry
from clusterspec.reports.record.model import Cause, Run, Scenario, Verdict
from clusterspec.verify.changes import Blame, Difference, Fingerprint, commits, diff, origin, paths, suspects
from clusterspec.verify.changes.checkout import Checkout
from clusterspec.verify.changes.paths import PathStart
from clusterspec.verify.memory import original_values, undoing
from clusterspec.verify.memory.change_records import identify, is_derived
from clusterspec.verify.memory.earlier import CONCLUSIVE_VERDICTS, has_checked_host
from clusterspec.verify.verdicts import unresolved
from clusterspec.verify.verdicts.comparison import Comparison
from clusterspec.verify.verdicts.faults import AttributedEntry, list_broken

_KEPT_SERVICE_ACCOUNT = "removing serviceAccountName again has no effect, so set it to default instead"
_CHANGES_SHOWN = 3
_MAY_BE_OLDER = "no earlier run has looked for this problem, so it may predate the change"
_OFF_PATH = "no known dependency of the failing object has changed"
_LOG_ADVICE = re.compile(r"Read the [^`]*\blogs?\b[^`]*")
_LOGIN_MISMATCH_KINDS = frozenset({"Client", "IdentityProvider"})
"""The kinds of cause that say only that an application and its identity provider disagree."""


@dataclass(frozen=True, slots=True)
class Attribution:
    """Finds the change behind a problem.

    `scenarios` holds the current results. `starts` returns the objects that a scenario directly depends on.
    """

    comparison: Comparison
    checkout: Checkout
    scenarios: Sequence[Scenario]
    starts: suspects.PathStartFinder

    def attribute(self, entry: DigestEntry) -> DigestEntry:
        """Return a problem with its change, its commit, and the command that reverts it."""
        baseline = self.comparison.before
        if baseline is None:
            return entry
        before = self._rewind(entry) or baseline
        on_path = self._trace(before, entry)
        all_changes = self._list_changes(before)
        changed_now = {identify(change.object) for change in self.comparison.differences}
        has_earlier_changes = any(identify(change.object) not in changed_now for change in all_changes)
        is_check = self.comparison.has_snapshot_check(entry.scenarios)
        # A repair has probably only uncovered a scenario's failure, which may depend on more than its known path.
        may_be_uncovered = has_earlier_changes and not is_check
        if not on_path or (may_be_uncovered and self._is_repair(on_path.changes, changed_now)):
            return self._attribute_to_any_change(entry, on_path, all_changes, before, baseline)
        is_known = is_check or self._was_checked_before(entry)
        cause = _with_change(entry.cause, on_path.changes, on_path.blame, "" if is_known else _MAY_BE_OLDER)
        cause = _add_review_advice(cause, entry, on_path.changes)
        return replace(_build_attributed_entry(entry, cause, before, on_path), is_on_path=True)

    def _attribute_to_any_change(
        self,
        entry: DigestEntry,
        on_path: origin.FindingOrigin,
        all_changes: Sequence[Difference],
        before: Fingerprint,
        baseline: Fingerprint,
    ) -> DigestEntry:
        """Treat all changed objects as candidates, because the problem's path has no change, or only a repair."""
        # An edit that reverts an earlier one is invisible from `before`, so also trace from `baseline`.
        repair = on_path or (origin.FindingOrigin() if before is baseline else self._trace(baseline, entry))
        if not (repair or self._was_checked_before(entry)):
            return entry
        candidates = _prefer_significant(_filter_deliberate(all_changes) or all_changes)
        changes = [*{change.object: change for change in (*candidates, *on_path.changes)}.values()]
        if changes:
            found = origin.FindingOrigin(tuple(changes), self._find_commit(changes))
        elif repair:
            found = repair
        else:
            found = origin.FindingOrigin(repair.changes, self._find_commit_by_revision(baseline))
            if not found.blame.range:
                return entry
        cause = _with_change(entry.cause, found.changes, found.blame, "" if repair else _OFF_PATH)
        if repair:  # The repair remains a candidate, so another commit is not certain enough to undo.
            cause = replace(cause, revert="")
        return _build_attributed_entry(entry, cause, before if changes else baseline, found)

    def attribute_warning(self, entry: DigestEntry) -> DigestEntry:
        """Return a warning with its commit, if it names or depends on a changed object.

        A warning is too uncertain for a revert command.
        """
        before, now, cause = self._rewind(entry), self.comparison.now, entry.cause
        if before is None:
            return entry
        changes = self._find_mentioned_changes(before, cause)
        if not changes and promises.STILL_SERVED in entry.scenarios:
            changes = _prefer_significant(origin.find_changes(before, now, cause))
        if not any(map(unresolved.affects_behaviour, changes)):
            return entry
        finding_origin = origin.FindingOrigin(tuple(changes), self._find_commit(changes))
        cause = replace(_with_change(cause, changes, finding_origin.blame), revert="")
        return replace(_build_attributed_entry(entry, cause, before, finding_origin), is_on_path=True)

    def _find_mentioned_changes(self, before: Fingerprint, cause: Cause) -> list[Difference]:
        """Return the changed objects that a finding is about, or that it names. A route is named by its hosts."""
        words = {*re.findall(r"[\w.-]+/[\w.-]*\w", cause.message), *re.findall(r"[\w.-]*\w", cause.message)}
        words.update(cause.hosts, cause.affects)

        def is_mentioned(ref: Ref) -> bool:
            state = self.comparison.now.objects.get(ref)
            hosts = state.hosts if state and ref.kind != "Service" else ()
            return ref == cause.object or not words.isdisjoint((f"{ref.namespace}/{ref.name}", *hosts))

        return [change for change in self._list_changes(before) if is_mentioned(change.object)]

    def _list_changes(self, before: Fingerprint) -> Sequence[Difference]:
        comparison = self.comparison
        return (
            comparison.differences
            if before is comparison.before
            else diff.list_differences(before, comparison.now)
        )

    def _rewind(self, entry: DigestEntry) -> Fingerprint | None:
        """Return the baseline from before the earlier edits that no result has ruled out as this problem's cause.

        Edits that the current change reverts are rewound too, so that each edit and its revert cancel out.
        """
        series = self.comparison.series
        if not series.records:
            return self.comparison.before
        reverted = undoing.find_reverted_edits(self.comparison, self.checkout)
        last_clear_run = self._find_last_clear_run(entry)
        return series.rewind(
            lambda record, edit: (
                edit.run > last_clear_run or edit in reverted or record.object in series.activated
            )
        )

    def _find_last_clear_run(self, entry: DigestEntry) -> str:
        """Return the id of the last run that would have shown a finding but did not, or ""."""
        earlier, cause = self.comparison.earlier, entry.cause
        if earlier is None:
            return ""
        runs = (run for _, run in earlier.iter_runs()) if earlier.folders else [earlier.run]
        clear_runs = (run for run in runs if unresolved.is_in_run_scope(run, cause) and _is_clear(run, entry))
        return next((run.id for run in clear_runs), "")

    def _list_blamed_objects(self) -> set[str]:
        """Return the objects to which an open problem is attributed, unless they have been reverted."""
        return {
            name
            for problem in self.comparison.state.problems
            if not undoing.is_reverted(problem, self.comparison.now, self.checkout)
            for name in undoing.list_blamed_objects(problem)
        }

    def _is_repair(self, changes: Sequence[Difference], changed_now: set[Ref]) -> bool:
        """Whether all these edits belong to the current change and affect only objects blamed for open problems."""
        return (
            bool(changes)
            and {identify(change.object) for change in changes} <= changed_now & self._list_blamed_objects()
        )

    def _trace(self, before: Fingerprint, entry: DigestEntry) -> origin.FindingOrigin:
        """Return the changes on the nearest dependency path that has any."""
        cause = entry.cause
        direct = origin.trace_finding(before, self.comparison.now, cause, self.checkout)
        if direct.changes and not self._is_plausible(direct.changes):
            direct = origin.FindingOrigin()
        changes = direct.changes if direct else tuple(self._find_nearby_changes(before, entry))
        if not (cause.suspect or cause.blamed) and any(change.object == cause.object for change in changes):
            # The edit of the failing object is a better explanation than one that already explains another problem.
            explained = self._list_blamed_objects() - {cause.object}
            changes = tuple(change for change in changes if identify(change.object) not in explained)
        # Search for the commit again only if the direct trace has none, or its changes were replaced.
        if not changes or (direct.blame.commit and changes == direct.changes):
            return direct
        return origin.FindingOrigin(changes, self._find_commit(changes))

    def _find_nearby_changes(self, before: Fingerprint, entry: DigestEntry) -> Sequence[Difference]:
        for starts in self._iter_start_points(entry):
            with_distances = paths.list_changes_with_distances(before, self.comparison.now, starts)
            on_path = [difference for difference, _ in with_distances]
            if on_path and self._is_plausible(on_path):
                return _prefer_significant(on_path)
        return ()

    def _is_plausible(self, changes: Sequence[Difference]) -> bool:
        """Whether changes are a plausible cause. Label changes count only if nothing significant changed."""
        return not all(map(_is_metadata_only, changes)) or all(
            map(suspects.is_slight, _filter_deliberate(self.comparison.differences))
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
        host_groups = [websites, other_hosts]
        if other_hosts and not self._may_login_request_differ(websites):
            host_groups.reverse()
        for hosts in host_groups:
            yield [PathStart(Ref("Host", "", name)) for name in hosts]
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
        old_result = earlier.last_result(promises.STILL_SERVED) if earlier else None
        new_result = next((result for result in self.scenarios if result.id == promises.STILL_SERVED), None)
        old_requests = _read_login_requests(old_result, websites)
        return not old_requests or old_requests != _read_login_requests(new_result, websites)

    def _find_commit(self, changes: Sequence[Difference]) -> Blame:
        """Find the commit behind changes. Objects that an operator generates have no commit of their own."""
        declared = [difference for difference in changes if not is_derived(difference)] or changes
        direct_blame = origin.blame_changes(declared, self.checkout)
        if direct_blame.candidates or not (direct_blame.range or all(map(is_derived, changes))):
            return direct_blame
        # Flux variable substitution can change an object whose manifest did not change.
        from_git = [difference for difference in self.comparison.differences if difference.range]
        blames = (origin.blame_changes([difference], self.checkout) for difference in from_git)
        unique_blames = {blame.commit: blame for blame in blames if blame.candidates}
        return next(iter(unique_blames.values())) if len(unique_blames) == 1 else direct_blame

    def _find_commit_by_revision(self, before: Fingerprint) -> Blame:
        """Find the commit from the applied revisions, for invisible changes such as a Secret's value."""
        now = self.comparison.now
        unique_blames: dict[object, Blame] = {}
        for applier in (revision.applier for revision in now.revisions):
            if revisions := diff.find_revision_change(before, now, applier):
                blame = commits.blame_folder(
                    Difference(applier, "changed", revisions=revisions), self.checkout
                )
                if blame.range and (blame.candidates or not self.checkout.has(blame.range)):
                    unique_blames[blame.candidates] = blame
        return next(iter(unique_blames.values())) if len(unique_blames) == 1 else Blame()

    def _was_checked_before(self, entry: DigestEntry) -> bool:
        """Whether an earlier run checked for this problem. If not, it may be much older than the change."""
        earlier = self.comparison.earlier
        return earlier is not None and any(earlier.last_result(scenario) for scenario in entry.scenarios)


def _read_login_requests(result: Scenario | None, hosts: Sequence[str]) -> set[str]:
    entries = served.load_served_entries(result)
    return {entry.seen for entry in entries if entry.part == "login" and entry.host in hosts}


def _is_clear(run: Run, entry: DigestEntry) -> bool:
    """Whether a run would have shown a finding, but did not."""

    def is_masked(results: Iterable[Scenario], cause: Cause) -> bool:
        failures = (failure for result in results for failure in unresolved.list_failures(result))
        if entry.scenarios == (promises.STILL_SERVED,):  # Each URL is compared, unless its host is down.
            failures = (replace(failure, hosts=()) for failure in failures)
        return any(list_broken(failure) & list_broken(cause) for failure in failures)

    results = [result for result in run.scenarios if _rules_out(result, entry)]
    if not Comparison.has_snapshot_check(entry.scenarios):
        return bool(results) and not is_masked(run.scenarios, entry.cause)
    # A snapshot check evaluates each object, even behind a host that is down. Only its own findings can hide another.
    return any(
        Comparison.has_snapshot_check([result.id])
        and not is_masked([result], replace(entry.cause, affects=(), hosts=()))
        for result in results
    )


def _rules_out(result: Scenario, entry: DigestEntry) -> bool:
    # A check covers many objects, whereas a journey ends at its first failure.
    is_check = Comparison.has_snapshot_check([result.id]) or result.id in promises.HOST_SCENARIOS
    verdicts = {*CONCLUSIVE_VERDICTS, Verdict.UNSUPPORTED} if is_check else {Verdict.PASS}
    hosts = (*entry.cause.affects, *entry.cause.hosts)
    return result.id in entry.scenarios and result.verdict in verdicts and has_checked_host(result, hosts)


def _filter_deliberate(changes: Sequence[Difference]) -> list[Difference]:
    """Return the changes made by a commit or by hand, excluding the routine writes of controllers."""
    return [difference for difference in changes if difference.range or difference.is_by_hand]


def _build_attributed_entry(
    entry: DigestEntry, cause: Cause, before: Fingerprint, finding_origin: origin.FindingOrigin
) -> AttributedEntry:
    return replace(
        AttributedEntry.of(entry),
        cause=cause,
        original_values=original_values.read_original_values(before, finding_origin.changes),
        commits=tuple(commit.id for commit in finding_origin.blame.candidates),
    )


def _add_review_advice(cause: Cause, entry: DigestEntry, changes: Sequence[Difference]) -> Cause:
    """Prefix the remediation with advice to review the change, unless a rule has already located the mistake."""
    if origin.parse_finding_object(cause.object).kind in _LOGIN_MISMATCH_KINDS:
        return _blame_changed_side(cause, changes)
    advice = "" if _LOG_ADVICE.fullmatch(cause.remediation) else cause.remediation
    names = [str(change.object) for change in changes]
    if not names or (advice and (cause.object in names or Comparison.has_snapshot_check(entry.scenarios))):
        return cause
    review = f"Review the change to {text.join_with_and(names, _CHANGES_SHOWN)}"
    return replace(cause, remediation=f"{review} first. {advice}" if advice else f"{review}.")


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
    if (omitted := len(descriptions) - _CHANGES_SHOWN) > 0:
        descriptions[_CHANGES_SHOWN:] = [text.pluralize(omitted, "more object")]
    revert_caveat = _KEPT_SERVICE_ACCOUNT if blame.range and any(map(_adds_service_account, changes)) else ""
    parts = (caveat, *descriptions, when, str(blame), revert_caveat)
    return replace(
        cause,
        change="; ".join(filter(None, parts)),
        commit=blame.commit.id if blame.commit else "",
        revert="" if revert_caveat else blame.revert,
    )


def _adds_service_account(change: Difference) -> bool:
    """Whether a change adds `serviceAccountName`, which a revert cannot remove.

    The API server copies the field to the deprecated `serviceAccount`, and restores it from there.
    """
    return change.action == "changed" and any(
        field.action == "added" and field.path.endswith("template.spec.serviceAccountName")
        for field in change.fields
    )


def _blame_changed_side(cause: Cause, changes: Sequence[Difference]) -> Cause:
    """Point a login mismatch at the side that changed. Adapting the other side would entrench the mistake."""
    if not changes:
        return cause
    names = text.join_with_and([str(difference.object) for difference in changes], _CHANGES_SHOWN)
    advice = (
        f"Correct or revert the change to {names}. If it is intended, make the login settings of the "
        "application and the identity provider match."
    )
    message = f"{cause.object}: {cause.message}"
    return replace(cause, object=str(changes[0].object), message=message, remediation=advice)
