"""Chooses which root causes to report for a failed scenario when several sources offer one.

There are three sources. A health rule reports a finding about a Kubernetes object. A network trace reports the hop
(such as the DNS server or the VIP) at which a request fails; this is only a symptom, and is marked ``shallow``. A
known issue is a catalogued failure pattern, identified by a slug.

1. A confirmed known issue is listed first, and absorbs the symptoms that it explains.
2. A finding about an object is kept. If a known issue concerns the same object, the finding takes over that issue's
   slug and remediation.
3. A failing network hop is reported only if no known issue explains it.
4. An unconfirmed known issue is reported only if there is no other cause.
5. The cause that the failed step itself declares (``blamed``) is listed after the suspects. It is omitted if a cause
   is confirmed, or if the failure is only a consequence of a known issue.

If the lab's host was overloaded, only the overload is reported, because the resulting timeouts resemble many known
issues. An error on the machine that runs the scenario gets no cause at all.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace

from clusterspec.check.diagnosis import facts, signatures
from clusterspec.check.diagnosis.causes import RootCauseMatcher, discover
from clusterspec.check.diagnosis.known_issue import OBJECT_PLACEHOLDER, fill_template, match_never
from clusterspec.check.diagnosis.request_rules import ERROR_ANSWER
from clusterspec.check.health.operators.rules import SUSPENDED
from clusterspec.check.health.references.missing import KEY_NOT_FOUND
from clusterspec.check.tracing import failed_step
from clusterspec.core.findings.finding import Finding
from clusterspec.core.kube.routes import matches_hostname
from clusterspec.probes.deadlines import HOST_OVERLOADED
from clusterspec.reports.record.causes import cause_to_finding, finding_to_cause, format_headline
from clusterspec.reports.record.model import Cause, Scenario

_MAX_LOCATIONS = 20
_HOST_SPECIFIC_KINDS = ("Ingress", "Certificate")


def assign_causes(
    scenario: Scenario, naming: RootCauseMatcher, settings: Mapping[str, str] | None = None
) -> Scenario:
    """Return a failed scenario with its causes: traced findings, the step's findings and known issues.

    A scenario without a cause of its own may be marked as a consequence of a known issue. `naming` matches scenarios
    against the known issues, and `settings` is the inventory, flattened to dotted keys.
    """
    if any(cause.reason == HOST_OVERLOADED.reason for cause in scenario.diagnosis):
        return replace(scenario, causes=(HOST_OVERLOADED.reason,), root=HOST_OVERLOADED.reason)
    if scenario.has_local_error:
        return scenario
    settings = settings or {}
    matched_slugs = naming.causes(scenario)
    if not matched_slugs and _must_keep_saved_causes(scenario):
        return scenario
    earlier_findings = [cause_to_finding(cause) for cause in scenario.diagnosis if not cause.blamed]
    traced = [
        replace(cause, slug=signatures.find_issue_slug(cause))
        for cause in earlier_findings or get_failing_findings(scenario)
        if not _is_bypassed_suspension(cause, scenario)
    ]
    # If no known issue matches, one may still block a host that the scenario could not reach.
    blocking_slug = "" if matched_slugs else naming.root(scenario)
    issues = naming.issues(scenario, [blocking_slug] if blocking_slug and traced else matched_slugs, settings)
    issues = [issue for issue in issues if not _is_for_other_host(issue, scenario)]
    causes = _summarize_violations(scenario, matched_slugs) or [
        finding_to_cause(cause) for cause in merge_causes(traced, issues, settings)
    ]
    # Without a confirmed cause, add the cause that the step declares (rule 5 above).
    if not blocking_slug and all(cause.suspect for cause in causes):
        causes += (step.blamed for step in scenario.steps if step.blamed)
    # These names become `Scenario.causes`, most certain first.
    names = [name for cause in causes for name in (cause.name, cause.reason)]
    if any(not issue.suspect for issue in issues):
        names += matched_slugs
    return replace(
        scenario,
        causes=tuple(dict.fromkeys(names)),
        root=names[0] if names else blocking_slug,
        diagnosis=tuple(causes),
        tls_failed_at=failed_step.find_tls_failure_hosts(scenario),
    )


def _is_bypassed_suspension(cause: Finding, scenario: Scenario) -> bool:
    """Whether the finding is about a suspended CronJob from which the scenario started a Job anyway."""
    return cause.rule is SUSPENDED and str(cause.object) in scenario.contacted


def get_failing_findings(scenario: Scenario) -> tuple[Finding, ...]:
    """Return the findings that failed a step: from its error or wait, or else from its observations."""
    for step in (step for step in scenario.steps if step.error):
        recorded = facts.find_instances([observation.fact for observation in step.observations], Finding)
        # A warning that was only recorded has not failed the step.
        findings = [*facts.find_instances(step.fact, Finding)] or [
            recorded_finding for recorded_finding in recorded if not recorded_finding.warning
        ]
        if findings:
            # Deduplicate by the stored `Cause`, because `Finding` equality ignores the message.
            return tuple({finding_to_cause(finding): finding for finding in findings}.values())
    return ()


def merge_causes(
    traced: Sequence[Finding], issues: Sequence[Finding], settings: Mapping[str, str]
) -> list[Finding]:
    """Merge traced findings with matching known issues, by the rules in the module docstring."""
    hidden_patterns = [
        fill_template(pattern, settings) for issue in issues for pattern in discover()[issue.slug].hides
    ]
    symptoms = [cause for cause in traced if cause.shallow or cause.object.is_among(hidden_patterns)]
    issues_by_object = {issue.object: issue for issue in issues}
    findings = [
        _apply_known_issue(cause, issues_by_object.get(cause.object))
        for cause in traced
        if cause not in symptoms
    ]
    remaining_issues = [issue for issue in issues if not any(_supersedes(cause, issue) for cause in findings)]
    confirmed = [issue for issue in remaining_issues if not issue.suspect]
    explained = [(symptom, _find_explaining_issue(symptom, symptoms, confirmed)) for symptom in symptoms]
    causes: list[Finding] = []
    for issue in confirmed:
        its_symptoms = [symptom for symptom, explanation in explained if explanation is issue]
        causes.append(_with_symptoms(_mark_certificate_hosts_down(issue, findings), its_symptoms))
    causes += findings
    causes += (symptom for symptom, explanation in explained if explanation is None)
    if any(not cause.suspect for cause in causes):
        causes = [cause for cause in causes if not _is_indirect_suspect(cause)]
    return causes or remaining_issues


def _is_indirect_suspect(cause: Finding) -> bool:
    """Whether a suspect is only indirectly related to the failure and takes no host down."""
    return cause.suspect and len(cause.path) > 1 and not cause.affects


def _supersedes(finding: Finding, issue: Finding) -> bool:
    """Whether tracing ended at a known issue's object, or found a confirmed cause behind that object."""
    return finding.object == issue.object or (not finding.suspect and finding.passes(issue.object))


