"""Reads the conditions and timestamps of any object, and the counts of Events and syncs. See also `kube.conditions`."""

from datetime import UTC, datetime

from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition

CLOCK_SKEW_SECONDS = 5
"""Allowed clock skew within a cluster."""


def is_condition_true(item: JsonObject, name: str) -> bool:
    """Whether an object has this condition with the status "True"."""
    return get_condition(item, name).get("status") == "True"


def read_readiness(item: JsonObject) -> tuple[bool, str]:
    """Return whether the Ready condition is "True", and its reason and message."""
    if not (ready := get_condition(item, "Ready")):
        return False, "no Ready condition"
    return ready.get("status") == "True", ": ".join(filter(None, (ready.get("reason"), ready.get("message"))))


def parse_timestamp(stamp: object) -> datetime | None:
    """Parse a Kubernetes timestamp; return None for any other value."""
    try:
        parsed = datetime.fromisoformat(str(stamp))
    except ValueError:
        return None
    return parsed if parsed.tzinfo else parsed.replace(tzinfo=UTC)


def count_occurrences(event: JsonObject) -> int:
    """Return how often an Event has occurred."""
    return mapping_or_empty(event, "series").get("count") or event.get("count") or 1


def count_failed_syncs(application: JsonObject) -> int:
    """Return how often an Argo CD operation has failed, while it waits for its next attempt; else 0."""
    operation = mapping_or_empty(application, "status", "operationState")
    # Argo CD clears `finishedAt` when the next attempt starts, and ends the operation after the last one.
    is_waiting = operation.get("phase") == "Running" and operation.get("finishedAt")
    count = operation.get("retryCount")
    return count if is_waiting and isinstance(count, int) else 0
