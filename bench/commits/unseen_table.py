"""Score the unseen cases. A case that its witness contradicts stays in the denominator."""

import statistics
from collections.abc import Iterator, Sequence

from bench.commits.cases import HARMFUL, HARMLESS, Case
from bench.commits.results import INVENTORY, MODES, NETWORK, REFERENCE, Result

_WITH_JOURNEY = frozenset({"gitea", "keycloak", "matrix", "registry", "vault"})
"""The applications that have a journey in examples/."""
RIGHT, SILENT, UNTESTED = "red with the right commit", "green and silent", "green, but untested"
_RED_OUTCOMES = {"right": RIGHT, "wrong": "red with a wrong commit", "no commit": "red without a commit"}


def classify_verdict(case: Case, result: Result, mode: str) -> str:
    """Return the outcome of one run. Warnings and coverage gaps of the neighbouring commits do not count."""
    answer, score = result.verdicts[mode].answer, result.score(mode)
    if score != "green":
        return _RED_OUTCOMES.get(score, score)
    if case.kind == HARMLESS:
        return "green" if answer["coverage"]["complete"] else UNTESTED
    if any(
        warning.get("object") in case.objects
        or ("commit" in warning and result.commit.startswith(warning["commit"]))
        for warning in answer["warnings"]
    ):
        return "green with a warning"
    untested = {
        entry["object"] for entry in answer["coverage"]["objects"] if entry["evidence"] != "exercised"
    }
    return SILENT if untested.isdisjoint(case.objects) else UNTESTED


def format_table(cases: Sequence[Case], results: Sequence[Result]) -> Iterator[str]:
    """Yield the figures, the paired times, and the outcome of each case."""
    by_name = {result.name: result for result in results}
    outcomes = {
        case: {mode: classify_verdict(case, by_name[case.name], mode) for mode in MODES}
        for case in cases
        if case.name in by_name and by_name[case.name].verdicts
    }
    harmful, harmless = ([case for case in outcomes if case.kind == kind] for kind in (HARMFUL, HARMLESS))

    def list_right(mode: str) -> list[bool]:
        return [outcomes[case][mode] == RIGHT and not by_name[case.name].error for case in harmful]

    def list_untested(group: Sequence[Case]) -> list[bool]:
        coverages = (by_name[case.name].verdicts[INVENTORY].answer.get("coverage", {}) for case in group)
        return [not coverage.get("complete") for coverage in coverages]

    yield "| figure | result | target |"
    yield "|---|--:|--:|"
    for title, matches, target in (
        ("harmful, and red with the right commit, with an inventory", list_right(INVENTORY), "16 of 20"),
        (f"the same with only `{NETWORK}`", list_right(NETWORK), ""),
        (
            "harmful, and green with no warning or coverage gap on the changed object, in either mode",
            [SILENT in outcomes[case].values() for case in harmful],
            "at most 1 of 20",
        ),
        (
            "harmless, and red or unknown",
            [any(map(by_name[case.name].is_miss, MODES)) for case in harmless],
            "0 of 20",
        ),
        (
            "harmless changes to an application that has a journey, reported as untested",
            list_untested([case for case in harmless if case.application in _WITH_JOURNEY]),
            "0",
        ),
        ("the same for all harmless changes", list_untested(harmless), ""),
        (
            "harmless, with an object that nothing has used, in either mode: unknown without `--accept-changes`",
            [_has_unused_object(by_name[case.name]) for case in harmless],
            "at most 4 of 20",
        ),
    ):
        yield f"| {title} | {sum(matches)} of {len(matches)} | {target} |"
    timed = [result for result in results if REFERENCE in result.verdicts]
    title = "median time with an inventory for a one-application change, relative to the other checkout"
    yield f"| {title} | {_format_time_ratio(timed)} | 0.7 |"
    yield ""
    yield from (str(result) for result in results if result.error or result in timed)
    yield ""
    yield f"| commit | kind | `{NETWORK}` | {INVENTORY} |"
    yield "|---|---|---|---|"
    for case, outcome in outcomes.items():
        yield f"| {case.name} | {case.kind} | {outcome[NETWORK]} | {outcome[INVENTORY]} |"


def _has_unused_object(result: Result) -> bool:
    coverages = (verdict.answer.get("coverage", {}) for verdict in result.verdicts.values())
    return any(entry["evidence"] == "not-run" for one in coverages for entry in one.get("objects", ()))


def _format_time_ratio(timed: Sequence[Result]) -> str:
    """Only pairs of green runs count, because a run stops at its first problem."""
    ratios = [
        result.verdicts[INVENTORY].seconds / result.verdicts[REFERENCE].seconds
        for result in timed
        if result.score(INVENTORY) == result.score(REFERENCE) == "green"
    ]
    median = f"{statistics.median(ratios):.2f}" if ratios else "not measured"
    return f"{median} ({len(ratios)} of {len(timed)} pairs)"
