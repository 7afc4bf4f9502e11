"""A mistyped field in a dump is read as it was meant, or gives one error that names it."""

import copy
import json

import pytest

from clusterspec.check import health
from clusterspec.check.health.snapshots.field_types import normalize_objects
from clusterspec.cli import main

CONTAINER = {
    "name": "web",
    "ready": False,
    "restartCount": 9,
    "state": {"waiting": {"reason": "CrashLoopBackOff"}},
}
POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {
        "name": "web",
        "namespace": "shop",
        "creationTimestamp": "2025-01-01T00:00:00Z",
        "labels": {"version": "2", "canary": "true"},
    },
    "spec": {
        "containers": [{"name": "web", "image": "web:1", "readinessProbe": {"tcpSocket": {"port": 80}}}]
    },
    "status": {
        "phase": "Running",
        "conditions": [{"type": "Ready", "status": "False", "lastTransitionTime": "2025-01-02T00:00:00Z"}],
        "containerStatuses": [CONTAINER],
    },
}


@pytest.fixture
def write_dump(tmp_path):
    def write(original="", replacement="", document=POD):
        text = json.dumps(document)
        assert original in text
        (tmp_path / "dump.json").write_text(text.replace(original, replacement))
        return tmp_path / "dump.json"

    return write


@pytest.mark.parametrize(
    ("original", "replacement"),
    [
        (": 9", ': "9"'),
        (": 9", ": 9.0"),
        ("false", '"false"'),
        ('"False"', "false"),
        ('"true"', "true"),
        ('"2"', "2"),
        (": 80", ': "80"'),
        ('"phase"', '"initContainerStatuses": null, "phase"'),
    ],
)
def test_a_value_of_the_wrong_type_is_converted_if_it_is_unambiguous(write_dump, original, replacement):
    expected = health.load(write_dump()).objects
    assert health.load(write_dump(original, replacement)).objects == expected


def test_values_of_the_wrong_type_are_also_converted_in_a_saved_snapshot(write_dump):
    snapshot = health.load(write_dump())
    assert health.load(write_dump(": 9", ': "9"', health.to_json(snapshot))).objects == snapshot.objects


@pytest.mark.parametrize(
    ("original", "replacement", "message"),
    [
        (": 9", ': "hunter2"', "status.containerStatuses[0].restartCount is a string; expected an integer"),
        (": 9", ": true", "status.containerStatuses[0].restartCount is a boolean; expected an integer"),
        ('"v1"', "1", "apiVersion is an integer; expected a string"),
        ("false", "0", "status.containerStatuses[0].ready is an integer; expected a boolean"),
        ('"2"', '["hunter2"]', "metadata.labels.version is a list; expected a string"),
        ('"containers": [', '"containers": [null, ', "spec.containers[0] is null; expected an object"),
        ('"2025-01-01T00:00:00Z"', "5", "metadata.creationTimestamp is an integer; expected a timestamp"),
    ],
)
def test_an_unconvertible_value_is_a_usage_error_that_names_the_field(
    write_dump, capsys, original, replacement, message
):
    assert main(["check", f"--snapshot={write_dump(original, replacement)}"]) == 4
    error = capsys.readouterr().err
    assert f"Pod shop/web: {message}" in error
    assert "hunter2" not in error


def test_a_redacted_value_is_not_a_type_error(write_dump):
    dump = write_dump('"containers"', '"automountServiceAccountToken": "***HIDDEN***", "containers"')
    assert list(health.load(dump).objects) == ["Pod shop/web"]


def test_custom_resource_fields_are_not_forced_to_the_types_of_core_kinds():
    spec = {"suspend": "false", "replicas": {"min": 1}, "ports": 1}
    item = {
        "apiVersion": "example.org/v1",
        "kind": "Service",
        "metadata": {"name": "a"},
        "spec": copy.deepcopy(spec),
    }
    normalize_objects([item])
    assert item["spec"] == {**spec, "suspend": False}
