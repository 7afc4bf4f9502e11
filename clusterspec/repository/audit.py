"""A repository, rules and waivers → a judgement of each rule."""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from datetime import date
from enum import Enum

from clusterspec.repository.repository import Repository
from clusterspec.repository.rule import Finding, Rule, Unsure
from clusterspec.repository.values import Unread
from clusterspec.repository.waivers import Waiver, WaiverProblem, Waivers


class Verdict(Enum):
    """The verdict of a rule, in the words of the report."""

    PASS = "pass"  # noqa: S105 - a verdict, not a password
    FAIL = "fail"
    UNKNOWN = "unknown"
    DOES_NOT_APPLY = "unsupported"


@dataclass(frozen=True, slots=True)
class Judgement:
    """The result of one rule.

    ``findings`` are all violations without a waiver; ``unsure`` and ``unread`` make it unknown. ``waived`` are the
    others, each with its waiver. ``why``: why the rule does not apply, or its exception.
    """

    rule: Rule
    verdict: Verdict
    findings: tuple[Finding, ...] = ()
    unsure: tuple[Unsure, ...] = ()
    unread: tuple[Unread, ...] = ()
    waived: tuple[tuple[Finding | Unsure, Waiver], ...] = ()
    why: str = ""
    seconds: float = 0.0


@dataclass(frozen=True, slots=True)
class Audit:
    """The results by rule, unreadable files, and waivers to correct."""

    repository: Repository
    judgements: Mapping[str, Judgement]
    unread: tuple[Unread, ...]
    waived: tuple[tuple[Unread, Waiver], ...]
    problems: tuple[WaiverProblem, ...]

    @property
    def summary(self) -> str:
        """What was read, in one line."""
        read = self.repository
        parts = {
            "files": len(read.files.names),
            "YAML documents": len(read.documents),
            "rendered folders": len(read.renders),
            "objects": len(read.objects),
            "Flux Kustomizations": len(read.kustomizations),
            "HCL blocks": len(read.blocks),
            "scripts": len(read.scripts),
        }
        return ", ".join(f"{number} {name}" for name, number in parts.items() if number)


def audit(repository: Repository, rules: Iterable[Rule], waivers: Waivers, today: date) -> Audit:
    """Check every rule."""
    used: set[Waiver] = set()
    unread, waived = _split(repository.unread, waivers, used)
    judgements = {rule.slug: _judge(rule, repository, unread, waivers, used) for rule in rules}
    return Audit(repository, judgements, unread, waived, waivers.problems(used, judgements, today))


def _split(
    unread: Iterable[Unread], waivers: Waivers, used: set[Waiver]
) -> tuple[tuple[Unread, ...], tuple[tuple[Unread, Waiver], ...]]:
    kept: list[Unread] = []
    waived: list[tuple[Unread, Waiver]] = []
    for each in unread:
        if waiver := waivers.of_unread(each):
            used.add(waiver)
            waived.append((each, waiver))
        else:
            kept.append(each)
    return tuple(kept), tuple(waived)


def _judge(
    rule: Rule, repository: Repository, unread: tuple[Unread, ...], waivers: Waivers, used: set[Waiver]
) -> Judgement:
    began = time.perf_counter()
    try:
        judged = _hold(rule, repository, unread, waivers, used)
    except Exception as error:  # noqa: BLE001 - one broken rule does not stop the others
        place = error.__traceback__
        while place is not None and place.tb_next is not None:
            place = place.tb_next
        where = f" (line {place.tb_lineno} of {place.tb_frame.f_code.co_filename})" if place else ""
        why = f"the rule itself broke: {type(error).__name__}: {error}{where}"
        judged = Judgement(rule, Verdict.UNKNOWN, why=why)
    return replace(judged, seconds=time.perf_counter() - began)


def _hold(
    rule: Rule, repository: Repository, unread: tuple[Unread, ...], waivers: Waivers, used: set[Waiver]
) -> Judgement:
    missing = tuple(each for each in unread if each.kind in rule.reads)
    reason = rule.applies(repository)
    if reason:
        # The rule may apply to an unreadable file.
        verdict = Verdict.UNKNOWN if missing else Verdict.DOES_NOT_APPLY
        return Judgement(rule, verdict, unread=missing, why=reason)
    findings: list[Finding] = []
    unsure: list[Unsure] = []
    waived: list[tuple[Finding | Unsure, Waiver]] = []
    for each in sorted(set(rule.check(repository)), key=lambda one: (one.place, one.object, str(one))):
        if waiver := waivers.of_finding(rule.slug, each.object):
            used.add(waiver)
            waived.append((each, waiver))
        elif isinstance(each, Finding):
            findings.append(each)
        else:
            unsure.append(each)
    verdict = Verdict.FAIL if findings else Verdict.UNKNOWN if unsure or missing else Verdict.PASS
    return Judgement(rule, verdict, tuple(findings), tuple(unsure), missing, tuple(waived))
