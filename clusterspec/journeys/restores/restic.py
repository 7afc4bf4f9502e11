"""Finds and restores a backup's newest restic snapshot, for a restore test.

restic runs without a lock or cache, so it writes nothing except the restored files.
"""

import os.path
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from fnmatch import fnmatchcase
from pathlib import PurePosixPath

from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import JsonObject, get_mapping, parse_json_object, require_object_list
from clusterspec.core.text import join_with_and as in_words
from clusterspec.journeys.restores import rules, scripts
from clusterspec.journeys.restores.access import RESTORE_COMMAND_ADVICE, StorageAccess
from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.journeys.restores.scripts import UNKNOWN_VALUE, ResticCall
from clusterspec.journeys.restores.site import EXIT_PROGRAM_MISSING, Shell
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed

_NO_REPOSITORY, _WRONG_PASSWORD = 10, 12
"""Exit statuses of restic, since 0.17 and 0.17.1."""
_NO_KEY_MESSAGE = "wrong password or no key found"
"""K8up's image has an older restic, which reports a wrong password only with this message."""
_REQUIRED_SETTINGS = {
    "$RESTIC_REPOSITORY$RESTIC_REPOSITORY_FILE": {"-r", "--repo", "--repository-file"},
    "$RESTIC_PASSWORD$RESTIC_PASSWORD_FILE$RESTIC_PASSWORD_COMMAND": {
        *("-p", "--password-file", "--password-command", "--insecure-no-password")
    },
}
"""The variables, and alternative options, that supply the repository and its password.

If either setting is missing, restic fails for a reason that says nothing about the backup.
"""
_MISSING_SETTING_EXIT_CODE = 120
_LISTING_SECONDS = 120
"""Timeout for listings. Without it, restic retries unreachable storage for 15 minutes."""
_ROOT, _CURRENT_DIR = PurePosixPath("/"), PurePosixPath()


@dataclass(frozen=True, slots=True)
class ResticSnapshot:
    """A restic snapshot and the location of the data in it.

    With the PVC mounted at /data, `restic backup /data` stores the files under "/data", so `inside` is "/data".
    `cd /data/db && restic backup .` stores them at the snapshot's root, so `inside` is "/" and `below` is "db".

    Attributes:
        taken: The time of the snapshot in ISO 8601.
        inside: The directory within the snapshot that holds the PVC's data.
        below: The directory, relative to the PVC's mount path, that `inside` corresponds to.
        owner: The "UID:GID" to give the target directory, if the snapshot does not include that directory itself.

    """

    id: str
    taken: str
    size_bytes: int
    inside: PurePosixPath = _ROOT
    below: PurePosixPath = _CURRENT_DIR
    owner: str = ""


