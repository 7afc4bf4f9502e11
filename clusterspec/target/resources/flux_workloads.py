"""Temporarily stops a Deployment that Flux manages."""

import contextlib
from collections.abc import Generator
from datetime import UTC, datetime

from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.flux import FLUX_GROUP, OWNER_NAME_LABEL, OWNER_NAMESPACE_LABEL
from clusterspec.probes import kubernetes
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.waiting import Timeouts, eventually
from clusterspec.target.resources.patches import send_merge_patch


@contextlib.contextmanager
def scale_down_temporarily(api: Api, namespace: str, name: str, timeouts: Timeouts) -> Generator[None]:
    """Scale a Deployment to zero for the duration of the block. Raises CannotObserve or NeverHappened.

    Flux scales it back up and so regains ownership of `replicas`, which would otherwise count as a manual edit.
    """
    path = f"/apis/apps/v1/namespaces/{namespace}/deployments/{name}"
    deployment = api.get(f"Deployment {namespace}/{name}", path) or {}
    labels = get_mapping(deployment, "spec", "selector", "matchLabels")
    selector = ",".join(f"{key}={value}" for key, value in labels.items())
    pods = f"/api/v1/namespaces/{namespace}/pods"
    try:
        _patch(api, path, {"spec": {"replicas": 0}})
        eventually(
            lambda: len(api.list(f"the pods of {name}", pods, labelSelector=selector)),
            lambda count: not count,
            expected=f"{namespace}/{name} has no pod",
            timeouts=timeouts,
        )
        yield
    finally:
        _reconcile(api, deployment)
    eventually(
        lambda: kubernetes.deployment(api, namespace, name),
        lambda workload: workload is not None and workload.current and 0 < workload.desired == workload.ready,
        expected=f"{namespace}/{name} runs again",
        timeouts=timeouts,
    )


def _reconcile(api: Api, resource: JsonObject) -> None:
    """Trigger an immediate reconciliation of the Flux Kustomization that the object's labels name as its owner."""
    labels = get_mapping(resource, "metadata", "labels")
    kustomizations = (
        f"/apis/kustomize.{FLUX_GROUP}/v1/namespaces/{labels[OWNER_NAMESPACE_LABEL]}/kustomizations"
    )
    annotations = {"reconcile.fluxcd.io/requestedAt": datetime.now(UTC).isoformat()}
    _patch(api, f"{kustomizations}/{labels[OWNER_NAME_LABEL]}", {"metadata": {"annotations": annotations}})


def _patch(api: Api, path: str, patch: JsonObject) -> None:
    send_merge_patch(api, path, f"a change of {path}", patch)
