"""Kubernetes manifests for the recorded programs and their test clients (the visitors)."""

import json
import shlex
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from bench.corpus.healthy import image
from bench.corpus.healthy.catalogue import NAMESPACE_PREFIX, Program
from clusterspec.core.jsonobjects import JsonObject

VISITORS = Program(
    name="visitors",
    namespace=f"{NAMESPACE_PREFIX}visitors",
    source="debian",
    package="python3",
    version="3.11",
    port=0,
    command="python3 /config/visitors.py /config/servers.json",
)
_CERTIFICATE = "certificate"


@dataclass(frozen=True, slots=True)
class Site:
    """Where the programs run. ``certificate``: the text of `tls.crt` and `tls.key`."""

    node: str
    storage_class: str
    certificate: Mapping[str, str]


def build_program_manifests(
    programs: Sequence[Program], versions: Mapping[str, str], site: Site
) -> Iterator[JsonObject]:
    """Yield the namespaces, and for each program its settings, its Service and its workload."""
    for namespace in sorted({program.namespace for program in programs}):
        yield _build_namespace(namespace)
        yield {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": _CERTIFICATE, "namespace": namespace},
            "type": "kubernetes.io/tls",
            "stringData": dict(site.certificate),
        }
    for program in programs:
        if program.files:
            yield _build_object("v1", "ConfigMap", program, data=dict(program.files))
        ports = [{"name": "main", "port": program.port, "targetPort": "main"}]
        yield _build_object("v1", "Service", program, spec={"selector": _labels(program), "ports": ports})
        yield _build_workload(program, versions[program.name], site)


def build_visitor_manifests(programs: Sequence[Program], node: str) -> Iterator[JsonObject]:
    """Yield the objects of the clients that visit these programs."""
    servers = [
        # The final dot spares each connection the resolver's search list.
        {
            "host": f"{program.host}.",
            "port": program.port,
            "tls": program.tls,
            "request": program.first_message,
        }
        for program in programs
    ]
    script = Path(__file__).with_name("visitors.py").read_text(encoding="utf-8")
    yield _build_namespace(VISITORS.namespace)
    yield _build_object(
        "v1", "ConfigMap", VISITORS, data={"visitors.py": script, "servers.json": json.dumps(servers)}
    )
    pod = {
        "nodeSelector": {"kubernetes.io/hostname": node},
        "terminationGracePeriodSeconds": 1,
        "containers": [_build_container(VISITORS.name, shlex.split(VISITORS.command), ["config"])],
        "volumes": [{"name": "config", "configMap": {"name": VISITORS.name}}],
    }
    template = {"metadata": {"labels": _labels(VISITORS)}, "spec": pod}
    spec = {"selector": {"matchLabels": _labels(VISITORS)}, "template": template}
    yield _build_object("apps/v1", "Deployment", VISITORS, spec=spec)


def _build_namespace(name: str) -> JsonObject:
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}


def _labels(program: Program) -> dict[str, str]:
    return {"app.kubernetes.io/name": program.name}


def _build_object(api_version: str, kind: str, program: Program, **content: object) -> JsonObject:
    metadata = {"name": program.name, "namespace": program.namespace, "labels": _labels(program)}
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **content}


def _build_container(name: str, command: Sequence[str], volumes: Sequence[str]) -> JsonObject:
    return {
        "name": name,
        "image": image.NAME,
        "imagePullPolicy": "Never",
        "command": list(command),
        "volumeMounts": [{"name": volume, "mountPath": f"/{volume}"} for volume in volumes],
    }


def _build_pod(program: Program, node: str) -> JsonObject:
    volumes: dict[str, JsonObject] = {}
    if program.files:
        volumes["config"] = {"configMap": {"name": program.name}}
    if program.tls:
        volumes["tls"] = {"secret": {"secretName": _CERTIFICATE}}
    if not program.stateful:
        volumes["data"] = {"emptyDir": {}}
    mounted = sorted({*volumes, "data"})
    probe = {"tcpSocket": {"port": "main"}}
    server = {
        **_build_container(program.name, shlex.split(program.command), mounted),
        "ports": [{"name": "main", "containerPort": program.port}],
        "readinessProbe": probe,
        "livenessProbe": {**probe, "initialDelaySeconds": 120},
    }
    return {
        "nodeSelector": {"kubernetes.io/hostname": node},
        "initContainers": [_build_container("setup", ["sh", "-ec", program.setup], mounted)]
        if program.setup
        else [],
        "containers": [server],
        "volumes": [{"name": name, **source} for name, source in volumes.items()],
    }


def _build_workload(program: Program, version: str, site: Site) -> JsonObject:
    labels = {**_labels(program), "app.kubernetes.io/version": version}
    spec: JsonObject = {
        "replicas": program.replicas,
        "selector": {"matchLabels": _labels(program)},
        "template": {"metadata": {"labels": labels}, "spec": _build_pod(program, site.node)},
    }
    if not program.stateful:
        return _build_object("apps/v1", "Deployment", program, spec=spec)
    pvc_spec = {
        "storageClassName": site.storage_class,
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
    }
    spec |= {
        "serviceName": program.name,
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": pvc_spec}],
    }
    return _build_object("apps/v1", "StatefulSet", program, spec=spec)
