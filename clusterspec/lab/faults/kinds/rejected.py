"""A fault that makes a kubelet reject pods with a forbidden sysctl.

Reverting the fault also deletes the rejected pods, because health checks would otherwise report them for an
hour.
"""

from dataclasses import dataclass

from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.lab.faults.kinds.files import FileChanged
from clusterspec.lab.faults.kinds.kubernetes import get_object, send_write_request
from clusterspec.target.target import Target


@dataclass(frozen=True)
class SysctlRefused(FileChanged):
    """Forbid a sysctl in the kubelet configuration, and delete the rejected pods on revert."""

    def _revert(self, target: Target, host: str, program: str) -> None:
        super()._revert(target, host, program)
        for pod in get_list(get_object(target, "/api/v1/pods") or {}, "items"):
            if get_mapping(pod, "status").get("reason") == "SysctlForbidden":
                path = "/api/v1/namespaces/{namespace}/pods/{name}".format_map(pod["metadata"])
                send_write_request(target, "DELETE", path, None, fine=(404,))
