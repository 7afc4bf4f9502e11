"""Records in a fingerprint where each workload keeps its data, and which volume each PVC is bound to.

Settings may be secret, so only their names and keyed digests of their values are recorded.
"""

import posixpath
import re
from collections.abc import Iterator, Mapping
from itertools import pairwise
from pathlib import PurePosixPath

from clusterspec.check.health.backups import host_paths, inline_volumes
from clusterspec.check.health.backups.model import PVC_KIND
from clusterspec.check.health.backups.objects import is_made_by_a_tool, text_at, uid_of
from clusterspec.check.health.fields import get_owner, get_pod_template
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.verify.changes.fields import is_name
from clusterspec.verify.changes.key import HmacKey
from clusterspec.verify.changes.model import BoundVolume, strip_kustomize_hash

_TEMPORARY_OWNERS = frozenset({"Pod", "Job", "Workflow", "PipelineRun", "TaskRun"})
_SECTION = re.compile(r"\s*\[+([\w.-]{1,60})\]+\s*")
_ASSIGNMENT = re.compile(r"""(\s*)(?:- |export )?["'<]?([\w.-]{1,80})["']?(?:\s*(?:=>|[=:>])\s*|\s+)(.*)""")
_OPTION = re.compile(r"(--?[a-zA-Z][\w.-]{0,60})(?:=(.*))?")
_ABSOLUTE_PATH = re.compile(r"(?:(?<![\w./-])(?!//)|(?<=://))/[\w./-]*")
_DISPOSABLE = re.compile(
    r"(?i)cache|(?<![a-z])(?:t[e]?mp(?:dir)?|(?:access)?log(?:s|file|dir|ging)?|pid(?:file)?|sock(?:et)?)(?![a-z])"
)
_STORE_SETTING = re.compile(
    r"(?i)(?:.*[_.-])?(?:pgdata|dbfilename|postgres_db|(?:mysql|mariadb)_database|bucket(?:_?name)?"
    r"|(?:db|database|sqlite3?)[_.-]*(?:name|type|file|path)"
    r"|(?:data|storage|uploads?|media|repository)[_.-]*(?:dir(?:ectory)?|folder|path|root|type))"
)
"""Settings that select a data store even if their value is not an absolute path."""
_PATH_WORDS = frozenset({"path", "dir", "directory", "folder", "root", "location"})
_DATA_WORD = re.compile(
    r"(?:data(?:base|store)?|db|tsdb|wal|stor(?:e|age)|filesystem|upload|attachment|media|avatar|lfs|blob|package"
    r"|artifact|repo(?:sitory|sitories)?|library|photo|document|mail(?:box)?|file|work)s?"
)
_OTHER_PATH_WORD = re.compile(
    r"(?:ur[il]|http|web|api|route|prefix|context|sub|endpoint|redirect|callback|cookie|health|metric|probe|json|vault"
    r"|static|asset|template|theme|locale|plugin|module|script|bin|exec|config|conf|include|import|export|migration"
    r"|provisioning|dashboard|rule|cert|certificate|ca|tls|ssl|key|secret|token|password|index|indexer|queue|session)s?"
)
_NAME_WORD = re.compile(r"[A-Z]?[a-z]+|[A-Z]+(?![a-z])")
_PATH_VALUE = re.compile(r"(?!(?i:true|false|yes|no|on|off|null|none|\d+)$)[\w.~/%${}()-]+")
_UNRESOLVED_PREFIX = "~"
"""Marks the digest of a path that is relative or outside the volumes, which earlier releases did not record.

All other digests are alphanumeric.
"""
_MAX_LINE_LENGTH = 500


def read_bound_volume(snapshot: Snapshot, ref: Ref) -> BoundVolume | None:
    """Return the volume of a PVC; None for other objects and for unbound, terminating or temporary PVCs."""
    pvc = snapshot.get(ref)
    if (
        ref.kind != PVC_KIND
        or text_at(pvc, "status.phase") != "Bound"
        or "deletionTimestamp" in pvc["metadata"]
    ):
        return None
    parent = get_owner(snapshot, ref)
    if is_made_by_a_tool(snapshot, ref) or (parent and parent.kind in _TEMPORARY_OWNERS):
        return None
    name = text_at(pvc, "spec.volumeName")
    volume = snapshot.get(Ref("PersistentVolume", "", name))
    return BoundVolume(
        name,
        uid_of(volume),
        text_at(volume, "spec.persistentVolumeReclaimPolicy"),
        uid_of(snapshot.get(parent)) if parent and "cnpg.io/cluster" in labels_of(pvc) else "",
    )


