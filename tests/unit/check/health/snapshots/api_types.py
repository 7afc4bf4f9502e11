"""Run this module to generate api_types.json from the Kubernetes client's models."""

import json
import re

from kubernetes import client

from clusterspec.check.health.snapshots.field_types import TYPES_FILE

KINDS = {
    "v1": (
        "ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume PersistentVolumeClaim Pod "
        "ReplicationController ResourceQuota Secret Service ServiceAccount"
    ),
    "admissionregistration.k8s.io/v1": "MutatingWebhookConfiguration ValidatingWebhookConfiguration",
    "apiextensions.k8s.io/v1": "CustomResourceDefinition",
    "apiregistration.k8s.io/v1": "APIService",
    "apps/v1": "DaemonSet Deployment ReplicaSet StatefulSet",
    "autoscaling/v1": "HorizontalPodAutoscaler",
    "autoscaling/v2": "HorizontalPodAutoscaler",
    "batch/v1": "CronJob Job",
    "certificates.k8s.io/v1": "CertificateSigningRequest",
    "coordination.k8s.io/v1": "Lease",
    "discovery.k8s.io/v1": "EndpointSlice",
    "events.k8s.io/v1": "Event",
    "networking.k8s.io/v1": "Ingress IngressClass NetworkPolicy ServiceCIDR",
    "node.k8s.io/v1": "RuntimeClass",
    "policy/v1": "PodDisruptionBudget",
    "rbac.authorization.k8s.io/v1": "ClusterRole ClusterRoleBinding Role RoleBinding",
    "scheduling.k8s.io/v1": "PriorityClass",
    "storage.k8s.io/v1": "CSIDriver CSINode StorageClass VolumeAttachment",
}
SCALARS = {"str": "string", "bytes": "string", "datetime": "time", "int": "integer", "bool": "boolean"}
INT_OR_STRING = {"maxSurge", "maxUnavailable", "minAvailable", "port", "targetPort"}
"""The client gives these fields the type "object". All others of that type are free-form, and are left out."""


def describe(name, models):
    """Return a type in the file's notation, and add the models that it refers to."""
    if match := re.fullmatch(r"List\[(.+)\]", name):
        return f"[]{describe(match[1], models)}"
    if match := re.fullmatch(r"Dict\[str, (.+)\]", name):
        return f"{{}}{describe(match[1], models)}"
    if name in SCALARS or name == "object":
        return SCALARS.get(name, "int-or-string")
    if name not in models:
        model = getattr(client, name)
        models[name] = {
            key: describe(model.openapi_types[attribute], models)
            for attribute, key in model.attribute_map.items()
            if key != "openAPIV3Schema"
            and (model.openapi_types[attribute] != "object" or key in INT_OR_STRING)
        }
    return name


def main():
    models = {}
    for api_version, kinds in KINDS.items():
        group, _, version = api_version.rpartition("/")
        for kind in kinds.split():
            prefix = ("Events" if group else "Core") if kind == "Event" else ""
            name = describe(f"{prefix}{version.upper()}{kind}", models)
            models[f"{api_version} {kind}"] = {**models[name]}
    referenced = {name.lstrip("[]{}") for fields in models.values() for name in fields.values()}
    names = sorted(name for name in models if " " in name or name in referenced)
    TYPES_FILE.write_text(
        "{\n" + ",\n".join(f'"{name}": {json.dumps(models[name])}' for name in names) + "\n}\n"
    )


if __name__ == "__main__":
    main()
