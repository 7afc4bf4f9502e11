"""Narrows changes down to the fields that could have caused a finding.

For example, if a Deployment's image and replica count both changed and its pods are in ImagePullBackOff, only the image
remains a suspect.
"""

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace

from clusterspec.check.health.pods.containers import CRASH_LOOP_BACK_OFF, CREATE_CONTAINER_ERROR
from clusterspec.check.health.pods.image_pulls import IMAGE_PULL_BACK_OFF, INVALID_IMAGE_NAME
from clusterspec.check.health.pods.memory_kills import OOM_KILLED
from clusterspec.check.health.pods.probes import (
    LIVENESS_PROBE_FAILED,
    READINESS_PROBE_FAILED,
    STARTUP_PROBE_FAILED,
)
from clusterspec.check.health.scheduling.pending_pods import UNSCHEDULABLE
from clusterspec.core.findings import catalogue as findings_catalogue
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube.quantities import parse_quantity
from clusterspec.verify.changes.model import Difference, FieldChange, Fingerprint

_FieldFilter = Callable[[Difference, FieldChange], bool]

_IMAGE_FIELDS = re.compile(r"\.image$|imagePullPolicy")
_PULL_FIELDS = re.compile(r"\.image$|imagePull|serviceAccount")
_SCHEDULING_FIELDS = re.compile(
    r"nodeSelector|nodeName|affinity|tolerations|topologySpread|resources|replicas|volumes|hostPort|priority|taints"
    r"|unschedulable"
)
_REFERENCE_FIELDS = re.compile(r"Ref|(?i:secret|configMap|service|className|port)|volumes")
_SERVICE_FIELDS = re.compile(r"selector|[pP]ort|template\.metadata\.labels|^spec\.type")
_KINDS_UNAFFECTED_BY_METADATA = frozenset(
    {"ConfigMap", "CronJob", "DaemonSet", "Deployment", "Job", "Service", "StatefulSet"}
)
# Annotations that only trigger a restart, and labels that only record a release.
_COSMETIC_FIELDS = re.compile(
    r"annotations\..*(?i:restartedAt|checksum|reloader)|labels\.(?:helm\.sh/chart|.*/version)$"
)
_CONTAINER_FAILURE_RULES = (
    CRASH_LOOP_BACK_OFF,
    CREATE_CONTAINER_ERROR,
    LIVENESS_PROBE_FAILED,
    OOM_KILLED,
    READINESS_PROBE_FAILED,
    STARTUP_PROBE_FAILED,
)
_RULES_BEFORE_START = (IMAGE_PULL_BACK_OFF, INVALID_IMAGE_NAME, UNSCHEDULABLE)
"""Failures that no ConfigMap can cause, not even one that was added or removed."""
_LIMIT = re.compile(r"\.resources\.limits\.(?:cpu|memory)$")
_OPTION_OR_VARIABLE = re.compile(r"\.(?:args|command|env)\[([^]]{4,})]")
_CONTAINER = re.compile(r"(?i)containers\[([^]]+)]\.image$")
_REDACTED = re.compile(r"\[redacted: [^]]*]")
"""A redaction marker. clusterspec inserts the name in it, so that name does not count as the container's output."""
_PROBE_TARGET_FIELD = re.compile(r"Probe\.\w+\.(?:port|path)$")


def is_inert(changed: Difference, field: FieldChange) -> bool:
    """Whether a field has no effect on behaviour, such as a label on the Deployment itself."""
    ignores_metadata = changed.object.kind in _KINDS_UNAFFECTED_BY_METADATA
    is_own_label = field.path.startswith("metadata.labels")
    # Load balancers and DNS are configured by the annotations of a Service.
    is_own_annotation = field.path.startswith("metadata.annotations") and changed.object.kind != "Service"
    is_cosmetic = _COSMETIC_FIELDS.search(field.path) is not None
    return is_cosmetic or (ignores_metadata and (is_own_label or is_own_annotation))


def filter_relevant(
    changes: Sequence[Difference], reason: str, message: str = "", now: Fingerprint | None = None
) -> list[Difference]:
    """Return the changes that could cause a finding, reduced to the relevant fields.

    `reason` is the name of the finding's rule, such as "ImagePullBackOff". `now` identifies image pull Secrets; without
    it, every Secret may be one. In each returned change, `cleared` counts the fields that were ruled out.
    """
    suspects = _filter_fields(changes, lambda changed, field: not is_inert(changed, field))
    field_counts = {changed.object: len(changed.fields) for changed in suspects}
    for test in _build_filters(suspects, reason, message, now):
        suspects = _filter_fields(suspects, test) or suspects
    if findings_catalogue.find_rule(reason) in _RULES_BEFORE_START:
        suspects = [changed for changed in suspects if changed.object.kind != "ConfigMap"] or suspects
    return [
        replace(changed, cleared=field_counts[changed.object] - len(changed.fields)) for changed in suspects
    ]


