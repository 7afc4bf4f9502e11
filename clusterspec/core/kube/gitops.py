"""Concepts shared by Flux and Argo CD: revisions, sync stages and applied objects."""

import re
from dataclasses import dataclass
from typing import Literal

SyncStage = Literal["applied", "checking", "syncing", "under way", "waiting", "behind", "failed", "held"]
"""How far a Flux Kustomization or an Argo CD Application has progressed in applying a revision.

* "applied": the revision is applied.
* "checking": everything is applied, and health checks are running.
* "syncing": an Application is applying its sync waves.
* "under way": the controller has yet to apply the revision or the latest spec.
* "waiting": a Kustomization is waiting for a dependency.
* "behind": the revision will be picked up at the next interval.
* "failed": the revision could not be applied.
* "held": the object is suspended, is synced manually, or has a dependency that cannot become ready.
"""
BRANCH_REF_PREFIX = "refs/heads/"

# Flux writes "main@sha1:0a1b…" for a Git commit, and "sha256:0a1b…" for a bucket.
_REVISION_WITH_ALGORITHM = re.compile(r"(?:(?P<reference>.*)@)?(?P<algorithm>sha\d+|blake3):(?P<digest>\w+)")
# Argo CD writes only the commit hash, "0a1b…". Flux before 2.0 wrote "main/0a1b…".
_PLAIN_REVISION = re.compile(r"(?:(?P<reference>[^:]*)/)?(?P<digest>[0-9a-f]{40})")
# ssh://git@host:22/path, or git@host:path
_REPOSITORY_URL = re.compile(
    r"(?:[\w+]+://)?(?:[^/]*@)?(?P<host>\[[^\]]*\]|[^/:]+)(?::\d+(?=/|$))?:?(?P<path>[^?#]*)"
)
_COMMIT = re.compile(r"[0-9a-f]{40}")


@dataclass(frozen=True, slots=True)
class Revision:
    """The parts of a revision such as "main@sha1:0a1b…". All are "" if the revision is a Helm chart version.

    `reference` is a branch, tag or other Git reference. `digest` is a commit hash or an artifact digest.
    """

    reference: str = ""
    algorithm: str = ""
    digest: str = ""

    @classmethod
    def read(cls, written: object) -> Revision:
        """Parse a revision from a status field, which may be missing."""
        text = str(written or "")
        if not (match := _REVISION_WITH_ALGORITHM.fullmatch(text) or _PLAIN_REVISION.fullmatch(text)):
            return cls()
        # If a source sets spec.ref.name, its revisions contain the full reference, such as refs/heads/main.
        reference = (match["reference"] or "").removeprefix(BRANCH_REF_PREFIX)
        return cls(reference, match.groupdict().get("algorithm", "sha1"), match["digest"])


def commit_of(revision: object) -> str:
    """Return the commit hash in a revision; "" for a chart version or an OCI digest."""
    parsed = Revision.read(revision)
    return parsed.digest if parsed.algorithm == "sha1" and _COMMIT.fullmatch(parsed.digest) else ""


def normalize_repository_url(url: object) -> str:
    """Normalize an HTTPS or SSH repository URL to "HOST/PATH", without credentials."""
    match = _REPOSITORY_URL.match(str(url or "").strip().lower())
    path = match["path"].strip("/").removesuffix(".git") if match else ""
    return f"{match['host']}/{path}" if match else ""


@dataclass(frozen=True, slots=True)
class AppliedObject:
    """An object that a Kustomization, HelmRelease or Application lists in its status as managed.

    `group` is "" for the core API group, and `namespace` is "" for a cluster-scoped object.
    """

    kind: str
    group: str
    namespace: str
    name: str
