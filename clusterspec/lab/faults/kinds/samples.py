"""Helpers that return fault kinds which create sample Kubernetes objects, and delete them on revert.

The objects go into the external-dns namespace, because no scenario counts the pods there.
"""

from dataclasses import replace
from typing import Any

from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.builders import add_to_namespace

SAMPLE_NAMESPACE = "{services.external-dns.namespace}"
_RBAC = "rbac.authorization.k8s.io"
IDLE_CONTAINER: dict[str, Any] = {
    "name": "waiting",
    "imagePullPolicy": "IfNotPresent",
    "image": "{image}",
    "command": ["sleep", "infinity"],
}


def add_object(
    version: str, kind: str, name: str, *, namespaced: bool = True, **more: Any
) -> kubernetes.ObjectAdded:
    """Return a fault kind that adds an object. Extra keyword arguments become top-level manifest fields."""
    return add_to_namespace(SAMPLE_NAMESPACE if namespaced else "", version, kind, name, **more)


def add_custom_resource(
    version: str, kind: str, name: str, **more: Any
) -> tuple[kubernetes.ObjectAdded, ...]:
    """Return fault kinds that add a CRD and a custom resource whose controller the lab does not run."""
    group, _, version_name = version.partition("/")
    plural = f"{kind.lower()}s"
    open_schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    spec = {
        "group": group,
        "scope": "Namespaced",
        "names": {"kind": kind, "plural": plural},
        "versions": [{"name": version_name, "served": True, "storage": True, "schema": open_schema}],
    }
    definition = add_object(
        "apiextensions.k8s.io/v1",
        "CustomResourceDefinition",
        f"{plural}.{group}",
        namespaced=False,
        spec=spec,
    )
    return definition, replace(add_object(version, kind, name, **more), new_kind=True)


def add_leap_day_cron_job(name: str, container: dict[str, Any], **pod: Any) -> kubernetes.ObjectAdded:
    """Return a fault kind that adds a CronJob that almost never runs: only on 29 February."""
    spec = {"restartPolicy": "Never", "containers": [{**IDLE_CONTAINER, **container}], **pod}
    return add_object(
        "batch/v1",
        "CronJob",
        name,
        spec={"schedule": "0 0 29 2 *", "jobTemplate": {"spec": {"template": {"spec": spec}}}},
    )


def add_deployment(name: str, replicas: int, **pod: Any) -> kubernetes.ObjectAdded:
    """Return a fault kind that adds a Deployment with idle pods."""
    labels = {"app": name}
    template = {
        "metadata": {"labels": labels},
        "spec": {"terminationGracePeriodSeconds": 0, "containers": [IDLE_CONTAINER], **pod},
    }
    return add_object(
        "apps/v1",
        "Deployment",
        name,
        spec={"replicas": replicas, "selector": {"matchLabels": labels}, "template": template},
    )


def add_role_binding(kind: str, name: str, role: str, subject: dict[str, str]) -> kubernetes.ObjectAdded:
    """Return a fault kind that adds a RoleBinding or ClusterRoleBinding for a ClusterRole."""
    reference = {"apiGroup": _RBAC, "kind": "ClusterRole", "name": role}
    return add_object(
        f"{_RBAC}/v1", kind, name, namespaced=kind == "RoleBinding", roleRef=reference, subjects=[subject]
    )
