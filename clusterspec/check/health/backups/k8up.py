"""Determines which PVCs K8up has backed up (operator/backupcontroller/executor.go, v2.13.1).

A Backup also succeeds with "nothing to backup". Only its Jobs' volumes or its Snapshots show what it contains.

The `snapshot` parameter holds the cluster's API objects and is unrelated to K8up's Snapshot kind.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import replace

from clusterspec.check.health.backups import inline_volumes
from clusterspec.check.health.backups.model import PVC_KIND, Backup, Copied, LeftOut, Run
from clusterspec.check.health.backups.objects import (
    PvcUsers,
    build_backup,
    check_password_change,
    get_by_kind,
    get_last_write_time,
    group_by_plan,
    list_runs,
    text_at,
    texts_at,
    time_at,
)
from clusterspec.check.health.backups.tools import K8UP_FILTER, group_kind
from clusterspec.check.health.fields import (
    PodIndex,
    get_containers,
    get_creation_time,
    get_owner,
    get_pod_template,
)
from clusterspec.check.health.logs import k8up as k8up_logs
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.operators.descriptions import values_at
from clusterspec.check.health.snapshot import Log, Snapshot
from clusterspec.check.health.workloads.jobs import BACKUP_INCOMPLETE
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.core.text import pluralize

_GROUP = "k8up.io"
_BACKUP = (_GROUP, "Backup")
_BACKUP_ANNOTATION = "k8up.io/backup"
_RESTIC_ARGS_ANNOTATION = "k8up.io/backup-restic-args"
_COMMAND_ANNOTATION = "k8up.io/backupcommand"
_BACKENDS = ("spec.backup.backend", "spec.backend")
_FILTERED_PART = "the files that pass its restic filters"
_GO_TRUE = frozenset({"1", "t", "T", "true", "TRUE", "True"})
"""The values that Go's ``strconv.ParseBool`` accepts as true."""


def backups(snapshot: Snapshot) -> Iterator[Backup]:
    """Yield the scheduled backups, then the one-off backups."""
    runs = dict(group_by_plan(snapshot, _BACKUP))
    for ref, item in get_by_kind(snapshot, (_GROUP, "Schedule")).items():
        if spec := mapping_or_empty(item, "spec", "backup"):
            data = _select_pvcs(snapshot, ref.namespace, spec)
            schedule_runs = runs.pop((ref.namespace, ref.name), ())
            backup = _add_evidence(snapshot, build_backup(snapshot, ref, data, _BACKUP, schedule_runs))
            settings = {**mapping_or_empty(item, "spec"), **spec}
            history_limit = settings.get("successfulJobsHistoryLimit", settings.get("keepJobs"))
            yield _add_snapshot_evidence(snapshot, backup) if history_limit == 0 else backup
    for ref in (ref for refs in runs.values() for ref in refs):
        data = _select_pvcs(snapshot, ref.namespace, mapping_or_empty(snapshot.get(ref), "spec"))
        yield _add_evidence(snapshot, build_backup(snapshot, ref, data, runs=[ref]))


def _get_annotations(item: JsonObject) -> JsonObject:
    return mapping_or_empty(item, "metadata", "annotations")


def _select_pvcs(snapshot: Snapshot, namespace: str, spec: JsonObject) -> Iterator[Ref]:
    """Yield the PVCs that K8up's ``listAndFilterPVCs`` selects."""
    selectors = filter_mappings(spec.get("labelSelectors")) or [{}]
    for ref, pvc in snapshot.of(PVC_KIND, namespace).items():
        annotation = _get_annotations(pvc).get(_BACKUP_ANNOTATION)
        if annotation is None:
            modes = values_at(pvc, "spec.accessModes")
            is_selected = not snapshot.derived(_requires_opt_in) and (
                not modes or "ReadWriteOnce" in modes or "ReadWriteMany" in modes
            )
        else:
            is_selected = annotation in _GO_TRUE
        if not is_selected or mapping_or_empty(pvc, "status").get("phase") != "Bound":
            continue
        if any(selector_matches(selector, labels_of(pvc)) for selector in selectors):
            yield ref


