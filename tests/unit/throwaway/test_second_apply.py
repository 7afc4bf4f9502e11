"""Which objects count as applied by Argo CD."""

from clusterspec._throwaway import second_apply
from clusterspec.probes.cluster import objects
from tests.unit.throwaway.scripted import Cluster


def test_a_namespace_that_only_the_first_sync_created_does_not_count_as_applied(monkeypatch):
    settings = {"namespace": "notes", "name": "settings"}
    status = {
        "resources": [settings],
        "operationState": {"syncResult": {"resources": [{"name": "notes"}, settings]}},
    }
    application = {"metadata": {"namespace": "argocd", "name": "notes"}, "status": status}
    stored = {
        kind: objects._summarize_object({"metadata": {**metadata, "uid": kind}}, kind)
        for kind, metadata in (("namespaces", {"name": "notes"}), ("configmaps", settings))
    }
    monkeypatch.setattr(objects, "snapshot_objects", lambda _: stored)

    applied = second_apply.snapshot_applied_objects(Cluster(lambda _: {"applications": [application]}))

    assert list(applied) == ["configmaps"]
