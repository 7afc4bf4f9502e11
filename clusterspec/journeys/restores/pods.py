"""Builds the pods of a restore test from production pod templates, with privileges removed.

Any field that this module does not explicitly drop is kept, so that the copied pod loses no security restriction.
"""

import copy
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.journeys.restores.site import RestoreNamespace
from clusterspec.probes import deadlines

ROLE_LABEL = "clusterspec/drill"
"""The label that distinguishes a "restorer" pod, which can access backups, from a "copy" of an application."""
IDLE_COMMAND = ("sh", "-c", "trap exit TERM; while :; do sleep 1; done")
ROOT_SECURITY_CONTEXT: JsonObject = {
    "runAsUser": 0,
    "runAsGroup": 0,
    "runAsNonRoot": False,
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"], "add": ["CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID"]},
}
"""A security context with just enough capabilities to read and restore the files of any user."""
_DROPPED_POD_FIELDS = frozenset(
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
_DROPPED_CONTAINER_FIELDS = frozenset(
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
_DROPPED_SECURITY_FIELDS = frozenset({"privileged", "procMount", "sysctls", "windowsOptions"})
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
_CONFIG_VOLUME_TYPES = ("configMap", "secret", "projected", "downwardAPI", "emptyDir")
_SAFE_PROJECTED_SOURCES = ("configMap", "secret", "downwardAPI", "clusterTrustBundle")
"""The projected volume sources to keep. Others, such as serviceAccountToken, may issue a credential."""
_DEADLINE_FACTOR = 6
"""A pod's deadline as a multiple of the "restored" timeout, in case the run is killed."""
_GRACE_PERIOD_SECONDS = 120
"""The termination grace period, during which the watchdog empties the volumes."""


def _pick_keys(item: JsonObject, keys: tuple[str, ...]) -> JsonObject:
    return {key: copy.deepcopy(item[key]) for key in keys if key in item}


def _omit_keys(item: JsonObject, keys: frozenset[str]) -> JsonObject:
    return _pick_keys(item, tuple(key for key in item if key not in keys))


def _build_resources(owner: JsonObject) -> JsonObject:
    """Keep CPU, memory and storage limits, but drop devices.

    Requests are set to zero, because a node may not have room for both the production pod and its copy.
    """
    limits = _pick_keys(get_mapping(owner, "resources", "limits"), ("cpu", "memory", "ephemeral-storage"))
    return {"limits": limits, "requests": dict.fromkeys(limits, "0")}


def get_sandbox_fields(spec: JsonObject) -> JsonObject:
    """Return the fields of a pod's spec that a copy keeps as they are, such as its runtime and its user namespace."""
    inherited_settings = {
        key: value
        for key, value in _omit_keys(spec, _DROPPED_POD_FIELDS).items()
        if not key.startswith("host") or (key, value) == ("hostUsers", False)
    }
    inherited_settings["securityContext"] = sanitize_security_context(spec)
    if "resources" in inherited_settings:
        inherited_settings["resources"] = _build_resources(spec)
    return inherited_settings


def get_security_annotations(item: JsonObject, names: Mapping[str, str]) -> dict[str, str]:
    """Return the annotations of the manifest `item` that restrict a pod, such as AppArmor profiles.

    `names` maps the original container names to the container names in the copied pod.
    """
    annotations: dict[str, str] = {}
    for key, value in get_mapping(item, "metadata", "annotations").items():
        match = _RESTRICTING_ANNOTATION.fullmatch(key)
        if not match or value == "unconfined":
            continue
        if not match["container"]:
            annotations[key] = value
        elif match["container"] in names:
            annotations[key.removesuffix(match["container"]) + names[match["container"]]] = value
    return annotations


def sanitize_security_context(owner: JsonObject) -> JsonObject:
    """Return a pod's or container's security context without privileges over the node or its network."""
    context = _omit_keys(get_mapping(owner, "securityContext"), _DROPPED_SECURITY_FIELDS)
    for key, types in _UNCONFINED.items():
        if get_mapping(context, key).get("type") in types:
            del context[key]
    if added := get_mapping(context, "capabilities").get("add"):
        context["capabilities"]["add"] = sorted(_HARMLESS_CAPABILITIES.intersection(added))
    return context


def get_run_as_user(spec: JsonObject, container: JsonObject) -> int | None:
    """Return a container's effective `runAsUser`."""
    context = {**get_mapping(spec, "securityContext"), **get_mapping(container, "securityContext")}
    return context.get("runAsUser")


def sanitize_container(source: JsonObject) -> JsonObject:
    """Copy a container without devices, host ports, lifecycle hooks and resource requests."""
    sanitized = _omit_keys(source, _DROPPED_CONTAINER_FIELDS) | {
        "securityContext": sanitize_security_context(source)
    }
    sanitized["ports"] = [
        _pick_keys(port, ("name", "containerPort", "protocol")) for port in get_list(source, "ports")
    ]
    sanitized["resources"] = _build_resources(source)
    for mount in get_list(sanitized, "volumeMounts"):
        mount.pop("mountPropagation", None)
    for probe in (get_mapping(sanitized, "readinessProbe"), get_mapping(sanitized, "startupProbe")):
        # The kubelet would connect to this host, bypassing NetworkPolicies.
        for action in ("httpGet", "tcpSocket"):
            get_mapping(probe, action).pop("host", None)
    if "readinessProbe" in sanitized:
        sanitized["readinessProbe"] |= {"initialDelaySeconds": 0, "periodSeconds": 1, "successThreshold": 1}
    return sanitized


def copy_config_volume(volume: JsonObject) -> JsonObject | None:
    """Copy a configuration or emptyDir volume without issued credentials; return None for other volume types."""
    if not (sanitized := _pick_keys(volume, _CONFIG_VOLUME_TYPES)):
        return None
    if "projected" in sanitized:
        sources = get_list(sanitized, "projected", "sources")
        sanitized["projected"]["sources"] = [
            allowed for source in sources if (allowed := _pick_keys(source, _SAFE_PROJECTED_SOURCES))
        ]
    return {"name": volume["name"], **sanitized}


def get_node_constraints(spec: JsonObject) -> JsonObject:
    """Return a pod's node constraints. Pod affinity is dropped because it is meaningless in another namespace."""
    constraints = _pick_keys(spec, ("nodeSelector", "tolerations"))
    if affinity := _pick_keys(get_mapping(spec, "affinity"), ("nodeAffinity",)):
        constraints["affinity"] = affinity
    return constraints


def pin_to_node(spec: JsonObject, node: str) -> JsonObject:
    """Return scheduling constraints that pin a pod to `node`, or the pod's own constraints if `node` is "".

    Node affinity is used instead of nodeName, so that the scheduler still runs and binds the PVCs.
    """
    if not node:
        return get_node_constraints(spec)
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": [node]}]}]
    affinity = {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}
    return {**_pick_keys(spec, ("tolerations",)), "affinity": {"nodeAffinity": affinity}}


def list_pull_secrets(site: RestoreNamespace, namespace: str, spec: JsonObject) -> list[JsonObject]:
    """Return the image pull Secrets of a pod, or else of its ServiceAccount."""
    service_account = Ref("ServiceAccount", namespace, spec.get("serviceAccountName") or "default")
    return get_list(spec, "imagePullSecrets") or get_list(site.get(service_account) or {}, "imagePullSecrets")


def _find_references(spec: JsonObject) -> Iterator[tuple[str, JsonObject, str]]:
    """Yield the kind, reference object and name field of each Secret and ConfigMap reference in a pod."""
    for kind, field_prefix in (("Secret", "secret"), ("ConfigMap", "configMap")):
        for pod_container in (*get_list(spec, "initContainers"), *get_list(spec, "containers")):
            for variable in get_list(pod_container, "env"):
                yield kind, get_mapping(variable, "valueFrom", f"{field_prefix}KeyRef"), "name"
            for source in get_list(pod_container, "envFrom"):
                yield kind, get_mapping(source, f"{field_prefix}Ref"), "name"
        for volume in get_list(spec, "volumes"):
            yield kind, get_mapping(volume, field_prefix), "secretName" if kind == "Secret" else "name"
            for source in get_list(volume, "projected", "sources"):
                yield kind, get_mapping(source, field_prefix), "name"


def copy_referenced_config(site: RestoreNamespace, namespace: str, source: JsonObject) -> JsonObject:
    """Copy the Secret and ConfigMap keys that a pod uses, and return a spec that references the copies."""
    spec = copy.deepcopy(source)
    for pod_container in (*get_list(spec, "initContainers"), *get_list(spec, "containers")):
        site.hide_variables({env["name"]: env.get("value", "") for env in get_list(pod_container, "env")})
    references_by_object = defaultdict[tuple[str, str], list[tuple[JsonObject, str]]](list)
    for kind, reference, field in _find_references(spec):
        if reference.get(field):
            references_by_object[kind, reference[field]].append((reference, field))
    for (kind, name), references in references_by_object.items():
        keys = _collect_used_keys([reference for reference, _ in references])
        optional = all(reference.get("optional") for reference, _ in references)
        copy_name = site.copy_object(kind, namespace, name, keys, optional=optional)
        for reference, field in references:
            reference[field] = copy_name
    for secret in get_list(spec, "imagePullSecrets"):
        secret["name"] = site.copy_object("Secret", namespace, secret["name"], optional=True)
    return spec


def _collect_used_keys(references: list[JsonObject]) -> set[str]:
    """Return the keys that the references select, or an empty set if any reference uses the whole object."""
    used_keys = set[str]()
    for reference in references:
        keys = [item["key"] for item in get_list(reference, "items") or [reference] if "key" in item]
        if not keys:
            return set()
        used_keys.update(keys)
    return used_keys


def deadline_seconds(site: RestoreNamespace) -> int:
    """Return the `activeDeadlineSeconds` of a restore test pod."""
    return round(_DEADLINE_FACTOR * deadlines.compute_cap(site.inventory.timeouts["restored"].within))


def make_transient(site: RestoreNamespace, spec: Mapping[str, object]) -> JsonObject:
    """Return the pod spec with a deadline, and without ServiceAccount token, Service links and restarts."""
    return {
        **spec,
        "automountServiceAccountToken": False,
        "enableServiceLinks": False,
        "restartPolicy": "Never",
        "terminationGracePeriodSeconds": _GRACE_PERIOD_SECONDS,
        "activeDeadlineSeconds": deadline_seconds(site),
    }


def build_labels(name: str, role: str) -> dict[str, str]:
    """Return the labels of a pod."""
    return {ROLE_LABEL: role, "clusterspec/pod": name}


def create(
    site: RestoreNamespace,
    name: str,
    role: str,
    spec: Mapping[str, object],
    annotations: Mapping[str, str] | None = None,
) -> None:
    """Create a pod in the test namespace, with the deadline and restrictions from `make_transient`."""
    metadata = {"name": name, "labels": build_labels(name, role), "annotations": dict(annotations or {})}
    site.create({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": make_transient(site, spec)})
