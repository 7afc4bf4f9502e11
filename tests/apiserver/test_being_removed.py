"""What an ended scenario has left is known until it is gone."""

from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.vantage import LocalVantage
from clusterspec.resources import objects
from clusterspec.resources.namespaces import being_removed
from tests.apiserver.server import started

OURS = {"app.kubernetes.io/managed-by": objects.MANAGER, objects.RUN: "a-run"}


def test_only_the_ending_namespaces_and_released_volumes_of_scenarios(tmp_path):
    with started(tmp_path) as server:
        for name, labels in {"ended": OURS, "in-use": OURS, "of-the-owner": {}}.items():
            server.request("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
        for name in ("ended", "of-the-owner"):
            server.request("DELETE", f"/api/v1/namespaces/{name}")
        for name, namespace, policy, phase in (
            ("released", "clusterspec-1", "Delete", "Released"),
            ("bound", "clusterspec-1", "Delete", "Bound"),
            ("retained", "clusterspec-1", "Retain", "Released"),
            ("foreign", "shop", "Delete", "Released"),
        ):
            spec = {
                "accessModes": ["ReadWriteOnce"],
                "capacity": {"storage": "1Mi"},
                "claimRef": {"namespace": namespace, "name": name},
                "hostPath": {"path": f"/{name}"},
                "persistentVolumeReclaimPolicy": policy,
            }
            server.request("POST", "/api/v1/persistentvolumes", {"metadata": {"name": name}, "spec": spec})
            server.set_status(f"/api/v1/persistentvolumes/{name}", {"phase": phase})
        assert being_removed(Api(server.kubeconfig, LocalVantage("here"))) == ["ended", "released"]
