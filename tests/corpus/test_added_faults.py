"""Adding a fault never improves a verdict: green < unknown < red.

The clusters are the samples and a healthy recording, each also as it was while its pods started. The faults are the
failing examples of all rules, in a namespace of their own, and slips in the cluster's own objects.
"""

import copy
import functools
import json
import random
import re
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from bench.corpus import recording
from bench.corpus.replay import RecordedApi
from clusterspec.check import health
from clusterspec.check.health.fields import WORKLOAD_KINDS, get_pod_template, is_ready
from clusterspec.check.health.scenarios import coverage
from clusterspec.core.kube.objects import ref_of
from tests.apiserver.objects import waiting
from tests.apiserver.site import Site
from tests.unit.check.health import examples
from tests.unit.check.health.recordings import COLOURS, colour

SAMPLES = sorted(Path(__file__).with_name("samples").iterdir())
RECORDINGS = [recording.HEALTHY / f"programs-rollout{recording.SUFFIX}"]
FAULTS_FOR_EACH = 4
NAMESPACE = "added"
TIME = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ")
READY_COUNTS = ("readyReplicas", "availableReplicas", "numberReady", "numberAvailable")


def before(snapshot, seconds):
    return f"{snapshot.taken - timedelta(seconds=seconds):%Y-%m-%dT%H:%M:%SZ}"


def with_objects(snapshot, items, logs=()):
    """The snapshot with more objects, or with other versions of its own."""
    complete = {kind: set(places) for kind, places in snapshot.complete.items()}
    for ref in map(ref_of, items):
        complete.setdefault(ref.kind, set()).update([ref.namespace] if ref.namespace == NAMESPACE else [])
    return health.Snapshot(
        [*snapshot.objects.values(), *snapshot.warnings, *items],
        snapshot.taken,
        {kind: places for kind, places in complete.items() if places},
        unread=snapshot.unread,
        logs=(*snapshot.logs, *logs),
        clock_inferred=snapshot.clock_inferred,
    )


def while_starting(snapshot, *, knows_its_time):
    """The same cluster, ten seconds after all its pods were created."""
    items, now = copy.deepcopy([*snapshot.objects.values()]), before(snapshot, 10)
    for item in items:
        if item["kind"] == "Pod":
            item["metadata"]["creationTimestamp"] = now
            item["status"] = {**waiting("ContainerCreating"), "startTime": now}
            item["status"]["conditions"][0]["lastTransitionTime"] = now
        elif item["kind"] in WORKLOAD_KINDS:
            item["status"] = {**item.get("status", {}), **dict.fromkeys(READY_COUNTS, 0), "conditions": []}
    return health.Snapshot(items, snapshot.taken, snapshot.complete, clock_inferred=not knows_its_time)


@functools.cache
def failing_examples():
    """Each as it is stored, and whether something in it runs."""
    examples.load()
    found = []
    for build in dict.fromkeys(build for builds in examples.FAILING.values() for build in builds):
        site = Site(NAMESPACE)
        snapshot = build(site) or health.snapshot_from_objects(site.items, site.logs, taken=datetime.now(UTC))
        runs = any(
            is_ready(item) if ref.kind == "Pod" else any(map(item.get("status", {}).get, READY_COUNTS))
            for ref, item in snapshot.objects.items()
        )
        found.append((build.__name__, snapshot.taken, json.dumps(health.to_json(snapshot)), runs))
    return found


def with_example(snapshot, example):
    _, taken, text, _ = example
    shift = snapshot.taken - taken
    text = TIME.sub(lambda time: f"{datetime.fromisoformat(time[0]) + shift:%Y-%m-%dT%H:%M:%SZ}", text)
    added = health.from_json(json.loads(text))
    new = [item for ref, item in added.objects.items() if ref not in snapshot.objects]
    return with_objects(snapshot, [*new, *added.warnings], added.logs)


def some(snapshot, rng, *kinds):
    own = [item for kind in kinds for item in snapshot.of(kind).values()]
    return copy.deepcopy(rng.sample(own, min(len(own), rng.choice((1, 3, len(own))))))


