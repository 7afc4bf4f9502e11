#!/bin/bash
# Runs in the lab's container, in the checkout.
#   wait             as PID 1: prepare the container, and wait until it is stopped
#   wait-while-used  the same, but exit when neither a command nor a lab is running
#   make ARGUMENT…   run make, and give the files that it created to the owner of the checkout
#   interrupt        send SIGINT to that command, as Ctrl-C would
#   has-lab          succeed if a lab is running
#   shell VENV …     run `clusterspec lab shell`
#   down VENV        in a new container: remove the files that the lab of a removed container left in the volume
set -euo pipefail
cgroups=/sys/fs/cgroup
group_file=/run/clusterspec-command

prepare() {
    mkdir -p /volume/labs /volume/cache
    # Only a cgroup v2 group without processes can delegate its controllers. The host's root group has no cgroup.type.
    [ -e $cgroups/cgroup.type ] && [ -w $cgroups/cgroup.procs ] || return 0
    mkdir -p $cgroups/init
    local controllers pid
    controllers=$(sed 's/[^ ]\+/+&/g' $cgroups/cgroup.controllers)
    # The engine may add a process meanwhile. If this keeps failing, the lab's host check reports it.
    for _ in {1..20}; do
        for pid in $(<$cgroups/cgroup.procs); do echo "$pid" >$cgroups/init/cgroup.procs || true; done
        if echo "$controllers" >$cgroups/cgroup.subtree_control; then break; fi
    done 2>/dev/null
}

has_lab() { compgen -G '/run/netns/*' >/dev/null; }
signal_command() { [ -s $group_file ] && kill "-$1" -- "-$(<$group_file)" 2>/dev/null; }

# A .venv that root created on the host is not ours: the container has its environment in the volume.
restore_ownership() {
    [ "$(stat -c %u .)" = 0 ] ||
        find . -xdev -path ./.venv -prune -o -uid 0 -execdir chown --no-dereference "$(stat -c %u:%g .)" {} +
}

case ${1:-} in
wait | wait-while-used)
    prepare
    trap exit INT TERM
    # While it waits, bash also reaps the orphaned processes of the lab.
    while true; do
        sleep 60 &
        wait $!
        [ "$1" = wait ] || signal_command 0 || has_lab || exit 0
    done
    ;;
make)
    cut -d ' ' -f 5 /proc/$$/stat >$group_file
    trap : INT
    trap 'restore_ownership; rm -f $group_file' EXIT
    prepare
    "$@"
    ;;
interrupt) signal_command INT ;;
has-lab) has_lab ;;
shell)
    trap : INT
    trap 'signal_command 0 || restore_ownership' EXIT
    PATH=$2/bin:$PATH clusterspec lab shell "${@:3}"
    ;;
down)
    trap restore_ownership EXIT
    if [ -x "$2/bin/clusterspec" ]; then "$2/bin/clusterspec" lab down >/dev/null; fi
    ;;
*) exec "$@" ;;
esac
