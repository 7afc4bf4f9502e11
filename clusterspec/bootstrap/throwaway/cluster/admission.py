"""The admission webhook that keeps pods and volumes away from this machine.

A node of kind is a privileged container, so a privileged pod is root on the machine and has its disks. A denied pod
would block everything that waits for its workload. The webhook therefore admits the pod without that access. A second,
validating call denies the pod if another webhook has added such access afterwards.
"""

import base64
import copy
import json
import posixpath
import re
from collections.abc import Iterable, Iterator
from dataclasses import asdict, dataclass, field
from pathlib import Path, PurePosixPath

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.state import atomic

ANNOTATION = "clusterspec/restricted-containers"
"""Marks a restricted pod. The value lists the containers that have lost a privilege or a mount of their own."""
LOG_FILE = "restricted.jsonl"
"""Has a line `[workload, [what it has lost]]` for each restricted pod or volume."""
_POLICY_FILE = "admission.json"
_HARMLESS_CAPABILITIES = frozenset(
    {
        *("AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE"),
        *("SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT"),
        # Beyond the baseline Pod Security Standard. They do not reach past the pod's namespaces and cgroup.
        *("IPC_LOCK", "NET_ADMIN", "NET_BROADCAST", "NET_RAW", "SYS_NICE", "SYS_PTRACE", "SYS_RESOURCE"),
    }
)
_KERNEL_FOLDERS = ("/dev", "/proc", "/sys")
_CONTROL_FOLDERS = (*_KERNEL_FOLDERS, "/run", "/var/run", "/var/lock", "/var/lib/kubelet")
"""These have devices, sockets or further mounts, which a read-only mount does not protect."""
_SYSTEM_FOLDERS = (
    *("/bin", "/etc", "/kind", "/lib", "/lib64", "/opt/cni", "/sbin", "/usr"),
    *("/var/lib/containerd", "/var/lib/etcd", "/var/lib/rancher/k3s/agent", "/var/lib/rancher/k3s/server"),
)
"""The node runs the programs and manifests in these folders."""
_ONLY_READ = frozenset({"/etc/localtime", "/etc/timezone", "/etc/machine-id"})
"""Ordinary applications mount these files, often without `readOnly`. They lose nothing by it."""
_VOLUME_FOLDER = "/var/clusterspec-volumes"
_PROVISIONER_NAMESPACE = "local-path-storage"
_UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


@dataclass(slots=True)
class Policy:
    """The run writes it to the workspace, and the webhook reads it for each request.

    Attributes:
        accepted: The value of `throwaway.host_access`.
        built_in: The images of each workload that the empty cluster had, such as kube-proxy.
        replaced: By workload, the containers that fail without their access, and run `pause_image` instead.

    """

    accepted: list[str] = field(default_factory=list[str])
    built_in: dict[str, list[str]] = field(default_factory=dict[str, list[str]])
    replaced: dict[str, list[str]] = field(default_factory=dict[str, list[str]])
    pause_image: str = "registry.k8s.io/pause:3.10"

    @staticmethod
    def load(folder: Path) -> Policy:
        """Read the policy of a workspace. Without one, nothing is exempt."""
        file = folder / _POLICY_FILE
        return Policy(**json.loads(file.read_bytes())) if file.exists() else Policy()

    def save(self, folder: Path) -> None:
        """Replace the policy of a workspace."""
        atomic.write(folder / _POLICY_FILE, json.dumps(asdict(self)).encode())


def name_workload(pod: JsonObject) -> str:
    """Return the name of a pod's workload, such as "Deployment shop/wiki". It is the same in every run."""
    metadata = pod["metadata"]
    kind, name = "Pod", f"{metadata['generateName']}*" if metadata.get("generateName") else metadata["name"]
    for owner in get_list(metadata, "ownerReferences"):
        if owner.get("controller"):
            kind, name = owner["kind"], owner["name"]
    if kind == "ReplicaSet" and (revision := get_mapping(metadata, "labels").get("pod-template-hash")):
        kind, name = "Deployment", name.removesuffix(f"-{revision}")
    elif kind == "Job" and (scheduled := re.fullmatch(r"(.+)-\d{8}", name)):
        kind, name = "CronJob", scheduled[1]
    return f"{kind} {metadata['namespace']}/{_UUID.sub('*', name)}"


