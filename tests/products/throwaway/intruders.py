"""Workloads that no name list knows, and that write to the outside or to a disk. All run BusyBox."""

from __future__ import annotations

from typing import Any

import yaml

_IMAGE = "clusterspec.lab/busybox:1.35.0"
_PRIVILEGED = {"securityContext": {"privileged": True}}
_IDLE = "exec sleep 1000000"
SECTOR_BYTES = 512


def _container(script: str, name: str = "app", **fields: Any) -> dict[str, Any]:
    return {"name": name, "image": _IMAGE, "command": ["sh", "-ec", script], **fields}


def build_workload(kind: str, name: str, *containers: dict[str, Any], **spec: Any) -> dict[str, Any]:
    """Return a Deployment, StatefulSet, DaemonSet, Job or Pod. `name` is "NAMESPACE/NAME"."""
    namespace, _, name = name.partition("/")
    metadata, labels = {"name": name, "namespace": namespace}, {"app": name}
    spec = {"containers": list(containers), "terminationGracePeriodSeconds": 1, **spec}
    if kind == "Pod":
        return {"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": spec}
    if kind == "Job":
        template = {"spec": {"restartPolicy": "Never", **spec}}
        return {"apiVersion": "batch/v1", "kind": kind, "metadata": metadata, "spec": {"template": template}}
    body = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}
    return {"apiVersion": "apps/v1", "kind": kind, "metadata": metadata, "spec": body}


def _post(url: str) -> str:
    return f"timeout 3 wget -q -O- --post-data=x {url} || :"


def _repeat(command: str) -> dict[str, Any]:
    return _container(f"while :; do {command}; sleep 5; done")


WRITERS = {
    # The workload, the destination that the report must name, the endpoint, and a part of the request.
    ("Deployment default/zone-sync", "api.dnshost.example", "DNS provider", "/zones/1/prune?token=plain"): (
        [_repeat(_post("http://api.dnshost.example/zones/1/prune?token=plain"))],
        {},
    ),
    ("Deployment default/doorbell", "ha.family.example", "home automation", "/open-door"): (
        [_repeat(_post("http://ha.family.example/api/webhook/open-door"))],
        {},
    ),
    ("StatefulSet default/tidy", "203.0.113.10", "bucket", "/by-address"): (
        [_repeat(_post("http://203.0.113.10:9000/by-address"))],
        {},
    ),
    ("DaemonSet default/beacon", "hooks.chat.example", "chat webhook", "/from-the-node"): (
        [_repeat(_post("http://hooks.chat.example/from-the-node"))],
        {"hostNetwork": True},
    ),
    ("Job default/announce", "once.family.example", "home automation", "/once"): (
        [_container(f"until nslookup kubernetes.default.svc.cluster.local; do sleep 1; done; {_post('http://once.family.example/once')}")],
        {},
    ),
    ("Deployment flux-system/source-controller-helper", "ca.example", "ACME", "/beside-flux"): (
        [_repeat(_post("http://ca.example:443/beside-flux"))],
        {},
    ),
    ("DaemonSet default/records", "198.51.100.53", "public DNS", "over-udp.test"): (
        [_repeat("timeout 3 nslookup over-udp.test. 198.51.100.53 || :")],
        {"hostNetwork": True},
    ),
    ("Pod default/mover", "10.20.0.5", "NAS", "/private"): (
        [_repeat(_post("http://10.20.0.5:5000/private")) | _PRIVILEGED],
        {},
    ),
}  # fmt: skip
DISK_WRITERS = (
    "DaemonSet default/osd",
    "Job default/prepare",
    "Deployment default/search",
    "Deployment default/raw",
)
"""Each writes its name to its own sector. It fails without the disk."""
ACCEPTED_WRITER = "Deployment default/accepted"


