"""Finds the Secrets that a backup depends on, and whether its repository password was replaced."""

import re
from collections.abc import Iterator
from dataclasses import replace

from clusterspec.check.health.backups.model import Backup, Copied
from clusterspec.check.health.backups.objects import check_password_change, text_at
from clusterspec.check.health.fields import get_pod_template
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.redaction import names
from clusterspec.probes.recovery.templates import find_config_uses

_REPOSITORY = re.compile(r"(?i)restic|kopia|borg|repo|crypt|gpg|^passphrase$")
"""Distinguishes the password of a repository from that of a database, which a restore does not need."""
_K8UP_GLOBAL_PASSWORD = "BACKUP_GLOBALREPOPASSWORD"  # noqa: S105 - the name of a variable


def list_secrets(snapshot: Snapshot, backup: Backup) -> list[Ref]:
    """Return the Secrets that a backup's plan and destinations require."""
    references = snapshot.derived(ReferenceIndex).of
    targets = [need.target for need in backup.needs]
    targets += [
        reference.target
        for ref in (backup.plan, *targets)
        for reference in references.get(ref, ())
        if reference.need != "perhaps"
    ]
    targets += (secret for secret, _ in _list_implied_passwords(snapshot, backup))
    return [target for target in dict.fromkeys(targets) if target.kind == "Secret"]


def list_unread_secrets(snapshot: Snapshot, backup: Backup) -> list[Ref]:
    """Return the Secrets without which a backup's records do not show that it can be restored."""
    return (
        []
        if snapshot.secrets_declined
        else [*filter(snapshot.is_unread_secret, list_secrets(snapshot, backup))]
    )


def flag_replaced_password(snapshot: Snapshot, backup: Backup) -> Iterator[Copied]:
    """Yield a backup's records, with a doubt on those that are older than the repository password."""
    passwords = [*_list_passwords(snapshot, backup)] if backup.copied else []
    for copied in backup.copied:
        doubts = (check_password_change(snapshot, secret, key, copied) for secret, key in passwords)
        doubt = "" if copied.doubt else next(filter(None, doubts), "")
        yield replace(copied, doubt=doubt) if doubt else copied


def _list_passwords(snapshot: Snapshot, backup: Backup) -> Iterator[tuple[Ref, str]]:
    """Yield the Secret and key of each repository password. Velero and K8up check those of each run themselves."""
    if backup.tool in {"Velero", "K8up"}:
        yield from _list_implied_passwords(snapshot, backup) if backup.tool == "K8up" else ()
        return
    for secret in list_secrets(snapshot, backup):
        keys = get_mapping(snapshot.get(secret), "data")
        yield from ((secret, key) for key in keys if _is_repository_password(key))
    for use in find_config_uses(get_mapping(get_pod_template(snapshot.get(backup.plan)), "spec")):
        if use.kind == "Secret" and use.key and _is_repository_password(use.target):
            yield Ref("Secret", backup.plan.namespace, use.name), use.key
    for need in backup.needs:  # Kopiur's repositories
        name = text_at(snapshot.get(need.target), "spec.encryption.passwordSecretRef.name")
        for reference in snapshot.derived(ReferenceIndex).of.get(need.target, ()):
            if reference.target.kind == "Secret" and reference.target.name == name:
                yield reference.target, reference.key


def _is_repository_password(name: str) -> bool:
    return names.is_password(name) and _REPOSITORY.search(name) is not None


def _list_implied_passwords(snapshot: Snapshot, backup: Backup) -> Iterator[tuple[Ref, str]]:
    """Yield the passwords that no backup object refers to, because the tool's operator holds them."""
    plan = snapshot.get(backup.plan)
    if backup.tool == "Velero" and backup.copied:
        yield Ref("Secret", backup.plan.namespace, "velero-repo-credentials"), "repository-password"
    elif backup.tool == "K8up" and not text_at(
        plan, "spec.backend.repoPasswordSecretRef.name", "spec.backup.backend.repoPasswordSecretRef.name"
    ):
        yield from snapshot.derived(_find_k8up_global_passwords)


def _find_k8up_global_passwords(snapshot: Snapshot) -> list[tuple[Ref, str]]:
    return [
        (Ref("Secret", ref.namespace, use.name), use.key)
        for ref, item in snapshot.of("Deployment").items()
        for use in find_config_uses(get_mapping(get_pod_template(item), "spec"))
        if use.kind == "Secret" and use.target == _K8UP_GLOBAL_PASSWORD
    ]
