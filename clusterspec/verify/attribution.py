"""Attributes a new problem to a change, searching its own dependency path first and then wider ones."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from clusterspec import text
from clusterspec.changes import Blame, Difference, Fingerprint, commits, diff, origin, paths, suspects
from clusterspec.changes.checkout import Checkout
from clusterspec.changes.paths import Start
from clusterspec.findings.ref import Ref
from clusterspec.reports.digest import Entry
from clusterspec.reports.model import Cause, Scenario
from clusterspec.verify.comparison import Comparison
from clusterspec.websites import promises, served

_CHANGES_SHOWN = 3
_MAY_BE_OLDER = "no earlier run has looked for this, so it may be older"
_OF_TWO_SIDES = frozenset({"Client", "IdentityProvider"})
"""The kinds of cause that say only that an application and its identity provider disagree."""


@dataclass(frozen=True, slots=True)
class Attribution:
    """Finds the change behind a problem.

    ``scenarios`` holds the current results. ``starts`` returns the objects at which a scenario's dependency path
    begins.
    """

    comparison: Comparison
    checkout: Checkout
    scenarios: Sequence[Scenario]
    starts: suspects.Starts

    def of(self, entry: Entry) -> Entry:
        """Return a problem with its change, its commit, and the command that reverts it."""
        before, now, cause = self.comparison.before, self.comparison.now, entry.cause
        if before is None:
            return entry
        own = origin.origin(before, now, cause, self.checkout)
        if own.changes and not self._counts(own.changes):
            own = origin.Origin()
        near = own.changes or (() if own else self._near(before, entry))
        blame = own.blame if own.blame.commit or not near else self._blame(near)
        if near or own:
            is_known = self._was_looked_for(entry) or self.comparison.is_of_objects(entry.scenarios)
            cause = _with_change(cause, near, blame, "" if is_known else _MAY_BE_OLDER)
            return replace(entry, cause=_on_the_changed_side(cause, near))
        if not self._was_looked_for(entry):
            return entry
        every = _weighty(self._deliberate or self.comparison.differences)
        blame = self._blame(every) if every else self._of_revisions(before)
        if not (every or blame.range):
            return entry
        return replace(
            entry, cause=_with_change(cause, every, blame, "nothing that is known to be on its path")
        )

    def _near(self, before: Fingerprint, entry: Entry) -> Sequence[Difference]:
        for starts in self._starts(entry):
            found = [changed for changed, _ in paths.with_distances(before, self.comparison.now, starts)]
            if found and self._counts(found):
                return _weighty(found)
        return ()

    @property
    def _deliberate(self) -> list[Difference]:
        """The changes made by a commit or by hand, excluding the routine writes of controllers."""
        return [changed for changed in self.comparison.differences if changed.range or changed.is_by_hand]

    def _counts(self, changes: Sequence[Difference]) -> bool:
        """Whether changes are a plausible cause. Label changes count only if nothing significant changed."""
        return not all(map(_is_only_labelled, changes)) or all(map(suspects.is_slight, self._deliberate))

    def _starts(self, entry: Entry) -> Iterator[list[Start]]:
        cause = entry.cause
        websites = [*dict.fromkeys((*cause.affects, *cause.hosts))]
        hops = [origin.as_ref(hop.name) for hop in cause.path]
        others = [hop.name for hop in hops if hop.kind == "Host" and hop.name not in websites]
        sides = (
            [websites, others] if not others or self._sends_another_request(websites) else [others, websites]
        )
        yield from ([Start(Ref("Host", "", name)) for name in side] for side in sides)
        yield [Start(hop) for hop in hops]
        yield [
            start
            for result in self.scenarios
            if result.id in entry.scenarios
            for start in self.starts(result)
        ]

    def _sends_another_request(self, websites: Sequence[str]) -> bool:
        """Whether a website's login request may have changed. If it has not, the identity provider changed."""
        earlier = self.comparison.earlier
        records = (
            earlier and earlier.last_result(promises.STILL_SERVED),
            next((result for result in self.scenarios if result.id == promises.STILL_SERVED), None),
        )
        then, now = (
            {one.seen for one in served.recalled(record) if one.part == "login" and one.host in websites}
            for record in records
        )
        return not then or then != now

    def _blame(self, changes: Sequence[Difference]) -> Blame:
        """Find the commit behind changes. Objects that an operator generates have no commit of their own."""
        declared = [changed for changed in changes if not _is_derived(changed)] or changes
        found = origin.blame_of(declared, self.checkout)
        if found.candidates or not (found.range or all(map(_is_derived, changes))):
            return found
        # Flux variable substitution can change an object whose manifest did not change.
        from_git = [changed for changed in self.comparison.differences if changed.range]
        blames = (origin.blame_of([changed], self.checkout) for changed in from_git)
        named = {blame.commit: blame for blame in blames if blame.candidates}
        return next(iter(named.values())) if len(named) == 1 else found

    def _of_revisions(self, before: Fingerprint) -> Blame:
        """Find the commit from the applied revisions, for invisible changes such as a Secret's value."""
        now = self.comparison.now
        moved = ((found.applier, diff.moved(before, now, found.applier)) for found in now.revisions)
        blames = (
            commits.of_folder(Difference(applier, "changed", revisions=revisions), self.checkout)
            for applier, revisions in moved
            if revisions
        )
        named = {blame.candidates: blame for blame in blames if blame.revert}
        return next(iter(named.values())) if len(named) == 1 else Blame()

    def _was_looked_for(self, entry: Entry) -> bool:
        """Whether an earlier run checked for this problem. If not, it may be much older than the change."""
        earlier = self.comparison.earlier
        return earlier is not None and any(earlier.last_result(scenario) for scenario in entry.scenarios)


def _is_derived(changed: Difference) -> bool:
    is_made = len(changed.declared_by) > 1 or changed.object.kind == "Secret"
    return is_made and not (changed.range or changed.is_by_hand)


def _is_only_labelled(changed: Difference) -> bool:
    """Whether only metadata changed, which restarts nothing, unlike a change to the pod template."""
    return suspects.is_slight(changed) and all(field.path.startswith("metadata.") for field in changed.fields)


def _weighty(changes: Iterable[Difference]) -> list[Difference]:
    every = list(changes)
    return [changed for changed in every if not suspects.is_slight(changed)] or every


def _with_change(cause: Cause, changes: Sequence[Difference], blame: Blame, first: str = "") -> Cause:
    what = [f"{changed.object}: {changed.what}" for changed in changes]
    when = changes[0].when if len(changes) == 1 and not blame.range else ""
    rest = [text.counted(len(what) - _CHANGES_SHOWN, "more object")] if what[_CHANGES_SHOWN:] else []
    return replace(
        cause,
        change="; ".join(filter(None, (first, *what[:_CHANGES_SHOWN], *rest, when, str(blame)))),
        commit=blame.commit.id if blame.commit else "",
        revert=blame.revert,
    )


def _on_the_changed_side(cause: Cause, changes: Sequence[Difference]) -> Cause:
    """Point a login mismatch at the side that changed. Adapting the other side would entrench the mistake."""
    if not changes or origin.as_ref(cause.object).kind not in _OF_TWO_SIDES:
        return cause
    names = text.listed([str(changed.object) for changed in changes], _CHANGES_SHOWN)
    advice = f"Correct or revert the change to {names}. If it is intended, update the other side of the login to match."
    message = f"{cause.object}: {cause.message}"
    return replace(cause, object=str(changes[0].object), message=message, remediation=advice)