@dataclass(frozen=True, slots=True)
class Repository:
    """The restic repository of one backup.

    Findings are reported against `plan`, the object that defines the backup, such as a CronJob. `shell` runs in a
    container that has the backup's environment variables and mounted files.
    """

    plan: Ref
    access: StorageAccess
    shell: Shell

    @property
    def _call(self) -> ResticCall:
        return self.access.call or ResticCall()

    def _run(self, *arguments: str, limit: str = "", output: str = "") -> Completed:
        """Run restic. `limit` is a timeout in seconds, and `output` is a shell redirection."""
        if any(UNKNOWN_VALUE in word for word in self._call.connection):
            raise CannotDrill(
                f"{self.plan} determines its repository only at run time: {RESTORE_COMMAND_ADVICE}"
            )
        static_variables = {
            name: value for name, value in self._call.variables.items() if UNKNOWN_VALUE not in value
        }
        lines = [
            f"export {name}={scripts.quote_for_shell(value)}" for name, value in static_variables.items()
        ]
        connection = " ".join(map(scripts.quote_for_shell, self._call.connection))
        lines += [
            "unset RESTIC_HOST",
            *(
                f'[ -n "{variables}" ] || exit {_MISSING_SETTING_EXIT_CODE}'
                for variables, options in _REQUIRED_SETTINGS.items()
                if options.isdisjoint(self._call.connection)
            ),
            # The shell variable $limit holds the timeout command, or nothing if the image lacks that program.
            f"command -v timeout >/dev/null && limit='timeout {limit}'" if limit else "",
            f'$limit restic --no-lock --no-cache {connection} "$@" </dev/null {output}',
        ]
        # The script is passed on stdin because it may contain a password.
        process = self.shell('limit=; eval "$(cat)"', *arguments, stdin="\n".join(lines))
        if process.returncode == _MISSING_SETTING_EXIT_CODE:
            message = f"the variables and options of {self.plan} do not show its repository and password"
            raise CannotDrill(f"{message}: {RESTORE_COMMAND_ADVICE}")
        if process.returncode == EXIT_PROGRAM_MISSING:
            raise CannotDrill(f"the image of {self.plan} has no restic on its PATH: {RESTORE_COMMAND_ADVICE}")
        return process

    def _read_json(self, *arguments: str) -> str:
        """Run a listing command and return its JSON output. If it fails, raise the most specific cause."""
        process = self._run(*arguments, "--json", limit=str(_LISTING_SECONDS))
        if not process.returncode:
            return process.stdout
        rule, message = self._explain_failure(arguments[0], process)
        raise rules.build_failure(self.plan, rule, message, _extract_messages(process.stderr))

    def _explain_failure(self, command: str, process: Completed) -> tuple[Rule, str]:
        if process.returncode == _WRONG_PASSWORD or _NO_KEY_MESSAGE in process.stderr:
            message = "the configured password does not unlock the backup repository"
            return rules.REPOSITORY_PASSWORD_WRONG, message
        variables = self._call.variables
        if unknown := sorted(name for name in variables if _is_unresolved_setting(name, variables[name])):
            raise CannotDrill(
                f"{self.plan} determines {in_words(unknown)} only at run time: {RESTORE_COMMAND_ADVICE}"
            )
        if process.returncode == _NO_REPOSITORY:
            return rules.REPOSITORY_MISSING, "there is no repository at the configured backup address"
        if command == "snapshots":
            message = "the backup repository cannot be read from the restore test's namespace"
            return rules.REPOSITORY_UNREADABLE, message
        return rules.BACKUP_DAMAGED, "the files in the newest restic snapshot cannot be listed"

    def newest(self, path: str = "") -> ResticSnapshot:
        """Return the newest snapshot of this backup. The glob pattern `path` selects a dump by its path.

        Raises:
            Found: there is no snapshot, it is empty, or the repository cannot be read.
            CannotDrill: the backup's command does not identify the repository and credentials.

        """
        try:
            snapshots = require_object_list(load_json(self._read_json("snapshots")) or [])
        except ValueError as error:
            raise CannotObserve(
                "the snapshots",
                "the restore test's pod",
                f"`restic snapshots` did not print a JSON list: {error}",
            ) from None
        matching_snapshots = self._select_snapshots(snapshots, path)
        if not matching_snapshots:
            message = (
                f"none of the {len(snapshots)} snapshots in the repository matches this backup's host, tags "
                "and paths"
            )
            raise rules.build_failure(
                self.plan, rules.BACKUP_MISSING, message if snapshots else "its repository is empty"
            )
        snapshot = max(matching_snapshots, key=_get_snapshot_time)
        name, taken = snapshot["id"][:8], _get_snapshot_time(snapshot).strftime("%Y-%m-%dT%H:%M:%SZ")
        size = get_mapping(snapshot, "summary").get("total_bytes_processed")
        if size is None:
            size = load_json(self._read_json("stats", name).splitlines()[-1])["total_size"]
        if not size:
            raise rules.build_failure(
                self.plan, rules.BACKUP_EMPTY, f"its newest snapshot, {name} taken at {taken}, has no data"
            )
        stored = ResticSnapshot(name, taken, size)
        if not self.access.folder:  # the backup stores a dump, not a mounted PVC
            return stored
        return self._locate_pvc_data(stored, snapshot["paths"])

    def _locate_pvc_data(self, stored: ResticSnapshot, paths: Sequence[str]) -> ResticSnapshot:
        """Return the snapshot with `inside`, `below` and `owner` set. `paths` are its absolute source paths."""
        top_level_nodes: list[JsonObject] = []
        for line in self._read_json("ls", stored.id, "/").splitlines():
            node = parse_json_object(line.encode()) or {}
            is_node = node.get("struct_type", node.get("message_type")) == "node"
            if is_node and PurePosixPath(node["path"]).parent == _ROOT:
                top_level_nodes.append(node)
        source_root = _find_tree_root(paths, top_level_nodes, self._call)
        folder = PurePosixPath(self.access.folder)
        # If the snapshot's root is above the PVC's mount path, restore only the PVC's directory.
        if folder != source_root and folder.is_relative_to(source_root):
            return replace(stored, inside=_ROOT / folder.relative_to(source_root))
        files = [node for node in top_level_nodes if node["name"] != "lost+found"]
        owner = f"{files[0].get('uid', 0)}:{files[0].get('gid', 0)}" if files else ""
        return replace(stored, below=source_root.relative_to(folder), owner=owner)

    def _select_snapshots(self, snapshots: Sequence[JsonObject], path: str) -> list[JsonObject]:
        """Select this backup's snapshots, because several backups may share a repository."""
        call, literals = self._call, self.access.literals
        host = scripts.to_glob(call.host or call.variables.get("RESTIC_HOST", "${RESTIC_HOST}"), literals)
        tags = [scripts.to_glob(tag, literals) for tag in call.tags]
        matching = [
            snapshot
            for snapshot in snapshots
            if fnmatchcase(snapshot.get("hostname", ""), host)
            and all(_has_tag(snapshot, tag) for tag in tags)
            and any(
                self._matches_backup_path(stored_path, literals, path) for stored_path in snapshot["paths"]
            )
        ]
        prefix = self.access.usual_host
        from_backup_pods = [
            snapshot for snapshot in matching if snapshot.get("hostname", "").startswith(prefix)
        ]
        return from_backup_pods or matching

    def _matches_backup_path(self, path: str, literals: Mapping[str, str], requested_pattern: str) -> bool:
        """Whether a snapshot's source path overlaps the PVC's mount path or, for a dump, is the backed-up file."""
        if self.access.folder:
            snapshot_path, folder = PurePosixPath(path), PurePosixPath(self.access.folder)
            return snapshot_path.is_relative_to(folder) or folder.is_relative_to(snapshot_path)
        backup_paths = [scripts.to_glob(word, literals).rstrip("/") for word in self._call.paths] or ["*"]
        patterns = [word if word.startswith("/") else f"*{word.removeprefix('.')}" for word in backup_paths]
        matches_request = (
            not requested_pattern
            or fnmatchcase(path, f"*{requested_pattern}")
            or not PurePosixPath(path).suffix  # a directory, which may contain the dump
        )
        return matches_request and any(fnmatchcase(path, pattern) for pattern in patterns)

    def restore(self, stored: ResticSnapshot, target: str) -> None:
        """Restore a snapshot with its root at the directory `target`. Raises Found."""
        include_args = ("--include", str(stored.inside)) if stored.inside != _ROOT else ()
        process = self._run("restore", stored.id, "--target", target, *include_args)
        if not process.returncode:
            if stored.owner:
                self.shell('chown "$1" "$2"', stored.owner, target)
            return
        self.require_readable(stored)
        message = f"restic snapshot {stored.id} can be read, but was not written to the new volume"
        raise rules.build_failure(self.plan, rules.RESTORE_FAILED, message, process.stderr)

    def require_readable(self, snapshot: ResticSnapshot) -> None:
        """Read a whole snapshot without writing, to distinguish repository errors from volume errors. Raises Found."""
        # In restic 0.18.1, `dump` exits with 0 on a damaged directory tree, but `ls` fails.
        read = self._run("ls", snapshot.id, output=">/dev/null")
        if not read.returncode:
            read = self._run("dump", snapshot.id, str(snapshot.inside), output=">/dev/null")
        if read.returncode:
            self._read_json("snapshots")  # raises if the repository itself is unreadable
            message = (
                f"its newest snapshot, {snapshot.id} taken at {snapshot.taken}, cannot be read completely"
            )
            raise rules.build_failure(self.plan, rules.BACKUP_DAMAGED, message, read.stderr)


