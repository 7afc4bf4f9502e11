"""Formats the root causes of a failed run as plain text, for example for notifications.

The text says which hosts are down, which object is broken, why, and how to fix it.
"""

from collections.abc import Iterator, Sequence

from clusterspec.core import text
from clusterspec.reports.evaluation.digest import Digest
from clusterspec.reports.evaluation.roots import RootCause
from clusterspec.reports.evaluation.states import ScenarioState
from clusterspec.reports.record.model import Cause
from clusterspec.reports.record.past import PastProblem
from clusterspec.reports.text import page_failure
from clusterspec.reports.text.console import shorten_message

_LABEL_BY_STATE = {"ok": "", "broken": " [BROKEN]", "affected": " [fails]", "unknown": " [?]"}
_MAX_ITEMS = 10
_MAX_QUOTES = 3
"""Maximum number of evidence quotes, and of trailing lines in each."""
_MAX_LINE_LENGTH = 600
_OBSERVATION_LENGTH = 160


def describe_outage(root_causes: Sequence[RootCause]) -> str:
    """Return a sentence that lists the hosts that are down for users, or "" if there are none."""
    hosts = list(dict.fromkeys(host for root in root_causes for host in root.affects))
    return f"Down for users: {text.join_with_and(hosts)}." if hosts else ""


def describe_still_red(groups: Sequence[tuple[PastProblem, Sequence[ScenarioState]]]) -> str:
    """Return a sentence about the failures of other runs that nothing has cleared, or "" if there are none."""
    if hosts := list(dict.fromkeys(host for problem, _ in groups for host in problem.affects)):
        return f"Down for users when last tested: {text.join_with_and(hosts)}."
    count = len({state.id for _, states in groups for state in states})
    return f"{text.pluralize(count, 'scenario')} {'is' if count == 1 else 'are'} still red." if count else ""


def format_cause_line(root: RootCause) -> str:
    """One cause in one line, for a notification."""
    count_suffix = f" ({text.pluralize(len(root.results), 'scenario')})" if root.results[1:] else ""
    failures = _format_observations(root)
    if root.cause is None:
        return " ".join((*failures, f"{root.title}{count_suffix}"))
    change = root.cause.change and f"Preceding change: {text.ensure_full_stop(root.cause.change)}"
    advice = root.incident.cure if root.incident else ""
    remediation = advice and f"{root.advice_label}: {text.ensure_full_stop(advice)}"
    revert = root.cause.revert and f"To revert it: `{root.cause.revert}`."
    subject = root.title
    if page_failure.summarize_journey(root.results[0].scenario, root.cause):
        # A notification's title has room only for the beginning.
        subject = f"{root.cause.message} ({root.cause.object}: {root.rule_name})"
    title = text.ensure_full_stop(f"{_truncate(subject)}{count_suffix}")
    return " ".join(filter(None, (*failures, describe_outage([root]), title, change, revert, remediation)))


def format_remarks(run_digest: Digest) -> Iterator[str]:
    """Yield notification lines for the first warnings and for everything that was not checked."""
    for entry in run_digest.warnings[:_MAX_ITEMS]:
        yield f"warning: {shorten_message(entry.cause.headline)}"
    if len(run_digest.warnings) > _MAX_ITEMS:
        yield f"warning: {len(run_digest.warnings) - _MAX_ITEMS:,} more in the report"
    for gap in run_digest.gaps:
        yield f"not checked: {gap}"


def format_root_causes(
    root_causes: Sequence[RootCause], others: Sequence[Cause] = (), most: int = _MAX_ITEMS
) -> Iterator[str]:
    """Return lines for the root causes with their evidence, followed by the unrelated problems in ``others``.

    Each list is limited to ``most`` items. Control characters are removed.
    """
    output = [describe_outage(root_causes)] if describe_outage(root_causes) else []
    for root in root_causes[:most]:
        output += [*_format_observations(root), _format_heading(root)]
        output += [f"  {label + ':':<9} {_truncate(value)}" for label, value in _list_details(root) if value]
    if root_causes[most:]:
        output += [f"and {len(root_causes) - most:,} more in the report"]
    output += [f"also broken, but unrelated: {_truncate(cause.headline)}" for cause in others[:most]]
    return map(text.sanitize_text, output)


def _format_observations(root: RootCause) -> list[str]:
    """Format what the failed steps observed. For brevity, show only one observation unless the cause is a suspect."""
    observations = root.observations
    limit = _MAX_ITEMS if root.cause and root.cause.suspect else 1
    return [
        f"Failed: {shorten_message(observation, _OBSERVATION_LENGTH)}" for observation in observations[:limit]
    ]


def _format_heading(root: RootCause) -> str:
    if root.cause and root.cause.suspect:
        return f"suspect: {_truncate(root.cause.statement)}"
    return f"{'cause' if root.incident else 'cause unknown'}: {_truncate(root.title)}"


def _list_details(root: RootCause) -> Iterator[tuple[str, str]]:
    if cause := root.cause:
        yield "down", ", ".join(cause.affects)
        if len(cause.path) > 1:
            yield "path", " > ".join(f"{hop.name}{_LABEL_BY_STATE.get(hop.state, '')}" for hop in cause.path)
        # Skip evidence that only repeats the message.
        quotes = [quote for quote in cause.evidence if not quote.endswith(cause.message or "\n")]
        for quote in quotes[:_MAX_QUOTES]:
            first, *rest = quote.splitlines() or [""]
            yield from (("evidence", line) for line in (first, *rest[-_MAX_QUOTES:]))
        yield "changed", cause.change
        yield "revert", cause.revert
    yield root.advice_label.lower(), root.incident.cure if root.incident else ""
    yield "red", text.join_with_and([result.scenario.id for result in root.results])


def _truncate(line: str) -> str:
    return text.truncate_end(" ".join(line.split()), _MAX_LINE_LENGTH)
