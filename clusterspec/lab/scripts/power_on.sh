#!/bin/sh
# Runs outside the machine that is being powered on: enters its cgroups and network, then creates its pid, mount,
# uts, ipc and cgroup namespaces, in which boot.sh becomes PID 1.
#   $1 network namespace file, $2 boot.sh, $3 root folder of the machine, $4.. its cgroup folders
set -eu
net=$1 boot=$2 root=$3
shift 3
# This process remains, and would keep the file system of its working folder busy.
cd /
OUTER_MOUNTS=$(readlink /proc/self/ns/mnt)
export OUTER_MOUNTS
for group in "$@"; do
    echo $$ >"$group/cgroup.procs"
done
# Hundreds of programs share a few CPUs, and mostly wake up for timers. They all inherit these settings: timers within
# 5 ms expire together, and a wake-up does not preempt the running program.
echo 5000000 >/proc/$$/timerslack_ns
# systemd allows 1024 open files, which is too few for a node.
[ "$(ulimit -Sn)" -ge 16384 ] || ulimit -Sn 16384 2>/dev/null || ulimit -Sn "$(ulimit -Hn)"
# With cgroup v2 a group with processes cannot pass on its controllers. So once the group is the root of the machine's
# cgroup namespace, this process, which remains as the parent of PID 1, moves to a leaf.
leave='set -e; if [ -e "$0/cgroup.controllers" ]; then mkdir -p "$0/init"; echo $$ >"$0/init/cgroup.procs"; fi; exec "$@"'
exec chrt --batch 0 nsenter --net="$net" unshare --cgroup /bin/sh -c "$leave" "$1" \
    unshare --mount --uts --ipc --pid --fork --propagation private \
    /bin/sh "$boot" "$root"