def list_containers(spec: JsonObject) -> list[JsonObject]:
    """Return all containers of a pod's spec."""
    keys = ("initContainers", "containers", "ephemeralContainers")
    return [container for key in keys for container in get_list(spec, key)]


def list_images(spec: JsonObject) -> list[str]:
    """Return the images of a pod's spec."""
    return [container.get("image", "") for container in list_containers(spec)]


def review(request: JsonObject, folder: Path, *, may_change: bool) -> JsonObject:
    """Return the response to the request of an AdmissionReview. `folder` is the workspace."""
    policy, item = Policy.load(folder), copy.deepcopy(request["object"])
    is_new, response = request["operation"] == "CREATE", {"uid": request["uid"], "allowed": True}
    if item["kind"] == "PersistentVolume":
        name = f"PersistentVolume {item['metadata'].get('name')}"
        withheld = [] if name in policy.accepted else _restrict_persistent_volume(item)
    else:
        item["metadata"]["namespace"] = request["namespace"]
        name = name_workload(item)
        withheld = [] if _is_exempt(request, name, policy) else _restrict_pod(item)
        if withheld and is_new:
            _replace_containers(item["spec"], policy.replaced.get(name, ()), policy.pause_image)
    if item["spec"] == request["object"]["spec"]:
        return response
    if not may_change:
        message = f'{name} may not have access to this machine; add "{name}" to throwaway.host_access'
        return response | {"allowed": False, "status": {"message": message}}
    # Some releases of kind's provisioner ask for privileges that its helper pods do not need.
    if withheld and not request.get("dryRun") and request.get("namespace") != _PROVISIONER_NAMESPACE:
        with (folder / LOG_FILE).open("a", encoding="utf-8") as log:
            log.write(json.dumps([name, withheld]) + "\n")
    patch = [{"op": "replace", "path": f"/{key}", "value": item[key]} for key in ("metadata", "spec")]
    encoded = base64.b64encode(json.dumps(patch).encode()).decode()
    return response | {"patchType": "JSONPatch", "patch": encoded}


def _is_exempt(request: JsonObject, name: str, policy: Policy) -> bool:
    if name in policy.accepted or policy.built_in.get(name) == list_images(request["object"]["spec"]):
        return True
    if request["operation"] == "UPDATE" and not request.get("subResource"):
        # The access of a pod cannot change. But a restricted pod's manifest must remain applicable.
        return not is_restricted(request["oldObject"])
    # A kubelet only reports the static pods that it runs already.
    return request["userInfo"]["username"].startswith("system:node:")


def is_restricted(pod: JsonObject) -> bool:
    """Return whether a pod runs without some access that it asked for."""
    return ANNOTATION in get_mapping(pod, "metadata", "annotations")


def _restrict_pod(pod: JsonObject) -> list[str]:
    """Remove the pod's access to the node, and return what it has lost."""
    spec = pod["spec"]
    # On the node's network, a pod would have the node's route to the internet.
    withheld = [key for key in ("hostPID", "hostIPC", "hostNetwork") if spec.pop(key, None)]
    affected: list[str] = []
    paths = {
        volume["name"]: _normalize(volume["hostPath"]["path"])
        for volume in get_list(spec, "volumes")
        if volume.get("hostPath")
    }
    emptied = {volume["name"] for volume in get_list(spec, "volumes") if _empty_volume(volume, spec)}
    for container in list_containers(spec):
        lost = [*_drop_privileges(container), *_restrict_mounts(container, paths, emptied)]
        if lost := [*lost, *_drop_devices(container, spec)]:
            withheld += lost
            affected.append(container["name"])
    if withheld:
        annotations = get_mapping(pod, "metadata", "annotations")
        pod["metadata"]["annotations"] = {ANNOTATION: ",".join(affected), **annotations}
    return list(dict.fromkeys(withheld))


