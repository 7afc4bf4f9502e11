"""Builds restore test pods from existing templates. Fields not listed here are kept, so no restriction is lost."""

from __future__ import annotations

import copy
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping

from clusterspec.drills.site import Site
from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import JsonObject, part, parts
from clusterspec.probes import deadlines

ROLE = "clusterspec/drill"
"""The label that distinguishes a "restorer" pod, which can access backups, from a "copy" of an application."""
IDLE = ("sh", "-c", "trap exit TERM; while :; do sleep 1; done")
AS_ROOT: JsonObject = {
    "runAsUser": 0,
    "runAsGroup": 0,
    "runAsNonRoot": False,
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"], "add": ["CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID"]},
}
"""Enough to read and restore the files of any user."""
_NOT_OF_A_POD = frozenset(
    {
        "containers",
        "initContainers",
        "ephemeralContainers",
        "volumes",
        "imagePullSecrets",
        "dnsPolicy",
        "dnsConfig",
    }
    | {"serviceAccount", "serviceAccountName", "shareProcessNamespace", "resourceClaims", "overhead"}
    | {"nodeName", "nodeSelector", "affinity", "tolerations", "topologySpreadConstraints", "schedulerName"}
    | {
        "priority",
        "priorityClassName",
        "preemptionPolicy",
        "readinessGates",
        "schedulingGates",
        "workloadRef",
    }
    | {"subdomain", "setHostnameAsFQDN", "activeDeadlineSeconds"}
)
"""Fields that the test sets itself, that grant privileges, or that could block the pod. "host*" is dropped too."""
_NOT_OF_A_CONTAINER = frozenset(
    {
        "volumeDevices",
        "lifecycle",
        "livenessProbe",
        "resizePolicy",
        "restartPolicyRules",
        "stdin",
        "stdinOnce",
        "tty",
    }
)
_NOT_OF_A_SECURITY_CONTEXT = frozenset({"privileged", "procMount", "sysctls", "windowsOptions"})
_UNCONFINED = {"appArmorProfile": {"Unconfined"}, "seLinuxOptions": {"spc_t", "unconfined_t"}}
"""The profile types that disable confinement."""
_RESTRICTING_ANNOTATION = re.compile(
    r"container\.(?:apparmor|seccomp)\.security\.\w+\.kubernetes\.io/(?P<container>.+)"
    r"|seccomp\.security\.alpha\.kubernetes\.io/pod|kubernetes\.io/(?:in|e)gress-bandwidth"
    r"|io\.kubernetes\.cri-o\.userns-mode|io\.kubernetes\.cri\.untrusted-workload"
)
"""Annotations to keep. Others may request an additional network, a sidecar or credentials."""
_HARMLESS_CAPABILITIES = frozenset(
    {"AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "NET_BIND_SERVICE"}
    | {"SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT", "IPC_LOCK"}
)
_SETTINGS = ("configMap", "secret", "projected", "downwardAPI", "emptyDir")
_PROJECTED_SETTINGS = ("configMap", "secret", "downwardAPI", "clusterTrustBundle")
"""Any other source may issue a credential, as serviceAccountToken and podCertificate do."""
_WAITS_OF_A_DRILL = 6
"""A pod's deadline as a multiple of the "restored" timeout, in case the run is killed."""
_EMPTYING_SECONDS = 120
"""The termination grace period, during which the watchdog empties the volumes."""


def _only(item: JsonObject, keys: tuple[str, ...]) -> JsonObject:
    return {key: copy.deepcopy(item[key]) for key in keys if key in item}


def _without(item: JsonObject, keys: frozenset[str]) -> JsonObject:
    return _only(item, tuple(key for key in item if key not in keys))


def _limits(owner: JsonObject) -> JsonObject:
    """Keep CPU, memory and storage limits but no devices. Zero the requests, which may not fit on a node twice."""
    limits = _only(part(owner, "resources", "limits"), ("cpu", "memory", "ephemeral-storage"))
    return {"limits": limits, "requests": dict.fromkeys(limits, "0")}


def confinement(spec: JsonObject) -> JsonObject:
    """Return the fields of a pod's spec that a copy keeps as they are, such as its runtime and its user namespace."""
    kept = {
        key: value
        for key, value in _without(spec, _NOT_OF_A_POD).items()
        if not key.startswith("host") or (key, value) == ("hostUsers", False)
    }
    kept["securityContext"] = security_context(spec)
    return kept | {"resources": _limits(spec)} if "resources" in kept else kept


def restricting_annotations(item: JsonObject, names: Mapping[str, str]) -> dict[str, str]:
    """Return the annotations that restrict a pod. names: maps original container names to the copy's."""
    kept: dict[str, str] = {}
    for key, value in part(item, "metadata", "annotations").items():
        found = _RESTRICTING_ANNOTATION.fullmatch(key)
        if not found or value == "unconfined":
            continue
        if not found["container"]:
            kept[key] = value
        elif found["container"] in names:
            kept[key.removesuffix(found["container"]) + names[found["container"]]] = value
    return kept


def security_context(owner: JsonObject) -> JsonObject:
    """Return a pod's or container's security context without privileges over the node or its network."""
    context = _without(part(owner, "securityContext"), _NOT_OF_A_SECURITY_CONTEXT)
    for key, types in _UNCONFINED.items():
        if part(context, key).get("type") in types:
            del context[key]
    if added := part(context, "capabilities").get("add"):
        context["capabilities"]["add"] = sorted(_HARMLESS_CAPABILITIES.intersection(added))
    return context


def user_of(spec: JsonObject, container: JsonObject) -> int | None:
    """Return a container's effective `runAsUser`."""
    return {**part(spec, "securityContext"), **part(container, "securityContext")}.get("runAsUser")


def container(source: JsonObject) -> JsonObject:
    """Copy a container without devices, host ports, lifecycle hooks and resource requests."""
    made = _without(source, _NOT_OF_A_CONTAINER) | {"securityContext": security_context(source)}
    made["ports"] = [_only(port, ("name", "containerPort", "protocol")) for port in parts(source, "ports")]
    made["resources"] = _limits(source)
    for mount in parts(made, "volumeMounts"):
        mount.pop("mountPropagation", None)
    for probe in (part(made, "readinessProbe"), part(made, "startupProbe")):
        # The kubelet would connect to this host, bypassing NetworkPolicies.
        for action in ("httpGet", "tcpSocket"):
            part(probe, action).pop("host", None)
    if "readinessProbe" in made:
        made["readinessProbe"] |= {"initialDelaySeconds": 0, "periodSeconds": 1, "successThreshold": 1}
    return made


def settings_volume(volume: JsonObject) -> JsonObject | None:
    """Copy a configuration or emptyDir volume without issued credentials; return None for other volume types."""
    if not (made := _only(volume, _SETTINGS)):
        return None
    if "projected" in made:
        sources = parts(made, "projected", "sources")
        made["projected"]["sources"] = [
            allowed for source in sources if (allowed := _only(source, _PROJECTED_SETTINGS))
        ]
    return {"name": volume["name"], **made}


def placement(spec: JsonObject) -> JsonObject:
    """Return a pod's node constraints. Pod affinity is dropped because it is meaningless in another namespace."""
    found = _only(spec, ("nodeSelector", "tolerations"))
    if affinity := _only(part(spec, "affinity"), ("nodeAffinity",)):
        found["affinity"] = affinity
    return found


def on_node(spec: JsonObject, node: str) -> JsonObject:
    """Return a placement that pins a pod to the node, if given. Affinity lets the scheduler still bind the PVCs."""
    if not node:
        return placement(spec)
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}]
    affinity = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}
    return {**_only(spec, ("tolerations",)), "affinity": {"nodeAffinity": affinity}}


