"""The planned workloads run with what they need."""

from __future__ import annotations

from pytest_bdd import parsers, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.probes.cluster import resources
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.workloads import products
from clusterspec.probes.workloads.products import Running
from clusterspec.steps.planned.rules import NOT_YET_BUILT
from clusterspec.steps.vocabulary.record import Recorder, existing
from clusterspec.steps.vocabulary.rules import CONDITION_NOT_MET
from clusterspec.steps.vocabulary.subjects import first, first_named

scenarios("planned/workloads.feature")


@then("each of them has a graphics device")
def has_graphics(running: tuple[Running, ...]) -> None:
    lacking = [pod for pod in running if not pod.graphics]
    with blaming(NOT_YET_BUILT, first("Pod", lacking)):
        assert [str(pod) for pod in lacking] == []


@then(parsers.parse("each of them also runs {product}"))
def also_runs(running: tuple[Running, ...], product: str) -> None:
    lacking = [pod for pod in running if not pod.runs(product)]
    with blaming(NOT_YET_BUILT, first("Pod", lacking)):
        assert [str(pod) for pod in lacking] == []


@then("each of them has a persistent volume")
def has_volume(running: tuple[Running, ...]) -> None:
    lacking = [pod for pod in running if not pod.volumes]
    with blaming(NOT_YET_BUILT, first("Pod", lacking)):
        assert [str(pod) for pod in lacking] == []


@then(parsers.parse("each of them shares a volume with {product}"))
def shares_volume(api: Api, record: Recorder, running: tuple[Running, ...], product: str) -> None:
    others = record(f"the ready pods of {product}", products.ready_pods(api, product))
    lacking = [pod for pod in running if not any(pod.volumes & other.volumes for other in others)]
    with blaming(NOT_YET_BUILT, first("Pod", lacking)):
        assert [str(pod) for pod in lacking] == []


@then(parsers.parse("an object of the kind {kind} exists, and all of them are Ready"))
def objects_are_ready(api: Api, record: Recorder, kind: str) -> None:
    found = existing(kind, record(f"the objects of the kind {kind}", resources.every(api, kind)))
    unready = [resource for resource in found if not resource.meets("Ready")]
    with blaming(CONDITION_NOT_MET, first_named(kind, (resource.name for resource in unready))):
        assert [str(resource) for resource in unready] == []
