"""The pods of the present template are reported first."""

import pytest

from tests.apiserver.objects import waiting
from tests.apiserver.site import Site, ago, ended
from tests.unit.check.health.verdicts import causes, only_cause

REVISION = "deployment.kubernetes.io/revision"
GENERATION = "deprecated.daemonset.template.generation"


def spec(image):
    return {"containers": [{"name": "app", "image": image}]}


def rolling(kind, old, *, rewritten):
    """The pod of the earlier template is the newer one, as after a rollback. rewritten: no image tells."""
    site = Site("shop")
    annotations = {REVISION: "2", GENERATION: "2"} if rewritten else {}
    status = {"desiredNumberScheduled": 2, **({"updateRevision": "2"} if rewritten else {})}
    template = {"spec": spec("other" if rewritten else "app:2")}
    site.add(kind, "web", status, {"annotations": annotations}, spec={"replicas": 2, "template": template})
    for revision, state in (("1", old), ("2", waiting("ImagePullBackOff", "manifest unknown"))):
        owner = site.owned(kind, "web")
        if kind == "Deployment":
            replica_set = site.add(
                "ReplicaSet", f"web-{revision}", None, {"annotations": {REVISION: revision}, **owner}
            )
            replica_set["apiVersion"] = "apps/v1"
            owner = {
                "ownerReferences": [
                    {"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": f"web-{revision}"}
                ]
            }
        labels = {"controller-revision-hash": revision, "pod-template-generation": revision}
        metadata = {"labels": labels, "creationTimestamp": ago(1000 * int(revision)), **owner}
        site.add("Pod", f"web-{revision}", state, metadata, spec=spec(f"app:{revision}"))
    return site


@pytest.mark.parametrize("rewritten", [True, False])
@pytest.mark.parametrize("kind", ["Deployment", "StatefulSet", "DaemonSet"])
def test_pods_of_the_current_template_are_reported_first(kind, rewritten):
    alike = only_cause(rolling(kind, waiting("ImagePullBackOff", "denied"), rewritten=rewritten))
    assert "cannot pull app:2" in alike.message
    assert "denied" not in str(alike.evidence)
    present, earlier = causes(rolling(kind, ended(), rewritten=rewritten))
    assert (present.reason, earlier.reason) == ("ImagePullBackOff", "CrashLoopBackOff")
    assert earlier.message.count("earlier template") == 1


@pytest.mark.parametrize(
    ("refusal", "deletes"),
    [
        ("spec: Forbidden: pod updates may not change fields", True),
        ('failed calling webhook "policy"', False),
    ],
)
def test_deleting_a_pod_is_advised_only_if_its_replacement_would_be_admitted(refusal, deletes):
    site = Site("shop")
    site.add("StatefulSet", "db", {"replicas": 1, "readyReplicas": 1, "updatedReplicas": 0}, spec={})
    site.warn("FailedUpdate", refusal, "StatefulSet", "db")
    assert ("Delete" in only_cause(site).remediation) == deletes
