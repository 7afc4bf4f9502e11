"""Evaluate the host and alert scenarios of ``clusterspec check --network`` without pytest.

The results are returned as scenario records, so that reports treat them like those of a pytest run.
"""

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime

from clusterspec.check.health import Snapshot
from clusterspec.check.health.scenarios import results, verdicts
from clusterspec.check.health.settings.acceptance import Acceptance
from clusterspec.check.websites import checks, losses, promises, served, sign_in
from clusterspec.check.websites.outcome import Outcome
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.core.findings.finding import Finding
from clusterspec.core.text import first_line
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.observability import firing
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.reports.record.model import Application, NotJudged, Observation, Scenario, Step, Verdict

_FEATURE = "networking/websites.feature"


@dataclass(frozen=True, slots=True)
class SignalComparison:
    """The result of comparing endpoints and monitoring data with an earlier run."""

    observations: tuple[Observation, ...] = ()
    findings: tuple[Finding, ...] = ()
    gaps: tuple[NotJudged, ...] = ()


def check_websites(survey: WebsiteSurvey, accepted: Sequence[Acceptance]) -> Iterator[Scenario]:
    """Yield a scenario record for each website requirement."""
    records = verdicts.load_feature_scenarios(_FEATURE)
    for requirement in checks.REQUIREMENTS:
        outcome = checks.check_requirement(survey, requirement)
        if not outcome.is_decided:
            verdict = Verdict.UNKNOWN if outcome.obstacle else Verdict.UNSUPPORTED
            reason = outcome.obstacle or checks.explain_unsupported(survey, requirement, outcome)
            yield _with_verdict(records[requirement], verdict, reason)
            continue
        observations = [Observation(passed_host.host, passed_host.seen) for passed_host in outcome.kept]
        scenario = _apply_findings(
            records[requirement], outcome.findings, observations, survey.snapshot, accepted
        )
        yield replace(scenario, not_judged=(*outcome.gaps, *checks.list_internet_gaps(survey)))


def check_websites_and_logins(
    survey: WebsiteSurvey,
    accepted: Sequence[Acceptance],
    starts: Mapping[str, Sequence[str]],
    earlier: Scenario | None,
    compare_signals: Callable[[Collection[str], Sequence[str]], SignalComparison] | None = None,
) -> tuple[Scenario, ...]:
    """Return the website scenario records, then the records for logins and for previously served paths.

    `starts` holds additional login paths by host. `earlier` is the previous run's `promises.STILL_SERVED` record.
    `compare_signals` compares everything but pages with that run, given the failing hosts and the login URLs.
    """
    website_records = tuple(check_websites(survey, accepted))
    reachability_records = (
        result for result in website_records if result.id in {promises.HOSTS_RESOLVE, promises.HOSTS_RESPOND}
    )
    down_hosts = {
        host
        for result in reachability_records
        for cause in (*result.diagnosis, *result.accepted)
        for host in cause.affects
    }
    flows = sign_in.follow_logins(survey, starts, down_hosts)
    comparison = losses.compare(survey, flows, [*served.load_served_entries(earlier)], down_hosts)
    login_record = _build_login_record(flows, survey.snapshot, accepted)
    regression_record = _build_check_scenario(
        promises.STILL_SERVED,
        "everything that worked in an earlier run still works, or was removed on purpose",
    )
    failing_hosts = down_hosts.union(*(finding.affects for finding in comparison.findings))
    login_urls = [flow.entrance.login for flow in flows if flow.entrance.login]
    signals = compare_signals(failing_hosts, login_urls) if compare_signals else SignalComparison()
    observations = [*(entry.observation() for entry in comparison.served), *signals.observations]
    if observations or comparison.findings or signals.findings:
        regression_record = _apply_findings(
            replace(regression_record, not_judged=signals.gaps),
            Outcome.of((*comparison.findings, *signals.findings)).findings,
            observations,
            survey.snapshot,
            accepted,
        )
    else:
        regression_record = _with_verdict(regression_record, Verdict.UNSUPPORTED, "there is no website")
    return (*website_records, login_record, regression_record)