def read_mounts(ref: Ref, workload: JsonObject) -> dict[str, str]:
    """Map each writable mount of a persistent volume, as "CONTAINER:PATH", to the volume and its subPath."""
    return {
        f"{container.get('name')}:{path}": location
        for container in _list_main_containers(workload)
        for path, location in _resolve_mounts(ref, workload, container).items()
        if location
    }


def read_data_settings(
    ref: Ref, workload: JsonObject, objects: Mapping[Ref, JsonObject], key: HmacKey
) -> dict[str, str]:
    """Map each setting that selects a data location to a digest of that location. Needs unscrubbed objects.

    A setting counts if it has a path on a persistent volume, or else matches `_STORE_SETTING`. Failing both, it counts
    as unresolved if it looks like a data directory. Settings for caches, logs and other disposable files are ignored.
    """
    locations: dict[str, set[str]] = {}
    unresolved: dict[str, set[str]] = {}
    for container in _list_main_containers(workload):
        mounts = _resolve_mounts(ref, workload, container)
        if not any(mounts.values()):
            continue
        for source, name, value in _list_settings(ref, workload, container, objects):
            if _DISPOSABLE.search(name) or not is_name(name):
                continue
            resolved = {_resolve_path(path, mounts) for path in _ABSOLUTE_PATH.findall(value)} - {""}
            path = value.strip("\"',; ")
            if not resolved and value and _STORE_SETTING.fullmatch(name):
                resolved = {posixpath.normpath(path)}
            label = f"{name} in {source}" if source else name
            if resolved:
                locations.setdefault(label, set()).update(resolved)
            elif _is_data_path(name, path):
                unresolved.setdefault(label, set()).add(posixpath.normpath(path))
    return {
        **{name: _UNRESOLVED_PREFIX + key.digest(ref, *sorted(paths)) for name, paths in unresolved.items()},
        **{name: key.digest(ref, *sorted(paths_on_volume)) for name, paths_on_volume in locations.items()},
    }


def _is_data_path(name: str, value: str) -> bool:
    """Whether a setting looks like a data directory. A relative path has an unknown base, so it may be on a volume."""
    words = [word.lower() for word in _NAME_WORD.findall(re.sub(r"(?i)(?<=[a-z])(dir|path)$", r"_\1", name))]
    if not (words and words[-1] in _PATH_WORDS and _PATH_VALUE.fullmatch(value)):
        return False
    if any(map(_OTHER_PATH_WORD.fullmatch, words)):
        return False
    is_relative = "/" in value and not value.startswith("/") and not _DISPOSABLE.search(value)
    return is_relative or any(map(_DATA_WORD.fullmatch, words))


def _list_main_containers(workload: JsonObject) -> list[JsonObject]:
    return [*filter_mappings(mapping_or_empty(get_pod_template(workload), "spec").get("containers"))]


def _resolve_mounts(ref: Ref, workload: JsonObject, container: JsonObject) -> dict[str, str]:
    """Map a container's mount paths to locations such as "PVC NAME/SUBPATH"; "" if read-only or not persistent."""
    pod = get_pod_template(workload)
    volumes = {
        volume.get("name"): volume for volume in filter_mappings(mapping_or_empty(pod, "spec").get("volumes"))
    }
    pvc_templates = {
        text_at(template, "metadata.name")
        for template in filter_mappings(mapping_or_empty(workload, "spec").get("volumeClaimTemplates"))
    }
    locations: dict[str, str] = {}
    for mount in filter_mappings(container.get("volumeMounts")):
        volume, source = mapping_or_empty(volumes.get(mount.get("name"))), ""
        if mount.get("name") in pvc_templates:
            source = f"volumeClaimTemplate {mount['name']}"
        elif pvc_name := text_at(volume, "persistentVolumeClaim.claimName"):
            source = f"PVC {pvc_name}"
        elif (inline := inline_volumes.identify_volume(ref, volume)) and (
            not inline_volumes.is_host_path(inline) or host_paths.holds_data(ref, pod, volume, mount)
        ):
            source = inline.name
        is_writable = source and not (mount.get("readOnly") or inline_volumes.is_read_only(volume))
        location = posixpath.normpath(f"{source}/{text_at(mount, 'subPath', 'subPathExpr')}")
        locations[posixpath.normpath(text_at(mount, "mountPath"))] = location if is_writable else ""
    return locations


