"""The images and objects of the cluster when a run begins, for the comparison with the last green run."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import partial

from clusterspec import changes
from clusterspec.diagnosis.snapshot import try_observe, value_or
from clusterspec.health.snapshots.live import Secrets
from clusterspec.probes.cluster import edits
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.workloads import workload_images
from clusterspec.provisioning.target import Target

_SECONDS = 3.0
_LIST_SECONDS = 10.0
"""Timeout for listing complete objects."""


def read_images_and_objects(
    target: Target, *, secrets: bool, objects: bool
) -> tuple[Mapping[str, str], Mapping[str, str]]:
    """Return the image versions and each object's last change. Either is empty if it cannot be read.

    ``objects`` enables reading objects, and ``secrets`` includes Secret metadata. For the lab only object names are
    kept, because it was built for this run.
    """
    images = {
        f"image {name}": version
        for name, version in _run_probe(workload_images.list_running_images, target).items()
    }
    last_changes = _run_probe(partial(edits.edits, secrets=secrets), target) if objects else {}
    return images, dict.fromkeys(
        last_changes, ""
    ) if target.inventory.cluster.provider == "lab" else last_changes


def fingerprint(target: Target, namespace: str, secrets: Secrets) -> changes.Fingerprint | None:
    """Return the desired state of the cluster; None if it cannot be read."""

    def take() -> changes.Fingerprint:
        api = Api(target.kubeconfig, target.vantages["workstation"], timeout=_LIST_SECONDS, recorded=False)
        return changes.take(api, namespace, secrets=secrets)[1]

    return value_or(try_observe(take), None)


def _run_probe(probe: Callable[[Api], Mapping[str, str]], target: Target) -> Mapping[str, str]:
    try:
        # Do not record these requests: no scenario needs their permissions.
        return probe(Api(target.kubeconfig, target.vantages["workstation"], timeout=_SECONDS, recorded=False))
    except CannotObserve:
        return {}