def _apply_known_issue(finding: Finding, issue: Finding | None) -> Finding:
    """Copy the slug and remediation of a confirmed known issue to a finding about the same object."""
    if issue is None or issue.suspect or not discover()[issue.slug].can_be_behind(finding):
        return finding
    if finding.suspect and finding.rule is KEY_NOT_FOUND:
        return issue  # the missing key is optional, so the known issue does not confirm that finding
    if discover()[issue.slug].is_structural:
        return replace(issue, affects=finding.affects).with_evidence(format_headline(finding))
    return replace(
        finding,
        slug=issue.slug,
        remediation=issue.remediation,
        suspect=False,
        symptom=finding.symptom or issue.symptom,
        hosts=issue.hosts or finding.hosts,
    )


def _find_explaining_issue(
    symptom: Finding, symptoms: Sequence[Finding], issues: Sequence[Finding]
) -> Finding | None:
    """Return the first known issue that explains a symptom, or None."""
    for issue in issues:
        if not discover()[issue.slug].can_be_behind(symptom):
            continue
        if issue.object.kind == "Issuer":  # unlike a ClusterIssuer, it serves one namespace
            explains = any(link.subject.namespace == issue.object.namespace for link in symptom.path)
        elif symptom.affects and _is_host_specific(issue):
            same_host = any(matches_hostname(name, host) for name in issue.hosts for host in symptom.affects)
            explains = same_host or symptom.passes(issue.object)
        else:
            explains = not _may_be_unrelated_error(symptom, symptoms, issues[0])
        if explains:
            return issue
    return None


