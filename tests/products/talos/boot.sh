#!/bin/sh
# PID 1 of a lab machine that becomes Talos' init, in container mode. clusterspec/lab/scripts/power_on.sh starts it.
#   $1 the root folder, with all programs; HOST, LAB, USERDATA and STARTER (the id of the test's process) are variables
# When machined ends, it kills every process and unmounts all that it sees. So it must see nothing of this machine.
set -eu
root=$1
refuse() {
    echo "machined is not started: $1" >&2
    exit 1
}
[ $$ = 1 ] || refuse "this is not the first process of a PID namespace"
# /proc is still that of this machine.
for kind in mnt net uts ipc cgroup; do
    own=$(readlink "/proc/self/ns/$kind") outer=$(readlink "/proc/$STARTER/ns/$kind")
    [ "$own" != "$outer" ] || refuse "it shares its $kind namespace"
done
! grep -qE ' (shared|master):' /proc/self/mountinfo || refuse "mounts propagate"
routes=$(cut -f2 /proc/self/net/route)
! echo "$routes" | grep -qx 00000000 || refuse "its network has a way out"
hostname "$HOST"

# A copy in memory, so that it has no file system of this machine.
mkdir "$root.memory"
mount -t tmpfs -o mode=755 tmpfs "$root.memory"
cp -a "$root/." "$root.memory"
root=$root.memory
for folder in run system tmp dev; do
    mount -t tmpfs -o mode=755 tmpfs "$root/$folder"
done
for folder in var etc/cni; do
    mount --bind "$root/$folder" "$root/$folder"
done
# No disk, no watchdog, no log of the kernel.
for device in null zero full random urandom tty; do
    cp -a "/dev/$device" "$root/dev/"
done

# Only the kernel settings of the network are the machine's own. For the others that it sets, it gets plain files.
mount -t proc proc "$root/proc"
for name in sys sysrq-trigger; do
    [ ! -e "$root/proc/$name" ] || mount --bind -o ro "$root/proc/$name" "$root/proc/$name"
done
mount --bind /proc/sys/net "$root/proc/sys/net"
for name in kernel/panic kernel/pid_max vm/overcommit_memory fs/inotify/max_user_instances fs/aio-max-nr; do
    [ -e "/proc/sys/$name" ] || continue
    mkdir -p "$root/run/kernel/${name%/*}"
    cat "/proc/sys/$name" >"$root/run/kernel/$name"
    mount --bind "$root/run/kernel/$name" "$root/proc/sys/$name"
done
mount -t sysfs -o ro sysfs "$root/sys"

# In its cgroup namespace, the root of each hierarchy is the machine's own group.
if [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ]; then
    mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
else
    mount -t tmpfs -o mode=755 cgroup "$root/sys/fs/cgroup"
    for hierarchy in /sys/fs/cgroup/*; do
        name=${hierarchy##*/}
        if [ -L "$hierarchy" ]; then
            cp -P "$hierarchy" "$root/sys/fs/cgroup/$name"
        elif [ "$(stat -fc %T "$hierarchy")" = cgroupfs ]; then
            options=$name
            [ "$name" != systemd ] || options=none,name=systemd
            mkdir "$root/sys/fs/cgroup/$name"
            mount -t cgroup -o "$options" cgroup "$root/sys/fs/cgroup/$name"
        fi
    done
fi

cd "$root"
pivot_root . old
cd /
PATH=/usr/bin
hash -r
[ -e /usr/etc/in-container ] && [ -d /old/proc ] || refuse "the root has not changed"
umount --lazy /old
[ ! -e /old/proc ] || refuse "the old root is still there"
# The clock, the modules and the kernel itself belong to this machine.
exec setpriv --bounding-set=-sys_time,-sys_module,-sys_boot,-sys_rawio,-syslog \
    env -i PLATFORM=container "USERDATA=$USERDATA" "CLUSTERSPEC_LAB=$LAB" "CLUSTERSPEC_HOST=$HOST" /sbin/init