def require_source(plan: Ref, access: StorageAccess) -> None:
    """Raise CannotDrill if the backup mounts the PVC but stores something else, such as an export of it."""
    if not (access.folder and access.call and access.call.paths):
        return
    folder = PurePosixPath(access.folder)
    paths = [PurePosixPath(scripts.to_glob(path, access.literals)) for path in access.call.paths]
    if not any(_may_overlap(path, folder) for path in paths):
        raise CannotDrill(
            f"{plan} stores {paths[0]} instead of the PVC mounted at {folder}: {RESTORE_COMMAND_ADVICE}"
        )


def _may_overlap(pattern: PurePosixPath, folder: PurePosixPath) -> bool:
    if not pattern.is_absolute() or "*" in pattern.parts[:2]:
        return True
    return pattern.is_relative_to(folder) or folder.is_relative_to(str(pattern).partition("*")[0])


def _has_tag(snapshot: JsonObject, pattern: str) -> bool:
    return pattern == "*" or any(fnmatchcase(tag, pattern) for tag in snapshot.get("tags") or ())


def _is_unresolved_setting(name: str, value: str) -> bool:
    return UNKNOWN_VALUE in value and name.startswith(
        ("RESTIC_", "AWS_", "B2_", "AZURE_", "GOOGLE_", "OS_", "RCLONE_")
    )


def _get_snapshot_time(snapshot: JsonObject) -> datetime:
    return datetime.fromisoformat(snapshot["time"]).astimezone(UTC)


def _extract_messages(stderr: str) -> str:
    """Extract the error messages, which restic prints as objects with ``--json``."""
    return "\n".join(
        str((parse_json_object(line.encode()) or {}).get("message", line)) for line in stderr.splitlines()
    )


def _find_tree_root(
    paths: Sequence[str], top_level_nodes: Sequence[JsonObject], call: ResticCall
) -> PurePosixPath:
    """Return the source directory that corresponds to the snapshot's root.

    If the backup used relative paths, this is the backup's working directory.
    """
    common = PurePosixPath(os.path.commonpath(paths))
    if {path.rstrip("/") for path in call.paths} == {"."}:
        return common
    names = {node["name"] for node in top_level_nodes}
    # For /data/db, a single top-level entry "data" means that the root is /, and "db" that it is /data.
    for source_root in reversed(common.parents):
        if names == {common.relative_to(source_root).parts[0]}:
            return source_root
    return common
