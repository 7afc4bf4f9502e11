"""Chooses the advice for a logged error, which is a specific fix if the pod's spec confirms the cause."""

import re

from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.logs.rules import REQUESTS_FAIL
from clusterspec.check.health.network.name_servers import list_dns_pods
from clusterspec.check.health.network.service_names import resolve_service
from clusterspec.check.health.references.messages import NO_CONNECTION
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.storage import sharing
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping

# unable to lock level db    lock DB directory: resource temporarily unavailable    locked by another process
_FILE_LOCK = re.compile(
    r"(?i)(?:unable to|failed to|can(?:no|')t|could(?: no|n')t) (?:\w+ ){0,4}f?lock\b|"
    r"\bf?lock\b.{0,120}(?:temporarily unavailable|already (?:held|exists)|is held|held by)|"
    r"\b(?:is|already) locked\b|\b(?:locked|in use|used) by another|"
    r"\banother (?:\w+ ){1,2}is (?:already )?(?:running|using)"
)
# A lock in a database server or a Lease is not on the volume.
_OTHER_LOCK = re.compile(
    r"(?i)advisory|migration|change ?log|\blease|leader|account|permission denied|read-only"
)
_SERVICE_LINK = re.compile(r"(?:tcp|udp)://\[?([0-9a-f.:]+?)\]?:\d+(?![\w:.]\w)")
_READ_ONLY = re.compile(r"(?i)read-only file system")
_DENIED = re.compile(r"(?i)permission denied|\bEACCES\b")
_PATH = re.compile(r"""(?<![^\s'"=])/[\w.@/-]*\w""")
_SCRATCH_PATH = re.compile(r"/\.?(?:tmp|temp|run|cache|logs?)(?:/|$)")
_PROGRAM_PATH = re.compile(r"(?<!^/var)/(?:s?bin|lib|lib64|node_modules|site-packages)/")
# read udp 10.42.0.7:41722->192.0.2.53:53: i/o timeout    dial tcp 192.0.2.53:853: connect: connection refused
_UPSTREAM = re.compile(r"(?:->|dial \w+ )(\S+):(?:53|853): ")


def advise_on_logged_error(snapshot: Snapshot, pod: Ref, container: str, rule: Rule, errors: str) -> str:
    """Return the advice for the errors of a ready container."""
    upstream = _UPSTREAM.search(errors)
    if upstream and pod in list_dns_pods(snapshot):
        return (
            f"Make the upstream name server {upstream[1]} reachable from the cluster DNS, or forward to another one "
            "in the Corefile or in the nodes' resolver settings."
        )
    general_advice = "" if rule is REQUESTS_FAIL else rule.remediation
    return (
        find_fix(snapshot, pod, container, errors)
        or general_advice
        or f"`{pod.kubectl('logs', '-c', container)}`"
    )


def find_fix(snapshot: Snapshot, pod: Ref, container: str, errors: str) -> str:
    """Return the fix for errors that the pod's volumes or injected variables explain; "" if there is none."""
    item = snapshot.get(pod)
    spec = next((spec for spec in get_containers(item) if spec["name"] == container), JsonObject())
    for text in errors.splitlines():
        if advice := _advise_on_service_link(snapshot, pod, spec, text):
            return advice
        if _FILE_LOCK.search(text) and not _OTHER_LOCK.search(text):
            mounted = {mount["name"] for mount in get_list(spec, "volumeMounts")}
            if advice := sharing.advise_on_shared_volume(snapshot, pod, mounted):
                return advice
        # Source files, as in "at /app/main.js", may be named too, so the path must be the only one.
        paths = {*_PATH.findall(text)}
        if len(paths) == 1 and (advice := _advise_on_path(item, spec, paths.pop(), text)):
            return advice
    return ""


def _advise_on_service_link(snapshot: Snapshot, pod: Ref, spec: JsonObject, error: str) -> str:
    """Recognize a rejected value as the variable that the kubelet sets for each Service of the namespace."""
    link = _SERVICE_LINK.search(error)
    service = resolve_service(snapshot, link[1], pod.namespace) if link else None
    has_links = get_mapping(snapshot.get(pod), "spec").get("enableServiceLinks") is not False
    if (
        not (link and service and has_links)
        or service.namespace != pod.namespace
        or NO_CONNECTION.search(error)
    ):
        return ""
    variable = f"{service.name.upper().replace('-', '_')}_PORT"
    if any(entry.get("name") == variable for entry in get_list(spec, "env")):
        return ""
    return (
        f"Kubernetes sets {variable}={link[0]} for {service}. "
        f"Set enableServiceLinks: false in the pod template, or set {variable} yourself."
    )


def _advise_on_read_only_root(path: str) -> str:
    """Recommend a volume only where it cannot hide files of the image."""
    mount = f"Mount a writable volume that contains {path}"
    if _SCRATCH_PATH.search(path):
        return f"{mount}."
    if _PROGRAM_PATH.search(path):
        return (
            f"Set it to false, or make the program write elsewhere: a volume for {path} would hide programs."
        )
    return f"{mount}. If that would hide files that the program needs, set readOnlyRootFilesystem to false."


def _advise_on_path(pod: JsonObject, spec: JsonObject, path: str, error: str) -> str:
    mounts = (
        mount
        for mount in get_list(spec, "volumeMounts")
        if f"{path}/".startswith(f"{mount['mountPath'].rstrip('/')}/")
    )
    mount = max(mounts, key=lambda mount: len(mount["mountPath"]), default=JsonObject())
    volumes = get_list(pod, "spec", "volumes")
    volume = next((volume for volume in volumes if volume["name"] == mount.get("name")), JsonObject())
    security = {**get_mapping(pod, "spec", "securityContext"), **get_mapping(spec, "securityContext")}
    if _READ_ONLY.search(error):
        if not mount and security.get("readOnlyRootFilesystem") and not path.startswith(("/proc/", "/sys/")):
            return f"The container has readOnlyRootFilesystem. {_advise_on_read_only_root(path)}"
        if volume.keys() & {"configMap", "secret", "projected"}:
            return (
                f"The volume {volume['name']} is always read-only. Let an init container copy its files to a "
                "writable volume, or stop the program from changing them."
            )
    if _DENIED.search(error) and "persistentVolumeClaim" in volume and (user := security.get("runAsUser")):
        example = "" if "fsGroup" in security else ", for example with fsGroup in the pod's securityContext"
        return f"Give user {user} access to {path} on the volume {volume['name']}{example}."
    return ""
