"""Functions that return the fault kinds which several modules of the catalogue have in common."""

from collections.abc import Mapping
from typing import Any

from clusterspec.lab.faults.kinds.kubernetes import ObjectAdded, ObjectChanged, collection_path, workload_path
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT, Also, TextReplaced


def add_to_namespace(namespace: str, version: str, kind: str, name: str, /, **fields: Any) -> ObjectAdded:
    """Add an object with these top-level manifest fields. `namespace` is "" for a cluster-scoped object."""
    root = f"/apis/{version}" if "/" in version else f"/api/{version}"
    scope = f"/namespaces/{namespace}" if namespace else ""
    plural = f"{kind.lower()}{'es' if kind.endswith('s') else 's'}"
    manifest = {"apiVersion": version, "kind": kind, "metadata": {"name": name}, **fields}
    return ObjectAdded(f"{root}{scope}/{plural}", manifest)


def add_to_cluster(version: str, kind: str, name: str, /, **fields: Any) -> ObjectAdded:
    """Add a cluster-scoped object with these top-level manifest fields."""
    return add_to_namespace("", version, kind, name, **fields)


def add_pod_webhook(name: str, service: Mapping[str, str], namespace: str) -> ObjectAdded:
    """Add a validating webhook that calls `service` for each new pod in `namespace`."""
    webhook = {
        "name": f"{name}.clusterspec.invalid",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "timeoutSeconds": 1,
        "clientConfig": {"service": service},
        "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": namespace}},
        "rules": [
            {"apiGroups": [""], "apiVersions": ["v1"], "resources": ["pods"], "operations": ["CREATE"]}
        ],
    }
    return add_to_cluster(
        "admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", name, webhooks=[webhook]
    )


def change_arguments(workload: str, arguments: Also | TextReplaced) -> ObjectChanged:
    """Change the arguments of all containers of the workload at this API path, and wait for the rollout."""
    patch = {"spec": {"template": {"spec": {"containers": {EACH_ELEMENT: {"args": arguments}}}}}}
    return ObjectChanged(workload, patch, settles=True)


def edit_service_config(service: str, file: str, pattern: str, replacement: str) -> ObjectChanged:
    """Replace text in a file of an inventory service's ConfigMaps, and restart the service's Deployment."""
    patch = {"data": {file: TextReplaced(((pattern, replacement),))}}
    return ObjectChanged(collection_path(service, "v1 configmaps/*"), patch, rolls=workload_path(service))


def annotate_ingresses(service: str, annotations: Mapping[str, str | None]) -> ObjectChanged:
    """Annotate the Ingresses of an inventory service. None removes an annotation."""
    ingresses = collection_path(service, "networking.k8s.io/v1 ingresses/*")
    return ObjectChanged(ingresses, {"metadata": {"annotations": annotations}})


def limit_body_size(service: str, size: str) -> ObjectChanged:
    """Limit the size of requests at the Ingresses of an inventory service."""
    # Traefik, the lab's ingress controller, has a limit only where it buffers requests, as nginx does by default.
    annotations = {
        "nginx.ingress.kubernetes.io/proxy-body-size": size,
        "nginx.ingress.kubernetes.io/proxy-request-buffering": "on",
    }
    return annotate_ingresses(service, annotations)
