"""Convert audit results to the report model. Findings with the same cause become one entry with a count."""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Mapping
from dataclasses import replace

from clusterspec.reports import model
from clusterspec.repository import waivers
from clusterspec.repository.audit import Audit, Judgement
from clusterspec.repository.decision import Unsure, Violation
from clusterspec.repository.reading import paths
from clusterspec.repository.values import Unread
from clusterspec.repository.waivers import WaiverProblem
from clusterspec.text import listed

WAIVERS = "waivers"
WARNING = "warning"
"""The level of a violation whose rule only warns."""
_WANTED: Mapping[type, str] = {
    Unread: "a readable file",
    Unsure: "a value that the files contain",
    WaiverProblem: "a waiver that is needed and has not expired",
}
_SHOWN = 3
_CAUSES_OF_A_HABIT = 5
"""From this many cases, a practice counts as deliberate and is listed once, so it hides no other finding."""

Each = Violation | Unsure | Unread | WaiverProblem


def everything(checked: Audit, *, together: bool = True) -> list[model.Violation]:
    """All findings by file and line, the waived ones too."""
    found = [each for one in checked.judgements.values() for each in of_rule(one, together=together)]
    found += (*of_unread(checked, together=together), *of_waivers(checked))
    return sorted(found, key=lambda each: (each.file, each.line, each.rule, each.object, each.found))


def of_rule(judgement: Judgement, *, together: bool = True) -> Iterator[model.Violation]:
    """Yield a rule's violations and the objects that it could not check."""
    slug = judgement.rule.slug
    for each in _listed(slug, (*judgement.findings, *judgement.unsure), together=together):
        yield replace(each, level=WARNING) if judgement.warns else each
    yield from (record(slug, each, waiver.reason) for each, waiver in judgement.waived)


def of_unread(checked: Audit, *, together: bool = True) -> Iterator[model.Violation]:
    """The files that were not read."""
    explained = {finding.unread for judged in checked.judgements.values() for finding in judged.findings}
    unread = (each for each in checked.unread if each not in explained)
    yield from _listed(waivers.UNREAD, unread, together=together)
    yield from (record(waivers.UNREAD, each, waiver.reason) for each, waiver in checked.waived)


def of_waivers(checked: Audit) -> Iterator[model.Violation]:
    """The waivers to correct."""
    return (record(WAIVERS, each) for each in checked.problems)


def outside(checked: Audit) -> list[model.Violation]:
    """Return the out-of-scope references, sorted by file and line. They affect no verdict."""
    found = (record(slug, unsure) for slug, judged in checked.judgements.items() for unsure in judged.outside)
    return sorted(found, key=lambda finding: (finding.file, finding.line))


def unjudged(checked: Audit) -> dict[str, str]:
    """Why a rule could not be checked in full, by its name."""
    found: dict[str, str] = {}
    for slug, one in checked.judgements.items():
        files = list(dict.fromkeys(paths.shown(each.place.file) for each in (*one.unread, *one.unsure)))
        if files:
            found[slug] = f"{slug} could not be checked in full, because of {listed(files)}"
    return found


def _listed(
    rule: str, every: Iterable[Violation | Unsure | Unread], *, together: bool
) -> Iterator[model.Violation]:
    causes: dict[Hashable, list[Each]] = {}
    for each in every:
        said = each.found if isinstance(each, Violation) else each.why
        causes.setdefault((type(each), each.cause or (each.place, said)) if together else each, []).append(
            each
        )
    for first, *others in _with_habits_as_one(list(causes.values())) if together else causes.values():
        one = record(rule, first)
        if others:
            names = [each.object if each.place == first.place else str(each.place) for each in others]
            some = ", ".join(list(dict.fromkeys(names))[:_SHOWN]) + ", …" * (len(set(names)) > _SHOWN)
            one = replace(one, found=f"{one.found} (and {len(others)} more: {some})")
        yield one


def _with_habits_as_one(causes: list[list[Each]]) -> Iterator[list[Each]]:
    habits: dict[str, list[list[Each]]] = {}
    for cause in causes:
        habits.setdefault(cause[0].habit if isinstance(cause[0], Violation) else "", []).append(cause)
    for habit, of_habit in habits.items():
        if habit and len(of_habit) >= _CAUSES_OF_A_HABIT:
            yield [finding for cause in of_habit for finding in cause]
        else:
            yield from of_habit


def record(rule: str, each: Each, waived: str = "") -> model.Violation:
    """Convert one finding to the report model."""
    violation = each if isinstance(each, Violation) else None
    return model.Violation(
        rule=rule,
        file=paths.shown(each.place.file),
        line=each.place.line,
        object=paths.shown(each.object),
        found=paths.shown(each.found if isinstance(each, Violation) else each.why),
        would_satisfy=paths.shown(violation.would_satisfy) if violation else _WANTED[type(each)],
        level="violation" if isinstance(each, Violation | WaiverProblem) else "unknown",
        waived=waived,
        aspect=violation.aspect if violation else "",
    )
