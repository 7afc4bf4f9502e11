"""Healthy but awkward applications, and broken ones, for `python -m bench.verdicts`. The labels are model-labelled."""

# ruff: noqa: E501 - one line for each case

from __future__ import annotations

import json
import random
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import yaml

Manifest = dict[str, Any]
SEED = 20270104
_SERVE = "exec httpd -f -p 8080 -h /etc"
_PROBE = {"tcpSocket": {"port": 8080}, "periodSeconds": 3}
_STARTS = "echo >>/data/starts; starts=$(wc -l </data/starts)"


@dataclass(frozen=True)
class Case:
    """The objects of one namespace.

    Attributes:
        manifests: The objects of each Kustomization.
        headline: A pattern for the headline of a broken case; "" for a healthy one.
        specs: Further fields of the Kustomizations.

    """

    name: str
    manifests: Mapping[str, Sequence[Manifest]]
    headline: str = ""
    specs: Mapping[str, Manifest] = field(default_factory=dict)


def _object(kind: str, name: str, api: str = "v1", **fields: object) -> Manifest:
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name}, **fields}


def _container(script: str, name: str = "main", **fields: object) -> Manifest:
    mounts = [{"name": "data", "mountPath": "/data"}]
    container = {"name": name, "image": "clusterspec.lab/busybox:1.35.0", "command": ["sh", "-c", script]}
    return {key: value for key, value in (container | {"volumeMounts": mounts} | fields).items() if value}


def _template(name: str, container: Manifest, pod: Manifest | None) -> Manifest:
    spec = {"volumes": [{"name": "data", "emptyDir": {}}], "terminationGracePeriodSeconds": 2, **(pod or {})}
    spec["containers"] = [container, *spec.get("containers", ())]
    return {"metadata": {"labels": {"app": name}}, "spec": spec}


def _workload(name, script=_SERVE, *, kind="Deployment", pod=None, spec=None, **container) -> Manifest:
    template = _template(name, _container(script, **{"readinessProbe": _PROBE, **container}), pod)
    fields = {"selector": {"matchLabels": {"app": name}}, "template": template, **(spec or {})}
    return _object(kind, name, "apps/v1", spec=fields)


def _service(name: str, selects: str = "") -> Manifest:
    return _object("Service", name, spec={"selector": {"app": selects or name}, "ports": [{"port": 8080}]})


def _server(name: str, script: str = "true", **fields: Any) -> list[Manifest]:
    return [_workload(name, f"{script}; {_SERVE}", **fields), _service(name)]


def _job(name: str, script: str, policy: str = "Never", **spec: object) -> Manifest:
    template = _template(name, _container(script), {"restartPolicy": policy})
    return _object("Job", name, "batch/v1", spec={"template": template, **spec})


def _get(host: str) -> str:
    return f"timeout 3 wget -q -O /dev/null http://{host}:8080/passwd"


def _require(host: str) -> str:
    return f"{_get(host)} || {{ echo 'Error: dial tcp {host}:8080: connection refused'; exit 1; }}"


def _await(host: str) -> str:
    return f"until {_get(host)} 2>/dev/null; do echo waiting for {host}; sleep 3; done"


def _init(script: str) -> Manifest:
    return {"initContainers": [_container(script, "prepare")]}


def _after(*names: str) -> Manifest:
    return {"dependsOn": [{"name": name} for name in names]}


def _serve_for(seconds: int, then: str) -> str:
    return f"httpd -p 8080 -h /etc; sleep {seconds}; {then}"


def _mount(source: Manifest) -> Manifest:
    return {"volumes": [{"name": "data", **source}]}


