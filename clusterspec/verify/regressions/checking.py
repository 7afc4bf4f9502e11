"""Observe all signals, such as redirects, API paths and scrape targets, and compare them with an earlier run."""

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import replace

from clusterspec.check.websites.checking import SignalComparison
from clusterspec.core import text
from clusterspec.probes.observability.servers import Failed
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.reports.record.model import NotJudged, Scenario
from clusterspec.verify.regressions import apis, errors, log_streams, metrics, published, redirects, signals
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.signals import Signal, Signals

Source = Callable[[SignalContext, Signals], Iterable[Signal]]
_ENDPOINT_SOURCES: Mapping[str, Source] = {
    "HTTP redirect": redirects.observe_redirects,
    "API path": apis.observe_apis,
    "webhook": published.observe_webhooks,
    "status URL": published.observe_status_urls,
}
_PASSIVE_SOURCES: Mapping[str, Source] = {
    "Prometheus signal": metrics.observe_metrics,
    "log stream": log_streams.observe_log_streams,
    "container log": errors.observe_errors,
}
"""These run after the requests to the endpoints, which make applications write to their logs."""


def compare_with_earlier_run(
    context: SignalContext,
    earlier: Scenario | None,
    failing_hosts: Collection[str],
    login_urls: Sequence[str],
) -> SignalComparison:
    """Return the regressions since the run that has the record `earlier`, and the signals for the next run."""
    context = replace(context, failing_hosts=failing_hosts, login_urls=login_urls)
    sources = {**_ENDPOINT_SOURCES, **_PASSIVE_SOURCES}
    results = [
        result
        for names in (_ENDPOINT_SOURCES, _PASSIVE_SOURCES)
        for result in map_concurrently(
            lambda name: compare_source(context, name, sources[name], earlier), names
        ).values()
    ]
    return SignalComparison(
        tuple(observation for result in results for observation in result.observations),
        tuple(finding for result in results for finding in result.findings),
        tuple(gap for result in results for gap in result.gaps),
    )


def compare_source(
    context: SignalContext, name: str, observe: Source, earlier: Scenario | None
) -> SignalComparison:
    """Compare the signals of one source. Report a gap for changed signals that cannot be observed."""
    before = signals.load_signals(name, earlier)
    try:
        current = [*observe(context, before)]
    except (CannotObserve, Failed) as error:
        current = [
            replace(signal, state="unknown", detail=text.first_line(str(error))) for signal in before.values()
        ]
    stored, findings = signals.compare_signals(before, current, context.scope, context.snapshot.taken)
    if context.snapshot.namespace:  # a run for one namespace keeps the earlier signals of the others
        observed = {signal.name for signal in current}
        stored += (
            signal
            for signal in before.values()
            if signal.name not in observed and signal.objects[0].namespace != context.snapshot.namespace
        )
    unknown = [
        signal
        for signal in current
        if signal.state == "unknown" and signal.name in before and context.scope.find_changes(*signal.objects)
    ]
    names = tuple(signal.name for signal in unknown)
    gaps = (
        (NotJudged(len(names), text.pluralize(len(names), name), unknown[0].detail, names),)
        if unknown
        else ()
    )
    return SignalComparison(tuple(signals.record_signals(name, stored)), tuple(findings), gaps)
