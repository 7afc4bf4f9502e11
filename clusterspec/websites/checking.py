"""Evaluate the host and alert scenarios of ``clusterspec check --network`` without pytest."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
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
from clusterspec.websites import checks, losses, promises, served, sign_in
from clusterspec.websites.outcome import Outcome
from clusterspec.websites.survey import Survey

_FEATURE = "networking/websites.feature"


def of_websites(survey: Survey, accepted: Sequence[Acceptance]) -> Iterator[Scenario]:
    """Yield a scenario record for each website requirement."""
    written = verdicts.of_feature(_FEATURE)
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


def of_visitors(
    survey: Survey,
    accepted: Sequence[Acceptance],
    starts: Mapping[str, Sequence[str]],
    earlier: Scenario | None,
) -> tuple[Scenario, ...]:
    """Return the website scenario records, then the records for logins and for previously served paths.

    starts: additional login paths, by host. earlier: the previous record of `promises.STILL_SERVED`.
    """
    promised = tuple(of_websites(survey, accepted))
    basic = (result for result in promised if result.id in {promises.RESOLVE, promises.ANSWER})
    down = {
        host for result in basic for cause in (*result.diagnosis, *result.accepted) for host in cause.affects
    }
    ways = sign_in.ways(survey, starts, down)
    compared = losses.compare(survey, ways, [*served.recalled(earlier)], down)
    logins = Outcome.of(result for way in ways for result in way.results)
    of_logins = _own(
        promises.SIGN_IN, "every login leads to a provider that accepts it, and back to its callback"
    )
    if logins.is_decided:
        seen = [Observation(kept.host, kept.seen) for kept in logins.kept]
        of_logins = _judged(of_logins, logins.findings, seen, survey.snapshot, accepted)
    else:
        of_logins = _with_verdict(
            of_logins, Verdict.UNSUPPORTED, "there is no host with a login at a provider"
        )
    of_losses = _own(
        promises.STILL_SERVED, "what an earlier run was served is still served, or no longer published"
    )
    if compared.served or compared.findings:
        seen = [one.observation() for one in compared.served]
        of_losses = _judged(
            of_losses, Outcome.of(compared.findings).findings, seen, survey.snapshot, accepted
        )
    else:
        of_losses = _with_verdict(of_losses, Verdict.UNSUPPORTED, "there is no website")
    # A script-only page is not a gap in coverage if the host's login was found at another URL.
    found = {way.entrance.host for way in ways if way.entrance.login}
    hidden = (
        result
        for way in ways
        if way.entrance.login or way.entrance.host not in found
        for result in way.results
    )
    return (*promised, replace(of_logins, not_judged=Outcome.of(hidden).gaps), of_losses)


def _own(name: str, promise: str) -> Scenario:
    """Build the record of a scenario that exists only in `check`; a full run uses the inventory instead."""
    return replace(
        verdicts.of_feature(_FEATURE)[promises.ANSWER],
        id=name,
        name=promise.capitalize(),
        description="",
        steps=(Step("Then", promise, Verdict.NOT_RUN),),
    )


def of_alerts(api: Api, snapshot: Snapshot, accepted: Sequence[Acceptance]) -> Scenario:
    """Return the record of the scenario about the alerts that fire now."""
    # The feature's own scenario needs an inventory, and demands that there are critical rules.
    step = Step("Then", "no urgent alert fires", Verdict.NOT_RUN)
    written = replace(
        verdicts.of_feature("observability/alerts.feature")[promises.CRITICAL_ALERTS],
        id=promises.URGENT_ALERTS,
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
    """Yield the report's applications, marking a website down if requests to it failed."""
    causes = (
        cause for scenario in scenarios if scenario.id in promises.OF_HOSTS for cause in scenario.diagnosis
    )
    down = {host: cause for cause in causes for host in cause.affects}
    for application in applications:
        if application.kind == "Website" and (cause := down.get(application.name)):
            named = {"object": cause.object, "reason": cause.reason}
            yield replace(application, state="down", detail="", path=cause.path, **named)
        else:
            yield application
