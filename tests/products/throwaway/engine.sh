#!/bin/sh
# PID 1 of the Docker engine's namespaces. It exits when its input closes, and the kernel then stops every container.
#   $1 working folder; from the environment: SYSTEM (Debian with Docker), SEED (the node's images), RESOLVER,
#   optionally SEARCH_DOMAIN and SHARED (a folder that containers can mount by its path), and OUTER_MOUNTS and OUTER_NETWORK (the namespaces of the caller)
set -eu
work=$1 root=$1/root
refuse() {
    echo "engine.sh: $1" >&2
    exit 1
}
[ $$ = 1 ] && [ "$(readlink /proc/self/ns/mnt)" != "$OUTER_MOUNTS" ] || refuse "the namespaces are not private"
! grep -q ' shared:' /proc/self/mountinfo || refuse "mounts would propagate out of this namespace"
[ "$(readlink /proc/self/ns/net)" != "$OUTER_NETWORK" ] || refuse "the network namespace is not private"

mkdir -p "$root" "$work/upper" "$work/overlay" "$work/data" "$work/socket"
mount -t overlay -o "lowerdir=$SYSTEM,upperdir=$work/upper,workdir=$work/overlay" overlay "$root"
cd "$root"
mkdir -p old dev seed socket var/lib/docker usr/lib/modules
mount --bind "$work/data" var/lib/docker
mount --bind "$work/socket" socket
mount --bind -o ro "$SEED" seed
if [ -n "${SHARED:-}" ]; then
    mkdir -p ".$SHARED"
    mount --rbind "$SHARED" ".$SHARED"
fi
[ ! -d /lib/modules ] || mount --bind -o ro /lib/modules usr/lib/modules
mount -t tmpfs tmpfs run
mount -t proc proc proc
# Only the network sysctls belong to these namespaces.
mount --bind -o ro proc/sys proc/sys
mount --bind /proc/sys/net proc/sys/net
mount -t sysfs sysfs sys
mount --rbind /dev dev
if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
    mount -t cgroup2 cgroup2 sys/fs/cgroup
    sed 's/[^ ]\+/+&/g' sys/fs/cgroup/cgroup.controllers >sys/fs/cgroup/cgroup.subtree_control
else
    mount -t tmpfs -o mode=755 cgroup sys/fs/cgroup
fi
for hierarchy in /sys/fs/cgroup/*; do
    name=$(basename "$hierarchy")
    if [ ! -L "$hierarchy" ] && [ "$(stat -fc %T "$hierarchy")" = cgroupfs ]; then
        options=$name
        [ "$name" = systemd ] && options=none,name=systemd
        mkdir "sys/fs/cgroup/$name"
        mount -t cgroup -o "$options" cgroup "sys/fs/cgroup/$name"
    fi
done
echo "nameserver $RESOLVER" >etc/resolv.conf
[ -z "${SEARCH_DOMAIN:-}" ] || echo "search $SEARCH_DOMAIN" >>etc/resolv.conf

identity=$(stat -c %d:%i .)
pivot_root . old
# The shell has cached the paths of the host's programs.
PATH=/usr/sbin:/usr/bin
[ "$(stat -c %d:%i /)" = "$identity" ] && [ -d /old/proc ] && [ -d /seed ] || refuse "the root has not changed"
umount -l /old
mount --make-rshared /

if [ -x /usr/bin/podman ]; then
    env -i PATH="$PATH" podman --root=/var/lib/docker --runtime=runc --cgroup-manager=cgroupfs --events-backend=file \
        system service --time=0 unix:///socket/docker.sock >/socket/dockerd.log 2>&1 &
else
    env -i PATH="$PATH" dockerd --host=unix:///socket/docker.sock --group=root --log-level=warn >/socket/dockerd.log 2>&1 &
fi
cat >/dev/null
