#!/bin/sh
# PID 1 of a lab machine: creates its root file system and then becomes the supervisor.
#   $1 root folder; from the environment: HOST, LAB, SYSTEM (folder of the Debian system), BIN (folder of the built
#   programs), GIT_STORAGE, DISKS, and OUTER_MOUNTS (the mount namespace that started the machine)
set -eu
root=$1
refuse() {
    echo "boot.sh: $1" >&2
    exit 1
}
[ $$ = 1 ] && [ "$(readlink /proc/self/ns/mnt)" != "$OUTER_MOUNTS" ] || refuse "these are not the namespaces of a machine"
! grep -q ' shared:' /proc/self/mountinfo || refuse "mounts would propagate out of this namespace"
"$SYSTEM/bin/busybox" hostname "$HOST"

mkdir -p "$root/usr" "$root/proc" "$root/sys" "$root/dev" "$root/tmp" "$root/run" "$root/old" \
    "$root/opt/clusterspec/artifacts" "$root/opt/cni/bin" "$root/root" "$root/etc" "$root/var/log/services"
# /run and /tmp are empty after a boot.
rm -rf "${root:?}/run" "${root:?}/tmp"
mkdir -p "$root/run/service" "$root/run/lock" "$root/tmp"
chmod 1777 "$root/tmp"

mount --bind "$root" "$root"
mount --bind "$SYSTEM/usr" "$root/usr"
mount -o remount,ro,bind "$root/usr"
for name in bin sbin lib lib64; do
    ln -sfn "usr/$name" "$root/$name"
done
# The folder of programs contains links into its neighbours, so the neighbours are mounted too.
neighbours=$(cd "$BIN/../.." && pwd)
mount --bind "$neighbours" "$root/opt/clusterspec/artifacts"
mount -o remount,ro,bind "$root/opt/clusterspec/artifacts"
ln -sfn "artifacts${BIN#"$neighbours"}" "$root/opt/clusterspec/bin"
if [ -n "${GIT_STORAGE:-}" ]; then
    mkdir -p "$root/srv/git"
    mount --bind "$GIT_STORAGE" "$root/srv/git"
fi
if [ -n "${DISKS:-}" ]; then
    mkdir -p "$DISKS" "$root/var/lib/disks"
    mount --bind "$DISKS" "$root/var/lib/disks"
fi
mount -t proc proc "$root/proc"
# Sysctls are shared with the host, except the network ones. The kubelet writes some of the shared ones, so it gets
# dummy files instead.
mount --bind "$root/proc/sys" "$root/proc/sys"
mount -o remount,ro,bind "$root/proc/sys"
mount --bind /proc/sys/net "$root/proc/sys/net"
for name in vm/overcommit_memory vm/panic_on_oom kernel/panic kernel/panic_on_oops \
    kernel/keys/root_maxkeys kernel/keys/root_maxbytes; do
    mkdir -p "$root/run/kernel/$(dirname "$name")"
    cat "/proc/sys/$name" >"$root/run/kernel/$name"
    mount --bind "$root/run/kernel/$name" "$root/proc/sys/$name"
done
mount -t sysfs sysfs "$root/sys"
mount --rbind /dev "$root/dev"

# The machine sees its own cgroups as the root of each hierarchy, like a real machine.
if [ "$(stat -fc %T /sys/fs/cgroup)" = cgroup2fs ]; then
    mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
    sed 's/[^ ]\+/+&/g' "$root/sys/fs/cgroup/cgroup.controllers" >"$root/sys/fs/cgroup/cgroup.subtree_control"
else
    mount -t tmpfs -o mode=755 cgroup "$root/sys/fs/cgroup"
    for hierarchy in /sys/fs/cgroup/*; do
        name=$(basename "$hierarchy")
        if [ -L "$hierarchy" ]; then
            cp -P "$hierarchy" "$root/sys/fs/cgroup/$name"
        elif [ "$(stat -fc %T "$hierarchy")" = cgroupfs ]; then
            options=$name
            [ "$name" = systemd ] && options=none,name=systemd
            mkdir "$root/sys/fs/cgroup/$name"
            mount -t cgroup -o "$options" cgroup "$root/sys/fs/cgroup/$name"
        fi
    done
fi

for name in passwd group shadow nsswitch.conf protocols services ld.so.cache ld.so.conf ld.so.conf.d \
    alternatives ssl localtime os-release login.defs iproute2 netconfig testssl; do
    if [ -e "$SYSTEM/etc/$name" ] && [ ! -e "$root/etc/$name" ]; then
        cp -a "$SYSTEM/etc/$name" "$root/etc/"
    fi
done
echo "$HOST" >"$root/etc/hostname"
mkdir -p "$root/etc/s6"
cp -a "$root/etc/s6/." "$root/run/service/"

cd "$root"
disk=$(stat -c %d:%i .)
pivot_root . old
# The shell has cached the paths of the host's programs.
PATH=/usr/sbin:/usr/bin
# Outside its own root, the supervisor would start the services of this machine.
[ "$(stat -c %d:%i /)" = "$disk" ] && [ "$(cat /etc/hostname)" = "$HOST" ] && [ -d /old/proc ] ||
    refuse "the root has not changed"
umount -l /old
rmdir /old 2>/dev/null || true
# Mounts of volumes must propagate between pods and the node in both directions.
mount --make-rshared /
# All machines share a few CPUs, and Go programs use less CPU with one thread and fewer garbage collections.
exec env -i HOME=/root LANG=C.UTF-8 GOMAXPROCS=1 GOGC=200 "CLUSTERSPEC_LAB=$LAB" "CLUSTERSPEC_HOST=$HOST" \
    PATH=/opt/clusterspec/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
    s6-svscan /run/service
