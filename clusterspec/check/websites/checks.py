"""Lists the requirements that every website of the cluster must meet, and evaluates them."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass

from clusterspec.check.health import Snapshot
from clusterspec.check.health.ingress.hosts import ROUTE_KINDS, PublishedHost
from clusterspec.check.websites import answers, certificates, internal, logins, names, passthrough, promises
from clusterspec.check.websites.outcome import HostNotChecked, HostResult, Outcome
from clusterspec.check.websites.survey import WebsiteSurvey
from clusterspec.check.websites.visitor import WebsiteClient
from clusterspec.core.findings.finding import Finding
from clusterspec.core.text import join_with_and, pluralize
from clusterspec.reports.record.model import NotJudged

_ANY_HOST = "published host"


@dataclass(frozen=True, slots=True)
class WebsiteRequirement:
    """A website requirement.

    `judge` checks one host. `noun` describes the hosts that it applies to, for the message "there is no …".
    """

    judge: Callable[[WebsiteSurvey, PublishedHost], Iterable[HostResult]]
    noun: str = _ANY_HOST


REQUIREMENTS: Mapping[str, WebsiteRequirement] = {
    promises.HOSTS_RESOLVE: WebsiteRequirement(names.check_dns),
    promises.HOSTS_RESPOND: WebsiteRequirement(answers.check_responses),
    promises.CERTIFICATES: WebsiteRequirement(certificates.check_certificates, "host with TLS"),
    promises.ENCODED_PATHS: WebsiteRequirement(passthrough.check_encoded_paths, "website"),
    promises.UPLOADS: WebsiteRequirement(passthrough.check_uploads, "website without a login"),
    promises.WEBSOCKETS: WebsiteRequirement(
        passthrough.check_websockets, "website that accepts anonymous WebSocket connections"
    ),
    promises.LOGINS: WebsiteRequirement(logins.check_login_required, "route with a login at the proxy"),
    promises.INTERNAL_HOSTS: WebsiteRequirement(
        internal.check_internal_host, "internal host beside a public address"
    ),
}
"""The requirements, keyed by scenario id in ``features/networking/websites.feature``."""


def check_requirement(survey: WebsiteSurvey, scenario: str) -> Outcome:
    """Check one requirement, given by scenario id, on all hosts. Raises CannotObserve if a client is unreachable."""
    # Fill the cached properties first, because the hosts are checked in threads that share them.
    _ = survey.names if REQUIREMENTS[scenario].judge is names.check_dns else survey.visits
    results = survey.check_each_host(REQUIREMENTS[scenario].judge)
    results += (HostNotChecked(name, "wildcard hosts are not requested") for name in survey.wildcards)
    unread = [kind for kind in ROUTE_KINDS if kind in survey.snapshot.unread]
    results += (
        HostNotChecked(f"{kind} hosts", f"{join_with_and(unread)} could not be listed", blocked=True)
        for kind in unread
    )
    return Outcome.of(results)


def list_website_findings(
    snapshot: Snapshot, hosts: Iterable[str] | None, visitor: WebsiteClient
) -> tuple[Finding, ...]:
    """Check all requirements on the given hosts (None for all); return the distinct problems and warnings."""
    return check_all_requirements(WebsiteSurvey(snapshot, visitor, hosts))


def check_all_requirements(survey: WebsiteSurvey) -> tuple[Finding, ...]:
    """Return the problems and warnings of the hosts of a survey, each once."""
    return Outcome.of(
        finding for scenario in REQUIREMENTS for finding in check_requirement(survey, scenario).findings
    ).findings


def explain_unsupported(survey: WebsiteSurvey, scenario: str, undecided: Outcome) -> str:
    """Explain why a requirement applies to no host."""
    noun = REQUIREMENTS[scenario].noun if survey.hosts else _ANY_HOST
    return "; ".join(
        (f"there is no {noun}", *(f"{gap.what} not checked: {gap.why}" for gap in undecided.gaps))
    )


def list_internet_gaps(survey: WebsiteSurvey) -> tuple[NotJudged, ...]:
    """Return a "not checked" entry for possibly public hosts that were requested only from the workstation."""
    hostnames = [
        name
        for name, resolution in survey.names.items()
        if resolution.vantage is not survey.visitor.internet and not survey.hosts[name].internal
    ]
    reason = f"the requests were sent from {survey.visitor.workstation.name}"
    subject = f"access from the internet to {pluralize(len(hostnames), 'host')}"
    return (NotJudged(len(hostnames), subject, reason, tuple(hostnames)),) if hostnames else ()
