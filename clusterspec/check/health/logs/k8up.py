"""Counts the files that a K8up backup could not read, which only the Job's log reports.

K8up ignores restic's exit status 3, and counts the errors of each PVC: restic/cli/{command,backup}.go and
restic/logging/logging.go, v2.13.1.
"""

import re
from collections.abc import Iterator

from clusterspec.check.health.fields import PodIndex, get_creation_time, get_owner
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import mapping_or_empty
from clusterspec.core.kube.fields import labels_of

LOG_TAIL_PARAMS = {"tailLines": 2000, "limitBytes": 2_000_000}
"""A long tail, because one Job backs up all PVCs of a node and each error has a stack trace."""
_START = re.compile(r'starting backup for folder\s+\{"foldername": "([a-z0-9.-]+)"')
_END = re.compile(r'backup finished\s+\{.{0,200}"errors": (\d{1,12})\b')


def find_latest_backup_pods(snapshot: Snapshot) -> set[Ref]:
    """Return the succeeded pods of the latest K8up Backups.

    For each Schedule, only the newest Backup with succeeded pods counts. One-off Backups always count.
    """
    return snapshot.derived(_collect_latest_pods)


def _collect_latest_pods(snapshot: Snapshot) -> set[Ref]:
    backup_by_pod = {
        ref: backup
        for ref, pod in snapshot.of("Pod").items()
        if "k8upjob" in labels_of(pod)
        and mapping_or_empty(pod, "status").get("phase") == "Succeeded"
        and (backup := snapshot.derived(PodIndex).top(ref)).kind.partition(".")[0] == "Backup"
    }
    oldest_first = sorted(
        backup_by_pod.values(), key=lambda backup: (get_creation_time(snapshot.get(backup)), backup)
    )
    newest = {*{get_owner(snapshot, backup) or backup: backup for backup in oldest_first}.values()}
    return {pod for pod, backup in backup_by_pod.items() if backup in newest}


def excerpt_log(log: str) -> str:
    """Return the start and end lines of each PVC with errors. Other lines would reveal file names."""
    return "\n".join(line for start, end in _find_failed_sections(log) for line in (start, end) if line)


def count_errors_by_pvc(log: str) -> dict[str, int]:
    """Return the error count per PVC name. The name is "" if the start line is missing."""
    return {
        name[1] if (name := _START.search(start)) else "": int(count[1])
        for start, end in _find_failed_sections(log)
        if (count := _END.search(end))
    }


def _find_failed_sections(log: str) -> Iterator[tuple[str, str]]:
    start = ""
    for line in log.splitlines():
        if _START.search(line):
            start = line
        elif count := _END.search(line):
            if int(count[1]):
                yield start, line
            start = ""
