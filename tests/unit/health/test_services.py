"""Why a LoadBalancer Service has no address."""

import pytest

from clusterspec import health
from tests.apiserver.site import Site, ago

EMPTY = ", and no free address is left in IPAddressPool shop/{}"


@pytest.mark.parametrize(
    ("asks_for", "free", "more"),
    [
        (None, {"common": 0, "reserved": 3}, EMPTY.format("common")),
        (None, {"common": 1, "reserved": 0}, ""),
        ("reserved", {"common": 1, "reserved": 0}, EMPTY.format("reserved")),
        ("reserved", {"common": 0, "reserved": None}, ""),
        ("absent", {"common": 0}, ""),
    ],
)
def test_only_the_pools_that_may_serve_it_are_named_as_used_up(asks_for, free, more):
    site = Site("shop")
    for name, left in free.items():
        status = None if left is None else {"availableIPv4": left, "availableIPv6": 0}
        site.add("IPAddressPool", name, status, spec={"autoAssign": name == "common"})["apiVersion"] = (
            "metallb.io/v1beta1"
        )
    notes = {"metallb.io/address-pool": asks_for} if asks_for else {}
    site.add(
        "Service",
        "web",
        metadata={"annotations": notes, "creationTimestamp": ago(600)},
        spec={"type": "LoadBalancer"},
    )
    site.warn("Other", "it marks the present", "Pod", "other")
    found = [
        one.message for one in health.findings(health.of_objects(site.items)) if one.reason == "NoAddress"
    ]
    assert found == [f"no load balancer has given it an address{more}"]
