"""Run kubectl and witnesses on the lab workstation, and time Flux, independently of our own checks."""

import json
import os
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from bench.blind.lab import Failed, RunningLab, poll_until_clear, run
from bench.commits.cases import HERE
from clusterspec.probes.waiting import Timeouts

JOURNEYS = HERE / "journeys.sh"
BROKEN = "legacy"
"""The Deployment of the shop that crashes all the time."""
# The workstation is only a network namespace, so it has the resolver of the host.
_WITH_RESOLVER = ("unshare", "--mount", "sh", "-ec", 'mount --bind "$0" /etc/resolv.conf; exec "$@"')
_WATCHED = "kustomizations,helmreleases,deployments,statefulsets,daemonsets"


def find_unsettled(
    items: Sequence[Mapping[str, Any]], commit: str, source: str, *, pods: bool
) -> Iterator[str]:
    """Yield the objects that are still reconciling or rolling out.

    source: the GitRepository whose Kustomizations count; "" for all. pods: whether workloads count.
    """
    for resource in items:
        metadata = resource["metadata"]
        is_ignored = resource["spec"].get("suspend") or metadata["name"] == BROKEN
        if not is_ignored and not _is_settled(resource, commit, source, pods=pods):
            yield f"{resource['kind']} {metadata['namespace']}/{metadata['name']}"


def _is_settled(resource: Mapping[str, Any], commit: str, source: str, *, pods: bool) -> bool:
    kind, spec, status = resource["kind"], resource["spec"], resource.get("status", {})
    is_observed = status.get("observedGeneration") == resource["metadata"]["generation"]
    if kind == "Kustomization":
        has_other_source = source not in {"", spec["sourceRef"]["name"]}
        return has_other_source or status.get("lastAppliedRevision", "").endswith(commit)
    if kind == "HelmRelease":
        conditions = [(condition["type"], condition["status"]) for condition in status.get("conditions", ())]
        return is_observed and ("Ready", "True") in conditions
    if not pods:
        return True
    if kind == "DaemonSet":
        return is_observed and status.get("numberReady") == status.get("desiredNumberScheduled")
    counts = {status.get(key, 0) for key in ("replicas", "updatedReplicas", "readyReplicas")}
    return is_observed and counts == {spec["replicas"]}


class Workstation:
    """Runs commands on the lab workstation. `folder` is a private directory for this run."""

    def __init__(self, lab: RunningLab, folder: Path) -> None:
        self.lab, self.folder, self.lab_inventory = lab, folder, lab.settings
        (folder / "resolv.conf").write_text(f"nameserver {self.lab_inventory.node.resolvers[0]}\n")
        self.enter = (*lab.workstation, *_WITH_RESOLVER, str(folder / "resolv.conf"))
        self.environment = {
            name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")
        }

    def kubectl(self, *arguments: str, stdin_text: str = "") -> str:
        """Run kubectl. Raises `Failed`."""
        command = [*self.lab.workstation, self.lab.kubectl, f"--kubeconfig={self.lab.kubeconfig}", *arguments]
        return run(command, stdin_text, env=self.environment)

    def run_journey(self, journey: str, namespace: str = "") -> str:
        """Run a command of journeys.sh. Return the error, or ""."""
        with tempfile.TemporaryDirectory(dir=self.folder) as home:
            environment = self.environment | {
                "ACCOUNT": str(self.folder),
                "DOMAIN": self.lab.domain,
                "HOME": home,
                "KUBECACHEDIR": str(self.folder / "kubectl"),
                "KUBECONFIG": str(self.lab.kubeconfig),
                "KUBECTL": self.lab.kubectl,
                "NAME_SERVER": str(self.lab_inventory.vips.dns),
                "NAMESPACE": namespace,
                "ROOTS": str(self.lab_inventory.public_roots),
            }
            try:
                run(
                    [*self.enter, "bash", "-c", f'. "$0"\n{journey}', str(JOURNEYS)],
                    cwd=home,
                    env=environment,
                )
            except Failed as failed:
                return f"{journey}: {str(failed).splitlines()[0]}"
        return ""

    def settle(self, scope: str, commit: str, source: str, *, pods: bool = True) -> float:
        """Wait until Flux has applied a commit and the rollouts are complete. Raises `Failed`.

        `scope` is kubectl's namespace option. Returns the Unix time at which the cluster settled.
        """
        last_busy_at, first_quiet_at = time.time(), 0.0

        def list_pending() -> str:
            nonlocal last_busy_at, first_quiet_at
            now = time.time()
            try:
                items = json.loads(self.kubectl("get", _WATCHED, scope, "--output=json"))["items"]
                pending = ", ".join(find_unsettled(items, commit, source, pods=pods))
            except Failed as failed:
                pending = str(failed)
            if pending:
                last_busy_at, first_quiet_at = now, 0.0
            elif not first_quiet_at:
                first_quiet_at = now
            return pending

        # The hold is for the reloader, which restarts a workload only after Flux has changed its settings.
        if pending := poll_until_clear(list_pending, Timeouts(240, every=2, hold=2)):
            raise Failed(f"the cluster has not settled: {pending}")
        return (last_busy_at + first_quiet_at) / 2
