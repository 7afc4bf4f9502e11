"""Distinguishes application data in a hostPath volume from the node's own files and the state of node agents."""

import posixpath
import re

from clusterspec.check.health.backups.objects import text_at
from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.storage.persistence import mounts_database_volume
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, mapping_or_empty

_SPECIAL_FILE_TYPES = frozenset({"Socket", "CharDevice", "BlockDevice"})
_SYSTEM_PATH = re.compile(
    r"""
    /(?:etc|opt|usr|var|var/lib)?
    | .*(?:\.sock|\.socket|\.lock|\.pid|/cache|/tmp|/transcodes?)
    | (?: /(?:bin|boot|dev|lib|lib64|proc|sbin|sys|tmp|nix/store|home/kubernetes)
        | /run(?!/(?:media|desktop/mnt)/)
        | /usr(?:/local)?/(?:bin|sbin|lib|lib64|libexec|src|nvidia|share/(?:ca-certificates|fonts|zoneinfo))
        | /etc/(?:ca-certificates|ceph|cni|containerd|docker|group|hostname|hosts|iscsi|kubernetes|localtime|lvm
                 |machine-id|os-release|passwd|pki|rancher|resolv\.conf|ssl|systemd|timezone|udev)
        | /opt/(?:bin|cni|vc)
        | /var/(?:cache|lock|log|run|tmp|openebs|snap/microk8s)
        | /var/lib/(?:calico|cni|containerd|containers|dbus|docker(?!/volumes/)|iscsi|k0s|kubelet|longhorn
                     |rancher(?!/k3s/storage/)|rook)
      )(?:/.*)?
    """,
    re.VERBOSE,
)
"""Paths without application data. Storage system directories match too: their data is listed per PVC."""
_AGENT_STATE_PATH = re.compile(r"/(?:etc|opt|usr|var(?!/(?:mnt|srv|www|home)\b))/.*")
_CONTROL_PLANE_COMPONENTS = frozenset({"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"})
_STORAGE_DAEMON_LABELS = frozenset({"rook_cluster", "longhorn.io/component"})


def holds_data(workload: Ref, pod: JsonObject, volume: JsonObject, mount: JsonObject) -> bool:
    """Whether a writable mount of a hostPath volume holds application data."""
    if text_at(volume, "hostPath.type") in _SPECIAL_FILE_TYPES or _is_infrastructure(workload, pod):
        return False
    only_this_mount = {"volumes": [volume], "containers": [{"volumeMounts": [mount]}]}
    if mounts_database_volume({"kind": "Pod", "spec": only_this_mount}):
        return True
    path = posixpath.normpath(posixpath.join(text_at(volume, "hostPath.path"), text_at(mount, "subPath")))
    if _SYSTEM_PATH.fullmatch(path) or mount.get("mountPropagation") == "Bidirectional":
        return False
    # Some applications, such as DNS servers, also run as DaemonSets.
    return workload.kind != "DaemonSet" or not (_AGENT_STATE_PATH.fullmatch(path) or _controls_node(pod))


def _is_infrastructure(workload: Ref, pod: JsonObject) -> bool:
    labels = mapping_or_empty(pod, "metadata", "labels")
    is_control_plane = labels.get("component") in _CONTROL_PLANE_COMPONENTS or workload.name.startswith(
        "etcd-"
    )
    return not _STORAGE_DAEMON_LABELS.isdisjoint(labels) or (
        workload.namespace == "kube-system" and (is_control_plane or workload.kind == "DaemonSet")
    )


def _controls_node(pod: JsonObject) -> bool:
    return bool(mapping_or_empty(pod, "spec").get("hostPID")) or any(
        mapping_or_empty(container, "securityContext").get("privileged") for container in get_containers(pod)
    )
