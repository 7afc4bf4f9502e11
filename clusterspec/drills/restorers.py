"""How each way of storing is read. What a drill cannot read safely is refused, with the reason."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import PurePosixPath

from clusterspec.drills import access as accesses
from clusterspec.drills import cloudnative_pg, dumps, movers, restic, rules, sizes, velero
from clusterspec.drills.access import GIVE_THE_COMMAND, Access
from clusterspec.drills.model import CannotDrill, Copy, Origin
from clusterspec.drills.site import NO_PROGRAM, Site
from clusterspec.drills.workshop import RESTORED, Workshop
from clusterspec.jsonobjects import JsonObject

Restorer = Callable[[Site, Origin], Copy]
ACCESSES: Mapping[str, Callable[[Site, Origin], Access]] = {
    "CronJob": accesses.of_cron_job,
    **movers.BY_TOOL,
}
"""By the tool."""
_OF_WHOLE_NAMESPACES = frozenset({"Velero", "K8up"})
"""These take whatever claims they find, and complete a run without one."""
_REFUSALS: Mapping[str, str] = {
    "Longhorn": "Longhorn restores only by a Volume in its own namespace, or by a StorageClass for that one backup, "
    "and a drill creates neither",
    "VolumeSnapshot": "a VolumeSnapshot serves another namespace only by a ReferenceGrant or a VolumeSnapshotContent, "
    "and a drill creates neither",
    "Kopiur": "Kopiur's repository is Kopia's, which a drill cannot read by itself",
}


def _by_access(site: Site, origin: Origin) -> Copy:
    access = ACCESSES[origin.backup.tool](site, origin)
    if access.call:
        return _of_restic(site, origin, access)
    if access.stores and not access.folder:
        return _of_dump_file(site, origin, access)
    raise CannotDrill(
        f"{origin.backup.plan} shows no `restic backup`, and no dump on a volume: {GIVE_THE_COMMAND}"
    )


RESTORERS: Mapping[str, Restorer] = {
    **dict.fromkeys(ACCESSES, _by_access),
    "CloudNativePG": cloudnative_pg.restore,
    "Velero": velero.restore,
}
"""By the tool."""


def restore(site: Site, origin: Origin) -> Copy:
    """Restore the newest backup.

    Raises:
        Found: it cannot be restored.
        CannotDrill: not by a drill.

    """
    tool = origin.backup.tool
    if tool not in RESTORERS:
        why = _REFUSALS.get(tool, f"the drill does not know how {tool} restores")
        raise CannotDrill(f"{why}; {GIVE_THE_COMMAND}")
    if tool in _OF_WHOLE_NAMESPACES:
        _require_claim_in_run(origin)
    return RESTORERS[tool](site, origin)


def _require_claim_in_run(origin: Origin) -> None:
    plan, data = origin.backup.plan, origin.data.ref
    if data not in origin.data.claims:
        raise CannotDrill(f"{plan} has only the files of {data}, on which a drill starts no database")
    # An older copy may be whole, but it is not the one that would be restored.
    for left in origin.backup.left_out:
        if left.data == data:
            message = f"its newest completed run, {left.run.name}, lacks {data}: {left.why}"
            raise rules.failed(plan, rules.BACKUP_MISSING, message, remediation=left.remediation)


def _of_restic(site: Site, origin: Origin, access: Access) -> Copy:
    plan, workshop = origin.backup.plan, Workshop(site, origin, access)
    restic.require_source(plan, access)
    with workshop.without_claim() as shell:
        stored = restic.Repository(plan, access, shell).newest(origin.path)
    # The claim is mounted where the tree has the data, so that its root gets its owner and mode too.
    folder = PurePosixPath(RESTORED, stored.inside.relative_to("/"))
    files, shell = workshop.with_claim(stored.size_bytes, str(folder), access.sub_path)
    restic.Repository(plan, access, shell).restore(stored, str(PurePosixPath(RESTORED, stored.below)))
    workshop.require_data(files, f"its newest snapshot, {stored.id} of {stored.taken},")
    copy = Copy(origin, stored.taken, f"the snapshot {stored.id}", files)
    if access.folder:
        return copy
    file, _, _ = dumps.newest(shell, plan, files.folder, origin.path)
    return replace(copy, dump=dumps.whole(shell, plan, files.folder, file))


def _of_dump_file(site: Site, origin: Origin, access: Access) -> Copy:
    plan, workshop, store = origin.backup.plan, Workshop(site, origin, access), access.stores[0]
    with workshop.without_claim() as shell:
        file, seconds, size = dumps.newest(shell, plan, store, origin.path)
        dump = dumps.whole(shell, plan, store, file)
    files, shell = workshop.with_claim(size)
    done = shell('cp "$1" "$2"', f"{store}/{file}", f"{files.folder}/dump")
    if done.returncode:
        raise rules.failed(plan, rules.RESTORE_FAILED, f"its dump {file} was not copied", done.stderr)
    taken = datetime.fromtimestamp(seconds, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
    return Copy(origin, taken, f"the file {file}", files, replace(dump, file="dump"))


def by_command(site: Site, origin: Origin, script: str, image: str = "", secrets: Sequence[str] = ()) -> Copy:
    """Restore by the owner's script, which fills the folder $TARGET. Raises as `restore`.

    It runs in the backup's own container, or in an image with the variables of these Secrets of the data's namespace.
    """
    plan, namespace = origin.backup.plan, origin.data.ref.namespace
    if image:
        variables: list[JsonObject] = [{"secretRef": {"name": name}} for name in secrets]
        access = Access(namespace, {}, {"image": image, "envFrom": variables})
    elif origin.backup.tool == "CronJob":
        access = accesses.of_cron_job(site, origin)
    else:
        raise ValueError(f'{plan} has no container of its own: add `in the image "IMAGE"` to the sentence')
    workshop = Workshop(site, origin, access)
    # What it restores is not known before, so it is taken to be as large as the source.
    capacity, used = sizes.of_claim(origin), sizes.of_files(site, origin)
    files, shell = workshop.with_claim(
        capacity if used is None else used, size_bytes=capacity, is_assumed=used is None
    )
    done = shell(
        'export TARGET="$1"; script=$(cat); sh -ec "$script" </dev/null 1>&2', files.folder, stdin=script
    )
    if done.returncode:
        ended = "lacks a program" if done.returncode == NO_PROGRAM else f"ended with {done.returncode}"
        raise rules.failed(plan, rules.RESTORE_FAILED, f"the command that restores it {ended}", done.stderr)
    workshop.require_data(files, "what the command has restored")
    copy = Copy(origin, files=files)
    if not origin.path:
        return copy
    file, _, _ = dumps.newest(shell, plan, files.folder, origin.path)
    return replace(copy, dump=dumps.whole(shell, plan, files.folder, file))


def in_place(site: Site, origin: Origin, variables: Mapping[str, str]) -> Copy:
    """Replace the files of the source by those of its newest snapshot. This is no drill: it destroys data.

    variables: instead of the backup's own, such as the repository of an earlier cluster. Raises as `restore`.
    """
    plan, tool = origin.backup.plan, origin.backup.tool
    access = ACCESSES[tool](site, origin) if tool in ACCESSES else None
    if not (access and access.call and access.folder):
        raise CannotDrill(f"{plan} does not store the files of a claim by restic")
    access = replace(access, call=replace(access.call, variables={**access.call.variables, **variables}))
    restic.require_source(plan, access)
    with Workshop(site, origin, access).without_claim() as shell:
        stored = restic.Repository(plan, access, shell).newest()
    folder = str(PurePosixPath(RESTORED, stored.inside.relative_to("/")))
    with Workshop(site.moved_to(origin.data.ref.namespace), origin, access).with_source(folder) as shell:
        reader = restic.Repository(plan, access, shell)
        reader.require_readable(stored)
        emptied = shell('find "$1" -mindepth 1 -maxdepth 1 ! -name lost+found -exec rm -rf {} +', folder)
        if emptied.returncode:
            raise rules.failed(origin.data.ref, rules.RESTORE_FAILED, "it was not emptied", emptied.stderr)
        reader.restore(stored, str(PurePosixPath(RESTORED, stored.below)))
    return Copy(origin, stored.taken, f"the snapshot {stored.id}")