def _requires_opt_in(snapshot: Snapshot) -> bool:
    return any(
        variable.get("name") == "BACKUP_SKIP_WITHOUT_ANNOTATION" and variable.get("value") in _GO_TRUE
        for deployment in snapshot.of("Deployment").values()
        for container in get_containers(get_pod_template(deployment))
        for variable in filter_mappings(container.get("env"))
    )


def _index_jobs(snapshot: Snapshot) -> dict[tuple[str, str], list[JsonObject]]:
    """Group K8up's Jobs by the namespace and name of their Backup."""
    jobs_by_backup = defaultdict[tuple[str, str], list[JsonObject]](list)
    for ref, job in snapshot.of("Job").items():
        for parent in filter_mappings(job["metadata"].get("ownerReferences")):
            if group_kind(parent) == _BACKUP:
                jobs_by_backup[ref.namespace, str(parent.get("name"))].append(job)
    return jobs_by_backup


def _list_jobs(snapshot: Snapshot, run: Run) -> list[JsonObject]:
    return snapshot.derived(_index_jobs).get((run.object.namespace, run.object.name), [])


def _add_evidence(snapshot: Snapshot, backup: Backup) -> Backup:
    """Add the evidence of all successful runs (from Jobs, else Snapshots), and the PVCs that the last one skipped."""
    if not backup.succeeded:
        return backup
    last_run = backup.succeeded[-1]
    evidence = [
        replace(record, store=run.object)
        for run in backup.succeeded
        if not _has_ephemeral_repository(snapshot, run)
        for record in [*_read_job_evidence(snapshot, run)] or _find_snapshot_evidence(snapshot, run)
    ]
    # Only the latest logs are read, so assume that earlier runs had the same errors.
    doubts = {
        pvc: f"{run.object} succeeded, but {reason}"
        for run in backup.succeeded
        for pvc, reason, _ in _list_read_errors(snapshot, run)
    }
    evidence = [
        replace(record, doubt=doubts.get(record.data) or _check_password(snapshot, record.run, record))
        for record in evidence
    ]
    missing_pvcs = _list_missing_pvcs(snapshot, backup, last_run, evidence)
    message = text_at(snapshot.get(last_run.object), "status.conditions[Completed].message")
    # A missing PVC counts as skipped only if the run shows what it included. Otherwise its evidence is uncertain.
    left_out: list[LeftOut] = []
    if _has_ephemeral_repository(snapshot, last_run):
        reason = (
            "the K8up storage backend is a directory inside the backup pod, which is deleted with the pod"
        )
        left_out += (
            LeftOut(pvc, last_run.object, reason, "Mount a persistent volume at the backend's path.")
            for pvc in missing_pvcs
        )
    elif _list_jobs(snapshot, last_run) or "nothing to backup" in message:
        remediation = (
            f"Check the K8up operator's log. K8up skips a PVC whose {_RESTIC_ARGS_ANNOTATION} annotation is not valid "
            "JSON."
        )
        left_out += (
            LeftOut(pvc, last_run.object, "none of the backup's Jobs mounts the PVC", remediation)
            for pvc in missing_pvcs
            if _was_annotated_before(snapshot.get(pvc), last_run)
        )
    else:
        doubt = f"no Job or Snapshot shows whether {last_run.object} includes this PVC"
        evidence += (replace(last_run.copy_of(pvc), doubt=doubt) for pvc in missing_pvcs)
    return replace(
        backup, copied=(*evidence, *_read_dump_evidence(snapshot, last_run)), left_out=tuple(left_out)
    )


def _list_missing_pvcs(snapshot: Snapshot, backup: Backup, run: Run, evidence: list[Copied]) -> list[Ref]:
    """Return the plan's PVCs that existed and were selected when the run started, but have no evidence from it."""
    included = {record.data for record in evidence if record.run == run.object}
    spec = mapping_or_empty(snapshot.get(run.object), "spec")
    return [
        pvc
        for pvc in _select_pvcs(snapshot, run.object.namespace, spec)
        if pvc in backup.data and pvc not in included and get_creation_time(snapshot.get(pvc)) <= run.started
    ]


def _check_password(snapshot: Snapshot, plan: Ref, record: Copied) -> str:
    """Return a warning if the repository password of a Backup or Schedule may have changed."""
    name, key = (
        text_at(snapshot.get(plan), *(f"{backend}.repoPasswordSecretRef.{field}" for backend in _BACKENDS))
        for field in ("name", "key")
    )
    return check_password_change(snapshot, Ref("Secret", plan.namespace, name), key, record)


