"""The disk watchdog: a self-contained container that keeps a restore test from filling a disk.

The watchdog runs in each pod that holds restored data, and stops the pod when the free space on a disk nears
the reserve, which is the space that must stay free. It also empties the restored volumes when the pod
terminates, because some provisioners keep the files of deleted volumes. The watchdog does neither until it is
armed.
"""

import re
from collections.abc import Collection, Sequence

from clusterspec.core.findings.finding import Found
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.pods import list_container_statuses
from clusterspec.journeys.restores import claims, rules
from clusterspec.journeys.restores.model import ContainerRef, DiskWatchdog
from clusterspec.journeys.restores.site import RestoreNamespace
from clusterspec.probes.outcomes import CannotObserve

WATCHED_VOLUMES_DIR = "/clusterspec/watched"
"""The directory under which the watchdog mounts each volume by name."""
_STATE_VOLUME, _STATE_FOLDER = "clusterspec-watch", "/clusterspec/watch"
_NO_SPACE_MESSAGE = re.compile(r"^no room on (\S+): (\d+) KiB free, (\d+) KiB reserved$", re.MULTILINE)
_CONTAINER_STATE_KEYS = ("state", "lastState")
# In the script, `alone` kills the container's other processes and makes the volumes writable, `content` lists
# the restored files, `end` deletes them on SIGTERM, and `stop` gets the pod evicted. `measure` reads a disk's
# total size (`whole`) and free space (`free`). `floor` is the disk's reserve. All sizes are in KiB.
# The main loop calls `stop` if the growth expected by the next poll (`next`) would cut into the reserve.
# Files in the state directory: `armed` (active), `dedicatedNAME` (volume needs no reserve), `full` (triggered).
SCRIPT = f"""
armed=$1 state=$2 volumes=$3; shift 3
[ -z "$armed" ] || : >"$state/armed"
pause() {{ sleep 0.2 2>/dev/null || sleep 1; }}
# As PID 1 of a container, this only kills processes in the same container.
alone() {{ [ $$ != 1 ] || kill -9 -1 2>/dev/null; chmod -R u+rwX "$volumes"/* 2>/dev/null; }}
content() {{ find "$volumes" -mindepth 2 -maxdepth 2 ! -name lost+found "$@" 2>/dev/null; }}
end() {{
  # A server in another pod may write a last file.
  for _ in 1 2 3; do
    [ -e "$state/armed" ] && [ -n "$(content)" ] || break
    alone; content -exec rm -rf {{}} +; pause
  done
  exit 0
}}
stop() {{
  why="no room on $1: $free KiB free, $floor KiB reserved"
  echo "$why"
  # Other containers cannot be signalled. Truncate their files (deleted files could keep growing while open) and
  # overfill the state volume so that the kubelet evicts the pod.
  while :; do
    alone
    find "$volumes" -type f -size +0 -exec sh -c 'for file; do true >"$file"; done' sh {{}} + 2>/dev/null
    [ ! -w /dev/termination-log ] || [ -s /dev/termination-log ] || echo "$why" >/dev/termination-log
    dd if=/dev/urandom of="$state/full" bs=1024 count=512 conv=notrunc 2>/dev/null
    pause
  done
}}
measure() {{
  for word in $(df -Pk "$1" 2>/dev/null); do
    case $word in *[0-9]%) return;; esac
    whole=$used used=$free free=$word
  done
  return 1
}}
trap end TERM
while :; do
  number=0
  for disk; do
    number=$((number + 1))
    [ ! -e "$state/dedicated${{disk##*/}}" ] && measure "$disk" || continue
    eval "floor=\\$floor$number before=\\${{before$number:-$free}}"
    if [ -z "$floor" ]; then
      floor=$((whole * {claims.RESERVE_PERCENT} / 100))
      [ "$free" -ge "$floor" ] || floor=$((free * {100 - claims.NEGLIGIBLE_PERCENT} / 100))
    fi
    # Assume the same growth as since the last poll, capped because preallocating a large file is not a write rate.
    next=$((before < free ? 0 : before - free > whole / 100 ? whole / 100 : before - free))
    [ -e "$state/armed" ] && [ $((free - next)) -lt "$floor" ] && stop "$disk"
    eval "floor$number=$floor before$number=$free"
  done
  pause
done
"""
"""Arguments: whether to start armed, the state directory, the volumes directory, and one directory per disk."""


