"""Decides whether an error of a ready container is already reported by a finding."""

import re
from collections.abc import Collection

from clusterspec.check.health.access.rights import FORBIDDEN_PATTERN
from clusterspec.check.health.fields import PodIndex
from clusterspec.check.health.logs import controllers, lines, origins
from clusterspec.check.health.logs.quotes import list_log_evidence
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping

_WORD = re.compile(r"[^\W\d]+")
_ERROR_SEPARATOR = re.compile(r": | = ")


def find_reports(snapshot: Snapshot, pod: Ref, text: str, known: Collection[Finding]) -> list[Finding]:
    """Return the findings about other objects that already report a controller's error.

    A pod without a ClusterRoleBinding counts as a controller only if its error both repeats a finding's message and
    mentions the finding's object.
    """
    workload = snapshot.derived(PodIndex).top(pod)
    is_controller = controllers.is_cluster_controller(snapshot, pod)
    reports: list[Finding] = []
    for finding in known:
        if finding.check == "other" or finding.suspect or finding.aside or finding.object == workload:
            continue
        is_quoted = finding.check == "conditions" and controllers.repeats_message(text, finding.message)
        if is_controller:
            is_reported = is_quoted or controllers.names_object(text, finding.object)
        else:
            is_reported = is_quoted and _mentions_object(snapshot, text, finding.object)
        is_neighbor = is_controller or finding.object.namespace == pod.namespace
        if is_reported or (is_neighbor and finding.check == "conditions" and _has_final_cause(text, finding)):
            reports.append(finding)
    return reports


def _has_final_cause(text: str, finding: Finding) -> bool:
    """Whether a line quotes the innermost error of a finding's message. Many servers lose connections alike."""
    cause = _ERROR_SEPARATOR.split(finding.message)[-1]
    is_specific = len(cause.split()) > 1 and not origins.is_connection_failure(cause)
    return is_specific and cause != finding.message and cause in text


def _mentions_object(snapshot: Snapshot, text: str, ref: Ref) -> bool:
    uid = get_mapping(snapshot.get(ref), "metadata").get("uid")
    has_kind = ref.kind.partition(".")[0] in _WORD.findall(text)
    return has_kind or bool(uid and uid in text) or controllers.names_object(text, ref)


def is_part_of_failure(snapshot: Snapshot, workload: Ref, text: str, failures: Collection[Finding]) -> bool:
    """Whether the logged error `text` is covered by a failing workload's findings, or may result from the failure.

    An error is covered if the findings quote it or an error of the same type. Healthy replicas and sidecars keep
    logging that they cannot reach the container that is down.
    """
    pods = snapshot.derived(PodIndex).of.get(workload, ())
    addresses = (get_mapping(snapshot.get(pod), "status").get("podIP") for pod in pods)
    own_names = filter(None, ("localhost", "127.0.0.1", "::1", *(pod.name for pod in pods), *addresses))
    if any(name in text for name in own_names) or (
        origins.is_connection_failure(text) and workload.name in text
    ):
        return True
    quotes = [
        line
        for finding in failures
        for quote in (finding.message, *(evidence.text for evidence in list_log_evidence(finding)))
        for line in quote.splitlines()
    ]
    rule, words = lines.match_rule(text), _WORD.findall(text)
    return any(
        (rule and lines.match_rule(quote) is rule)
        or (FORBIDDEN_PATTERN.search(text) and FORBIDDEN_PATTERN.search(quote))
        or " ".join(words) in " ".join(_WORD.findall(quote))
        or controllers.repeats_message(text, quote)
        for quote in quotes
    )
