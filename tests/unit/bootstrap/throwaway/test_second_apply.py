"""Which objects count as applied by Flux or Argo CD."""

from clusterspec.bootstrap.throwaway.verdicts import second_apply
from clusterspec.probes.cluster import objects
from tests.unit.bootstrap.throwaway.scripted import Cluster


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


def test_a_job_counts_as_applied_if_a_kustomization_has_it_but_not_if_a_helm_release_has(monkeypatch):
    stored = {
        tool: objects._summarize_object(
            {"metadata": {"name": tool, "uid": tool, "labels": {f"{tool}.toolkit.fluxcd.io/name": "web"}}},
            "jobs.batch",
        )
        for tool in ("helm", "kustomize")
    }
    monkeypatch.setattr(objects, "snapshot_objects", lambda _: stored)

    assert list(second_apply.snapshot_applied_objects(Cluster(lambda _: {}))) == ["kustomize"]