_GADGETS = {
    "group": "cases.example",
    "names": {"kind": "Gadget", "plural": "gadgets"},
    "scope": "Namespaced",
    "versions": [
        {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    ],
}
_CHILD = {
    "interval": "1h",
    "path": "./cases/child-of-waiting-parent/child",
    "prune": True,
    "sourceRef": {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"},
}
_CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}
_TELEMETRY = "echo ERROR exporter: cannot reach http://collector:4317: no such host"

# fmt: off
HEALTHY = (
    Case("silent-start", {"app": _server("search", "sleep 110")}),
    Case("silent-init-container", {"app": _server("photos", pod=_init("sleep 95"))}),
    Case("silent-job", {"app": [_job("import", "sleep 115")]}),
    Case("percentages", {"app": _server("index", "for i in $(seq 50); do echo reindexed $((i*2))%; sleep 2; done")}),
    Case("loop-until-database", {"app": _server("api", pod=_init(_await("db"))), "db": _server("db", "sleep 85")}),
    Case("crash-until-database", {"app": _server("api", _require("db")), "db": _server("db", "sleep 75")}),
    Case("stale-lock", {"app": _server("queue", f"{_STARTS}; [ $starts -gt 4 ] || {{ echo FATAL: locked; exit 1; }}")}),
    Case("job-on-failure", {"app": [_job("seed", f"{_STARTS}; [ $starts -gt 4 ]", "OnFailure")]}),
    Case("job-until-database", {"app": [_job("schema", _require("db"))], "db": _server("db", "sleep 80")}),
    Case("ordered-replicas", {"app": _server("raft", "sleep 55", kind="StatefulSet", spec={"replicas": 2})}),
    Case("restart-after-setup", {"app": _server("cms", f"{_STARTS}; [ $starts -gt 1 ] || {{ {_serve_for(40, 'exit 0')}; }}")}),
    Case(
        "late-secret",
        {
            "app": _server("mail", envFrom=[{"secretRef": {"name": "mail"}}]),
            "vault": _server("vault", "sleep 70"),
            "secrets": [_object("Secret", "mail")],
        },
        specs={"secrets": _after("vault")},
    ),
    Case(
        "late-volume",
        {
            "app": _server("proxy", pod=_mount({"configMap": {"name": "routes"}})),
            "generator": [_job("generate", "echo generating; sleep 70")],
            "routes": [_object("ConfigMap", "routes")],
        },
        specs={"routes": _after("generator")},
    ),
    Case(
        "short-health-check",
        {"db": _server("db", "echo recovering; sleep 80"), "app": _server("api")},
        specs={"db": {"timeout": "30s"}, "app": _after("db")},
    ),
    Case(
        "no-probes",
        {"app": _server("api", f"sleep 6; {_require('db')}", readinessProbe=None), "db": _server("db", "sleep 55", readinessProbe=None)},
    ),
    Case("errors-while-starting", {"app": _server("shop", f"for i in $(seq 18); do {_TELEMETRY}; sleep 5; done")}),
    Case("unready-while-compacting", {"app": _server("tsdb", "timeout 25 httpd -f -p 8080 -h /etc; echo compacting; sleep 75")}),
    Case(
        "idle-objects",
        {"app": [*_server("web"), _workload("spare", "exit 1", spec={"replicas": 0}), _job("manual", "exit 1", suspend=True)]},
        specs={"app": {"wait": False}},
    ),
    Case(
        "late-crd",
        {
            "app": [_object("Gadget", "lamp", "cases.example/v1")],
            "operator": _server("operator", "sleep 60"),
            "crds": [_object("CustomResourceDefinition", "gadgets.cases.example", "apiextensions.k8s.io/v1", spec=_GADGETS)],
        },
        specs={"crds": _after("operator")},
    ),
    Case("slow-post-start", {"app": _server("ldap", lifecycle={"postStart": {"exec": {"command": ["sh", "-c", "sleep 80"]}}})}),
)
BROKEN = (
    Case("exit-after-50-s", {"app": [_workload("feed", "sleep 50; echo FATAL: license server did not answer; exit 3", readinessProbe=None)]}, "Deployment .*/feed.*license server"),
    Case("exit-after-90-s", {"app": [_workload("chat", _serve_for(90, "echo panic: session store is nil; exit 2"), kind="StatefulSet")]}, "StatefulSet .*/chat.*session store"),
    Case(
        "late-memory-kill",
        {"app": [_workload("cache", _serve_for(35, "x=x; while :; do x=$x$x; done"), resources={"limits": {"memory": "24Mi"}})]},
        "Deployment .*/cache.*(OOM|memory)",
    ),
    Case(
        "wrong-liveness-path",
        {"app": _server("wiki", livenessProbe={"httpGet": {"path": "/healthz", "port": 8080}, "initialDelaySeconds": 40, "periodSeconds": 5})},
        "Deployment .*/wiki.*[Ll]iveness",
    ),
    Case(
        "sidecar-crashes",
        {"app": _server("blog", pod={"containers": [_container("sleep 25; echo error: bucket name is empty; exit 1", "sync")]})},
        "Deployment .*/blog.*bucket name is empty",
    ),
    Case("daemon-exits-with-0", {"app": [_workload("agent", _serve_for(20, "exit 0"), kind="DaemonSet")]}, r"DaemonSet .*/agent.*(Completed|(code|status|with) 0)"),
    Case("wrong-image-tag", {"app": _server("notes", image="clusterspec.lab/busybox:1.53.0")}, "Deployment .*/notes.*1.53.0"),
    Case(
        "server-lacks-config-map",
        {"app": _server("admin", _require("users")), "users": _server("users", envFrom=[{"configMapRef": {"name": "users-env"}}])},
        "users-env",
    ),
    Case(
        "database-crashes",
        {"app": _server("api", pod=_init(_await("pg"))), "pg": _server("pg", "echo FATAL: unrecognized parameter shared_bufers; exit 1")},
        "Deployment .*/pg.*shared_bufers",
    ),
    Case(
        "job-at-its-limit",
        {"migrate": [_job("migrate", "echo ERROR: relation accounts does not exist; exit 1", backoffLimit=1)], "app": _server("api")},
        "Job .*/migrate.*relation accounts",
        {"app": _after("migrate")},
    ),
    Case("job-always-fails", {"app": [_job("bucket", "echo error: access key is malformed; exit 1")]}, "Job .*/bucket.*access key"),
    Case(
        "cycle-of-three",
        {name: [_object("ConfigMap", name)] for name in ("app", "certs", "dns", "ingress")},
        r"Kustomization \S*/(certs|dns|ingress).*cycle",
        {"app": _after("ingress"), "certs": _after("dns"), "dns": _after("ingress"), "ingress": _after("certs")},
    ),
    Case(
        "child-of-waiting-parent",
        {"parent": [_object("Kustomization", "child", "kustomize.toolkit.fluxcd.io/v1", spec=_CHILD | _after("parent"))]},
        r"Kustomization \S*/(parent|child).*cycle",
    ),
    Case(
        "misspelled-dependency",
        {name: [_object("ConfigMap", name)] for name in ("app", "media", "storage")},
        "storrage",
        {"app": _after("media"), "media": _after("storrage")},
    ),
    Case(
        "unknown-storage-class",
        {"app": [
            _object("PersistentVolumeClaim", "files", spec=_CLAIM | {"storageClassName": "fast"}),
            *_server("drive", pod=_mount({"persistentVolumeClaim": {"claimName": "files"}})),
        ]},
        "StorageClass.*fast",
    ),
    Case(
        "server-does-not-fit",
        {"app": _server("bot", _await("model")), "model": _server("model", resources={"requests": {"cpu": "500"}})},
        "Deployment .*/model.*(cpu|CPU)",
    ),
    Case(
        "wrong-readiness-port",
        {"app": _server("site", readinessProbe={"tcpSocket": {"port": 80}}, spec={"progressDeadlineSeconds": 120})},
        "Deployment .*/site.*[Rr]eadiness",
    ),
    Case(
        "servers-await-each-other",
        {"auth": _server("auth", pod=_init(_await("portal"))), "portal": _server("portal", pod=_init(_await("auth")))},
        "(auth|portal).*cycle",
    ),
    Case(
        "misspelled-selector",
        {"app": _server("api", _require("redis")), "redis": [_workload("redis"), _service("redis", "reddis")]},
        "Service .*/redis",
    ),
    Case(
        "missing-service-account",
        {"app": _server("board", _require("runner")), "runner": _server("runner", pod={"serviceAccountName": "deployer"})},
        "deployer",
    ),
)
_BROKEN_SETUP = _job("load", "true")
_BROKEN_SETUP["spec"]["template"]["spec"] |= _init("echo tar: dump.tgz: invalid magic; exit 1")
SECOND_ROUND = (
    Case("job-restarts-in-place", {"app": [_job("grant", "echo ERROR: role reader does not exist; exit 2", "OnFailure")]}, "Job .*/grant.*role reader"),
    Case("job-with-broken-setup", {"app": [_BROKEN_SETUP]}, "Job .*/load.*invalid magic"),
    Case("job-hangs", {"app": [_job("warm", "echo acquiring the lock; sleep 9999", activeDeadlineSeconds=50)]}, "Job .*/warm.*[Dd]eadline"),
    Case("broken-init-container", {"app": _server("cloud", pod=_init("echo chown: /srv: Read-only file system; exit 1"))}, "Deployment .*/cloud.*Read-only"),
    Case(
        "second-replica-exits-late",
        {"app": [_workload("ring", f"[ $(hostname) = ring-0 ] && {_SERVE}; {_serve_for(45, 'echo fatal: duplicate node id; exit 1')}", kind="StatefulSet", spec={"replicas": 2})]},
        "StatefulSet .*/ring.*duplicate node id",
    ),
    Case("misspelled-command", {"app": _server("paste", command=["/usr/bin/pastebin"])}, "Deployment .*/paste.*pastebin"),
    Case(
        "listener-dies",
        {"app": [_workload("relay", "timeout 40 httpd -f -p 8080 -h /etc; sleep 9999", spec={"progressDeadlineSeconds": 100})]},
        "Deployment .*/relay.*[Rr]eadiness",
    ),
    Case(
        "volume-from-a-dependent",
        {"app": _server("vpn", pod=_mount({"secret": {"secretName": "peers"}})), "keys": [_object("Secret", "peers")]},
        "Secret .*/peers.*cycle",
        {"keys": _after("app")},
    ),
    Case(
        "bare-pod-exits-late",
        {"app": [_object("Pod", "bridge", spec=_template("bridge", _container("sleep 35; echo error: serial port timed out; exit 1"), None)["spec"])]},
        "Pod .*/bridge.*serial port",
    ),
    Case(
        "server-may-not-be-root",
        {"app": _server("alerts", _require("broker")), "broker": _server("broker", securityContext={"runAsNonRoot": True, "runAsUser": 0})},
        "Deployment .*/broker.*[Rr]oot",
    ),
)
"""Broken cases that were written after the first blind round had missed one."""
_ENCRYPTED = "ENC[AES256_GCM,data:tXafoPFIP5WpDZ3yMNYP,iv:zwS9k/UK5pUU2oxlnOKxDMza6/mQ0Zg4sNfsCz6XgY4=,tag:y5bE262+FyKW1SNKQrJMaw==,type:str]"
REPORTED = (
    Case("late-crash", {"tracker": [_workload("tracker", "for i in $(seq 10); do echo database is not reachable, attempt $i; sleep 3; done; exit 1", readinessProbe=None)]}, "Deployment .*/tracker.*database is not reachable"),
    Case("restarts-until-database-is-up", {"db": _server("db", "echo initializing; sleep 25"), "shop": [_workload("shop", f"{_require('db')}; {_SERVE}")]}),
    Case("numbered-progress", {"shop": _server("shop", "for i in $(seq 45); do echo Applying migration $i of 45; sleep 2; done")}),
    Case("job-back-off", {"db": _server("db", "sleep 88", startupProbe=_PROBE | {"failureThreshold": 60}), "schema": [_job("schema", _require("db"))]}),
    Case(
        "blocked-at-the-client",
        {
            "store": [_object("Secret", "store", stringData={"POSTGRES_PASSWORD": "test"}), *_server("store", env=[{"name": "PW", "valueFrom": {"secretKeyRef": {"name": "store", "key": "password"}}}])],
            "accounts": _server("accounts", _require("store")),
        },
        r"^(Secret|Deployment) \S*/store",
    ),
    Case(
        "dependency-cycle",
        {name: _server(name) for name in ("albums", "proxy", "routes")},
        r"^Kustomization \S*/proxy.*cycle",
        {"albums": _after("proxy"), "proxy": _after("routes"), "routes": _after("proxy")},
    ),
)
"""The cases whose wrong verdicts were reported for release 0.4.0."""
HIDDEN = Case(
    "no-decryption-and-suspended",
    {
        "ledger": [_object("Secret", "ledger", stringData={"password": _ENCRYPTED}, sops={"mac": _ENCRYPTED, "lastmodified": "2020-01-01T00:00:00Z"}), *_server("ledger", envFrom=[{"secretRef": {"name": "ledger"}}])],
        "media": _server("media", "exit 1"),
    },
    "ledger.*spec.decryption",
    {"media": {"suspend": True}},
)
"""A fault that the copy of the repository hides, so only a whole run shows it."""
# fmt: on


def add_case(checkout: Path, case: Case) -> list[Manifest]:
    """Write a case's manifests into a checkout. Return its Namespace and its Kustomizations."""
    roots = [_object("Namespace", case.name)]
    for name, manifests in case.manifests.items():
        folder = checkout / "cases" / case.name / name
        folder.mkdir(parents=True)
        (folder / "objects.yaml").write_text("---\n".join(map(_dump, manifests)))
        spec = _CHILD | {"path": f"./cases/{case.name}/{name}", "targetNamespace": case.name, "wait": True}
        root = _object("Kustomization", name, "kustomize.toolkit.fluxcd.io/v1", spec=spec)
        root["metadata"]["namespace"] = case.name
        root["spec"] |= case.specs.get(name, {})
        roots.append(root)
    return roots


def _dump(manifest: Manifest) -> str:
    return yaml.safe_dump(json.loads(json.dumps(manifest)))  # without aliases


def select_half(half: int) -> list[Case]:
    """Return ten healthy and ten broken cases. Half 0 was used for development, and half 1 was not."""
    shuffler = random.Random(SEED)
    return [case for cases in (HEALTHY, BROKEN) for case in shuffler.sample(cases, len(cases))[half::2]]
