"""The library step for PromQL queries."""

import json
import math
import re
import sys
from collections.abc import Sequence

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.shared.monitoring import Monitoring
from clusterspec.journeys.shared.sentences import WITHIN_SUFFIX
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.comparisons import COMPARISON, Comparison, parse_comparison
from clusterspec.journeys.steps.declaration import Effect, capture_quoted, library_step
from clusterspec.journeys.steps.infrastructure_rules import METRIC_OUT_OF_BOUNDS
from clusterspec.journeys.steps.journey import Journey
from clusterspec.journeys.steps.polling import Evaluation, get_timeouts
from clusterspec.journeys.wiring import Wait
from clusterspec.probes.observability.expressions import QueryResult, fetch_result
from clusterspec.probes.observability.servers import Failed, Sample

# Matches a PromQL string, with its operator if that is =~ or !~, or else a placeholder outside any string.
_STRING_OR_PLACEHOLDER = re.compile(
    rf"""(?P<regex>[=!]~\s*)?(?P<string>"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*')|{placeholders.PLACEHOLDER.pattern}"""
)
# Matches a plain selector such as up{job="wiki"}, without a function or an operator.
_SELECTOR = re.compile(r"""\s*[\w:]*\s*(?:\{(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|[^}"'])*\}\s*)?""")
_MAX_SHOWN_SERIES = 10


def expand_query(written: str, lookup: placeholders.Lookup) -> str:
    """Substitute placeholders so that a value cannot change the structure of a query. Raises ValueError."""

    def substitute(match: re.Match[str]) -> str:
        def escape(value: str) -> str:
            if match["string"]:
                text = re.escape(value) if match["regex"] else value
                return re.sub(r"""["'\\\n]""", lambda character: f"\\x{ord(character[0]):02x}", text)
            if not re.fullmatch(r"-?[\w.:]+", value):
                raise ValueError(f"{match[0]} is not a number, a duration or a name; put it in quotes")
            return value

        return placeholders.expand_text(match[0], lookup, escape)

    return _STRING_OR_PLACEHOLDER.sub(substitute, written)


def _parse_bound(written: str, lookup: placeholders.Lookup) -> Comparison:
    bound = parse_comparison(written, lookup)
    is_numeric = bound.verb.startswith("is") and re.fullmatch(r"-?\d[\d.eE+-]*", bound.operand or "")
    if not is_numeric and bound.verb != "exists":
        raise ValueError("compare a query with a number; to require no series, write `absent(…)` and `is 1`")
    return Comparison(bound.verb, bound.operand)


def evaluate_samples(samples: Sequence[Sample], bound: Comparison) -> Evaluation:
    """Require at least one sample, and the bound for every sample. NaN meets no bound."""
    if not samples:
        return Evaluation(is_met=False, description="the query returned no series")
    largest = sys.float_info.max  # Comparisons do not accept infinity.
    failing = [
        sample
        for sample in samples
        if math.isnan(sample.value) or not bound.holds(max(-largest, min(sample.value, largest)))
    ]
    values = ", ".join(
        f"{sample.value:.15g}{f' for {json.dumps(sample.labels)}' if sample.labels else ''}"
        for sample in (failing or samples)[:_MAX_SHOWN_SERIES]
    )
    return Evaluation(not failing, f"{len(failing or samples)} of {len(samples)} series: {values}")


def _evaluate_result(result: QueryResult, query: str, bound: Comparison) -> Evaluation:
    """Evaluate the samples. For a partial result (`gap`), raise CannotObserve unless the failure is certain."""
    evaluation = evaluate_samples(result.samples, bound)
    # A failing series of a plain selector is certain. A computed value, such as `count(up)`, depends on missing data.
    has_failing_series = result.samples and not evaluation.is_met
    if result.gap and not (has_failing_series and _SELECTOR.fullmatch(query)):
        raise result.gap
    notes = [*result.warnings, *([result.gap.because] if result.gap else ())]
    return Evaluation(evaluation.is_met, "; ".join([evaluation.description, *notes]))


@library_step(
    rf"the PromQL query {capture_quoted('query')} {COMPARISON}{WITHIN_SUFFIX}",
    area="Vault and metrics",
    effect=Effect.READS,
    validate=lambda arguments: _parse_bound(arguments["comparison"], lambda _name: 0),
    examples=[
        "Then the PromQL query \"up{job='wiki'}\" is 1",
        'Then the PromQL query "time() - wiki_last_backup_seconds" is at most 86400',
    ],
)
def check_query(
    journey: Journey,
    eventually: Wait,
    monitoring: Monitoring,
    query: str,
    comparison: str,
    within: str | None,
) -> None:
    """Compare every series of an instant query with a number. An empty result or NaN fails. Needs `[metrics]`."""
    query, bound = expand_query(query, journey.get_value), _parse_bound(comparison, journey.get_value)

    def observe() -> Evaluation | list[Finding]:
        try:
            return _evaluate_result(fetch_result(monitoring.metrics(), query), query, bound)
        except Failed as failure:
            return [failure.finding]

    with blaming(METRIC_OUT_OF_BOUNDS, Ref("Query", "", query)):
        eventually(
            observe,
            lambda result: isinstance(result, Evaluation) and result.is_met,
            expected=f"every series of {query} {bound}",
            timeouts=get_timeouts(journey, within, "scraped"),
        )
