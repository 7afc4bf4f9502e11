"""Chooses and runs the restore method for each backup tool during a restore test.

Velero and CloudNativePG have their own modules. The other tools are read in two pods. The first has no PVC, and finds
the newest backup and its size. The second mounts a new PVC that is large enough, and restores the backup into it.
"""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import PurePosixPath

from clusterspec.core.jsonobjects import JsonObject
from clusterspec.journeys.restores import access as accesses
from clusterspec.journeys.restores import cloudnative_pg, dumps, movers, restic, rules, sizes, velero
from clusterspec.journeys.restores.access import RESTORE_COMMAND_ADVICE, StorageAccess
from clusterspec.journeys.restores.model import CannotDrill, RestoredBackup, RestoreSource
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, RestoreNamespace
from clusterspec.journeys.restores.workshop import RESTORE_DIR, RestorePods

Restorer = Callable[[RestoreNamespace, RestoreSource], RestoredBackup]
ACCESS_BUILDERS: Mapping[str, Callable[[RestoreNamespace, RestoreSource], StorageAccess]] = {
    "CronJob": accesses.derive_cron_job_access,
    **movers.ACCESS_BUILDERS,
}
"""Functions that derive storage access, by backup tool."""
_NAMESPACE_WIDE_TOOLS = frozenset({"Velero", "K8up"})
"""Tools that back up whole namespaces, and report success even if a run skips a PVC."""
_UNSUPPORTED_TOOL_REASONS: Mapping[str, str] = {
    "Longhorn": "a Longhorn restore needs a Volume in Longhorn's namespace or a StorageClass for the specific backup, "
    "and a restore test creates neither",
    "VolumeSnapshot": "restoring a VolumeSnapshot into another namespace needs a ReferenceGrant or a "
    "VolumeSnapshotContent, "
    "and a restore test creates neither",
    "Kopiur": "Kopiur uses a Kopia repository, which a restore test cannot read directly",
}


def _restore_with_access(site: RestoreNamespace, origin: RestoreSource) -> RestoredBackup:
    access = ACCESS_BUILDERS[origin.backup.tool](site, origin)
    if access.call:  # the backup runs restic
        return _restore_restic_snapshot(site, origin, access)
    if access.stores and not access.folder:  # it does not mount the source PVC, so it stores a dump
        return _restore_dump_file(site, origin, access)
    raise CannotDrill(
        f"{origin.backup.plan} has no recognizable `restic backup` command and no dump on a volume: "
        f"{RESTORE_COMMAND_ADVICE}"
    )


RESTORERS: Mapping[str, Restorer] = {
    **dict.fromkeys(ACCESS_BUILDERS, _restore_with_access),
    "CloudNativePG": cloudnative_pg.restore,
    "Velero": velero.restore,
}
"""Restore functions by backup tool."""


def restore(site: RestoreNamespace, origin: RestoreSource) -> RestoredBackup:
    """Restore the newest backup. Raises Found if the restore fails, and CannotDrill if the backup is unsupported."""
    tool = origin.backup.tool
    if tool not in RESTORERS:
        reason = _UNSUPPORTED_TOOL_REASONS.get(tool, f"restore tests do not support {tool}")
        raise CannotDrill(f"{reason}; {RESTORE_COMMAND_ADVICE}")
    if tool in _NAMESPACE_WIDE_TOOLS:
        _require_pvc_in_latest_run(origin)
    return RESTORERS[tool](site, origin)


def _require_pvc_in_latest_run(origin: RestoreSource) -> None:
    backup_ref, data = origin.backup.plan, origin.data.ref
    if data not in origin.data.claims:
        raise CannotDrill(
            f"{backup_ref} has only the files of {data}, and a restore test cannot start a database from them"
        )
    # An older backup may be complete, but a real restore would use the newest.
    for omission in origin.backup.left_out:
        if omission.data == data:
            message = f"its newest completed run, {omission.run.name}, lacks {data}: {omission.why}"
            raise rules.build_failure(
                backup_ref, rules.BACKUP_MISSING, message, remediation=omission.remediation
            )


def _restore_restic_snapshot(
    site: RestoreNamespace, origin: RestoreSource, access: StorageAccess
) -> RestoredBackup:
    backup_ref, restore_pods = origin.backup.plan, RestorePods(site, origin, access)
    restic.require_source(backup_ref, access)
    with restore_pods.without_claim() as shell:
        snapshot = restic.Repository(backup_ref, access, shell).newest(origin.path)
    # Mount the PVC at the data's path in the snapshot, so that restic also restores the root's owner and mode.
    folder = PurePosixPath(RESTORE_DIR, snapshot.inside.relative_to("/"))
    files, shell = restore_pods.with_claim(snapshot.size_bytes, str(folder), access.sub_path)
    restic.Repository(backup_ref, access, shell).restore(
        snapshot, str(PurePosixPath(RESTORE_DIR, snapshot.below))
    )
    restore_pods.require_data(files, f"its newest snapshot, {snapshot.id} taken at {snapshot.taken},")
    copy = RestoredBackup(origin, snapshot.taken, f"the snapshot {snapshot.id}", files)
    if access.folder:  # the snapshot holds the files of a PVC, not a dump
        return copy
    file, _, _ = dumps.find_newest_dump(shell, backup_ref, files.folder, origin.path)
    return replace(copy, dump=dumps.verify_dump(shell, backup_ref, files.folder, file))