def _resolve_path(path: str, mounts: Mapping[str, str]) -> str:
    """Translate a path in a container to a location on a persistent volume, or return ""."""
    normalized = PurePosixPath(posixpath.normpath(f"/{path.lstrip('/')}"))
    mount_path = max(filter(normalized.is_relative_to, mounts), key=len, default="")
    if not mounts.get(mount_path):
        return ""
    relative = str(normalized.relative_to(mount_path))
    return "" if _DISPOSABLE.search(relative) else posixpath.normpath(f"{mounts[mount_path]}/{relative}")


def _list_settings(
    ref: Ref, workload: JsonObject, container: JsonObject, objects: Mapping[Ref, JsonObject]
) -> Iterator[tuple[str, str, str]]:
    """Yield the source, name and value of each setting. The source is a ConfigMap, or "" for the pod template."""

    def read_config_map(reference: JsonObject) -> tuple[str, JsonObject]:
        config_map = Ref("ConfigMap", ref.namespace, text_at(reference, "name"))
        return strip_kustomize_hash(config_map), mapping_or_empty(objects.get(config_map), "data")

    yield "", "workingDir", text_at(container, "workingDir")
    yield from (("", name, value) for name, value in _parse_arguments(container))
    for variable in filter_mappings(container.get("env")):
        if reference := mapping_or_empty(variable, "valueFrom", "configMapKeyRef"):
            source, data = read_config_map(reference)
            yield source, text_at(variable, "name"), str(data.get(text_at(reference, "key"), ""))
        else:
            yield "", text_at(variable, "name"), text_at(variable, "value")
    for entry in filter_mappings(container.get("envFrom")):
        source, data = read_config_map(mapping_or_empty(entry, "configMapRef"))
        yield from ((source, name, str(value)) for name, value in data.items())
    # All of the pod's ConfigMaps count, because an init container often copies a file into place.
    for volume in filter_mappings(mapping_or_empty(get_pod_template(workload), "spec").get("volumes")):
        for projection in (volume, *filter_mappings(mapping_or_empty(volume, "projected").get("sources"))):
            source, data = read_config_map(mapping_or_empty(projection, "configMap"))
            for file_name, content in data.items():
                if not (file_name.endswith(".sh") or str(content).startswith("#!")):
                    yield from ((source, name, value) for name, value in _parse_file(str(content)))


def _parse_file(content: str) -> Iterator[tuple[str, str]]:
    """Yield the dotted names and values in a file with one setting per line, such as INI, TOML or YAML."""
    parents: list[tuple[int, str]] = []  # the indentation and name of each enclosing key
    for line in (line[:_MAX_LINE_LENGTH].partition(" #")[0].rstrip() for line in content.splitlines()):
        if section := _SECTION.fullmatch(line):
            parents = [(-1, section[1])]
        elif assignment := _ASSIGNMENT.fullmatch(line):
            indent = len(assignment[1])
            parents = [*(parent for parent in parents if parent[0] < indent), (indent, assignment[2])]
            yield ".".join(name for _, name in parents), assignment[3]


def _parse_arguments(container: JsonObject) -> Iterator[tuple[str, str]]:
    words = [
        word
        for key in ("command", "args")
        for entry in container.get(key) or ()
        for word in str(entry).split()
    ]
    for previous, word in pairwise(("", *words)):
        if option := _OPTION.fullmatch(word):
            yield option[1], option[2] or ""
        else:
            is_option_value = _OPTION.fullmatch(previous) and "=" not in previous
            yield (previous if is_option_value else "args"), word
