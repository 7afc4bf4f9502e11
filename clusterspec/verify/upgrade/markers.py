"""Marks the mounted PVCs before an upgrade, and finds out afterwards whether the new pods still have and use the data.

A marker is an empty hidden file at the top of a mount. It belongs to the container's user, and is written only after
the application has initialized the volume.
"""

import posixpath
import secrets
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from clusterspec.bootstrap.throwaway.verdicts.containers import Container
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.core.text import pluralize
from clusterspec.journeys.rules.throwaway import DATA_ABANDONED, MARKER_LOST
from clusterspec.target.inventory.problem import UserError

PREFIX = ".clusterspec-marker-"
SCRIPT = rf"""id=$1 root= owner=; shift
pids=$(grep -ls -e "$id" /proc/[0-9]*/cgroup | cut -d/ -f3 | sort -n)
[ -n "$pids" ] || exit 0
if [ -n "$id" ]; then
    first=${{pids%%[!0-9]*}}; root=/proc/$first/root
    owner=$(sed -n 's/^[UG]id:[^0-9]*\([0-9]*\).*/\1/p' "/proc/$first/status" | paste -sd:)
fi
echo "root 0 0 $root"
while [ $# -gt 0 ]; do
    if [ -n "$2" ] && [ -d "$root$1" ] && touch "$root$1/$2" && [ -n "$owner" ]; then chown "$owner" "$root$1/$2"; fi
    find "$root$1/" -xdev -maxdepth 5 -name '{PREFIX}*' -exec stat -c 'marker %d:%i %Y %n' {{}} +
    find "$root$1/" -xdev -type f ! -name '{PREFIX}*' -exec stat -c 'file %d:%i %Y %n' {{}} + | head -n 5000
    shift 2
done
for pid in $pids; do
    for link in /proc/"$pid"/fd/*; do
        # Logs are opened with O_APPEND, which is 02000.
        [ -f "$link" ] && ! grep -qs '^flags:.*[2367]...$' "/proc/$pid/fdinfo/${{link##*/}}" &&
            echo "open $(stat -Lc '%d:%i %Y' "$link") $(readlink "$link")"
    done
done
exit 0
"""
"""Arguments: a container's id, or "" inside the container; then each mount's path and the marker to write, or ""."""
_FIELDS = 4

RunScript = Callable[[Container, Sequence[str]], str]
"""Runs `SCRIPT` for a container with the arguments after the id, and returns the output. Raises UserError."""


class File(NamedTuple):
    """A file as a container sees it. `inode` includes the device."""

    inode: str
    modified: int
    path: str


@dataclass(frozen=True, slots=True)
class Mount:
    """A PVC, or a `subPath` of it, in a running container."""

    container: Container
    pvc: Ref
    sub_path: str
    path: str
    is_writable: bool

    def list_inside(self, files: Iterable[File]) -> dict[tuple[str, str], File]:
        """Return the files below this mount by inode and relative path. An inode alone may have been reused."""
        top = f"{self.path}/"
        return {
            (file.inode, file.path.removeprefix(top)): file for file in files if file.path.startswith(top)
        }

    def __str__(self) -> str:
        return f"{self.pvc}{self.sub_path and f' (subPath {self.sub_path})'} at {self.path}"


@dataclass(frozen=True, slots=True)
class View:
    """What one container sees on its mounts, and the files that its processes have open."""

    mounts: Sequence[Mount]
    markers: list[File] = field(default_factory=list[File])
    files: list[File] = field(default_factory=list[File])
    open: list[File] = field(default_factory=list[File])


@dataclass(frozen=True, slots=True)
class Marker:
    """A marker file, and the state of its mount when it was written."""

    name: str
    mount: Mount
    before: View


@dataclass(slots=True)
class Markers:
    """The markers of one run. `unchecked` says why a PVC has no marker, or why its marker could not be read."""

    run_script: RunScript
    written: list[Marker] = field(default_factory=list[Marker])
    kept: list[Marker] = field(default_factory=list[Marker])
    unchecked: dict[Ref, str] = field(default_factory=dict[Ref, str])

    def write(self, containers: Iterable[Container]) -> None:
        """Put a marker into each PVC and `subPath` to which a running container can write."""
        marked = set[tuple[Ref, str]]()
        for container in containers:
            names: dict[str, str] = {}
            for mount in _list_mounts(container):
                if mount.is_writable and (mount.pvc, mount.sub_path) not in marked:
                    marked.add((mount.pvc, mount.sub_path))
                    names[mount.path] = f"{PREFIX}{secrets.token_hex(4)}"
            view = self._inspect(container, names) if names else None
            for mount in (mount for mount in (view.mounts if view else ()) if mount.path in names):
                if view and _has_marker(view, names[mount.path]):
                    self.written.append(Marker(names[mount.path], mount, view))
                else:
                    self.unchecked[mount.pvc] = f"no marker could be written to {mount.path}"

    def check(
        self, containers: Sequence[Container], workloads: Collection[Ref], relocated: Collection[str]
    ) -> Iterator[Finding]:
        """Yield the lost and abandoned data.

        `containers` and `workloads` are those after the upgrade. The settings of the `relocated` workloads are known
        to have another data location.
        """
        mounts = [mount for container in containers for mount in _list_mounts(container)]
        running = [container for container in containers if container.is_running]
        views = [view for container in running if (view := self._inspect(container, {}))]
        inspected = {mount.pvc for view in views for mount in view.mounts}
        self.kept = []
        for marker in self.written:
            old = marker.mount
            owner, workload = old.container.key[0], old.container.workload
            is_down = workload in workloads and all(container.key[0] != owner for container in running)
            if seeing := [view for view in views if _has_marker(view, marker.name)]:
                self.kept.append(marker)
                yield from _find_abandoned(marker, seeing, relocated)
            elif is_down or old.pvc in {mount.pvc for mount in mounts} - inspected:
                self.unchecked.setdefault(old.pvc, "no running container showed it after the upgrade")
            else:
                yield _describe_loss(marker, views)

    def _inspect(self, container: Container, names: dict[str, str]) -> View | None:
        view = View([*_list_mounts(container)])
        if not (view.mounts and container.is_running):
            return None
        arguments = [word for mount in view.mounts for word in (mount.path, names.get(mount.path, ""))]
        try:
            output, why = self.run_script(container, arguments), "its container has exited"
        except UserError as error:
            output, why = "", error.says
        records = [words for line in output.splitlines() if len(words := line.split(" ", 3)) == _FIELDS]
        if not records:
            self.unchecked |= {mount.pvc: why for mount in view.mounts}
            return None
        lists, root = {"marker": view.markers, "file": view.files, "open": view.open}, records[0][-1]
        for kind, inode, modified, path in records:
            if kind in lists and modified.isdecimal():
                lists[kind].append(File(inode, int(modified), posixpath.normpath(path.removeprefix(root))))
        return view


