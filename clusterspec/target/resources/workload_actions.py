"""Restarts a workload, and runs a command in a pod. Neither is ever retried."""

import re
from collections.abc import Sequence
from datetime import UTC, datetime

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.probes import framing, vantage
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.network import relay
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, ExecVantage
from clusterspec.target.resources import objects
from clusterspec.target.resources.patches import send_merge_patch

_LAUNCHER = "clusterspec-exec"
"""The shell's `$0`, which prefixes its error message if it cannot start the program."""
_NO_SHELL = re.compile(
    r"""exec: \\*"sh\\*": executable file not found|executable (?:file )?\\*[`"]sh\\*[`"]"""
)
"""The messages of runc, and of crun and gVisor, for an image without a shell."""
_NO_SHELL_OR_WEBSOCKET = (
    "the command was not run, because its exit status needs a WebSocket to the pod or a shell in the image; "
    "check the permission to get pods/exec, and that any proxy of the API server allows WebSockets"
)


def restart(api: Api, workload: Ref) -> None:
    """Start a rolling restart, as `kubectl rollout restart` does.

    Raises CannotObserve if the request fails, or if the workload's controller would not replace all pods.
    """
    description = f"a restart of {workload}"
    path = f"/apis/apps/v1/namespaces/{workload.namespace}/{workload.kind.lower()}s/{workload.name}"
    spec = get_mapping(api.get(str(workload), path) or {}, "spec")
    obstacles = {
        "its rollout is paused": spec.get("paused"),
        "its update strategy is OnDelete": get_mapping(spec, "updateStrategy").get("type") == "OnDelete",
        "its update strategy has a partition": get_mapping(spec, "updateStrategy", "rollingUpdate").get(
            "partition"
        ),
    }
    if reason := next(filter(obstacles.get, obstacles), None):
        raise CannotObserve(description, api.vantage.name, reason)
    annotations = {"kubectl.kubernetes.io/restartedAt": datetime.now(UTC).isoformat()}
    patch = {"spec": {"template": {"metadata": {"annotations": annotations}}}}
    send_merge_patch(api, f"{path}?fieldManager={objects.MANAGER}", description, patch)


def run_command(pod: ExecVantage, argv: Sequence[str], timeout: float) -> Completed:
    """Run a program in a pod. Unlike `pod.run`, this needs no shell in the image.

    Raises CannotObserve if the program does not start or exit within `timeout` seconds, or its result is incomplete.
    """
    # A shell is only the fallback, because it can change the environment: dash drops names such as `node.name`.
    if pod.direct and (process := pod.direct(argv, timeout)):
        return process
    frame, description = framing.Frame(), relay.format_command(argv)
    # `exec` bypasses the shell's built-in commands, such as `echo` and `test`.
    wrapped = frame.wrap(pod.prefix, ("sh", "-c", 'exec "$@"', _LAUNCHER, *argv), joined=pod.joined)
    process = vantage.run(pod.name, wrapped, timeout=timeout, called=argv, max_bytes=framing.MAX_OUTPUT_BYTES)
    # The wrapper prints `frame.token` around the output, so a missing token means that no shell started.
    if frame.token not in process.stdout and _NO_SHELL.search(process.stderr):
        raise CannotObserve(description, pod.name, _NO_SHELL_OR_WEBSOCKET)
    process = frame.unwrap(process, pod.name)
    # The shell started, but could not find or execute the program.
    if process.returncode in framing.NOT_STARTED_STATUSES and process.stderr.startswith(f"{_LAUNCHER}: "):
        raise CannotObserve(description, pod.name, process.stderr.removeprefix(f"{_LAUNCHER}: ").strip())
    return process
