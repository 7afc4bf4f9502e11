"""Tells which Secrets a verdict depends on but could not be read.

Without a Secret's keys and write times, a renamed key and a replaced backup password look like a healthy cluster.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from clusterspec.check.health.backups import credentials, plans
from clusterspec.check.health.fields import PodIndex, get_pod_template, is_scratch
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref

OPTION = "--secrets"


@dataclass(frozen=True, slots=True)
class UnreadSecrets:
    """Secrets that were not read. The value is true if a verdict that depends on them is unknown.

    Attributes:
        why: The API server's error for the first one, or "" if none was requested.
        declined: Whether the user chose to do without them.

    """

    secrets: tuple[Ref, ...]
    why: str
    declined: bool

    def __bool__(self) -> bool:
        return bool(self.secrets) and not self.declined

    @property
    def is_failure(self) -> bool:
        """Whether a request failed, as opposed to being forbidden or absent from a file."""
        return bool(self.why) and not self.why.startswith("forbidden")

    @property
    def summary(self) -> str:
        """The first Secret and the cause: "Secret shop/db (and 2 more) could not be read: forbidden (403)"."""
        first, *others = self.secrets
        more = f" (and {len(others)} more)" if others else ""
        # After its status, the API server's message only repeats the request.
        outcome = f"could not be read: {re.sub(r'(?s)(?<=\d\)): .*', '', self.why)}"
        return f"{first}{more} {outcome if self.why else 'is not in the snapshot with its keys'}"

    def describe(self, option: str = OPTION) -> str:
        """Return the summary and what resolves it. `option` is the one that limits what is read from Secrets."""
        if self.is_failure:
            action = "try again"
        else:
            action = "grant `get` on these Secrets" if self.why else "use a file from `clusterspec snapshot`"
        return f"{self.summary}; {action}, or do without them: {option}=names"


def find_unread_secrets(snapshot: Snapshot, secrets: Iterable[Ref] | None = None) -> UnreadSecrets:
    """Return the unread Secrets among `secrets`, which defaults to all that workloads and backups require."""
    if secrets is None:
        secrets = (*list_workload_secrets(snapshot), *list_backup_secrets(snapshot))
    reasons = {
        secret: snapshot.secret_errors.get(secret) or snapshot.unread.get("Secret", "")
        for secret in sorted(set(filter(snapshot.is_unread_secret, secrets)))
    }
    # A failure comes first, because a permission would not resolve it.
    ordered = sorted(reasons, key=lambda secret: reasons[secret].startswith("forbidden"))
    return UnreadSecrets(tuple(ordered), reasons[ordered[0]] if ordered else "", snapshot.secrets_declined)


def list_workload_secrets(snapshot: Snapshot, workloads: Iterable[Ref] | None = None) -> Iterator[Ref]:
    """Yield the Secrets without which the next pod of these workloads, by default of all, cannot start."""
    references, pods = snapshot.derived(ReferenceIndex).of, snapshot.derived(PodIndex).of
    for ref in references if workloads is None else workloads:
        is_workload = ref in pods or get_pod_template(snapshot.get(ref))
        if is_workload and not is_scratch(snapshot, ref):
            yield from (
                reference.target
                for reference in references.get(ref, ())
                if reference.target.kind == "Secret" and reference.need != "perhaps"
            )


def list_backup_secrets(snapshot: Snapshot) -> Iterator[Ref]:
    """Yield the Secrets that backups require."""
    for backup in plans.backups(snapshot):
        has_data_in_scope = any(
            snapshot.namespace in {"", ref.namespace} for ref in (backup.plan, *backup.data)
        )
        if has_data_in_scope:
            yield from credentials.list_secrets(snapshot, backup)
