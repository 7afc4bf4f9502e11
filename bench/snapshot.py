"""Benchmark `clusterspec check --snapshot` with 50,000 pods, as kubectl output and as a snapshot."""

import argparse
import json
import sys
import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from bench.check import measure_command
from clusterspec.check import health

PODS = 50_000
_REPLICAS = 10
_WORKLOADS_IN_A_NAMESPACE = 10
_PODS_ON_A_NODE = 100
_CREATED_AT = "2030-01-01T00:00:00Z"
_READY = {"type": "Ready", "status": "True", "lastTransitionTime": _CREATED_AT}
_SPEC = {
    "containers": [
        {
            "name": "app",
            "image": "example.org/app:1",
            "ports": [{"containerPort": 8080}],
            "env": [
                {"name": f"SETTING_{number}", "value": "a value of usual length"} for number in range(30)
            ],
        }
    ]
}


def measure(args: argparse.Namespace) -> Iterator[Mapping[str, float]]:
    """Yield the time and memory use for both input formats."""
    with tempfile.TemporaryDirectory() as name:
        files = write_inputs(Path(name), PODS)
        for _ in range(args.runs):
            figures: dict[str, float] = {}
            for label, file in files.items():
                command = [sys.executable, "-m", "clusterspec", "check", f"--snapshot={file}"]
                usage = measure_command(command, file.parent, label, status=0)
                figures |= {f"{label}: {figure}": value for figure, value in usage.items()}
            yield figures


def write_inputs(folder: Path, pods: int) -> dict[str, Path]:
    """Write a healthy cluster in both forms."""
    dump, snapshot = folder / "dump.json", folder / "snapshot.json"
    dump.write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": list(_generate_objects(pods))}))
    health.save(health.load(dump), snapshot)
    return {"the output of kubectl": dump, "a snapshot": snapshot}


def _build_object(version: str, kind: str, metadata: Mapping[str, Any], **body: Any) -> dict[str, Any]:
    return {
        "apiVersion": version,
        "kind": kind,
        "metadata": {"creationTimestamp": _CREATED_AT, **metadata},
        **body,
    }


def _generate_objects(pods: int) -> Iterator[dict[str, Any]]:
    ready_condition = {**_READY, "lastHeartbeatTime": "2030-01-02T00:00:00Z"}
    for number in range(pods // _PODS_ON_A_NODE + 1):
        status = {
            "conditions": [ready_condition],
            "allocatable": {"cpu": "64", "memory": "256Gi", "pods": "250"},
        }
        yield _build_object("v1", "Node", {"name": f"node-{number}"}, spec={}, status=status)
    for number in range(pods // _REPLICAS):
        yield from _generate_application(number)


def _generate_application(number: int) -> Iterator[dict[str, Any]]:
    name, labels = f"app{number}", {"app": f"app{number}"}
    workload_metadata = {"name": name, "namespace": f"team-{number // _WORKLOADS_IN_A_NAMESPACE}"}
    template = {"metadata": {"labels": labels}, "spec": _SPEC}
    spec = {"replicas": _REPLICAS, "selector": {"matchLabels": labels}, "template": template}
    counts = dict.fromkeys(("replicas", "readyReplicas", "updatedReplicas", "availableReplicas"), _REPLICAS)
    yield _build_object("apps/v1", "Deployment", workload_metadata, spec=spec, status=counts)
    yield _build_object(
        "v1",
        "Service",
        workload_metadata,
        spec={"selector": labels, "ports": [{"port": 80, "targetPort": 8080}]},
    )
    owner = {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"{name}-5d9c7b6f4", "controller": True}
    container = {
        "name": "app",
        "ready": True,
        "restartCount": 0,
        "state": {"running": {"startedAt": _CREATED_AT}},
    }
    for replica in range(_REPLICAS):
        metadata = {
            **workload_metadata,
            "name": f"{name}-5d9c7b6f4-{replica}",
            "labels": labels,
            "ownerReferences": [owner],
        }
        node = f"node-{(number * _REPLICAS + replica) // _PODS_ON_A_NODE}"
        status = {"phase": "Running", "conditions": [_READY], "containerStatuses": [container]}
        yield _build_object("v1", "Pod", metadata, spec={**_SPEC, "nodeName": node}, status=status)
