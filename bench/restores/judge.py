"""Establish ground truth by restoring each backup into an empty namespace, without using clusterspec.

Like an operator, this module has only the backup tool's objects and the current Secrets, and tries every backup that
they refer to. Markers are read from new volumes, never from the originals.
"""

import base64
import json
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass

from bench.restores import k8up, postgres
from bench.restores.kubectl import Object, at, is_true, name_of, wait
from bench.restores.site import KEYS, LABEL, VELERO, Site, build_metadata, build_pvc
from bench.restores.story import FILES, Case

_ATTEMPTS = 2
"""A Job counts as failed after this many attempts. Kubernetes would keep retrying for ten minutes."""
_ON_NEW_VOLUMES = {
    "version": "v1",
    "resourceModifierRules": [
        {
            "conditions": {"groupResource": "persistentvolumeclaims"},
            "mergePatches": [{"patchData": json.dumps({"spec": {"volumeName": None}})}],
        }
    ],
}


@dataclass(frozen=True, slots=True)
class Verdict:
    """Whether a marker was restored. `how` describes the tool's result."""

    returned: bool
    how: str


def _read_markers(site: Site, namespace: str, cases: Sequence[Case]) -> set[str]:
    """Return the names of the cases whose PVC in this namespace has all its marker files."""
    pvcs = site.kubectl.list("persistentvolumeclaims", namespace)
    bound = {name_of(pvc) for pvc in pvcs if at(pvc, "status.phase") == "Bound"}
    names = [case.name for case in cases if case.name in bound]
    script = "grep -rs '' /claims || true"
    lines = site.run(namespace, names, script).splitlines() if names else []
    return {
        case.name
        for case in cases
        if all(f"/claims/{case.name}/{file}:{case.marker}" in lines for file in FILES)
    }


def restore_with_velero(site: Site, story: str, cases: Sequence[Case]) -> dict[str, Verdict]:
    """Restore the newest Backup, and earlier ones while a marker is missing."""
    verdicts = {case.name: Verdict(returned=False, how="there is no Backup") for case in cases}
    source = cases[0].namespace
    for number, backup in enumerate(
        reversed(site.kubectl.list("backups.velero", VELERO, f"{LABEL}={story}"))
    ):
        if missing := [case for case in cases if not verdicts[case.name].returned]:
            target = f"{source}-copy-{number}"
            phase = _restore_by_velero(site, story, name_of(backup), source, target)
            restored_names = _read_markers(site, target, missing)
            verdicts |= {
                case.name: Verdict(case.name in restored_names, f"Restore {phase}") for case in missing
            }
            site.kubectl.delete("namespaces", "", target)
    return verdicts


def _restore_by_velero(site: Site, story: str, backup: str, source: str, target: str) -> str:
    """Restore to new volumes. Velero would otherwise rebind a PVC without files to its retained original."""
    site.namespace(target, story)
    metadata, rules = build_metadata(target, story), {"rules.yaml": json.dumps(_ON_NEW_VOLUMES)}
    site.kubectl.create("configmaps", VELERO, {"kind": "ConfigMap", "metadata": metadata, "data": rules})
    spec = {
        "backupName": backup,
        "includedNamespaces": [source],
        "namespaceMapping": {source: target},
        "includedResources": ["pods", "persistentvolumeclaims"],
        "resourceModifier": {"kind": "configmap", "name": target},
    }
    # Velero runs restores serially, and its default timeout is four hours.
    metadata["annotations"] = {"velero.io/pod-volume-timeout": "15m"}
    site.kubectl.create("restores.velero", VELERO, {"kind": "Restore", "metadata": metadata, "spec": spec})

    def read_outcome() -> str | None:
        phase = at(site.kubectl.get("restores.velero", VELERO, target), "status.phase")
        return phase if phase in {"Completed", "PartiallyFailed", "Failed", "FailedValidation"} else None

    return wait(f"the Restore {target} has ended", read_outcome)


def _create_target_namespace(site: Site, story: str, source: str, *names: str) -> str:
    """Return an empty namespace that has these Secrets of the source."""
    target = f"{source}-copy"
    site.namespace(target, story)
    for name in names:
        encoded: dict[str, str] = at(site.kubectl.get("secrets", source, name), "data")
        site.secret(target, name, {key: base64.b64decode(value).decode() for key, value in encoded.items()})
    return target