def _list_mounts(container: Container) -> Iterator[Mount]:
    pvcs = {
        volume["name"]: source
        for volume in get_list(container.pod, "spec", "volumes")
        if (source := get_mapping(volume, "persistentVolumeClaim"))
    }
    for entry in () if container.is_task else get_list(container.spec, "volumeMounts"):
        if source := pvcs.get(entry["name"]):
            yield Mount(
                container,
                Ref("PersistentVolumeClaim", container.workload.namespace, source["claimName"]),
                entry.get("subPath") or entry.get("subPathExpr") or "",
                posixpath.normpath(posixpath.join("/", entry["mountPath"])),
                not (entry.get("readOnly") or source.get("readOnly")),
            )


def _has_marker(view: View, name: str) -> bool:
    return any(posixpath.basename(file.path) == name for file in view.markers)


def _describe_loss(marker: Marker, views: Sequence[View]) -> Finding:
    old, files = marker.mount, marker.mount.list_inside(marker.before.files)
    workload, now = old.container.workload, [(mount, view) for view in views for mount in view.mounts]
    same = [mount.list_inside(view.files) for mount, view in now if mount.pvc == old.pvc]
    survivors = sum(
        any(listed.get(key, (0, 0))[1] == file.modified for listed in same) for key, file in files.items()
    )
    if survivors:
        # Some images replace their own files with `rsync --delete`, and spare the data.
        message = f"the marker file on {old} is gone, but {survivors:,} of {len(files):,} files are unchanged"
        return Finding.of(MARKER_LOST, workload, message, level="warning")
    successors = [
        mount
        for mount, _ in now
        if mount.pvc == old.pvc or (mount.pvc.namespace, mount.path) == (old.pvc.namespace, old.path)
    ]
    successor = min(
        successors,
        key=lambda mount: (mount.pvc != old.pvc, mount.container.workload != workload),
        default=None,
    )
    if successor is None:
        what = "no pod mounts it now"
    elif (successor.pvc, successor.sub_path) == (old.pvc, old.sub_path):
        what = f"the marker file and its {pluralize(len(files), 'other file')} are gone"
    else:
        what = f"{successor.container.workload} now mounts {successor}, which lacks the marker file"
    # An operator may replace a pod together with its volume, and copy the data from another replica.
    level = "warning" if workload.kind == "Pod" else "problem"
    return Finding.of(
        MARKER_LOST, workload, f"its data was on {old}; {what}", level=level, related=(old.pvc,)
    )


def _find_abandoned(marker: Marker, views: Sequence[View], relocated: Collection[str]) -> Iterator[Finding]:
    """Report the files that the old version had open, if the new one ignores them and has opened new namesakes."""
    old, known = marker.mount, {file.inode for file in marker.before.files}
    open_now = {file.inode: (file, view) for view in views for file in view.open}
    remaining = {
        key: (file, mount.container)
        for view in views
        for mount in view.mounts
        for key, file in mount.list_inside(view.files).items()
        if file.inode in known
    }
    was_open = old.list_inside(marker.before.open)
    for key, file in sorted(was_open.items()):
        namesakes = (
            (other, view)
            for other, view in open_now.values()
            if other.inode not in known and posixpath.basename(other.path) == posixpath.basename(file.path)
        )
        if key in remaining and file.inode not in open_now and (found := next(namesakes, None)):
            namesake, workload = found[0], found[1].mounts[0].container.workload
            is_in_use = any(
                other.inode in open_now or other.modified > _get_start_time(container)
                for other, container in remaining.values()
            )
            message = (
                f"the new version has created {namesake.path}, and does not use {key[1]} on {old.pvc}, "
                "which the old version had open"
            )
            is_confirmed = workload in relocated or not is_in_use
            yield Finding.of(
                DATA_ABANDONED, workload, message, level="problem" if is_confirmed else "warning"
            )
            return


def _get_start_time(container: Container) -> float:
    started = parse_timestamp(get_mapping(container.status, "state", "running").get("startedAt"))
    return started.timestamp() if started else 0.0
