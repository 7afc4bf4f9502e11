"""Restarts a workload, and runs a command in a pod. Neither is ever retried."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime

from clusterspec.findings.ref import Ref
from clusterspec.jsonobjects import get_mapping
from clusterspec.probes import vantage
from clusterspec.probes.kubernetes import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, ExecVantage
from clusterspec.resources import objects

_EXIT_MESSAGE = re.compile(r"command terminated with exit code \d+\s*\Z")


def restart(api: Api, workload: Ref) -> None:
    """Start a rolling restart, as `kubectl rollout restart` does.

    Raises:
        CannotObserve: the request failed, or the workload's controller would not replace all pods.

    """
    what = f"a restart of {workload}"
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
        raise CannotObserve(what, api.vantage.name, reason)
    annotations = {"kubectl.kubernetes.io/restartedAt": datetime.now(UTC).isoformat()}
    patch = {"spec": {"template": {"metadata": {"annotations": annotations}}}}
    response = objects.send_request(
        api, "PATCH", f"{path}?fieldManager={objects.MANAGER}", what, patch, "application/merge-patch+json"
    )
    objects.require_success(api, response, what)


def run_command(pod: ExecVantage, argv: Sequence[str], timeout: float) -> Completed:
    """Run a program in a pod. Unlike `pod.run`, this needs no shell in the image.

    Raises:
        CannotObserve: the program did not start, or did not exit within `timeout` seconds.

    """
    process = vantage.run(pod.name, (*pod.prefix, *argv), timeout=timeout, called=argv)
    # Without this message, the exit status is kubectl's own.
    if process.returncode and not _EXIT_MESSAGE.search(process.stderr):
        raise CannotObserve(f"`{' '.join(argv)}`", pod.name, process.stderr.strip())
    return replace(process, stderr=_EXIT_MESSAGE.sub("", process.stderr))
