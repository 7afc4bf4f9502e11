"""Reads the cluster's images and objects at the start of a run, for comparison with the last passing run."""

from collections.abc import Callable, Mapping
from functools import partial

from clusterspec.check.diagnosis.snapshot import try_observe, value_or
from clusterspec.check.health.snapshots.secret_detail import SecretDetail
from clusterspec.probes.cluster import edits, request_timeout
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.workloads import workload_images
from clusterspec.target.target import Target
from clusterspec.verify import changes

_REQUEST_TIMEOUT_SECONDS = 3.0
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
    last_changes = _run_probe(partial(edits.read_last_edits, secrets=secrets), target) if objects else {}
    if target.inventory.cluster.provider == "lab":
        return images, dict.fromkeys(last_changes, "")
    return images, last_changes


def read_fingerprint(target: Target, namespace: str, secrets: SecretDetail) -> changes.Fingerprint | None:
    """Return a summary of the desired state of the cluster's objects, or None if it cannot be read.

    ``namespace`` limits the summary to one namespace ("" for all). ``secrets`` sets how much of each Secret is read.
    """

    def take_fingerprint() -> changes.Fingerprint:
        timeout = request_timeout.unless_overridden(_LIST_SECONDS)
        api = Api(target.kubeconfig, target.vantages["workstation"], timeout=timeout, recorded=False)
        return changes.take_with_snapshot(api, namespace, secrets=secrets)[1]

    return value_or(try_observe(take_fingerprint), None)


def _run_probe(probe: Callable[[Api], Mapping[str, str]], target: Target) -> Mapping[str, str]:
    try:
        # Requests are normally recorded to derive each scenario's RBAC permissions. These belong to no scenario.
        return probe(
            Api(
                target.kubeconfig,
                target.vantages["workstation"],
                timeout=request_timeout.unless_overridden(_REQUEST_TIMEOUT_SECONDS),
                recorded=False,
            )
        )
    except CannotObserve:
        return {}