def _add_snapshot_evidence(snapshot: Snapshot, backup: Backup) -> Backup:
    """Add evidence from Snapshots, for a Schedule that deletes each Backup as soon as it succeeds."""
    schedule, namespace = snapshot.get(backup.plan), backup.plan.namespace
    if not snapshot.knows("Snapshot", namespace):
        return replace(backup, last_success=backup.last_success or None)
    existing_runs = list_runs(
        snapshot, (ref for ref in get_by_kind(snapshot, _BACKUP) if ref.namespace == namespace)
    )
    local_backend_warning = ""
    if any(values_at(schedule, f"{backend}.local") for backend in _BACKENDS):
        local_backend_warning = (
            f"{backup.plan} writes to a local directory, and no Job shows whether that directory is "
            "persistent"
        )
    evidence: list[Copied] = []
    for ref, item in snapshot.derived(_index_snapshots).get(namespace, {}).items():
        date = time_at(item, "spec.date")
        # A Snapshot taken outside every remaining run is assumed to come from one of the Schedule's deleted Backups.
        is_from_existing_run = any(run.started <= date <= (run.ended or date) for run in existing_runs)
        if date < get_creation_time(schedule) or is_from_existing_run:
            continue
        for record in _read_snapshot_evidence(snapshot, Run(ref, "succeeded", date, date), item):
            doubt = local_backend_warning or _check_password(snapshot, backup.plan, record)
            evidence.append(replace(record, doubt=doubt))
    last_success_time = max((backup.last_success or "", *(record.ended for record in evidence)))
    return replace(backup, copied=(*backup.copied, *evidence), last_success=last_success_time)


def find_incomplete_backups(snapshot: Snapshot, every: Iterable[Backup]) -> Iterator[Finding]:
    """Report runs with read errors. `every` holds the backups of all tools.

    These are warnings, because a file that is deleted during the run also counts as a read error.
    """
    for run in (run for backup in every if backup.tool == "K8up" for run in backup.succeeded):
        for pvc, reason, log in _list_read_errors(snapshot, run):
            yield Finding.of(
                BACKUP_INCOMPLETE,
                pvc,
                f"{run.object} succeeded, but {reason}",
                quote_log(log.pod, log.container, log.text),
                remediation=f"Check which files were skipped: `{log.pod.kubectl('logs')}`",
                check="backups",
                latent=True,
            )


def _list_read_errors(snapshot: Snapshot, run: Run) -> Iterator[tuple[Ref, str, Log]]:
    """Yield each PVC with files that a run could not read, with the reason and the log."""
    for log in snapshot.derived(_index_logs).get(run.object, ()):
        job = get_owner(snapshot, log.pod)
        for name, count in k8up_logs.count_errors_by_pvc(log.text).items():
            subject = f"PVC {name}" if name else "one of its PVCs"
            reason = (
                f"the backup log reports {pluralize(count, 'error')} while reading the files of {subject}"
            )
            for source in _list_source_pvcs(snapshot, run, snapshot.get(job)) if job else ():
                if name in {"", source}:
                    yield Ref(PVC_KIND, run.object.namespace, source), reason, log


def _index_logs(snapshot: Snapshot) -> dict[Ref, list[Log]]:
    logs_by_backup = defaultdict[Ref, list[Log]](list)
    for log in snapshot.logs:
        if log.pod in k8up_logs.find_latest_backup_pods(snapshot):
            logs_by_backup[snapshot.derived(PodIndex).top(log.pod)].append(log)
    return logs_by_backup


def _was_annotated_before(pvc: JsonObject, run: Run) -> bool:
    """Whether a PVC was bound and annotated before the run. Removing an annotation leaves no timestamp."""
    annotated = get_last_write_time(pvc, "metadata.annotations")
    bound = get_last_write_time(pvc, "spec.volumeName")
    is_opted_in = _get_annotations(pvc).get(_BACKUP_ANNOTATION) in _GO_TRUE
    return is_opted_in and bool(annotated) and max(annotated, bound) < run.started


