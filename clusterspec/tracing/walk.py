"""The causes of a failure: the first hop that fails, or the deepest finding behind what was asked for."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from urllib.parse import urlsplit

from clusterspec import health
from clusterspec.diagnosis import request_rules
from clusterspec.diagnosis.candidate import WORKLOADS, Candidate
from clusterspec.diagnosis.request_rules import ERROR_ANSWER, LOGIN_REFUSED
from clusterspec.findings.finding import Finding
from clusterspec.health import Ref, Snapshot
from clusterspec.health.operators.reconciliation import NOT_RECONCILED
from clusterspec.health.settings.acceptance import Acceptance
from clusterspec.probes.together import at_once
from clusterspec.reports.model import Cause
from clusterspec.tracing import objects, starts, websites
from clusterspec.tracing.starts import Failure
from clusterspec.tracing.websites import Network

__all__ = ["SHALLOW", "WORKLOADS", "Network", "apart", "causes", "for_good", "located", "with_ways"]

SHALLOW = frozenset(reason for reason, rule in request_rules.BY_REASON.items() if rule.shallow)
"""The reasons that say where a request ends, but not why."""
_CLIENT_IS_MISREGISTERED = re.compile(
    r"(?i)(?:invalid|unauthorized|unknown)[ _](?:scope|client|redirect)|unsupported[ _](?:grant|response)"
)
"""Errors of OAuth, such as "Invalid scopes: email groups" or "oauth2: unauthorized_client"."""
_LASTING_SECONDS = 60.0
"""After this, a failure that repeats itself is taken to stay."""
_MOST_APART = 50


def causes(
    failure: Failure, snapshot: Snapshot | None, needed: Sequence[str], network: Network | None
) -> tuple[Cause, ...]:
    """Return the causes of a failure, or else its suspects.

    snapshot: None if the API does not answer. needed: patterns of the objects without which the scenario fails.
    """
    found = [*_refused_logins(failure)]
    if network is not None:
        urls = starts.urls(failure, snapshot)
        by_url = at_once(lambda url: websites.causes(url, failure, snapshot, network), urls)
        found += (cause for behind in by_url.values() for cause in behind)
    if snapshot is not None:
        found += _of_objects(failure, snapshot, needed)
        found = [_with_safe_advice(cause, snapshot) for cause in found]
    return tuple(cause.written() for cause in _distinct(_without_the_explained(found)))


def located(handed: Iterable[Cause], snapshot: Snapshot) -> tuple[Cause, ...]:
    """Return the findings of a step, each with the path from its symptoms and the change before it, if it has them."""
    roots = (objects.candidate(snapshot, root) for root in snapshot.derived(health.roots))
    traced = {(root.subject, root.reason): root for root in roots}

    def locate(finding: Candidate) -> Cause:
        root = traced.get((finding.subject, finding.reason), finding)
        evidence = tuple(quote for quote in finding.evidence if not (root.change and root.change in quote))
        return replace(finding, path=root.path, change=root.change, evidence=evidence).written()

    return tuple(locate(Candidate.read(cause)) for cause in handed)


def with_ways(
    found: Sequence[Cause],
    asked: Sequence[Cause],
    failure: Failure,
    snapshot: Snapshot | None,
    network: Network | None,
) -> tuple[Cause, ...]:
    """Return the findings about published hosts with their paths. asked: the same, as the visitor has traced them.

    A visitor sees only where its request ends. With an inventory, more of the way is known: the VPS, the tunnel, the
    name servers, and the pods from their nodes.
    """
    ways = {(cause.object, cause.reason): cause for cause in asked}
    traced: list[Candidate] = []
    for cause in found:
        way = ways.get((cause.object, cause.reason))
        own = Candidate.read(replace(cause, path=way.path, change=way.change) if way else cause)
        hosts = own.affects if way and own.shallow else ()
        deeper = [
            other
            for host in hosts
            for other in (websites.causes(f"https://{host}/", failure, snapshot, network) if network else ())
            if other.affects and not other.suspect and other.rule not in {ERROR_ANSWER, own.rule}
        ]
        traced += deeper or [own]
    return tuple(cause.written() for cause in _distinct(traced))


def apart(
    snapshot: Snapshot, found: Sequence[Cause], accepted: Iterable[Acceptance] = ()
) -> tuple[Cause, ...]:
    """Return the other problems that are not accepted, without their evidence."""
    known = [Candidate.read(cause) for cause in found]
    named = {cause.subject for cause in known} | {link.subject for cause in known for link in cause.path}
    problems = [
        root.finding for root in snapshot.derived(health.roots) if root.finding and _is_a_problem(root)
    ]
    unaccepted = health.accept(problems, accepted, snapshot.taken.date()).open
    others = [finding for finding in unaccepted if finding.object not in named]
    return tuple(
        Cause(str(finding.object), finding.reason, finding.message) for finding in others[:_MOST_APART]
    )


def for_good(failure: Failure, snapshot: Snapshot, needed: Sequence[str], within: float) -> str | None:
    """Return why a wait of so many seconds cannot succeed, or None."""
    found = [
        *objects.behind_needed_objects(snapshot, needed),
        *objects.behind_named_objects(failure, snapshot),
    ]
    if failure.asked == "page" and not failure.signs_in:
        for url in starts.urls(failure, snapshot):
            found += objects.flattened(health.trace(snapshot, url, "http"))
    for cause in found:
        # The scenario's own objects may be meant to fail.
        ours = any(map(starts.is_ours, cause.path))
        if (
            cause.finding
            and cause.certainty == "cause"
            and not ours
            and _stays(cause.finding, snapshot, within)
        ):
            return str(cause.finding)
    return None


def _is_a_problem(root: health.Cause) -> bool:
    """A warning is one only if it explains a problem."""
    return any(defect.level == "problem" for defect in (root.finding, *root.symptoms) if defect)


def _stays(finding: Finding, snapshot: Snapshot, wait_seconds: float) -> bool:
    """Whether a finding will outlast a wait. A warning never ends one: the wait has not failed yet."""
    if finding.level == "warning" or finding.latent or finding.young:
        return False
    rule = finding.rule
    if health.settled(finding) or (rule and rule.idle):
        return True
    age = snapshot.age(finding.since) if finding.since else 0.0
    return age > (_LASTING_SECONDS if rule and rule.repeats else max(wait_seconds, _LASTING_SECONDS))


def _of_objects(failure: Failure, snapshot: Snapshot, needed: Sequence[str]) -> list[Candidate]:
    outages = [
        objects.candidate(snapshot, cause) for cause in objects.behind_needed_objects(snapshot, needed)
    ]
    named = [objects.candidate(snapshot, cause) for cause in objects.behind_named_objects(failure, snapshot)]
    # That a controller has not got to an object is no cause beside the controller's own outage.
    return [*outages, *(cause for cause in named if not (outages and cause.rule is NOT_RECONCILED))]


def _refused_logins(failure: Failure) -> Iterator[Candidate]:
    """Yield the error that an application or the identity provider has shown at a login."""
    for party, page in starts.refusals(failure):
        # A page's first line may be a mere heading, and a summary shows only that line.
        message = " ".join(page.split())
        if party == starts.THE_PROVIDER:
            subject = Ref(
                "IdentityProvider", "", urlsplit(failure.settings.get("identity.issuer", "")).hostname or ""
            )
        else:
            subject = Ref(
                "Client" if _CLIENT_IS_MISREGISTERED.search(message) else "Application", "", party.lower()
            )
        yield Candidate.of(LOGIN_REFUSED, subject, message)


def _with_safe_advice(cause: Candidate, snapshot: Snapshot) -> Candidate:
    """The remediation of a rule about objects may delete or open something, so a suspect is only looked at."""
    if not cause.suspect or cause.rule in request_rules.BY_REASON.values():
        return cause
    return replace(cause, remediation=objects.inspection(snapshot, cause))


def _without_the_explained(found: list[Candidate]) -> list[Candidate]:
    """Beside a conclusive cause, a suspect or a refused login stays only for a host that nothing else explains."""
    conclusive = [cause for cause in found if cause.conclusive]
    if not conclusive:
        return found
    explained = {host for cause in conclusive for host in cause.affects}
    return [
        cause
        for cause in found
        if not (cause.suspect or cause.rule is LOGIN_REFUSED) or not explained.issuperset(cause.affects)
    ]


def _distinct(found: Iterable[Candidate]) -> list[Candidate]:
    """Return one cause for each object and reason, with all that it affects; the confirmed ones first."""
    merged: dict[tuple[Ref, str], Candidate] = {}
    for cause in sorted(found, key=lambda cause: cause.suspect):
        key = cause.subject, cause.reason
        first = merged.get(key, cause)
        merged[key] = replace(first, affects=tuple(dict.fromkeys(first.affects + cause.affects)))
    return list(merged.values())
