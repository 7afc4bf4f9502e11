"""Run all analyzers on a snapshot and keep one finding per object and reason.

An analyzer is a function that yields findings. Analyzers are discovered automatically, by name, in the modules of the
subpackages:

* `analyze(snapshot)` yields current failures.
* `analyze_further(snapshot, known)` runs afterwards, and receives the findings of the first pass. It yields
  failures that are still unexplained, and latent problems. A latent problem does no harm yet, so it must not be
  treated as the cause of a failure.
"""

import importlib
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path

from clusterspec.check.health.admission.quotas import add_suspected_quota
from clusterspec.check.health.logs import controllers
from clusterspec.check.health.logs.rules import CANNOT_CONNECT
from clusterspec.check.health.nodes.pod_network import add_cni_causes
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage.csi import add_volume_causes
from clusterspec.core.findings.excerpts import read_excerpts
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rules import NOT_FOUND

_MAX_EVIDENCE = 6


@cache
def discover_analyzers(name: str) -> tuple[Callable[..., Iterable[Finding]], ...]:
    """Return the functions with this name, in the order of their modules' names.

    The sources are searched first, so that only analyzers are imported.
    """
    definition = f"\ndef {name}(".encode()
    modules = sorted(module for module, source in _read_sources().items() if definition in source)
    return tuple(getattr(importlib.import_module(module), name) for module in modules)


@cache
def _read_sources() -> dict[str, bytes]:
    """Return the source of each module that may define an analyzer. A leading newline marks its first line."""
    files = Path(__file__).parent.glob("*/*.py")
    return {f"{__package__}.{file.parent.name}.{file.stem}": b"\n" + file.read_bytes() for file in files}


def collect_findings(snapshot: Snapshot) -> Mapping[Ref, list[Finding]]:
    """Return all findings by object, most severe first.

    Includes findings within their grace period and findings that no scenario reports.
    """
    first_pass = [finding for analyze in discover_analyzers("analyze") for finding in analyze(snapshot)]
    second_pass = [
        finding
        for analyze in discover_analyzers("analyze_further")
        for finding in analyze(snapshot, first_pass)
    ]
    merged: dict[Finding, Finding] = {}
    for finding in (*first_pass, *second_pass):
        if not snapshot.expectations.is_disabled(finding.reason, finding.rule):
            merged[finding] = _merge_findings(merged[finding], finding) if finding in merged else finding
    findings_by_object = defaultdict[Ref, list[Finding]](list)
    for finding in sorted(
        merged.values(), key=lambda finding: (finding.object, _rank_finding(finding), finding.reason)
    ):
        findings_by_object[finding.object].append(_annotate_finding(snapshot, finding))
    return dict(findings_by_object)


def _annotate_finding(snapshot: Snapshot, finding: Finding) -> Finding:
    """Add possible causes, more specific advice and the controller's last error."""
    is_condition = finding.check == "conditions"
    controller_errors = controllers.find_errors_about(snapshot, finding.object) if is_condition else ()
    annotated = add_suspected_quota(snapshot, finding) if finding.rule is NOT_FOUND else finding
    annotated = add_volume_causes(snapshot, add_cni_causes(snapshot, annotated))
    annotated = _add_command(snapshot, _replace_log_advice(annotated))
    return replace(annotated, evidence=(*finding.evidence, *controller_errors))


def _replace_log_advice(finding: Finding) -> Finding:
    """Do not send the user to a controller's log if the finding already quotes its error."""
    controllers_quoted = (Ref.read(origin) for origin, _ in read_excerpts(finding.evidence))
    if any(controller.kubectl("logs") in finding.remediation for controller in controllers_quoted):
        return replace(finding, remediation=f"`{finding.object.kubectl('describe')}`")
    return finding


def _add_command(snapshot: Snapshot, finding: Finding) -> Finding:
    """Complete advice that only says what to check with a command that shows the settings in question."""
    if not finding.remediation.startswith("Check ") or "`" in finding.remediation:
        return finding
    services = finding.because if finding.remediation == CANNOT_CONNECT.remediation else ()
    candidates = (
        *(ref for ref in services if ref.kind == "Service"),
        *(ref for ref in finding.related if ref.kind == "Pod" and finding.check == "workloads"),
        finding.object,
    )
    subject = next((ref for ref in candidates if ref in snapshot.objects), None)
    if subject is None:
        return finding
    return replace(finding, remediation=f"{finding.remediation} Start with: `{subject.kubectl('describe')}`")


def _rank_finding(finding: Finding) -> tuple[bool, ...]:
    """Return a sort key that puts an object's most certain and most direct findings first."""
    return (
        finding.suspect,  # only a possible cause
        finding.young,  # the object may still be starting
        finding.latent,
        finding.check == "other",  # the state may be intended
        finding.level == "warning",
        finding.outdated,  # the pod is from an earlier pod template
        # A pod's own status is closer to the root cause than its operator's conditions.
        finding.check == "conditions",
        finding.rule is not None and finding.rule.symptom,  # says only that the object is not ready
    )


def _merge_findings(earlier: Finding, later: Finding) -> Finding:
    """Merge two findings with the same object and reason into the more severe one."""
    primary, other = sorted((earlier, later), key=_rank_finding)
    # Skip evidence from a type of source, such as "event", that the primary finding already quotes.
    source_types = {quote.source.partition(" ")[0] for quote in primary.evidence}
    extra_evidence = (quote for quote in other.evidence if quote.source.partition(" ")[0] not in source_types)
    harms_all_dependents = not (primary.needed_by and other.needed_by)
    return replace(
        primary,
        evidence=(*primary.evidence, *extra_evidence)[:_MAX_EVIDENCE],
        related=tuple(dict.fromkeys((*primary.related, *other.related))),
        because=tuple(dict.fromkeys((*primary.because, *other.because))),
        needed_by=()
        if harms_all_dependents
        else tuple(dict.fromkeys((*primary.needed_by, *other.needed_by))),
    )


def settled(finding: Finding) -> bool:
    """Return whether a problem will persist until someone intervenes, so that waiting is pointless.

    Pass the root cause, which is the last finding in a chain of causes.
    """
    if finding.young or finding.suspect:
        return False
    is_rule_permanent = finding.rule is not None and finding.rule.permanent
    return is_rule_permanent or (finding.permanent and not finding.latent)