def _list_source_pvcs(snapshot: Snapshot, run: Run, job: JsonObject) -> list[str]:
    """Return the PVCs that a Job backs up: volumes named after their PVC and not added by the Backup."""
    added_volumes = texts_at(snapshot.get(run.object), "spec.volumes.name")
    return [
        str(volume["name"])
        for volume in filter_mappings(mapping_or_empty(get_pod_template(job), "spec").get("volumes"))
        if text_at(volume, "persistentVolumeClaim.claimName") == volume.get("name")
        and volume["name"] not in added_volumes
    ]


def _has_ephemeral_repository(snapshot: Snapshot, run: Run) -> bool:
    """Whether the repository is a directory in the backup pod, and is therefore lost with that pod."""
    jobs, spec = _list_jobs(snapshot, run), mapping_or_empty(snapshot.get(run.object), "spec")
    if "local" not in mapping_or_empty(spec, "backend"):
        return False
    if not jobs:
        # Snapshot objects remain after such a repository is lost, so check the Backup's volumes instead.
        return not (spec.get("podConfigRef") or texts_at(spec, "volumes.persistentVolumeClaim.claimName"))
    return not any(
        volume.keys() & {"persistentVolumeClaim", "hostPath", "nfs", "csi"}
        and volume.get("name") not in _list_source_pvcs(snapshot, run, job)
        for job in jobs
        for volume in filter_mappings(mapping_or_empty(get_pod_template(job), "spec").get("volumes"))
    )


def _read_job_evidence(snapshot: Snapshot, run: Run) -> Iterator[Copied]:
    for job in _list_jobs(snapshot, run):
        settings = texts_at(get_pod_template(job), "spec.containers.args", "spec.containers.env.name")
        part = _FILTERED_PART if any(map(K8UP_FILTER.match, settings)) else ""
        for name in _list_source_pvcs(snapshot, run, job):
            record = run.copy_of(Ref(PVC_KIND, run.object.namespace, name))
            # A run may be queued, so its Job can start later than the run.
            yield replace(record, started=max(run.started, get_creation_time(job)), part=part)


def _find_snapshot_evidence(snapshot: Snapshot, run: Run) -> Iterator[Copied]:
    """Yield evidence from K8up Snapshots, for a run whose Jobs were deleted."""
    for item in snapshot.derived(_index_snapshots).get(run.object.namespace, {}).values():
        if run.started <= time_at(item, "spec.date") <= run.ended:
            yield from _read_snapshot_evidence(snapshot, run, item)


def _read_snapshot_evidence(snapshot: Snapshot, run: Run, item: JsonObject) -> Iterator[Copied]:
    for path in texts_at(item, "spec.paths"):
        pvc = Ref(PVC_KIND, run.object.namespace, path.removeprefix("/data/"))
        part = _FILTERED_PART if _RESTIC_ARGS_ANNOTATION in _get_annotations(snapshot.get(pvc)) else ""
        yield replace(run.copy_of(pvc), part=part)


def _index_snapshots(snapshot: Snapshot) -> dict[str, dict[Ref, JsonObject]]:
    by_namespace = defaultdict[str, dict[Ref, JsonObject]](dict)
    for ref, item in get_by_kind(snapshot, (_GROUP, "Snapshot")).items():
        by_namespace[ref.namespace][ref] = item
    return by_namespace


def _read_dump_evidence(snapshot: Snapshot, run: Run) -> Iterator[Copied]:
    """Yield uncertain evidence for the volumes of pods whose backup command a run executed."""
    if not any(str(job["metadata"]["name"]).endswith("-prebackup") for job in _list_jobs(snapshot, run)):
        return
    namespace = run.object.namespace
    pods_by_volume = {
        pvc: snapshot.derived(PvcUsers).pods.get(pvc, []) for pvc in snapshot.of(PVC_KIND, namespace)
    }
    for volume, usage in inline_volumes.find_all(snapshot).items():
        if volume.namespace == namespace:
            pods_by_volume[volume] = [
                pod for writer in usage.writers for pod, _ in snapshot.derived(PodIndex).alive(writer)
            ]
    for volume, pods in pods_by_volume.items():
        if any(_COMMAND_ANNOTATION in _get_annotations(snapshot.get(pod)) for pod in pods):
            doubt = (
                f"{run.object} stored the output of the pod's {_COMMAND_ANNOTATION}; only a restore can "
                "verify its content"
            )
            yield replace(run.copy_of(volume), doubt=doubt)
