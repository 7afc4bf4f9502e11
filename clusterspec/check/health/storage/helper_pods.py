"""Finds the helper pods that a provisioner runs to prepare a volume. Their names end with the PVC's UID."""

from dataclasses import replace

from clusterspec.check.health.fields import get_containers
from clusterspec.check.health.logs import crashes
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.logs.rules import PERMISSION_DENIED
from clusterspec.check.health.scheduling.node_fit import node_of
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.kube.pods import list_host_paths


def add_helper_failure(snapshot: Snapshot, finding: Finding) -> Finding:
    """Add the error of a Pending PVC's helper pod. The provisioner itself reports only a timeout."""
    uid = get_mapping(snapshot.get(finding.object), "metadata").get("uid")
    helper = next((ref for ref in snapshot.of("Pod") if uid and ref.name.endswith(f"pvc-{uid}")), None)
    if helper is None:
        return finding
    pod = snapshot.get(helper)
    for container in get_containers(pod):
        log = snapshot.log(helper, container["name"])
        if crashes.error_lines(log):
            error = crashes.find_key_line(log)
            return replace(
                finding,
                message=f"its helper {helper} fails: {error}",
                remediation=_advise_on_helper(snapshot, helper, error),
                evidence=(*finding.evidence, quote_log(helper, container["name"], error)),
                related=(*finding.related, helper),
            )
    return replace(
        finding,
        remediation=f"`{helper.kubectl('describe')}`",
        because=(*finding.because, helper),
    )


def _advise_on_helper(snapshot: Snapshot, helper: Ref, error: str) -> str:
    pod = snapshot.get(helper)
    path = next((path for path in list_host_paths(pod) if path in error), "")
    if path and crashes.classify_failure_line(error) is PERMISSION_DENIED:
        return (
            f"Make {path} on {node_of(pod)} writable for containers: check its owner, its mount options and, "
            "with SELinux, that it has the type container_file_t."
        )
    return f"`{helper.kubectl('describe')}`"
