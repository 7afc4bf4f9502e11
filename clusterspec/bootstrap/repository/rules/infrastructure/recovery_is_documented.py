"""Repository rule: a document has the commands that restore each scheduled backup."""

import re
from collections.abc import Iterator
from itertools import groupby

from clusterspec.bootstrap.repository.analysis import documents
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import RenderedObject
from clusterspec.check.health.backups.tools import BACKS_UP_ANNOTATION
from clusterspec.core.jsonobjects import mapping_or_empty

SCHEDULES = {
    ("k8up.io", "Schedule"),
    ("postgresql.cnpg.io", "ScheduledBackup"),
    ("velero.io", "Schedule"),
    ("volsync.backube", "ReplicationSource"),
}
BACKUP_NAME = re.compile(r"backup|snapshot")
RECOVERY = re.compile(r"restor|recover", re.IGNORECASE)


def check(repo: Repository) -> Iterator[Violation]:
    """Report each backup that no recovery procedure names."""
    named = {word for procedure in _list_procedures(repo) for word in re.findall(r"[\w.-]*\w", procedure)}
    for backup in _list_backups(repo):
        if backup.name not in named:
            yield Violation(
                backup.at("metadata", "name"),
                str(backup),
                "no document says how to restore this backup",
                f"a section on restoring or recovery that names {backup.name} and has a block of commands",
            )


def _list_backups(repo: Repository) -> list[RenderedObject]:
    return [obj for obj in (*repo.objects, *repo.charted) if _is_backup(obj)]


def _is_backup(obj: RenderedObject) -> bool:
    if obj.kind != "CronJob":
        return (obj.group, obj.kind) in SCHEDULES
    annotations = mapping_or_empty(obj.get("metadata", "annotations"))
    return BACKS_UP_ANNOTATION in annotations or bool(BACKUP_NAME.search(obj.name))


def _list_procedures(repo: Repository) -> Iterator[str]:
    """Yield the text of each section that has a code block, and whose heading or file name is about recovery."""
    for document in documents.list_current(repo):
        for heading, group in groupby(document.lines, lambda line: line.heading):
            lines = list(group)
            if RECOVERY.search(f"{document.file} {heading}") and any(line.fenced for line in lines):
                yield "\n".join(line.text for line in lines)


DECISION = Decision(
    slug="recovery-is-documented",
    optional=True,
    signs=r"(?i)backs?-?up|snapshot|restor|recover|Schedule\b|ReplicationSource",
    incident="procedure-not-documented",
    reads=("yaml", "rendered", "markdown"),
    applies=lambda repo: "" if _list_backups(repo) else "this repository schedules no backup",
    check=check,
)
