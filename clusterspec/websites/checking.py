"""The scenarios of ``clusterspec check --network``, decided without pytest: the published hosts, and firing alerts."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime

from clusterspec.findings.finding import Finding
from clusterspec.health import Snapshot
from clusterspec.health.scenarios import results, verdicts
from clusterspec.health.settings.acceptance import Acceptance
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.observability import firing
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.reports.model import Application, Observation, Scenario, Step, Verdict
from clusterspec.text import first_line
from clusterspec.websites import checks, promises
from clusterspec.websites.survey import Survey

_ALERTS = "no-urgent-alert"


def of_websites(survey: Survey, accepted: Sequence[Acceptance]) -> Iterator[Scenario]:
    """Yield the record of each promise."""
    written = verdicts.of_feature("networking/websites.feature")
    for promise in checks.PROMISES:
        outcome = checks.outcome(survey, promise)
        if not outcome.is_decided:
            verdict = Verdict.UNKNOWN if outcome.obstacle else Verdict.UNSUPPORTED
            why = outcome.obstacle or checks.why_unsupported(survey, promise, outcome)
            yield _with_verdict(written[promise], verdict, why)
            continue
        seen = [Observation(kept.host, kept.seen) for kept in outcome.kept]
        scenario = _judged(written[promise], outcome.findings, seen, survey.snapshot, accepted)
        yield replace(scenario, not_judged=(*outcome.gaps, *checks.stand_in(survey)))


def of_alerts(api: Api, snapshot: Snapshot, accepted: Sequence[Acceptance]) -> Scenario:
    """Return the record of the scenario about the alerts that fire now."""
    # The feature's own scenario needs an inventory, and demands that there are critical rules.
    step = Step("Then", "no urgent alert fires", Verdict.NOT_RUN)
    written = replace(
        verdicts.of_feature("observability/alerts.feature")[promises.CRITICAL_ALERTS],
        id=_ALERTS,
        name="No urgent alert fires",
        steps=(step,),
    )
    if snapshot.namespace:
        return _with_verdict(
            written, Verdict.UNSUPPORTED, f"the check is limited to the namespace {snapshot.namespace}"
        )
    try:
        found = firing.firing(api)
    except firing.Refused as error:
        return _with_verdict(
            written, Verdict.UNSUPPORTED, f"the user may not read the alerts: {error.because}"
        )
    except CannotObserve as error:
        return _with_verdict(written, Verdict.UNKNOWN, str(error))
    if found is None:
        return _with_verdict(written, Verdict.UNSUPPORTED, "there is no Alertmanager or Prometheus")
    seen = [Observation("where the alerts were read", ", ".join(found.sources))]
    return _judged(written, found.findings, seen, snapshot, accepted)


def _with_verdict(
    scenario: Scenario, verdict: Verdict, error: str, seen: Sequence[Observation] = ()
) -> Scenario:
    *before, last = (replace(step, verdict=verdict) for step in scenario.steps)
    last = replace(last, error=error, observed=first_line(error), observations=tuple(seen))
    return replace(scenario, verdict=verdict, reason=first_line(error), steps=(*before, last))


def _judged(
    scenario: Scenario,
    findings: Sequence[Finding],
    seen: Sequence[Observation],
    snapshot: Snapshot,
    accepted: Sequence[Acceptance],
) -> Scenario:
    found = results.sort(findings, snapshot.expectations, accepted, datetime.now(UTC).date())
    verdict = Verdict.FAIL if found.open else Verdict.PASS
    return verdicts.with_findings(
        _with_verdict(scenario, verdict, "\n".join(map(str, found.open)), seen), found
    )


def with_answers(applications: Sequence[Application], scenarios: Sequence[Scenario]) -> Iterator[Application]:
    """Yield the websites and workloads of a check's page. A website that the objects show as healthy may be down."""
    causes = (
        cause for scenario in scenarios if scenario.id in checks.PROMISES for cause in scenario.diagnosis
    )
    down = {host: cause for cause in causes for host in cause.affects}
    for application in applications:
        if application.kind == "Website" and (cause := down.get(application.name)):
            named = {"object": cause.object, "reason": cause.reason}
            yield replace(application, state="down", detail="", path=cause.path, **named)
        else:
            yield application
