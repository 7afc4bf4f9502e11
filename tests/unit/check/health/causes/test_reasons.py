"""A plain failure is put down to the reason that a person can mend, and not only to its symptom."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from tests.apiserver.objects import READY, waiting
from tests.apiserver.site import Site, ago, said
from tests.unit.check.health import verdicts

OLD = {"creationTimestamp": ago(600)}


def taken(site):
    return health.snapshot_from_objects(site.items, taken=datetime.now(UTC))


def cause(site):
    (only,) = health.find_root_causes(taken(site))
    return str(only.finding)


@pytest.mark.parametrize(
    ("wanted", "has", "words"),
    [
        (
            {"selector": {"matchLabels": {"tier": "a"}}},
            {},
            "lacks the labels of the PVC's selector (tier=a)",
        ),
        (
            {"resources": {"requests": {"storage": "2Gi"}}},
            {},
            "has a capacity of 1Gi, less than the 2Gi requested",
        ),
        ({"accessModes": ["ReadWriteMany"]}, {}, "lacks the access mode ReadWriteMany"),
        ({}, {"volumeMode": "Block"}, "has the volumeMode Block"),
        ({}, {"claimRef": {"namespace": "old", "name": "data"}}, "is reserved for PVC old/data"),
        ({"volumeName": "disk"}, {"storageClassName": "slow"}, "has the class slow"),
    ],
)
def test_a_pending_pvc_states_why_an_available_pv_does_not_match(wanted, has, words):
    site, spec = Site("shop"), {"storageClassName": "local"}
    site.add("StorageClass", "local", provisioner="kubernetes.io/no-provisioner")
    site.add(
        "PersistentVolume",
        "disk",
        {"phase": "Available"},
        spec={**spec, "capacity": {"storage": "1Gi"}, **has},
    )
    site.add("PersistentVolumeClaim", "data", {"phase": "Pending"}, spec={**spec, **wanted})
    assert (
        cause(site)
        == f"PersistentVolumeClaim shop/data: ClaimPending: PersistentVolume disk is free, but {words}"
    )


def test_the_scheduler_is_not_blamed_while_it_waits_for_a_volume():
    site = Site("shop")
    site.workload(
        "web", {"phase": "Pending"}, volumes=[{"name": "a", "persistentVolumeClaim": {"claimName": "data"}}]
    )
    chosen = {**OLD, "annotations": {"volume.kubernetes.io/selected-node": "one"}}
    site.add(
        "PersistentVolumeClaim", "data", {"phase": "Pending"}, chosen, spec={"storageClassName": "local"}
    )
    site.warn("ProvisioningFailed", "only ReadWriteOnce", "PersistentVolumeClaim", "data")
    assert cause(site) == "PersistentVolumeClaim shop/data: ProvisioningFailed: only ReadWriteOnce"


def test_a_pending_certificate_request_is_traced_through_its_order_to_the_challenge():
    site = Site("shop")
    site.add("CertificateRequest", "web", said("Ready", "False", "Pending", "waits for its order"))
    site.add("Order", "web", {"state": "pending"}, site.owned("CertificateRequest", "web"))
    site.add(
        "Challenge", "web", {"state": "pending", "reason": "no key"}, {**OLD, **site.owned("Order", "web")}
    )
    assert cause(site) == "Challenge shop/web: Pending: its state is pending: no key"


@pytest.mark.parametrize(("revision", "outdated"), [("1", True), ("2", False)])
def test_a_stateful_set_pod_with_an_outdated_template_is_mentioned_in_the_cause(revision, outdated):
    site = Site("shop")
    site.add("StatefulSet", "db", {"updateRevision": "2"}, spec={"replicas": 1})
    metadata = {"labels": {"controller-revision-hash": revision}, **site.owned("StatefulSet", "db")}
    site.add("Pod", "db-0", waiting("InvalidImageName"), metadata, spec={"containers": [{"name": "app"}]})
    assert ("pod db-0 keeps an earlier template" in cause(site)) == outdated


@pytest.mark.parametrize(
    ("policy", "selected", "words"),
    [
        ("Local", "two", "its pods are on one, but L2Advertisement shop/lan selects only two"),
        ("Cluster", "three", "the nodeSelectors of L2Advertisement shop/lan match no node"),
        ("Cluster", "two", ""),
        ("Local", "one", ""),
    ],
)
def test_a_load_balancer_address_that_no_node_may_announce_is_reported(policy, selected, words):
    site = Site("shop")
    for name in ("one", "two"):
        site.add("Node", name, metadata={"labels": {"name": name}})
    site.workload("web", READY, nodeName="one")
    service = site.service()
    service["metadata"]["annotations"] = {"metallb.io/ip-allocated-from-pool": "lan"}
    service["spec"] |= {"type": "LoadBalancer", "externalTrafficPolicy": policy}
    service["status"] = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}
    site.add("IPAddressPool", "lan")
    site.add("L2Advertisement", "lan", spec={"nodeSelectors": [{"matchLabels": {"name": selected}}]})
    assert [words in one.message for one in health.list_confirmed_findings(taken(site))] == [True] * bool(
        words
    )


@pytest.mark.parametrize(
    ("key", "value", "expected"),
    [
        ("auth-secret", "users", "cause: Secret shop/users: NotFound"),
        ("auth-tls-secret", "shop/clients", "cause: Secret shop/clients: NotFound"),
        ("auth-url", "http://gate.shop.svc.cluster.local/check", "cause: Service shop/gate: NotFound"),
        ("auth-url", "https://gate.example.org/check", "suspect: Ingress shop/web: UnknownAuthHost"),
        ("auth-url", "https://shop.example.org/check", "unknown"),
    ],
)
def test_auth_secrets_and_services_of_an_ingress_are_traced_as_causes(key, value, expected):
    site = Site("shop")
    site.web(READY)
    site.add("Secret", "other", data={})
    site.item("Ingress")["metadata"]["annotations"] = {f"nginx.ingress.kubernetes.io/{key}": value}
    assert str(health.trace_root_cause(taken(site), site.host, "http")).startswith(expected)


@pytest.mark.parametrize(("ready_for", "expected"), [(86400, ["warning"]), (60, [])])
def test_failure_events_of_a_ready_object_are_a_warning_unless_it_has_recovered(ready_for, expected):
    site = Site("shop")
    site.add("Widget", "web", said("Ready", "True", since=ready_for))
    site.warn("RenderFailed", "cannot render the next bundle", "Widget", "web")
    site.item("Event")["firstTimestamp"] = ago(1200)
    assert [finding.level for finding in verdicts.causes(site)] == expected
