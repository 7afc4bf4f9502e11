"""Each process of a run renews a Kubernetes Lease, so that runs on other machines can tell that it is active.

The Lease keeps other runs from deleting an active run's temporary resources as leftovers.
"""

import contextlib
import threading
from collections.abc import Callable
from datetime import UTC, datetime, timedelta

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.cluster.rights import Right
from clusterspec.target.resources import objects
from clusterspec.target.resources.run import ABANDONED_AFTER_SECONDS, PREFIX, RunIdentity

RENEWAL_SECONDS, DURATION_SECONDS = 60.0, 600
"""The renewal interval and the duration of the Lease, in seconds."""
_PATH = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
_SUBJECT = "the Leases of runs"
LEASE_PERMISSIONS = tuple(
    Right(verb, "leases.coordination.k8s.io", "default") for verb in ("create", "delete", "list", "patch")
)
"""RBAC permissions needed by any run that creates resources, because such a run holds a Lease."""


class RunLease:
    """The Lease of this process. It exists from the first object that the process creates until `end`."""

    def __init__(self, run: RunIdentity, api: Callable[[], Api]) -> None:
        """Prepare the Lease. `api` returns a Kubernetes API client for the cluster that is currently under test."""
        self._run, self._api = run, api
        self._path = f"{_PATH}/{PREFIX}{run.nonce}-{run.worker or 'gw'}"
        self._stop_requested = threading.Event()
        self._thread: threading.Thread | None = None

    def begin(self) -> None:
        """Start renewing the Lease in a background thread. Later calls have no effect."""
        if self._thread is None:
            self._thread = threading.Thread(target=self._renew, daemon=True, name="Lease of the run")
            self._thread.start()

    def end(self) -> None:
        """Stop renewing the Lease and delete it, if it was started. Raises CannotObserve."""
        if self._thread is not None:
            self._stop_requested.set()
            self._thread.join()
            objects.delete(self._api(), self._path, "the removal of the run's Lease")

    def is_renewed(self, nonce: str) -> bool:
        """Tell whether a process of another run renews its Lease. Raises CannotObserve."""
        return any(
            get_mapping(lease, "metadata", "labels")[objects.RUN_ID_LABEL].endswith(f"-{nonce}")
            and _get_age_seconds(lease) < DURATION_SECONDS
            for lease in self._list_leases()
        )

    def sweep(self) -> None:
        """Remove the Leases of killed runs. Raises CannotObserve."""
        for lease in self._list_leases():
            if _get_age_seconds(lease) > ABANDONED_AFTER_SECONDS:
                objects.delete(
                    self._api(), f"{_PATH}/{lease['metadata']['name']}", "the removal of an old Lease"
                )

    def _list_leases(self) -> list[JsonObject]:
        return self._api().list(_SUBJECT, _PATH, labelSelector=objects.SELECTOR)

    def _renew(self) -> None:
        while not self._stop_requested.is_set():
            # A scenario may have taken down the API or destroyed the cluster. The Lease outlasts a missed renewal.
            with contextlib.suppress(Exception):
                self._write()
            self._stop_requested.wait(RENEWAL_SECONDS)

    def _write(self) -> None:
        spec = {
            "holderIdentity": self._run.id,
            "leaseDurationSeconds": DURATION_SECONDS,
            "renewTime": f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%S.%fZ}",
        }
        metadata = {"name": self._path.rpartition("/")[2], "labels": objects.make_run_labels(self._run)}
        lease = {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": metadata, "spec": spec}
        objects.apply(self._api(), self._path, "the run's Lease", lease)


def _get_age_seconds(lease: JsonObject) -> float:
    """Return the number of seconds since the Lease was last renewed."""
    renewed = datetime.fromisoformat(get_mapping(lease, "spec")["renewTime"])
    return (datetime.now(UTC) - renewed) / timedelta(seconds=1)
