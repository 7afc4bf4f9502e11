"""Extracts file and table exclusions from a backup's command.

A restore test uses the exclusions to tell data that was left out on purpose from data that was lost.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import PurePosixPath

from clusterspec.check.health.fields import get_containers, get_pod_template
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.journeys.restores import access as accesses
from clusterspec.journeys.restores import k8up, scripts
from clusterspec.journeys.restores.access import StorageAccess
from clusterspec.journeys.restores.model import RestoredBackup, RestoreSource
from clusterspec.journeys.restores.site import RestoreNamespace

_DUMP_COMMAND = re.compile(r"\b(?:mysqldump|mariadb-dump|pg_dump|pg_dumpall)\b")
_TABLE_EXCLUSION = re.compile(r"(?:--(?:ignore|exclude)-table[a-z-]*[= ]|\s-T\s*)[\"']?([\w.*?-]+)")
_FILE_EXCLUSION = re.compile(r"(--exclude(?:-from)?)[= ][\"']?([^\s\"']+)")
"""The exclusion options of rsync, tar, rclone and Borg."""
_ANYTHING = "*"


@dataclass(frozen=True, slots=True)
class BackupExclusions:
    """A backup's configured exclusions.

    Attributes:
        files: Glob patterns of excluded files. A leading "/" anchors a pattern at the PVC root.
        markers: File names whose presence excludes the containing directory (`--exclude-if-present`).
        largest_bytes: The size above which files are excluded; 0 if there is no limit.
        tables: Glob patterns of excluded tables.
        dumps: Whether the backup command creates the database dump itself.

    """

    files: tuple[str, ...] = ()
    markers: tuple[str, ...] = ()
    largest_bytes: int = 0
    tables: tuple[str, ...] = ()
    dumps: bool = False


def read_exclusions(site: RestoreNamespace, copy: RestoredBackup) -> BackupExclusions:
    """Return the current exclusions of the backup that a copy came from. Raises CannotObserve."""
    origin = copy.origin
    if origin.backup.tool not in {"CronJob", "K8up"}:
        return BackupExclusions(copy.excluded)
    read_backup = k8up.read_backup_selection if origin.backup.tool == "K8up" else _read_cron_job
    access, command = read_backup(site, origin)
    options = access.call.exclusions if access.call else _FILE_EXCLUSION.findall(command)
    options = [(name, scripts.to_glob(value, access.literals)) for name, value in options]
    patterns = (
        pvc_pattern
        for name, value in options
        for pattern in _expand_patterns(site, access, name, value)
        for pvc_pattern in _to_pvc_patterns(access, pattern)
    )
    return BackupExclusions(
        files=(*copy.excluded, *patterns),
        markers=tuple(value.partition(":")[0] for name, value in options if name == "--exclude-if-present"),
        largest_bytes=max(
            (_parse_size(value) for name, value in options if name == "--exclude-larger-than"), default=0
        ),
        tables=tuple(_TABLE_EXCLUSION.findall(command)),
        dumps=bool(_DUMP_COMMAND.search(command)),
    )


def _read_cron_job(site: RestoreNamespace, origin: RestoreSource) -> tuple[StorageAccess, str]:
    """Return a CronJob's storage access and the text of its commands and scripts."""
    pod = get_pod_template(site.live(origin.backup.plan, origin.snapshot))
    access = accesses.derive_cron_job_access(site, origin)
    command = " ".join(
        word
        for container in get_containers(pod)
        for word in (*container.get("command", ()), *container.get("args", ()))
    )
    texts = [command]
    for volume in get_list(pod, "spec", "volumes"):
        if name := get_mapping(volume, "configMap").get("name"):
            texts += [text for key, text in _read_config_map(site, access, name).items() if key in command]
    return access, " ".join(texts)


def _read_config_map(site: RestoreNamespace, access: StorageAccess, name: str) -> dict[str, str]:
    return get_mapping(site.get(Ref("ConfigMap", access.namespace, name)) or {}, "data")


def _parse_size(size: str) -> int:
    """Parse a size limit. A limit that is only known at run time could exclude any file, so it counts as 1 byte."""
    match = re.fullmatch(r"(\d+)([bkmgt]?)", size.lower())
    return int(match[1]) * 1024 ** "bkmgt".index(match[2]) if match else 1


def _expand_patterns(site: RestoreNamespace, access: StorageAccess, option: str, value: str) -> Iterator[str]:
    """Yield the globs of an option: the lines of an exclusion file, an --exclude or --iexclude value, or none."""
    if option.endswith(("-file", "-from")):
        lines = (line.strip() for line in _read_exclusion_file(site, access, value).splitlines())
        patterns = [
            scripts.to_glob(line, access.literals) for line in lines if line[:1] not in {"", "#", "!"}
        ]
    else:
        patterns = [value] if option.endswith("exclude") else []
    for pattern in patterns:
        if option.startswith("--i") and "[" not in pattern:  # ignore case
            yield re.sub(r"[a-zA-Z]", lambda letter: f"[{letter[0].lower()}{letter[0].upper()}]", pattern)
        else:
            yield pattern


def _read_exclusion_file(site: RestoreNamespace, access: StorageAccess, file: str) -> str:
    """Read an exclusion file from its ConfigMap. A file from any other source is assumed to exclude everything."""
    volumes = {
        volume["name"]: get_mapping(volume, "configMap") for volume in get_list(access.spec, "volumes")
    }
    for mount in get_list(access.container, "volumeMounts"):
        if (source := volumes.get(mount["name"])) and PurePosixPath(file).is_relative_to(mount["mountPath"]):
            path_in_mount = PurePosixPath(file).relative_to(mount["mountPath"])
            path = str(PurePosixPath(mount.get("subPath", ""), path_in_mount))
            key = next((item["key"] for item in get_list(source, "items") if item["path"] == path), path)
            return _read_config_map(site, access, source["name"]).get(key, _ANYTHING)
    return _ANYTHING


def _to_pvc_patterns(access: StorageAccess, pattern: str) -> Iterator[str]:
    """Yield each meaning of a pattern in the PVC. With a mount at /mnt/data, "data/tmp" may also mean "/tmp"."""
    is_absolute = pattern.startswith("/")
    if not is_absolute or "**" in pattern:
        yield pattern
    pattern_segments = [segment for segment in pattern.split("/") if segment]
    mount_segments = PurePosixPath(access.folder or "/").parts[1:]
    # An absolute pattern must match the whole mount path; a relative one may start at any of its segments.
    prefixes = [mount_segments] if is_absolute else [mount_segments[n:] for n in range(len(mount_segments))]
    for prefix in prefixes:
        if all(map(fnmatchcase, prefix, pattern_segments, strict=False)):
            segments_in_pvc = pattern_segments[len(prefix) :] or [_ANYTHING]
            yield str(PurePosixPath("/", access.sub_path, *segments_in_pvc))
    if is_absolute and not access.call:
        # Tools other than restic anchor patterns at the source directory.
        yield str(PurePosixPath("/", access.sub_path, *pattern_segments))
