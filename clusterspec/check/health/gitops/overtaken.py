"""Detect Flux failures that refer to a superseded revision or spec."""

from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.kube import flux

_NEXT_ATTEMPT_SECONDS = 90
"""How long to wait for a retry before reporting the failure. Flux normally retries a new revision at once."""


def is_overtaken(snapshot: Snapshot, ref: Ref, edited: str) -> bool:
    """Whether a failed Flux object is about to be retried with a newer revision or spec.

    `edited` is the time when the spec was last written; "" if unknown.
    """
    item = snapshot.get(ref)
    resource = flux.Resource(item)
    if flux.FLUX_GROUP not in str(item.get("apiVersion")) or resource.is_suspended or not resource.has_failed:
        return False
    if not resource.has_seen_its_spec:
        return bool(edited) and snapshot.age(edited) < _NEXT_ATTEMPT_SECONDS
    if ref.kind != "Kustomization":
        return False
    source = flux.Source(snapshot.get(flux.Kustomization(item).source))
    is_recent = (
        source.fetched is not None and snapshot.age(source.fetched.isoformat()) < _NEXT_ATTEMPT_SECONDS
    )
    return is_recent and flux.Kustomization(item).is_overtaken(source)
