"""Determines whether a controller has produced new output for a changed object, which stays Ready on its old output."""

from collections.abc import Iterable, Iterator

from clusterspec.check.health.fields import get_creation_time, get_owner
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.status import is_condition_true
from clusterspec.verify.changes import Difference


def is_since(timestamp: str, change: Difference) -> bool:
    """Whether a time is known to be no earlier than a change."""
    event_time = text.parse_utc_time(timestamp)
    changed_at = text.parse_utc_time(change.at or change.between[0])
    return (
        event_time is not None and changed_at is not None and event_time >= changed_at.replace(microsecond=0)
    )


def is_issuing(item: JsonObject) -> bool:
    """Whether cert-manager has begun to issue a Certificate, and has not finished."""
    return is_condition_true(item, "Issuing")


def find_issuing(snapshot: Snapshot, changes: Iterable[Difference], seconds: float) -> Iterator[Ref]:
    """Yield the changed Certificates whose issuance has been in progress for less than ``seconds``."""
    for change in changes:
        item = snapshot.get(change.object)
        if (
            is_issuing(item)
            and snapshot.age(get_condition(item, "Issuing").get("lastTransitionTime")) < seconds
        ):
            yield change.object


def describe_old_output(snapshot: Snapshot, change: Difference) -> str:
    """Return why the output of a changed object is older than the change, or "" if nothing shows that."""
    ref, item = change.object, snapshot.get(change.object)
    if is_issuing(item):
        return "its new certificate has not been issued"
    if not any(field.path.startswith("spec.") for field in change.fields):
        return ""
    status = mapping_or_empty(item, "status")
    if ref.kind == "Certificate":
        # An ACME server backdates notBefore, so the time of the request counts too.
        requests = (
            get_creation_time(request)
            for name, request in snapshot.of("CertificateRequest", ref.namespace).items()
            if get_owner(snapshot, name) == ref and is_condition_true(request, "Ready")
        )
        is_new = any(is_since(time, change) for time in (str(status.get("notBefore", "")), *requests))
        return "" if is_new else "its certificate was issued before the change"
    if ref.kind == "ExternalSecret" and not is_since(str(status.get("refreshTime", "")), change):
        return "its Secret has not been refreshed since the change"
    observed = get_condition(item, "Ready").get("observedGeneration") or status.get("observedGeneration")
    generation = mapping_or_empty(item, "metadata").get("generation")
    is_behind = isinstance(observed, int) and isinstance(generation, int) and 0 < observed < generation
    return "its controller has not processed the change" if is_behind else ""
