"""What an ended scenario has left is known until it is gone."""

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from clusterspec.target.resources import objects
from clusterspec.target.resources.namespaces import Namespaces
from clusterspec.target.resources.run import RunIdentity

OURS = {"app.kubernetes.io/managed-by": objects.MANAGER, objects.RUN_ID_LABEL: "a-run"}
RUN = RunIdentity("20261230-abcdef", "gw1")


def test_only_terminating_namespaces_and_released_volumes_of_this_run_are_listed(apiserver, tmp_path):
    ended, in_use, stuck = RUN.new_name(), RUN.new_name(), RunIdentity("20261229-fedcba").new_name()
    for name, labels in {ended: OURS, in_use: OURS, stuck: OURS, "of-the-owner": {}}.items():
        apiserver.request("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
    for name in (ended, stuck, "of-the-owner"):
        apiserver.request("DELETE", f"/api/v1/namespaces/{name}")
    for name, namespace, policy, phase in (
        ("released", ended, "Delete", "Released"),
        ("bound", ended, "Delete", "Bound"),
        ("retained", ended, "Retain", "Released"),
        ("stuck", stuck, "Delete", "Released"),
        ("foreign", "shop", "Delete", "Released"),
    ):
        spec = {
            "accessModes": ["ReadWriteOnce"],
            "capacity": {"storage": "1Mi"},
            "claimRef": {"namespace": namespace, "name": name},
            "hostPath": {"path": f"/{name}"},
            "persistentVolumeReclaimPolicy": policy,
        }
        apiserver.request("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": spec})
        apiserver.set_status(f"/api/v1/persistentvolumes/{name}", {"phase": phase})
    namespaces = Namespaces(
        Api(apiserver.kubeconfig, LocalVantage("here")), RunIdentity(RUN.id, "gw2"), tmp_path
    )
    assert namespaces.being_removed() == [ended, "released"]
