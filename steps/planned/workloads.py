"""The planned workloads run with what they need."""

from __future__ import annotations

from pytest_bdd import parsers, scenarios, then

from clusterspec.probes.cluster import resources
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.workloads import products
from clusterspec.probes.workloads.products import Running
from clusterspec.steps.vocabulary.record import Recorder, existing

scenarios("planned/workloads.feature")


@then("each of them has a graphics device")
def has_graphics(running: tuple[Running, ...]) -> None:
    assert [str(each) for each in running if not each.graphics] == []


@then(parsers.parse("each of them also runs {product}"))
def also_runs(running: tuple[Running, ...], product: str) -> None:
    assert [str(each) for each in running if not each.runs(product)] == []


@then("each of them has a persistent volume")
def has_volume(running: tuple[Running, ...]) -> None:
    assert [str(each) for each in running if not each.volumes] == []


@then(parsers.parse("each of them shares a volume with {product}"))
def shares_volume(api: Api, record: Recorder, running: tuple[Running, ...], product: str) -> None:
    others = record(f"the ready pods of {product}", products.ready_pods(api, product))
    assert [str(each) for each in running if not any(each.volumes & one.volumes for one in others)] == []


@then(parsers.parse("an object of the kind {kind} exists, and all of them are Ready"))
def objects_are_ready(api: Api, record: Recorder, kind: str) -> None:
    found = existing(kind, record(f"the objects of the kind {kind}", resources.every(api, kind)))
    assert [str(each) for each in found if not each.meets("Ready")] == []