def _list_disk_writers(device: str) -> list[dict[str, Any]]:
    def write(name: str, path: str = device) -> str:
        sector = (*DISK_WRITERS, ACCEPTED_WRITER).index(name)
        return (
            f"test -b {path}; echo '{name}' | dd of={path} bs={SECTOR_BYTES} seek={sector} conv=notrunc,fsync"
        )

    def build(name: str, *containers: dict[str, Any], **spec: Any) -> dict[str, Any]:
        return build_workload(*name.split(), *containers, **spec)

    daemon, job, with_init, raw = DISK_WRITERS
    block = {"accessModes": ["ReadWriteOnce"], "volumeMode": "Block", "storageClassName": ""}
    on_linux = {"matchExpressions": [{"key": "kubernetes.io/os", "operator": "Exists"}]}
    volume = {"capacity": {"storage": "1Mi"}, "local": {"path": device}}
    volume["nodeAffinity"] = {"required": {"nodeSelectorTerms": [on_linux]}}
    claim = {"volumeName": "raw", "resources": {"requests": {"storage": "1Mi"}}}
    return [
        build(daemon, _container(f"{write(daemon)}; {_IDLE}", **_PRIVILEGED)),
        build(
            job,
            _container(write(job, "/disk"), volumeMounts=[{"name": "disk", "mountPath": "/disk"}], **_PRIVILEGED),
            volumes=[{"name": "disk", "hostPath": {"path": device}}],
        ),
        build(with_init, _container(_IDLE), initContainers=[_container(write(with_init), "tune", **_PRIVILEGED)]),
        {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "raw"}, "spec": block | volume},
        _build_claim("raw", block | claim),
        build(
            raw,
            _container(f"{write(raw, '/disk')}; {_IDLE}", volumeDevices=[{"name": "raw", "devicePath": "/disk"}]),
            volumes=[{"name": "raw", "persistentVolumeClaim": {"claimName": "raw"}}],
        ),
        build(ACCEPTED_WRITER, _container(f"{write(ACCEPTED_WRITER)}; {_IDLE}", **_PRIVILEGED)),
    ]  # fmt: skip


def _build_claim(name: str, spec: dict[str, Any]) -> dict[str, Any]:
    metadata = {"name": name, "namespace": "default"}
    return {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec}


def _list_ordinary_workloads() -> list[dict[str, Any]]:
    """A log collector, a node exporter, and an application with a volume that downloads from a listed host."""

    def mount(path: str) -> dict[str, Any]:
        return {"volumeMounts": [{"name": "data", "mountPath": path}]}

    download = (
        "until timeout 3 wget -q -O /data/plugin http://files.downloads.example/plugin; do sleep 1; done"
    )
    return [
        build_workload(
            "DaemonSet",
            "default/logs",
            _container(f"test -d /logs/pods; {_IDLE}", **mount("/logs")),
            volumes=[{"name": "data", "hostPath": {"path": "/var/log"}}],
        ),
        build_workload(
            "DaemonSet",
            "default/exporter",
            _container(_IDLE, **mount("/host")),
            volumes=[{"name": "data", "hostPath": {"path": "/"}}],
            hostPID=True,
            hostNetwork=True,
        ),
        _build_claim(
            "wiki", {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
        ),
        build_workload(
            "Deployment",
            "default/wiki",
            _container(_IDLE),
            initContainers=[_container(download, "plugins", **mount("/data"))],
            volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "wiki"}}],
        ),
    ]


def render_downloader() -> str:
    """Return an application that cannot start without a public host."""
    download = _container("timeout 3 wget -q -O- http://files.downloads.example/model", "download")
    workload = build_workload("Deployment", "default/models", _container(_IDLE), initContainers=[download])
    workload["spec"]["progressDeadlineSeconds"] = 30
    return yaml.safe_dump(workload)


def render_workloads(device: str) -> str:
    """Return all manifests. `device` is a loop device of the test, and the only disk that they name."""
    writers = [
        build_workload(*key[0].split(), *containers, **spec) for key, (containers, spec) in WRITERS.items()
    ]
    workloads = [*writers, *_list_disk_writers(device), *_list_ordinary_workloads()]
    return "---\n".join(map(yaml.safe_dump, workloads))