def _build_login_record(
    flows: Sequence[sign_in.LoginFlowResult], snapshot: Snapshot, accepted: Sequence[Acceptance]
) -> Scenario:
    record = _build_check_scenario(
        promises.SIGN_IN, "every login leads to a provider that accepts it, and back to its callback"
    )
    logins = Outcome.of(result for flow in flows for result in flow.results)
    if logins.is_decided:
        observations = [Observation(passed_host.host, passed_host.seen) for passed_host in logins.kept]
        record = _apply_findings(record, logins.findings, observations, snapshot, accepted)
    else:
        record = _with_verdict(record, Verdict.UNSUPPORTED, "no host uses an identity provider for login")
    # A script-only page is not a gap in coverage if the host's login was found at another URL.
    hosts_with_login = {flow.entrance.host for flow in flows if flow.entrance.login}
    counted = [flow for flow in flows if flow.entrance.login or flow.entrance.host not in hosts_with_login]
    return replace(record, not_judged=Outcome.of(result for flow in counted for result in flow.results).gaps)


def _build_check_scenario(name: str, requirement: str) -> Scenario:
    """Build the record of a scenario that exists only in `check`; a full run uses the inventory instead."""
    return replace(
        verdicts.load_feature_scenarios(_FEATURE)[promises.HOSTS_RESPOND],
        id=name,
        name=requirement.capitalize(),
        description="",
        steps=(Step("Then", requirement, Verdict.NOT_RUN),),
    )


def check_alerts(api: Api, snapshot: Snapshot, accepted: Sequence[Acceptance]) -> Scenario:
    """Return the record of the scenario about the alerts that fire now."""
    # The feature's own scenario needs an inventory, and demands that there are critical rules.
    step = Step("Then", "no urgent alert fires", Verdict.NOT_RUN)
    record = replace(
        verdicts.load_feature_scenarios("observability/alerts.feature")[promises.CRITICAL_ALERTS],
        id=promises.URGENT_ALERTS,
        name="No urgent alert fires",
        steps=(step,),
    )
    if snapshot.namespace:
        return _with_verdict(
            record, Verdict.UNSUPPORTED, f"the check is limited to the namespace {snapshot.namespace}"
        )
    try:
        alerts = firing.read_firing_alerts(api)
    except firing.Refused as error:
        return _with_verdict(
            record, Verdict.UNSUPPORTED, f"the user may not read the alerts: {error.because}"
        )
    except CannotObserve as error:
        return _with_verdict(record, Verdict.UNKNOWN, str(error))
    if alerts is None:
        return _with_verdict(record, Verdict.UNSUPPORTED, "there is no Alertmanager or Prometheus")
    observations = [Observation("where the alerts were read", ", ".join(alerts.sources))]
    return _apply_findings(record, alerts.findings, observations, snapshot, accepted)


def _with_verdict(
    scenario: Scenario, verdict: Verdict, error: str, observations: Sequence[Observation] = ()
) -> Scenario:
    *before, last = (replace(step, verdict=verdict) for step in scenario.steps)
    last = replace(last, error=error, observed=first_line(error), observations=tuple(observations))
    return replace(scenario, verdict=verdict, reason=first_line(error), steps=(*before, last))


def _apply_findings(
    scenario: Scenario,
    findings: Sequence[Finding],
    observations: Sequence[Observation],
    snapshot: Snapshot,
    accepted: Sequence[Acceptance],
) -> Scenario:
    grouped = results.classify_findings(findings, snapshot.expectations, accepted, datetime.now(UTC).date())
    verdict = Verdict.FAIL if grouped.open else Verdict.PASS
    return verdicts.with_findings(
        _with_verdict(scenario, verdict, "\n".join(map(str, grouped.open)), observations), grouped
    )


def mark_down_websites(
    applications: Sequence[Application], scenarios: Sequence[Scenario]
) -> Iterator[Application]:
    """Yield the report's applications, marking a website down if requests to it failed."""
    causes = (
        cause
        for scenario in scenarios
        if scenario.id in promises.HOST_SCENARIOS
        for cause in scenario.diagnosis
    )
    down = {host: cause for cause in causes for host in cause.affects}
    for application in applications:
        if application.kind == "Website" and (cause := down.get(application.name)):
            cause_fields = {"object": cause.object, "reason": cause.reason}
            yield replace(application, state="down", detail="", path=cause.path, **cause_fields)
        else:
            yield application