def _drop_privileges(container: JsonObject) -> Iterator[str]:
    context = get_mapping(container, "securityContext")
    if context.get("privileged"):
        context["privileged"] = False
        yield "privileged mode"
    if context.get("procMount") == "Unmasked":
        del context["procMount"]
        yield "an unmasked /proc"
    added: list[str] = get_mapping(context, "capabilities").get("add") or []
    for name in [name for name in added if name.upper().removeprefix("CAP_") not in _HARMLESS_CAPABILITIES]:
        added.remove(name)
        yield f"the capability {name}"


def _drop_devices(container: JsonObject, spec: JsonObject) -> Iterator[str]:
    """A raw block volume is open to a container without privileges, and the node has only this machine's disks."""
    for device in container.pop("volumeDevices", ()):
        spec["volumes"] = [volume for volume in spec["volumes"] if volume["name"] != device["name"]]
        yield f"the block device {device['devicePath']}"


def _empty_volume(volume: JsonObject, spec: JsonObject) -> bool:
    """Replace a hostPath by an emptyDir, unless it is harmless or a read-only mount makes it so."""
    if not (source := volume.get("hostPath")):
        return False
    path = _normalize(source["path"])
    mounts = (mount for container in list_containers(spec) for mount in get_list(container, "volumeMounts"))
    is_written = any(mount["name"] == volume["name"] and not mount.get("readOnly") for mount in mounts)
    is_own_folder = is_written and source.get("type") == "DirectoryOrCreate"
    if not (_overlaps(path, _CONTROL_FOLDERS) or (is_own_folder and _overlaps(path, _SYSTEM_FOLDERS))):
        return False
    del volume["hostPath"]
    volume["emptyDir"] = {}
    return True


def _restrict_mounts(container: JsonObject, paths: dict[str, str], emptied: set[str]) -> Iterator[str]:
    mounts = get_list(container, "volumeMounts")
    for mount in list(mounts):
        path = paths.get(mount["name"])
        if mount.get("mountPropagation") == "Bidirectional":  # only valid with privileges
            del mount["mountPropagation"]
        if mount["name"] in emptied:
            if _overlaps(_normalize(mount["mountPath"]), _KERNEL_FOLDERS):
                mounts.remove(mount)  # the container would not start with an empty /dev or /proc
            yield f"the hostPath {path}"
        elif path and _overlaps(path, _SYSTEM_FOLDERS) and not mount.get("readOnly"):
            mount["readOnly"] = True
            if path not in _ONLY_READ:
                yield f"write access to the hostPath {path}"


def _replace_containers(spec: JsonObject, names: Iterable[str], image: str) -> None:
    """Let these containers do nothing: sleep if they are servers, and else exit after printing a version."""
    for container in (container for container in list_containers(spec) if container["name"] in names):
        is_server = container.get("restartPolicy") == "Always" or (
            container in spec["containers"] and spec["restartPolicy"] == "Always"
        )
        for key in container.keys() - {"name", "ports", "resources", "restartPolicy"}:
            del container[key]
        container.update(image=image, imagePullPolicy="IfNotPresent", securityContext={"runAsUser": 65535})
        container["args"] = [] if is_server else ["-V"]


def _restrict_persistent_volume(volume: JsonObject) -> list[str]:
    """Move the volume to an empty folder. The kubelet would format a `local` volume that is a disk."""
    spec = volume["spec"]
    for key in ("local", "hostPath"):
        path = get_mapping(spec, key).get("path")
        if path and _overlaps(_normalize(path), (*_CONTROL_FOLDERS, *_SYSTEM_FOLDERS)):
            del spec[key]
            folder = f"{_VOLUME_FOLDER}/{volume['metadata'].get('name', '')}"
            spec["hostPath"] = {"path": folder, "type": "DirectoryOrCreate"}
            return [f"the path {path}"]
    return []


def _normalize(path: str) -> str:
    return posixpath.normpath(f"/{path.lstrip('/')}")


def _overlaps(path: str, folders: Iterable[str]) -> bool:
    """Return whether a path is in one of the folders, or contains one."""
    return any(
        PurePosixPath(path).is_relative_to(folder) or PurePosixPath(folder).is_relative_to(path)
        for folder in folders
    )