def restore_with_k8up(site: Site, story: str, cases: Sequence[Case]) -> dict[str, Verdict]:
    """Restore the newest Snapshot of each PVC."""
    source = cases[0].namespace
    snapshots = sorted(site.kubectl.list("snapshots", source), key=lambda manifest: at(manifest, "spec.date"))
    newest = {
        path.removeprefix("/data/"): manifest["spec"]
        for manifest in snapshots
        for path in manifest["spec"]["paths"]
    }
    backed_up_cases = [case for case in cases if case.name in newest]
    verdicts = {case.name: Verdict(returned=False, how="there is no Snapshot") for case in cases}
    if not backed_up_cases:
        return verdicts
    target = _create_target_namespace(site, story, source, KEYS, k8up.PASSWORD)
    for case in backed_up_cases:
        site.kubectl.create("persistentvolumeclaims", target, build_pvc(case.name))
    for case in backed_up_cases:
        spec = {
            "snapshot": newest[case.name]["id"],
            "backend": _backend_of(newest[case.name]["repository"]),
            "restoreMethod": {"folder": {"claimName": case.name}},
            "podSecurityContext": {"runAsUser": 0},
            "successfulJobsHistoryLimit": len(backed_up_cases),
        }
        manifest = {"kind": "Restore", "metadata": {"name": case.name}, "spec": spec}
        site.kubectl.create("restores.k8up", target, manifest)
    job_outcomes = {
        case.name: _wait_for_job(site, target, f"restore-{case.name}") for case in backed_up_cases
    }
    restored_names = _read_markers(site, target, backed_up_cases)
    site.kubectl.delete("namespaces", "", target)
    return verdicts | {
        name: Verdict(name in restored_names, f"Restore {outcome}") for name, outcome in job_outcomes.items()
    }


def _backend_of(repository: str) -> Object:
    if in_store := re.fullmatch(r"s3:(https?://[^/]+)/(.+)", repository):
        return k8up.backend(in_store[1], in_store[2])
    password = {"name": k8up.PASSWORD, "key": "password"}
    return {"repoPasswordSecretRef": password, "local": {"mountPath": repository}}


def _wait_for_job(site: Site, namespace: str, name: str) -> str:
    def read_outcome() -> str | None:
        job = site.kubectl.get("jobs", namespace, name)
        pods = site.kubectl.list("pods", namespace, f"job-name={name}")
        return "succeeded" if at(job, "status.succeeded") else "failed" if _have_failed(pods) else None

    return wait(f"the Job {namespace}/{name} has ended", read_outcome, every=5)


def _have_failed(pods: Sequence[Object]) -> bool:
    """Return whether a Job's pods have used up their attempts, counting container restarts."""
    statuses: list[Object] = [status for pod in pods for status in at(pod, "status.containerStatuses") or ()]
    failed = sum(at(pod, "status.phase") == "Failed" for pod in pods)
    restarts = sum(
        status["restartCount"] + bool(at(status, "state.waiting") and status["lastState"])
        for status in statuses
    )
    return failed + restarts >= _ATTEMPTS


def restore_with_cnpg(site: Site, story: str, cases: Sequence[Case]) -> dict[str, Verdict]:
    """Recover a new Cluster from the store, whatever the Backups say."""
    (case,) = cases
    target = _create_target_namespace(site, story, case.namespace, KEYS)
    store = at(site.kubectl.get("objectstores", case.namespace, postgres.STORE), "spec")
    site.kubectl.create(
        "objectstores", target, {"kind": "ObjectStore", "metadata": {"name": postgres.STORE}, "spec": store}
    )
    plugin = {
        "name": postgres.PLUGIN,
        "parameters": {"barmanObjectName": postgres.STORE, "serverName": case.name},
    }
    recovery = {
        "bootstrap": {"recovery": {"source": "source"}},
        "externalClusters": [{"name": "source", "plugin": plugin}],
    }
    site.kubectl.create("clusters", target, postgres.cluster(site, case.name, **recovery))

    def read_outcome() -> Verdict | None:
        if is_true(site.kubectl.get("clusters", target, case.name), "Ready"):
            tables = postgres.sql(site.kubectl, target, case.name, "select tablename from pg_tables").split()
            restored_marker = (
                "marker" in tables and postgres.sql(site.kubectl, target, case.name, "table marker").strip()
            )
            return Verdict(restored_marker == case.marker, "recovery succeeded")
        has_failed = _have_failed(site.kubectl.list("pods", target, "cnpg.io/jobRole"))
        return Verdict(returned=False, how="recovery failed") if has_failed else None

    verdict = wait(f"the recovery in {target} has ended", read_outcome, every=5)
    site.kubectl.delete("namespaces", "", target)
    return {case.name: verdict}


RESTORE_FUNCTIONS: Mapping[str, Callable[[Site, str, Sequence[Case]], dict[str, Verdict]]] = {
    "Velero": restore_with_velero,
    "K8up": restore_with_k8up,
    "CloudNativePG": restore_with_cnpg,
}