def _is_host_specific(issue: Finding) -> bool:
    return bool(issue.hosts or (issue.object.kind in _HOST_SPECIFIC_KINDS and issue.object.namespace))


def _may_be_unrelated_error(symptom: Finding, symptoms: Sequence[Finding], first_issue: Finding) -> bool:
    """Whether an HTTP error may be unrelated: several hosts fail, and the issue is not about this host."""
    has_several_errors = sum(other.rule is ERROR_ANSWER for other in symptoms) > 1
    issue_names = {first_issue.object.name, *first_issue.hosts}
    return symptom.rule is ERROR_ANSWER and has_several_errors and issue_names.isdisjoint(symptom.affects)


def _mark_certificate_hosts_down(issue: Finding, findings: Sequence[Finding]) -> Finding:
    """Mark the hosts of a Certificate issue as down, even if tracing continued to a deeper cause."""
    down = [host for host in issue.hosts if any(host in finding.affects for finding in findings)]
    is_down = down and issue.object.kind == "Certificate"
    return replace(issue, affects=tuple(down), symptom="tls") if is_down else issue


def _with_symptoms(issue: Finding, symptoms: Sequence[Finding]) -> Finding:
    """Add the affected hosts and the failed request's path to the known issue that explains these symptoms."""
    if not symptoms:
        return issue
    return replace(
        issue,
        affects=tuple(dict.fromkeys(host for symptom in symptoms for host in symptom.affects)),
        path=symptoms[0].path,
        symptom=symptoms[0].symptom,
    ).with_evidence(format_headline(symptoms[0]))


def _is_for_other_host(issue: Finding, scenario: Scenario) -> bool:
    """Whether a Certificate issue concerns a different host from those on which the step failed."""
    if issue.object.kind != "Certificate" or discover()[issue.slug].host != OBJECT_PLACEHOLDER:
        return False
    (host,) = issue.hosts
    observed = " ".join(step.observed for step in scenario.steps if step.error)
    failed_hosts = re.findall(rf"[\w-]+\.{re.escape(host.partition('.')[2])}", observed)
    return bool(failed_hosts) and host not in failed_hosts


def _summarize_violations(scenario: Scenario, slugs: Sequence[str]) -> list[Cause]:
    """Return one cause for all violations of the scenario's repository check."""
    violations = [
        violation
        for violation in scenario.findings
        if violation.level == "violation" and not violation.waived
    ]
    if not violations:
        return []
    first = violations[0]
    locations = (
        f"{violation.file}:{violation.line}: {violation.object}: {violation.found}"
        for violation in violations[:_MAX_LOCATIONS]
    )
    subject, remediation = first.object or f"File {first.file}", f"Expected: {first.would_satisfy}"
    return [
        Cause(subject, first.rule, first.found, remediation, tuple(locations), slug=next(iter(slugs), ""))
    ]


def _must_keep_saved_causes(scenario: Scenario) -> bool:
    """Whether a saved run must keep its causes, because it lacks typed facts or names a retired issue."""
    retired = any(
        slug not in discover() or discover()[slug].matches is match_never for slug in scenario.causes
    )
    observations = [
        *scenario.observations,
        *(observation for step in scenario.steps for observation in step.observations),
    ]
    has_facts = any(source.fact is not None for source in (*scenario.steps, *observations))
    return bool(scenario.causes) and (retired or not has_facts)