def add_watchdog(
    spec: JsonObject, container: JsonObject, dedicated: Collection[str] = (), *, armed: bool
) -> None:
    """Configure a container as the watchdog for a pod's PVCs, its disk-backed emptyDirs and the node's disk.

    `spec` and `container` are modified in place. `dedicated` names the PVCs that have their own file system, and so
    need no reserve. Set `armed` if the PVCs are known to hold only test data; otherwise the watchdog changes nothing
    until `arm_watchdog` is called.
    """
    disks, mounts = ["/", _STATE_FOLDER], [{"name": _STATE_VOLUME, "mountPath": _STATE_FOLDER}]
    for volume in spec["volumes"]:
        pvc_name = get_mapping(volume, "persistentVolumeClaim").get("claimName")
        folder = f"{WATCHED_VOLUMES_DIR}/{volume['name']}"
        if pvc_name or ("emptyDir" in volume and not get_mapping(volume, "emptyDir").get("medium")):
            mounts.append({"name": volume["name"], "mountPath": folder})
        if pvc_name and pvc_name not in dedicated:
            disks.append(folder)
    # Kubernetes unescapes "$$" in a command to "$".
    script = SCRIPT.replace("$", "$$")
    arguments = ["armed" if armed else "", _STATE_FOLDER, WATCHED_VOLUMES_DIR, *disks]
    container["command"] = ["sh", "-c", script, "sh", *arguments]
    container["volumeMounts"] = [*container.get("volumeMounts", ()), *mounts]
    spec["volumes"] = [*spec["volumes"], {"name": _STATE_VOLUME, "emptyDir": {"sizeLimit": "256Ki"}}]


def arm_watchdog(site: RestoreNamespace, watched: DiskWatchdog, dedicated: Sequence[str] = ()) -> None:
    """Activate the watchdog `watched` before any data is restored. Raises CannotObserve.

    `dedicated` lists the mount paths of volumes that have their own file system, and so need no reserve.
    """
    script = 'cd "$1" && shift && for disk; do : >"dedicated${disk##*/}"; done && : >armed'
    process = site.shell(watched.place)(script, _STATE_FOLDER, *dedicated)
    if process.returncode:
        raise CannotObserve("the disk watchdog", "the restore test's pod", str(process))
    site.watches.append(watched)


def disarm_and_delete_pod(site: RestoreNamespace, place: ContainerRef) -> None:
    """Disarm a pod's watchdog and delete the pod, so that the files remain for the next pod and its watchdog."""
    site.shell(place)('rm "$1/armed"', _STATE_FOLDER)
    site.remove_pod(place.pod)


def is_untriggered(site: RestoreNamespace) -> bool:
    """Whether the latest watchdog is running and has not triggered."""
    try:
        return all(
            not site.shell(watched.place)('[ ! -e "$1/full" ]', _STATE_FOLDER).returncode
            for watched in site.watches[-1:]
        )
    except CannotObserve:
        return False


def find_stop_error(site: RestoreNamespace) -> Found | None:
    """Return the finding of a watchdog that stopped its pod, if any. The stop explains all later failures."""
    for watched in site.watches:
        # An evicted pod has no log, and the kubelet may have dropped its Event among those of a failing probe.
        log, pod = site.log(watched.place), site.pod(watched.place.pod)
        container_statuses = list_container_statuses(pod)
        termination_messages = (
            get_mapping(status, state, "terminated").get("message", "")
            for status in container_statuses
            for state in _CONTAINER_STATE_KEYS
        )
        if match := _NO_SPACE_MESSAGE.search("\n".join((log, *termination_messages))):
            disk = "its disk" if match[1].startswith(WATCHED_VOLUMES_DIR) else "the node's own disk"
            message = (
                f"the restore test was stopped because free space on {disk} was near the reserve of "
                f"{int(match[3]) / 2**10:,.0f} MiB"
            )
            return rules.build_failure(watched.storage_class, rules.NO_ROOM_FOR_RESTORE, message)
        # The termination message may be lost with the container, but only the watchdog overfills this volume.
        if _STATE_VOLUME in get_mapping(pod, "status").get("message", ""):
            message = "the restore test was stopped because a disk was nearly full"
            return rules.build_failure(watched.storage_class, rules.NO_ROOM_FOR_RESTORE, message)
    return None
