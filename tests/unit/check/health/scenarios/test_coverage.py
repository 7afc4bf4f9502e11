"""What a scenario says of the objects that it could not judge is true."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.health.scenarios import coverage
from tests.apiserver.objects import READY
from tests.apiserver.site import Site, ago
from tests.unit.check.health.examples.workloads.availability import creating


def test_a_terminating_namespace_is_described_as_being_deleted_and_not_as_starting():
    site = Site("shop")
    site.items[0]["metadata"] |= {"creationTimestamp": ago(1), "deletionTimestamp": ago(1)}
    seen = coverage.measure_coverage(health.snapshot_from_objects(site.items), "terminating")
    assert seen.why.startswith("Namespace shop is being deleted and may be within its grace period")
    assert [gap.why.partition(",")[0] for gap in seen.gaps] == ["being deleted"]


def test_a_coverage_gap_distinguishes_an_incomplete_pod_list_from_no_pods():
    shop, blog = Site("shop"), Site("blog")
    shop.workload("web", READY)
    blog.service()
    (gap,) = coverage.measure_coverage(
        health.snapshot_from_objects([*shop.items, *blog.items]), "services"
    ).gaps
    assert gap.why == "the file has the kind Pod, but no complete list of it for that namespace"


@pytest.mark.parametrize(
    ("pods", "extent"), [((), "unknown"), (({"phase": "Succeeded"},), "unknown"), ((READY,), "all")]
)
def test_coverage_is_unknown_while_a_workload_starts_unless_another_is_running(pods, extent):
    site = Site("shop")
    site.workload("web", creating(5), nodeName="nuc")
    site.workload("other", *pods, replicas=pods.count(READY))
    assert (
        coverage.measure_coverage(
            health.snapshot_from_objects(site.items, taken=datetime.now(UTC)), "workloads"
        ).extent
        == extent
    )
