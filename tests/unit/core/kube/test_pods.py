"""The readers of pods, conditions and timestamps that the probes and the health rules share."""

from datetime import UTC, datetime

import pytest

from clusterspec.check.health.fields import is_ready
from clusterspec.core.kube import pods
from clusterspec.core.kube import status as kube_status

READY = {"type": "Ready", "status": "True"}


@pytest.mark.parametrize(
    ("metadata", "status", "expected"),
    [
        ({}, {"conditions": [READY]}, (True, True, True)),
        ({}, {"conditions": [{**READY, "status": "Unknown"}]}, (False, False, False)),
        ({}, None, (False, False, False)),
        ({"deletionTimestamp": "2030-01-01T00:00:00Z"}, {"conditions": [READY]}, (True, False, False)),
        ({}, {"conditions": [READY], "phase": "Failed"}, (True, True, False)),
    ],
    ids=["ready", "unknown", "no status", "terminating", "failed"],
)
def test_readiness_checks_differ_only_for_terminating_and_terminated_pods(metadata, status, expected):
    pod = {"metadata": metadata, "status": status}
    assert (kube_status.is_condition_true(pod, "Ready"), pods.is_pod_ready(pod), is_ready(pod)) == expected


@pytest.mark.parametrize(
    ("conditions", "expected"),
    [
        ([], (False, "no Ready condition")),
        ([READY], (True, "")),
        ([{**READY, "status": "False", "reason": "Denied", "message": "403"}], (False, "Denied: 403")),
    ],
)
def test_readiness_includes_the_reason_and_message(conditions, expected):
    assert kube_status.read_readiness({"status": {"conditions": conditions}}) == expected


def test_start_times_omit_containers_that_are_not_running():
    states = [{"running": {"startedAt": "2030-01-01T00:00:00Z"}}, {"waiting": {}}]
    pod = {"status": {"containerStatuses": [{"state": state} for state in states]}}
    assert pods.list_start_times(pod) == [datetime(2030, 1, 1, tzinfo=UTC)]


def test_pvc_readers_ignore_other_volumes_and_unlisted_containers():
    volumes = [
        {"name": "data", "persistentVolumeClaim": {"claimName": "wiki"}},
        {"name": "tmp", "emptyDir": {}},
    ]
    spec = {"volumes": volumes, "containers": [{"volumeMounts": [{"name": "data"}, {"name": "tmp"}]}]}
    assert pods.list_pvc_names(spec) == ["wiki"]
    assert pods.list_pvc_mounts({"spec": spec}, "wiki", "containers") == [{"name": "data"}]
    assert pods.list_pvc_mounts({"spec": spec}, "wiki", "initContainers") == []


def test_container_ports_are_host_ports_only_on_the_host_network():
    ports = [{"containerPort": 80}, {"containerPort": 53, "hostPort": 53, "protocol": "UDP"}]
    spec = {"containers": [{"ports": ports}]}
    assert pods.list_host_ports(spec) == {"53/UDP"}
    assert pods.list_host_ports({**spec, "hostNetwork": True}) == {"53/UDP", "80/TCP"}


@pytest.mark.parametrize(("target", "expected"), [("http", 8080), (9090, 9090), ("metrics", None)])
def test_a_target_port_resolves_by_number_or_declared_name(target, expected):
    pod = {"spec": {"containers": [{"ports": [{"name": "http", "containerPort": 8080}]}]}}
    assert pods.resolve_target_port(pod, target) == expected
