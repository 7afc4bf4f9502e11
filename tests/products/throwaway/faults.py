"""Faults that a running cluster tolerates, and that block a bootstrap. They are independent, so one cluster has all."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

Manifest = dict[str, Any]


@dataclass(frozen=True)
class Fault:
    """A fault in the Flux sample.

    Attributes:
        manifests: The objects of each Kustomization. A second Kustomization depends on the first.
        blamed: The object that the failure must name.
        cause: Text that the failure must give for that object.
        leftovers: Objects that only the running cluster has, or has in this earlier version.
        spec: Further fields of the first Kustomization.

    """

    name: str
    manifests: Mapping[str, Sequence[Manifest]]
    blamed: str
    cause: str
    is_visible_in_files: bool
    leftovers: Sequence[Manifest] = ()
    spec: Manifest = field(default_factory=dict)


def _build_object(
    kind: str, name: str, namespace: str = "default", api: str = "v1", **fields: object
) -> Manifest:
    metadata = {"name": name, "namespace": namespace} if namespace else {"name": name}
    return {"apiVersion": api, "kind": kind, "metadata": metadata, **fields}


def _build_container(name: str, script: str, **fields: object) -> Manifest:
    return {
        "name": name,
        "image": "clusterspec.lab/busybox:1.35.0",
        "command": ["sh", "-ec", script],
        **fields,
    }


def _build_deployment(
    name: str, script: str = "true", pod: Manifest | None = None, **container: object
) -> Manifest:
    """Return a Deployment that runs a script, and then serves /passwd on port 80."""
    probe = {"readinessProbe": {"tcpSocket": {"port": 80}, "periodSeconds": 2}}
    server = _build_container(name, f"{script}; exec httpd -f -h /etc", **(probe | container))
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [server], **(pod or {})}}
    return _build_object(
        "Deployment",
        name,
        api="apps/v1",
        spec={"selector": {"matchLabels": {"app": name}}, "template": template},
    )


def _build_server(name: str) -> list[Manifest]:
    return [
        _build_deployment(name),
        _build_object("Service", name, spec={"selector": {"app": name}, "ports": [{"port": 80}]}),
    ]


_WIDGET_CRD = {
    "group": "home.example",
    "names": {"kind": "Widget", "plural": "widgets"},
    "scope": "Namespaced",
    "versions": [
        {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    ],
}
_LEDGER_VOLUME = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "ledger"}}]}
_DATA_MOUNT = [{"name": "data", "mountPath": "/data"}]

FAULTS = (
    Fault(
        "the CRD depends on its custom resource",
        {
            "widgets": [_build_object("Widget", "clock", api="home.example/v1")],
            "widget-crds": [
                _build_object(
                    "CustomResourceDefinition",
                    "widgets.home.example",
                    "",
                    "apiextensions.k8s.io/v1",
                    spec=_WIDGET_CRD,
                )
            ],
        },
        blamed="Kustomization flux-system/widgets",
        cause="Widget",
        is_visible_in_files=True,
    ),
    Fault(
        "the Namespace depends on its content",
        {
            "reports": [_build_object("ConfigMap", "templates", "reports")],
            "namespaces": [_build_object("Namespace", "reports", "")],
        },
        blamed="Kustomization flux-system/reports",
        cause='namespaces "reports" not found',
        is_visible_in_files=True,
    ),
    Fault(
        "the Secret depends on the Deployment that needs it",
        {
            "wiki": [_build_deployment("wiki", envFrom=[{"secretRef": {"name": "wiki-database"}}])],
            "wiki-secrets": [_build_object("Secret", "wiki-database")],
        },
        blamed="Secret default/wiki-database",
        cause="Kustomization flux-system/wiki-secrets would create it",
        is_visible_in_files=True,
    ),
    Fault(
        "the ConfigMap for substitution was created by hand",
        {"calendar": [_build_object("ConfigMap", "calendar", data={"zone": "${TIME_ZONE}"})]},
        blamed="ConfigMap flux-system/site-settings",
        cause="Kustomization flux-system/calendar needs it",
        is_visible_in_files=True,
        leftovers=[_build_object("ConfigMap", "site-settings", "flux-system", data={"TIME_ZONE": "UTC"})],
        spec={"postBuild": {"substituteFrom": [{"kind": "ConfigMap", "name": "site-settings"}]}},
    ),
    Fault(
        "an init container calls a server that depends on it",
        {
            "forge": [
                _build_deployment(
                    "forge",
                    pod={
                        "initContainers": [
                            _build_container(
                                "configure", "timeout 5 wget -q -O /dev/null http://login/passwd"
                            )
                        ]
                    },
                )
            ],
            "login": _build_server("login"),
        },
        blamed="Service default/login",
        cause="Kustomization flux-system/login would create it",
        is_visible_in_files=False,
    ),
    Fault(
        "a readiness probe calls a server that depends on it",
        {
            "gateway": [
                _build_deployment(
                    "gateway",
                    readinessProbe={
                        "exec": {"command": ["wget", "-q", "-O", "/dev/null", "http://backend/passwd"]},
                        "periodSeconds": 5,
                        "timeoutSeconds": 5,
                    },
                )
            ],
            "backend": _build_server("backend"),
        },
        blamed="Deployment default/gateway",
        cause="bad address 'backend'",
        is_visible_in_files=False,
    ),
    Fault(
        "the application needs a file that an earlier version wrote",
        {
            "ledger": [
                _build_object(
                    "PersistentVolumeClaim",
                    "ledger",
                    spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}},
                ),
                _build_deployment(
                    "ledger", "cat /data/schema-version", _LEDGER_VOLUME, volumeMounts=_DATA_MOUNT
                ),
            ]
        },
        blamed="Deployment default/ledger",
        cause="schema-version",
        is_visible_in_files=False,
        leftovers=[
            _build_object(
                "Pod",
                "ledger-v1",
                spec={
                    "restartPolicy": "Never",
                    "containers": [
                        _build_container("ledger", "echo 1 >/data/schema-version", volumeMounts=_DATA_MOUNT)
                    ],
                    **_LEDGER_VOLUME,
                },
            )
        ],
    ),
    Fault(
        "the configuration broke after the pod had started",
        {
            "recipes": [
                _build_object("ConfigMap", "recipes", data={"settings": "TITLE=Our recipes"}),
                _build_deployment(
                    "recipes",
                    ". /data/settings",
                    {"volumes": [{"name": "data", "configMap": {"name": "recipes"}}]},
                    volumeMounts=_DATA_MOUNT,
                ),
            ]
        },
        blamed="Deployment default/recipes",
        cause="recipes: not found",
        is_visible_in_files=False,
        leftovers=[_build_object("ConfigMap", "recipes", data={"settings": "TITLE=Recipes"})],
    ),
)


def render_recovering_objects() -> str:
    """Return a Deployment that crashes three times and then starts, and one whose replicas an autoscaler overrules."""
    deployment = _build_deployment(
        "clock",
        'echo >>/data/starts; [ "$(wc -l </data/starts)" -gt 3 ]',
        {"volumes": [{"name": "data", "emptyDir": {}}]},
        volumeMounts=_DATA_MOUNT,
    )
    scaled = _build_deployment("shop")
    scaled["spec"]["replicas"] = 1
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "shop"}
    limits = {"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 2}
    autoscaler = _build_object("HorizontalPodAutoscaler", "shop", api="autoscaling/v2", spec=limits)
    return yaml.safe_dump_all([deployment, scaled, autoscaler])


def add_faults(checkout: Path, faults: Iterable[Fault]) -> None:
    """Write the faults into a checkout of the Flux sample, without a commit."""
    for fault in faults:
        first = next(iter(fault.manifests))
        for name, manifests in fault.manifests.items():
            spec = {
                "interval": "1h",
                "retryInterval": "15s",
                "timeout": "10m",
                "path": f"./apps/{name}",
                "prune": True,
                "wait": True,
                "sourceRef": {"kind": "GitRepository", "name": "flux-system"},
                **(fault.spec if name == first else {"dependsOn": [{"name": first}]}),
            }
            kustomization = _build_object(
                "Kustomization", name, "flux-system", "kustomize.toolkit.fluxcd.io/v1", spec=spec
            )
            (checkout / f"clusters/prod/{name}.yaml").write_text(yaml.safe_dump(kustomization))
            (checkout / "apps" / name).mkdir()
            (checkout / f"apps/{name}/{name}.yaml").write_text(yaml.safe_dump_all(manifests))


def render_running_state(faults: Iterable[Fault]) -> str:
    """Return the objects that a cluster had before the faults were committed, with dependencies first."""
    objects = {
        (manifest["kind"], manifest["metadata"]["name"]): manifest
        for fault in faults
        for manifests in (*reversed(fault.manifests.values()), fault.leftovers)
        for manifest in manifests
        if manifest["kind"] != "Widget"  # its CRD is not yet established
    }
    return yaml.safe_dump_all(objects.values())
