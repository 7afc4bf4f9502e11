"""GitOps does not manage the CNI."""

from __future__ import annotations

import re

from pytest_bdd import given, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.probes.cluster import objects
from clusterspec.probes.cluster.objects import Object
from clusterspec.probes.kubernetes import Api
from clusterspec.steps.decisions.rules import CNI_MANAGED_BY_GITOPS
from clusterspec.steps.vocabulary.messages import format_value
from clusterspec.steps.vocabulary.record import Recorder
from clusterspec.steps.vocabulary.rules import NONE_EXISTS
from clusterspec.steps.vocabulary.subjects import first

scenarios("decisions/cni_is_infrastructure.feature")

CNI = re.compile(
    r"(system:cni:|kube-)?(calico|cilium|flannel)(-(agent|cfg|cni.*|config|ds|envoy|kube-controllers|node|operator|typha))?"
)
"""Matches the CNI plugin's own objects, but not dashboards or NetworkPolicies named after it."""


@given("the CNI objects in the cluster", target_fixture="cni_objects")
def objects_of_the_cni(api: Api, record: Recorder) -> tuple[Object, ...]:
    found = objects.everything(api).values()
    return record("the CNI objects", tuple(item for item in found if CNI.fullmatch(item.name)))


@then("at least one exists, and GitOps tracks none of them by a label or annotation")
def none_is_owned_by_gitops(cni_objects: tuple[Object, ...]) -> None:
    with blaming(NONE_EXISTS, Ref("CNI", "", ""), "Install one of these CNIs, or leave out this scenario."):
        assert cni_objects != (), "no object has the name of Calico, Cilium or flannel"
    with blaming(CNI_MANAGED_BY_GITOPS, first("Object", (item for item in cni_objects if item.gitops))):
        tracked = ({item.key: item.gitops for item in cni_objects if item.gitops})
        assert (tracked == {}), (f"CNI objects have GitOps labels or annotations: {format_value(tracked)}")
