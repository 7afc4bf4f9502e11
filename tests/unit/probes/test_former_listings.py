"""A program that was written for `Listing`, or for the reading of a draft, still works."""

import importlib

from tests.unit.probes.listings import api_of, item, named, node, secret, workload

FROM_SECRET = {"env": [{"name": "URL", "valueFrom": {"secretKeyRef": {"name": "login", "key": "url"}}}]}


def former(module):
    return importlib.import_module(f"clusterspec.{module}")


def test_the_former_listing_class_still_works_with_its_probes():
    api = api_of(node("a"), secret("login", user="me"), *workload(container=FROM_SECRET))
    listing = former("probes.cluster.listing").Listing(api)
    assert listing.get("Secret", "shop", "absent") is None
    assert listing.get("Secret", "shop", "login")["kind"] == "Secret"
    assert len(listing.running_pods()) == len(listing.all("Pod")) == 1
    templates = former("probes.recovery.templates").templates(listing=listing)
    assert named(former("probes.recovery.references").missing_secrets(listing, templates)) == [
        "Secret shop/login: KeyNotFound"
    ]
    assert former("probes.recovery.placement").unschedulable(listing, templates) == []
    assert former("probes.strangers.rbac").granted_to_anybody(listing) == []
    held = former("probes.settings.holdings").held
    assert [*held(listing)] == [*held(listing=listing)] == ["Deployment shop/wiki"]


def test_the_former_reading_class_still_works_with_discovery():
    deployment, _ = workload()
    objects = {"deployments": (deployment,), "configmaps": (item("ConfigMap", "wiki", data={"a": 1}),)}
    reading = former("discovery.reading").Reading("https://127.0.0.1", "v1.34.3", "", objects)
    known = former("discovery.known").Known.of(reading=reading)
    assert list(map(str, known.workloads)) == ["Deployment shop/wiki"]
    assert known.reading.of("deployments", "shop") == (deployment,)
    assert known.reading.configmap("shop", "wiki") == {"a": "1"}