def _restore_dump_file(
    site: RestoreNamespace, origin: RestoreSource, access: StorageAccess
) -> RestoredBackup:
    backup_ref, restore_pods, store = origin.backup.plan, RestorePods(site, origin, access), access.stores[0]
    with restore_pods.without_claim() as shell:
        file, mtime, size = dumps.find_newest_dump(shell, backup_ref, store, origin.path)
        dump = dumps.verify_dump(shell, backup_ref, store, file)
    files, shell = restore_pods.with_claim(size)
    process = shell('cp "$1" "$2"', f"{store}/{file}", f"{files.folder}/dump")
    if process.returncode:
        raise rules.build_failure(
            backup_ref,
            rules.RESTORE_FAILED,
            f"the dump {file} could not be copied to the new volume",
            process.stderr,
        )
    taken = datetime.fromtimestamp(mtime, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    return RestoredBackup(origin, taken, f"the file {file}", files, replace(dump, file="dump"))


def restore_with_command(
    site: RestoreNamespace, origin: RestoreSource, script: str, image: str = "", secrets: Sequence[str] = ()
) -> RestoredBackup:
    """Restore with a user-provided script that fills the directory $TARGET. Errors are as for `restore`.

    The script runs in the backup's container, or in `image` with variables from `secrets` in the data's namespace.
    """
    backup_ref, namespace = origin.backup.plan, origin.data.ref.namespace
    if image:
        variables: list[JsonObject] = [{"secretRef": {"name": name}} for name in secrets]
        access = StorageAccess(namespace, {}, {"image": image, "envFrom": variables})
    elif origin.backup.tool == "CronJob":
        access = accesses.derive_cron_job_access(site, origin)
    else:
        raise ValueError(f'{backup_ref} has no container of its own: add `in the image "IMAGE"` to the step')
    restore_pods = RestorePods(site, origin, access)
    # The restored size is unknown in advance, so assume the size of the source.
    capacity, used_bytes = sizes.get_pvc_capacity(origin), sizes.measure_source_files(site, origin)
    files, shell = restore_pods.with_claim(
        capacity if used_bytes is None else used_bytes, size_bytes=capacity, is_assumed=used_bytes is None
    )
    process = shell(
        'export TARGET="$1"; script=$(cat); sh -ec "$script" </dev/null 1>&2', files.folder, stdin=script
    )
    if process.returncode:
        outcome = (
            "calls a missing program"
            if process.returncode == EXIT_PROGRAM_MISSING
            else f"exited with status {process.returncode}"
        )
        raise rules.build_failure(
            backup_ref, rules.RESTORE_FAILED, f"the restore command {outcome}", process.stderr
        )
    restore_pods.require_data(files, "the restore command's target directory")
    copy = RestoredBackup(origin, files=files)
    if not origin.path:
        return copy
    file, _, _ = dumps.find_newest_dump(shell, backup_ref, files.folder, origin.path)
    return replace(copy, dump=dumps.verify_dump(shell, backup_ref, files.folder, file))


def restore_in_place(
    site: RestoreNamespace, origin: RestoreSource, variables: Mapping[str, str]
) -> RestoredBackup:
    """Overwrite the source PVC with its newest snapshot. Unlike a restore test, this destroys data.

    `variables` overrides the backup's environment variables, for example to use a previous cluster's repository.
    Raises the same errors as `restore`.
    """
    backup_ref, tool = origin.backup.plan, origin.backup.tool
    access = ACCESS_BUILDERS[tool](site, origin) if tool in ACCESS_BUILDERS else None
    if not (access and access.call and access.folder):
        raise CannotDrill(f"{backup_ref} does not back up a PVC's files with restic")
    access = replace(access, call=replace(access.call, variables={**access.call.variables, **variables}))
    restic.require_source(backup_ref, access)
    with RestorePods(site, origin, access).without_claim() as shell:
        snapshot = restic.Repository(backup_ref, access, shell).newest()
    folder = str(PurePosixPath(RESTORE_DIR, snapshot.inside.relative_to("/")))
    with RestorePods(site.for_namespace(origin.data.ref.namespace), origin, access).with_source(
        folder
    ) as shell:
        repository = restic.Repository(backup_ref, access, shell)
        repository.require_readable(snapshot)
        cleanup = shell('find "$1" -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} +', folder)
        if cleanup.returncode:
            raise rules.build_failure(
                origin.data.ref, rules.RESTORE_FAILED, "it was not emptied", cleanup.stderr
            )
        repository.restore(snapshot, str(PurePosixPath(RESTORE_DIR, snapshot.below)))
    return RestoredBackup(origin, snapshot.taken, f"the snapshot {snapshot.id}")
