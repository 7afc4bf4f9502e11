"""Repository rule: a document explains why a Deployment with a ReadWriteOnce volume needs the Recreate strategy."""

import re
from collections.abc import Iterator

from clusterspec.bootstrap.repository.analysis import documents
from clusterspec.bootstrap.repository.decision import Decision, Violation
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.values import FileLocation, get

SUBJECTS = (r"\bRWO\b|ReadWriteOnce", r"(?i)deadlock|multi-attach", r"\bRecreate\b")
"""The volume, the symptom and the fix, which one document must all mention."""


def check(repo: Repository) -> Iterator[Violation]:
    """Report the first ReadWriteOnce volume if no current document describes the deadlock."""
    texts = ("\n".join(line.text for line in document.lines) for document in documents.list_current(repo))
    if not any(all(re.search(subject, text) for subject in SUBJECTS) for text in texts):
        yield Violation(
            _locate_volumes(repo)[0],
            "ReadWriteOnce volumes",
            "no document describes how a rolling update deadlocks on such a volume",
            "a document that names ReadWriteOnce, the deadlock or Multi-Attach error, and the Recreate strategy",
        )


def _locate_volumes(repo: Repository) -> list[FileLocation]:
    """Return where PVCs ask for ReadWriteOnce, and where Helm values enable a volume, whose default mode that is."""
    claims = (
        obj.at("spec", "accessModes")
        for obj in (*repo.objects, *repo.charted)
        if obj.kind == "PersistentVolumeClaim" and obj.get("spec", "accessModes") == ["ReadWriteOnce"]
    )
    values = (
        release.at("persistence", "enabled")
        for release in repo.releases
        if get(release.values, "persistence", "enabled") is True
    )
    return [*claims, *values]


DECISION = Decision(
    slug="rwo-deadlock-is-documented",
    optional=True,
    signs=r"ReadWriteOnce|\bRWO\b",
    incident="procedure-not-documented",
    reads=("yaml", "rendered", "markdown"),
    applies=lambda repo: "" if _locate_volumes(repo) else "this repository has no ReadWriteOnce volume",
    check=check,
)