def a_wrong_port(snapshot, rng):
    services = some(snapshot, rng, "Service")[:1]
    workloads = [item for item in some(snapshot, rng, *WORKLOAD_KINDS, "Pod") if get_pod_template(item)]
    for workload in workloads:
        for service in map(ref_of, services):
            address = f"[redacted] //{service.name}.{service.namespace}.svc:1"
            get_pod_template(workload)["spec"]["containers"][0].setdefault("env", []).append(
                {"name": "BACKEND_URL", "value": address}
            )
    return workloads


def a_workload_at_zero(_snapshot, _rng):
    site = Site(NAMESPACE)
    site.workload("idle", replicas=0)
    return site.items


def an_evicted_pod(snapshot, _rng):
    site = Site(NAMESPACE)
    status = {"phase": "Failed", "reason": "Evicted", "startTime": before(snapshot, 900_000)}
    site.add("Pod", "evicted", status, spec={"containers": [{"name": "app"}]})
    return site.items


def warnings_about_pods(snapshot, rng):
    return [
        {
            "apiVersion": "v1",
            "kind": "Event",
            "metadata": {"name": ref.name, "namespace": ref.namespace},
            "involvedObject": {"kind": "Pod", "namespace": ref.namespace, "name": ref.name},
            "reason": rng.choice(("FailedMount", "Unhealthy", "DNSConfigForming", "FailedCreatePodSandBox")),
            "message": "it has failed",
            "count": rng.choice((1, 50)),
            "lastTimestamp": before(snapshot, 1),
        }
        for ref in map(ref_of, some(snapshot, rng, "Pod"))
    ]


def a_registry_without_a_name(snapshot, rng):
    pods = [pod for pod in some(snapshot, rng, "Pod") if pod["status"].get("phase") == "Pending"]
    for status in (status for pod in pods for status in pod["status"].get("containerStatuses", ())):
        if status["state"].get("waiting", {}).get("reason") == "ContainerCreating":
            message = "dial tcp: lookup images.example.org: no such host"
            status["state"] = {"waiting": {"reason": "ErrImagePull", "message": message}}
    return pods


SLIPS = (a_wrong_port, a_workload_at_zero, an_evicted_pod, warnings_about_pods, a_registry_without_a_name)


def improvements(snapshot, rng, count):
    """Yield the faults that improve the verdict, of all slips and of so many examples."""
    verdict = colour(snapshot)
    if verdict == "green":
        return
    # What runs beside a fault is more than a fault, and rightly ends the wait for the first pod.
    fitting = [example for example in failing_examples() if verdict == "red" or not example[3]]
    faulty = {
        **{slip.__name__: with_objects(snapshot, slip(snapshot, rng)) for slip in SLIPS},
        **{
            f"{example[0]} ({number})": with_example(snapshot, example)
            for number, example in enumerate(rng.sample(fitting, min(count, len(fitting))))
        },
    }
    for name, worse in faulty.items():
        if COLOURS.index(after := colour(worse)) < COLOURS.index(verdict):
            yield f"{name} turns {verdict} into {after}"


@pytest.mark.parametrize("file", [*SAMPLES, *RECORDINGS], ids=lambda file: file.name)
def test_no_fault_improves_the_verdict_on_the_corpus(file):
    snapshot = (
        health.load(file) if file in SAMPLES else health.capture_snapshot(RecordedApi(recording.load(file)))
    )
    rng = random.Random(file.name)
    states = [snapshot]
    if snapshot.of("Pod"):
        states.append(while_starting(snapshot, knows_its_time=rng.random() < 0.7))
    assert [found for state in states for found in improvements(state, rng, FAULTS_FOR_EACH)] == []


@pytest.mark.parametrize(
    "name", ["notgreen-nothing-runs-and-one-warning.yaml", "notgreen-services-only.json"]
)
def test_no_added_fault_turns_unknown_into_green(name):
    snapshot = health.load(SAMPLES[0].with_name(name))
    assert colour(snapshot) == "unknown"
    assert [*improvements(snapshot, random.Random(name), len(failing_examples()))] == []


def test_a_starting_workload_stays_a_coverage_gap_despite_a_warning():
    snapshot = health.load(SAMPLES[0].with_name("notgreen-nothing-runs-and-one-warning.yaml"))
    seen = coverage.measure_coverage(snapshot, "workloads")
    assert seen.why.endswith("is still starting, and nothing else runs")
    assert [gap.names for gap in seen.gaps] == [("Deployment shop/prices", "Deployment shop/web")]
