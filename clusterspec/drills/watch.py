"""The watch: a container beside each copy that needs nobody outside its pod.

It stops the pod when a disk nears its reserve, and empties the copy's volumes when the pod ends: some provisioners keep
the files of a deleted volume.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence

from clusterspec.drills import claims, rules
from clusterspec.drills.model import Place, Watched
from clusterspec.drills.site import Site, statuses
from clusterspec.findings.finding import Found
from clusterspec.jsonobjects import JsonObject, part
from clusterspec.probes.outcomes import CannotObserve

VOLUMES = "/clusterspec/watched"
"""Where it has each volume, under the volume's name."""
_STATE, _STATE_FOLDER = "clusterspec-watch", "/clusterspec/watch"
_SAYS = re.compile(r"^no room on (\S+): (\d+) KiB free, (\d+) KiB reserved$", re.MULTILINE)
_STATES = ("state", "lastState")
SCRIPT = f"""
armed=$1 state=$2 volumes=$3; shift 3
[ -z "$armed" ] || : >"$state/armed"
pause() {{ sleep 0.2 2>/dev/null || sleep 1; }}
# The first process of a container reaches only those of that container.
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
  # Other containers are out of its reach. It cuts their files, since deleted ones could grow on while they are open,
  # and overfills its own volume, for which the kubelet evicts the pod.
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
    # Until its next look, as much may be written as since its last; but a large file that was allocated is no rate.
    next=$((before < free ? 0 : before - free > whole / 100 ? whole / 100 : before - free))
    [ -e "$state/armed" ] && [ $((free - next)) -lt "$floor" ] && stop "$disk"
    eval "floor$number=$floor before$number=$free"
  done
  pause
done
"""
"""Its arguments: whether it is armed from the start, its own folder, that of the volumes, and a folder of each disk."""


def add(spec: JsonObject, container: JsonObject, dedicated: Collection[str] = (), *, armed: bool) -> None:
    """Make a container the watch of a pod's claims, of its other volumes on the node's disk, and of that disk.

    dedicated: the claims that share their disk with nothing.
    armed: the claims are known to have only the drill's files. Otherwise it touches nothing before `arm`.
    """
    disks, mounts = ["/", _STATE_FOLDER], [{"name": _STATE, "mountPath": _STATE_FOLDER}]
    for volume in spec["volumes"]:
        claim, folder = part(volume, "persistentVolumeClaim").get("claimName"), f"{VOLUMES}/{volume['name']}"
        if claim or ("emptyDir" in volume and not part(volume, "emptyDir").get("medium")):
            mounts.append({"name": volume["name"], "mountPath": folder})
        if claim and claim not in dedicated:
            disks.append(folder)
    # Kubernetes takes "$$" in a command for "$".
    script = SCRIPT.replace("$", "$$")
    container["command"] = ["sh", "-c", script, "sh", "armed" * armed, _STATE_FOLDER, VOLUMES, *disks]
    container["volumeMounts"] = [*container.get("volumeMounts", ()), *mounts]
    spec["volumes"] = [*spec["volumes"], {"name": _STATE, "emptyDir": {"sizeLimit": "256Ki"}}]


def arm(site: Site, watched: Watched, dedicated: Sequence[str] = ()) -> None:
    """Let a watch act, before the first file is written. dedicated: folders without a reserve. Raises CannotObserve."""
    script = 'cd "$1" && shift && for disk; do : >"dedicated${disk##*/}"; done && : >armed'
    done = site.shell(watched.place)(script, _STATE_FOLDER, *dedicated)
    if done.returncode:
        raise CannotObserve("the watch of the disk", "the drill's pod", str(done))
    site.watches.append(watched)


def hand_over(site: Site, place: Place) -> None:
    """Remove a pod and keep its files, for another pod that has a watch."""
    site.shell(place)('rm "$1/armed"', _STATE_FOLDER)
    site.remove_pod(place.pod)


def is_calm(site: Site) -> bool:
    """Whether the last watch runs, and has stopped nothing."""
    try:
        return all(
            not site.shell(watched.place)('[ ! -e "$1/full" ]', _STATE_FOLDER).returncode
            for watched in site.watches[-1:]
        )
    except CannotObserve:
        return False


def stopped(site: Site) -> Found | None:
    """Return the finding of a watch that has stopped its pod. That explains whatever else has failed since."""
    for watched in site.watches:
        # An evicted pod has no log, and the kubelet may have dropped its Event among those of a failing probe.
        log, pod = site.log(watched.place), site.pod(watched.place.pod)
        own = statuses(pod)
        last_words = (
            part(status, state, "terminated").get("message", "") for status in own for state in _STATES
        )
        if said := _SAYS.search("\n".join((log, *last_words))):
            disk = "its disk" if said[1].startswith(VOLUMES) else "the node's own disk"
            message = f"the copy was stopped, because {disk} came near the reserve of {int(said[3]) / 2**10:,.0f} MiB"
            return rules.failed(watched.storage_class, rules.NO_ROOM_FOR_RESTORE, message)
        # Its last words may be lost with its container. Only the watch overfills that volume.
        if _STATE in part(pod, "status").get("message", ""):
            message = "the copy was stopped, because a disk came near its reserve"
            return rules.failed(watched.storage_class, rules.NO_ROOM_FOR_RESTORE, message)
    return None