def pull_secrets(site: Site, namespace: str, spec: JsonObject) -> list[JsonObject]:
    """Return the image pull Secrets of a pod, or else of its ServiceAccount."""
    account = Ref("ServiceAccount", namespace, spec.get("serviceAccountName") or "default")
    return parts(spec, "imagePullSecrets") or parts(site.get(account) or {}, "imagePullSecrets")


def _references(spec: JsonObject) -> Iterator[tuple[str, JsonObject, str]]:
    """Yield the kind, reference object and name field of each Secret and ConfigMap reference in a pod."""
    for kind, word in (("Secret", "secret"), ("ConfigMap", "configMap")):
        for member in (*parts(spec, "initContainers"), *parts(spec, "containers")):
            yield from (
                (kind, part(env, "valueFrom", f"{word}KeyRef"), "name") for env in parts(member, "env")
            )
            yield from ((kind, part(env, f"{word}Ref"), "name") for env in parts(member, "envFrom"))
        for volume in parts(spec, "volumes"):
            yield kind, part(volume, word), "secretName" if kind == "Secret" else "name"
            yield from (
                (kind, part(source, word), "name") for source in parts(volume, "projected", "sources")
            )


def with_own_settings(site: Site, namespace: str, source: JsonObject) -> JsonObject:
    """Copy the Secret and ConfigMap keys that a pod uses, and return a spec that references the copies."""
    spec = copy.deepcopy(source)
    for member in (*parts(spec, "initContainers"), *parts(spec, "containers")):
        site.hide_variables({env["name"]: env.get("value", "") for env in parts(member, "env")})
    named = defaultdict[tuple[str, str], list[tuple[JsonObject, str]]](list)
    for kind, reference, field in _references(spec):
        if reference.get(field):
            named[kind, reference[field]].append((reference, field))
    for (kind, name), references in named.items():
        wanted = [
            [item["key"] for item in parts(reference, "items") or [reference] if "key" in item]
            for reference, _ in references
        ]
        keys = {key for own in wanted for key in own} if all(wanted) else set[str]()
        optional = all(reference.get("optional") for reference, _ in references)
        own_name = site.copy_of(kind, namespace, name, keys, optional=optional)
        for reference, field in references:
            reference[field] = own_name
    for secret in parts(spec, "imagePullSecrets"):
        secret["name"] = site.copy_of("Secret", namespace, secret["name"], optional=True)
    return spec


def deadline_seconds(site: Site) -> int:
    """Return the `activeDeadlineSeconds` of a restore test pod."""
    return round(_WAITS_OF_A_DRILL * deadlines.compute_cap(site.inventory.timeouts["restored"].within))


def transient(site: Site, spec: Mapping[str, object]) -> JsonObject:
    """Return the pod spec with a deadline, and without ServiceAccount token, Service links and restarts."""
    return {
        **spec,
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": _EMPTYING_SECONDS,
        "activeDeadlineSeconds": deadline_seconds(site),
    }


def labels_of(name: str, role: str) -> dict[str, str]:
    """Return the labels of a pod."""
    return {ROLE: role, "clusterspec/pod": name}


def create(
    site: Site, name: str, role: str, spec: Mapping[str, object], annotations: Mapping[str, str] | None = None
) -> None:
    """Create a `transient` pod."""
    metadata = {"name": name, "labels": labels_of(name, role), "annotations": dict(annotations or {})}
    site.create({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": transient(site, spec)})
