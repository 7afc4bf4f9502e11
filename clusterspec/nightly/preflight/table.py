"""Formats the results of the preflight checks as a table.

The status "MISSING" marks a failed check. "left out" marks scenarios that will not run because the inventory does not
support them.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace

from clusterspec.core.text import pluralize
from clusterspec.nightly.preflight.checks import PreflightResult
from clusterspec.nightly.preflight.specification import Specification
from clusterspec.reports.text import columns, console
from clusterspec.reports.text.columns import Column
from clusterspec.target.inventory.needs import count_reasons

Row = tuple[str, str, str, str]
_COLUMNS = (
    Column(colours={"MISSING": "red", "UNKNOWN": "yellow"}),
    *map(Column, ("what", "scenarios that need it", "to do")),
)
_ADVICE = {
    "the inventory has no": "add it to the inventory, if the cluster has it",
    "this target does not allow": "see [capabilities] in inventories/README.md",
}
"""Advice for an unsupported scenario, keyed by the prefix of the reason."""
_DEFAULT_WIDTH = 100
"""The table width when output is not a terminal. Cells hold sentences, so they are always wrapped."""


def filter_relevant(
    results: Iterable[PreflightResult], specification: Specification
) -> tuple[PreflightResult, ...]:
    """Keep the results for prerequisites that a supported scenario uses or that the inventory names."""
    return tuple(
        result
        for result in results
        if result.check.without or result.check.find_blocked_scenarios(specification)
    )


def build_rows(results: Iterable[PreflightResult], specification: Specification) -> Iterator[Row]:
    """Yield a row for each failed check, then a row for each reason why scenarios are unsupported."""
    yield from build_missing_rows(results, specification)
    yield from build_unsupported_rows(specification)


def build_missing_rows(results: Iterable[PreflightResult], specification: Specification) -> Iterator[Row]:
    """Yield a row for each failed prerequisite."""
    for result in results:
        if result.wrong:
            blocked_scenarios = (
                specification.chapters(result.check.find_blocked_scenarios(specification)) or "none"
            )
            state = "UNKNOWN" if result.is_unknown else "MISSING"
            yield state, f"{result.check.name}: {result.wrong}", blocked_scenarios, result.change


def summarize_unsupported(specification: Specification) -> list[str]:
    """Return one line about the scenarios that the inventory does not support; none if it supports all."""
    reasons = count_reasons(specification.unsupported.values())
    if not reasons:
        return []
    count = pluralize(len(specification.unsupported), "scenario")
    return [f"left out: {count}, most because {reasons[0][0].removesuffix('.')}; -v lists all reasons"]


def build_unsupported_rows(specification: Specification) -> Iterator[Row]:
    """Yield a row for each reason for which the inventory does not support scenarios."""
    for reason, names in _group_by_reason(specification.unsupported).items():
        advice = next((advice for prefix, advice in _ADVICE.items() if reason.startswith(prefix)), "")
        yield "left out", reason, specification.chapters(names), advice


def _group_by_reason(unsupported: Mapping[str, str]) -> Mapping[str, list[str]]:
    groups = dict[str, list[str]]()
    for name, reason in unsupported.items():
        groups.setdefault(reason, []).append(name)
    return dict(sorted(groups.items(), key=lambda entry: -len(entry[1])))


def format_table(table: Iterable[Row], works: Iterable[str], style: console.Style) -> list[str]:
    """Format the table, preceded by the names of the checks that passed (``works``)."""
    style = replace(style, width=style.width or _DEFAULT_WIDTH)
    rows = columns.format_table(_COLUMNS, [*map(columns.Row, table)], style)
    return console.join_blocks((style.paragraph(f"works: {', '.join(works)}", "", ""), rows))
