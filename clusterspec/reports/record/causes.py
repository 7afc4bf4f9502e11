"""Converts between a `Finding` and the `Cause` that stores it in a run record.

Each element of the dependency path is a `Link` in memory and a `Hop` in the record.
"""

import re
from typing import cast

from clusterspec.core.findings import catalogue
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.path import WORKLOAD_KINDS, Link, Symptom
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.model import Cause, Hop

_DETAIL_OF_A_WORKLOAD = re.compile(r"(0|[1-9][0-9]*) ready(?:; (.+))?")  # 0 ready; CrashLoopBackOff


def finding_to_cause(finding: Finding, accepted: str = "") -> Cause:
    """Convert a finding to its stored form. ``accepted`` is the reason and expiry of its acceptance, if any."""
    rule = finding.rule.reason if finding.rule else finding.reason
    return Cause(
        str(finding.object),
        finding.reason,
        str(finding.message),
        finding.remediation,
        tuple(map(str, finding.evidence)),
        suspect=finding.suspect,
        slug=finding.slug,
        change=finding.change,
        affects=tuple(map(str, finding.affects)),
        path=tuple(map(link_to_hop, finding.path)),
        warning=finding.warning,
        latent=finding.latent,
        since=finding.since,
        effects=tuple(map(str, finding.effects)),
        accepted=accepted,
        rule="" if rule == finding.reason else rule,
        symptom=finding.symptom,
        hosts=tuple(map(str, finding.hosts)),
    )


def cause_to_finding(cause: Cause) -> Finding:
    """Convert a stored cause back to a finding."""
    return Finding(
        Ref.read(cause.object),
        cause.reason,
        cause.message,
        cause.remediation,
        tuple(Evidence("", quote) for quote in cause.evidence),
        rule=catalogue.find_rule(cause.rule or cause.reason),
        level="warning" if cause.warning else "problem",
        suspect=cause.suspect,
        latent=cause.latent,
        since=cause.since,
        affects=cause.affects,
        effects=cause.effects,
        slug=cause.slug,
        change=cause.change,
        path=tuple(map(hop_to_link, cause.path)),
        symptom=cast("Symptom", cause.symptom),
        hosts=cause.hosts,
    )


def link_to_hop(link: Link) -> Hop:
    """Convert a link of a dependency path to its stored form."""
    if link.ready is None:
        return Hop(str(link.subject), link.state, str(link.note))
    detail = "; ".join(filter(None, (f"{link.ready} ready", link.note)))
    return Hop(str(link.subject), link.state, detail, link.ready, link.note)


def hop_to_link(hop: Hop) -> Link:
    """Convert a stored hop back to a link of a dependency path."""
    subject = Ref.read(hop.name)
    if hop.ready is not None:
        return Link(subject, hop.state, hop.reason, hop.ready)
    # Earlier releases stored the number of ready pods only as part of the `detail` text.
    if subject.kind in WORKLOAD_KINDS and (detail := _DETAIL_OF_A_WORKLOAD.fullmatch(hop.detail)):
        return Link(subject, hop.state, detail[2] or "", int(detail[1]))
    return Link(subject, hop.state, hop.detail)


def format_headline(finding: Finding) -> str:
    """Return a finding in one line, as a report prints it."""
    return finding_to_cause(finding).headline
