"""Finds the root causes of a failed step. This is the entry point of the tracing package.

A cause is the first network hop at which a request fails, or the deepest finding among the Kubernetes objects that
the step depends on.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from urllib.parse import urlsplit

from clusterspec.check import health
from clusterspec.check.diagnosis.request_rules import ERROR_ANSWER, LOGIN_REFUSED
from clusterspec.check.health import Ref, Snapshot
from clusterspec.check.health.operators.reconciliation import NOT_RECONCILED
from clusterspec.check.health.settings.acceptance import Acceptance
from clusterspec.check.tracing import failed_step, objects, websites
from clusterspec.check.tracing.failed_step import Failure
from clusterspec.check.tracing.websites import Network
from clusterspec.core.findings.finding import Finding
from clusterspec.probes.together import map_concurrently

_CLIENT_IS_MISREGISTERED = re.compile(
    r"(?i)(?:invalid|unauthorized|unknown)[ _](?:scope|client|redirect)|unsupported[ _](?:grant|response)"
)
"""Errors of OAuth, such as "Invalid scopes: email groups" or "oauth2: unauthorized_client"."""
_LASTING_SECONDS = 60.0
"""A repeating failure older than this is assumed to persist."""
_MAX_OTHER_PROBLEMS = 50


def find_root_causes(
    failure: Failure, snapshot: Snapshot | None, needed: Sequence[str], network: Network | None
) -> tuple[Finding, ...]:
    """Return the confirmed causes of a failure, or else the possible ones.

    `snapshot` is None if the API server does not respond. `needed` holds name patterns of the objects that the
    scenario depends on. Without `network`, the network is not traced.
    """
    causes = [*_find_login_rejections(failure)]
    if network is not None:
        urls = failed_step.list_failed_urls(failure, snapshot)
        by_url = map_concurrently(lambda url: websites.find_url_causes(url, failure, snapshot, network), urls)
        causes += (cause for url_causes in by_url.values() for cause in url_causes)
    if snapshot is not None:
        causes += _trace_objects(failure, snapshot, needed)
        causes = [_with_safe_advice(cause, snapshot) for cause in causes]
    return _deduplicate(_drop_explained(causes))


def add_dependency_paths(step_findings: Iterable[Finding], snapshot: Snapshot) -> tuple[Finding, ...]:
    """Add to each finding its dependency path and the cluster change that preceded it, where these are known."""
    findings = (objects.convert_cause(snapshot, root) for root in snapshot.derived(health.find_root_causes))
    roots = {finding: finding for finding in findings}

    def with_path(finding: Finding) -> Finding:
        root = roots.get(finding, finding)
        evidence = tuple(quote for quote in finding.evidence if not (root.change and root.change in quote))
        source = finding if finding.path else root
        return replace(finding, path=source.path, change=source.change, evidence=evidence)

    return tuple(map(with_path, step_findings))


def deepen_host_findings(
    causes: Sequence[Finding], failure: Failure, snapshot: Snapshot | None, network: Network | None
) -> tuple[Finding, ...]:
    """Return the findings about published hosts, each replaced by its deeper causes if it has any.

    A client sees only where its request fails. With an inventory, more of the path is known: the VPS, the tunnel, the
    name servers, and the pods from their nodes.
    """
    traced: list[Finding] = []
    for original in causes:
        deeper: list[Finding] = []
        if network and original.shallow:
            for host in original.affects:
                deeper += websites.find_url_causes(f"https://{host}/", failure, snapshot, network)
        deeper = [
            cause
            for cause in deeper
            if cause.affects and not cause.suspect and cause.rule not in {ERROR_ANSWER, original.rule}
        ]
        traced += deeper or [original]
    return _deduplicate(traced)


def list_unrelated_problems(
    snapshot: Snapshot, causes: Sequence[Finding], accepted: Iterable[Acceptance] = ()
) -> tuple[Finding, ...]:
    """Return the cluster's problems that are unrelated to these causes and that the user has not accepted.

    The returned findings carry no evidence.
    """
    reported_objects = {cause.object for cause in causes} | {
        link.subject for cause in causes for link in cause.path
    }
    problems = [
        root.finding
        for root in snapshot.derived(health.find_root_causes)
        if root.finding and _is_problem(root)
    ]
    unaccepted = health.apply_acceptances(problems, accepted, snapshot.taken.date()).open
    others = [finding for finding in unaccepted if finding.object not in reported_objects]
    shown = others[:_MAX_OTHER_PROBLEMS]
    return tuple(Finding(other.object, other.reason, other.message, rule=other.rule) for other in shown)


def find_permanent_failure(
    failure: Failure, snapshot: Snapshot, needed: Sequence[str], within: float
) -> str | None:
    """Return why a step that polls for ``within`` seconds cannot succeed, or None if it still can."""
    causes = [
        *objects.trace_needed_objects(snapshot, needed),
        *objects.trace_named_objects(failure, snapshot),
    ]
    if failure.asked == "page" and not failure.signs_in:
        for url in failed_step.list_failed_urls(failure, snapshot):
            causes += objects.flatten_causes(health.trace_root_cause(snapshot, url, "http"))
    for cause in causes:
        # The scenario's own objects may be meant to fail.
        is_from_scenario = any(map(failed_step.is_scenario_object, cause.path))
        if (
            cause.finding
            and cause.certainty == "cause"
            and not is_from_scenario
            and _will_persist(cause.finding, snapshot, within)
        ):
            return str(cause.finding)
    return None


def _is_problem(root: health.Cause) -> bool:
    """Whether a root cause is a problem, or a warning that explains a problem."""
    return any(finding.level == "problem" for finding in (root.finding, *root.symptoms) if finding)


def _will_persist(finding: Finding, snapshot: Snapshot, wait_seconds: float) -> bool:
    """Whether a finding will outlast the polling timeout. A mere warning never justifies giving up early."""
    if finding.level == "warning" or finding.latent or finding.young:
        return False
    rule = finding.rule
    if health.settled(finding) or (rule and rule.idle):
        return True
    age = snapshot.age(finding.since) if finding.since else 0.0
    return age > (_LASTING_SECONDS if rule and rule.repeats else max(wait_seconds, _LASTING_SECONDS))


def _trace_objects(failure: Failure, snapshot: Snapshot, needed: Sequence[str]) -> list[Finding]:
    outages = [
        objects.convert_cause(snapshot, cause) for cause in objects.trace_needed_objects(snapshot, needed)
    ]
    step_causes = [
        objects.convert_cause(snapshot, cause) for cause in objects.trace_named_objects(failure, snapshot)
    ]
    # An unreconciled object is not a separate cause while its controller is down.
    return [*outages, *(cause for cause in step_causes if not (outages and cause.rule is NOT_RECONCILED))]


def _find_login_rejections(failure: Failure) -> Iterator[Finding]:
    """Yield the error that an application or the identity provider has shown at a login."""
    for party, page in failed_step.find_login_rejections(failure):
        # A page's first line may be a mere heading, and a summary shows only that line.
        message = " ".join(page.split())
        if party == failed_step.IDENTITY_PROVIDER_LABEL:
            issuer = urlsplit(failure.settings.get("identity.issuer", ""))
            subject = Ref("IdentityProvider", "", issuer.hostname or "")
        else:
            kind = "Client" if _CLIENT_IS_MISREGISTERED.search(message) else "Application"
            subject = Ref(kind, "", party.lower())
        yield Finding.of(LOGIN_REFUSED, subject, message)


def _with_safe_advice(cause: Finding, snapshot: Snapshot) -> Finding:
    """Replace a suspect's remediation with read-only advice, since it might delete or expose something."""
    if not cause.suspect or cause.rule is ERROR_ANSWER:
        return cause
    return replace(cause, remediation=objects.suggest_inspection(snapshot, cause))


def _drop_explained(causes: list[Finding]) -> list[Finding]:
    """If there is a conclusive cause, keep suspects and rejected logins only for still unexplained hosts."""
    conclusive = [cause for cause in causes if cause.conclusive]
    if not conclusive:
        return causes
    explained = {host for cause in conclusive for host in cause.affects}
    return [
        cause
        for cause in causes
        if not (cause.suspect or cause.rule is LOGIN_REFUSED) or not explained.issuperset(cause.affects)
    ]


def _deduplicate(causes: Iterable[Finding]) -> tuple[Finding, ...]:
    """Merge the causes that have the same object and reason, and list the confirmed causes first."""
    merged: dict[Finding, Finding] = {}
    for cause in sorted(causes, key=lambda cause: cause.suspect):
        first = merged.get(cause, cause)
        merged[cause] = replace(first, affects=tuple(dict.fromkeys(first.affects + cause.affects)))
    return tuple(merged.values())
