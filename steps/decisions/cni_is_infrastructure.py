"""Steps that check that no GitOps tool manages the CNI plugin, which belongs to the infrastructure."""

import re

from pytest_bdd import given, scenarios, then

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.decisions import CNI_MANAGED_BY_GITOPS
from clusterspec.journeys.rules.shared import NONE_EXISTS
from clusterspec.journeys.shared.record import Recorder
from clusterspec.journeys.subjects import first_object_ref
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.objects import Object
from clusterspec.probes.kubernetes import Api

scenarios("decisions/cni_is_infrastructure.feature")

CNI = re.compile(
    r"(system:cni:|kube-)?(calico|cilium|flannel)(-(agent|cfg|cni.*|config|ds|envoy|kube-controllers|node|operator|typha))?"
)
"""Matches the CNI plugin's own objects, but not dashboards or NetworkPolicies named after it."""


@given("the CNI objects in the cluster", target_fixture="cni_objects")
def objects_of_the_cni(api: Api, record: Recorder) -> tuple[Object, ...]:
    cluster_objects = objects.snapshot_objects(api).values()
    return record(
        "the CNI objects", tuple(resource for resource in cluster_objects if CNI.fullmatch(resource.name))
    )


@then("at least one CNI object exists, and none has a GitOps tracking label or annotation")
def none_is_owned_by_gitops(cni_objects: tuple[Object, ...]) -> None:
    with blaming(NONE_EXISTS, Ref("CNI", "", ""), "Install one of these CNIs, or leave out this scenario."):
        assert cni_objects != (), "no Calico, Cilium or flannel object was found by name"
    with blaming(
        CNI_MANAGED_BY_GITOPS,
        first_object_ref("Object", (resource for resource in cni_objects if resource.gitops)),
    ):
        tracked = {resource.key: resource.gitops for resource in cni_objects if resource.gitops}
        assert tracked == {}, f"CNI objects have GitOps labels or annotations: {format_value(tracked)}"
