"""Restarts of every container are counted, and missing Secrets and ConfigMaps are named."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import Any

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.workloads import restarts
from clusterspec.probes.workloads.restarts import Container, Missing, Waiting


class Cluster:
    """An API that lists these."""

    def __init__(self, **listed: list[dict[str, Any]]) -> None:
        self._listed = listed
        self.vantage = SimpleNamespace(name="the workstation")

    def list(self, _what: str, path: str) -> list[dict[str, Any]]:
        return self._listed[path.rpartition("/")[2]]


def event(
    reason: str, message: str, pod: str = "gitea-0", when: str = "2026-01-01T00:00:00Z"
) -> dict[str, Any]:
    return {
        "type": "Warning",
        "reason": reason,
        "message": message,
        "involvedObject": {"kind": "Pod", "name": pod},
        "metadata": {"namespace": "gitea", "creationTimestamp": when},
    }


def test_restarts_of_init_containers_are_counted() -> None:
    ended = {"terminated": {"reason": "Error", "exitCode": 1}}
    pod = {
        "metadata": {"namespace": "gitea", "name": "gitea-0"},
        "status": {
            "initContainerStatuses": [{"name": "configure", "restartCount": 7, "lastState": ended}],
            "containerStatuses": [{"name": "gitea", "restartCount": 0, "lastState": {}}],
        },
    }
    api: Any = Cluster(pods=[pod, {"metadata": {"namespace": "a", "name": "pending"}, "status": {}}])
    assert restarts.list_containers(api) == (
        Container("gitea", "gitea-0", "configure", 7, "Error (1)"),
        Container("gitea", "gitea-0", "gitea", 0),
    )
    assert str(restarts.list_containers(api)[0]) == "gitea/gitea-0 configure: 7 restarts, last Error (1)"


def test_only_events_about_a_missing_secret_are_listed_as_startup_waits() -> None:
    api: Any = Cluster(
        events=[
            event("Failed", 'Error: secret "gitea-oauth-client-secret" not found'),
            event(
                "FailedMount",
                'MountVolume.SetUp failed for volume "tls" : secret "vault-tls" not found',
                "instance-0",
            ),
            event("Failed", "Error: couldn't find key secret in Secret gitea/gitea-oauth-client-secret"),
            event("FailedMount", 'MountVolume.SetUp failed for volume "pvc-1" : not attached'),
            event("FailedScheduling", 'persistentvolumeclaim "data" not found'),
            event("Failed", "Failed to pull image"),
        ]
    )
    assert [(one.pod, str(one.missing)) for one in restarts.list_startup_waits(api)] == [
        ("gitea-0", "Secret gitea-oauth-client-secret"),
        ("gitea-0", "Secret gitea-oauth-client-secret"),
        ("instance-0", "Secret vault-tls"),
    ]


def test_a_waiting_container_is_listed_with_its_reason_and_missing_object() -> None:
    lacks = {"reason": "CreateContainerConfigError", "message": 'configmap "roots" not found'}
    pod = {
        "metadata": {"namespace": "gitea", "name": "gitea-0"},
        "status": {
            "initContainerStatuses": [{"name": "configure", "state": {"waiting": lacks}}],
            "containerStatuses": [
                {"name": "gitea", "state": {"waiting": {"reason": "PodInitializing"}}},
                {"name": "proxy", "state": {"running": {}}},
            ],
        },
    }
    nowhere = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no node"}
    pending = {"metadata": {"namespace": "a", "name": "b"}, "status": {"conditions": [nowhere]}}
    api: Any = Cluster(pods=[pod, pending])
    assert restarts.list_waiting(api) == (
        Waiting("a", "b", "", "Unschedulable"),
        Waiting("gitea", "gitea-0", "configure", "CreateContainerConfigError", Missing("ConfigMap", "roots")),
    )
    assert str(restarts.list_waiting(api)[0]) == "a/b: Unschedulable: no node"


def test_only_backoff_events_since_the_given_time_are_listed() -> None:
    now = datetime.now(UTC)
    begun, before = now - timedelta(minutes=10), now - timedelta(minutes=20)
    said = "Back-off restarting failed container"
    api: Any = Cluster(
        events=[
            event("BackOff", said, when=now.isoformat()),
            event("BackOff", said, "instance-0", before.isoformat()),
            event("Unhealthy", "Readiness probe failed", when=now.isoformat()),
        ]
    )
    assert restarts.list_backoff_events(api, begun) == (f"gitea-0: {said}",)


def test_backoff_events_older_than_the_event_retention_are_unknown() -> None:
    api: Any = Cluster(events=[])
    with pytest.raises(CannotObserve, match="the API server deletes Events after"):
        restarts.list_backoff_events(api, datetime.now(UTC) - timedelta(hours=2))