def is_decided_by_kubernetes(reason: str) -> bool:
    """Whether a finding follows from the objects alone, so that the behaviour of no application can cause it."""
    rule = findings_catalogue.find_rule(reason)
    return rule is not None and (
        rule.check in {"references", "services"} or rule in (CREATE_CONTAINER_ERROR, *_RULES_BEFORE_START)
    )


def _filter_fields(changes: Sequence[Difference], test: _FieldFilter) -> list[Difference]:
    """Keep the fields that pass the test. Added and removed objects have no fields and are always kept."""
    filtered_changes = (
        (changed, tuple(field for field in changed.fields if test(changed, field))) for changed in changes
    )
    return [
        replace(changed, fields=fields)
        for changed, fields in filtered_changes
        if fields or not changed.fields
    ]


def _build_filters(
    changes: Sequence[Difference], reason: str, message: str, now: Fingerprint | None
) -> Iterator[_FieldFilter]:
    """Yield the filters for suspect fields. The caller skips a filter that would remove every change."""
    rule = findings_catalogue.find_rule(reason)
    if rule is None:
        return
    # These failures come from Kubernetes itself, so the fields that can cause them are known.
    if rule is INVALID_IMAGE_NAME:
        yield _match_paths(_IMAGE_FIELDS)
    elif rule is IMAGE_PULL_BACK_OFF:
        yield _match_paths(_PULL_FIELDS, data_filter=lambda changed, _: _is_pull_secret(changed.object, now))
    elif rule is UNSCHEDULABLE:
        yield _match_paths(_SCHEDULING_FIELDS)
    elif rule.check == "references":
        yield _match_paths(_REFERENCE_FIELDS, data_filter=lambda _, field: field.action == "removed")
    elif rule.check == "services":
        yield _match_paths(_SERVICE_FIELDS)
    elif rule in _CONTAINER_FAILURE_RULES:
        yield lambda _, field: not _adds_capacity(field)
        # If the message quotes no changed field, no field can be ruled out.
        if any(_is_mentioned(field, message) for changed in changes for field in changed.fields):
            yield lambda _, field: _is_mentioned(field, message)


def _match_paths(pattern: re.Pattern[str], data_filter: _FieldFilter = lambda *_: False) -> _FieldFilter:
    """Return a filter that keeps the fields whose path matches, and all fields of Nodes.

    The data keys of ConfigMaps and Secrets are passed to `data_filter` instead.
    """

    def test(changed: Difference, field: FieldChange) -> bool:
        if field.path.startswith("data"):
            return data_filter(changed, field)
        return changed.object.kind == "Node" or pattern.search(field.path) is not None

    return test


def _is_pull_secret(ref: Ref, now: Fingerprint | None) -> bool:
    if ref.kind != "Secret" or now is None:
        return ref.kind == "Secret"
    states_in_namespace = (state for other, state in now.objects.items() if other.namespace == ref.namespace)
    return any(
        f"imagePullSecrets[{ref.name}]" in path for state in states_in_namespace for path in state.fields
    )


def _adds_capacity(field: FieldChange) -> bool:
    """Whether a change adds replicas or raises a resource limit."""
    if field.action != "changed" or not (field.path == "spec.replicas" or _LIMIT.search(field.path)):
        return False
    try:
        # Scaling up from zero remains a possible cause, because it may start a workload that was already broken.
        return 0 < parse_quantity(field.before) < parse_quantity(field.after)
    except ValueError:
        return False


def _is_mentioned(field: FieldChange, message: str) -> bool:
    """Whether a failure names a changed option or variable, a new container, or the new target of a probe."""
    message = _REDACTED.sub("", message)
    match = _OPTION_OR_VARIABLE.search(field.path)
    if not match and field.action == "added":
        match = _CONTAINER.search(field.path)
    probe_target = field.after if _PROBE_TARGET_FIELD.search(field.path) else ""
    word = match[1] if match else probe_target
    return len(word) > 1 and re.search(rf"(?<![A-Za-z_-]){re.escape(word)}(?![\w/-])", message) is not None
