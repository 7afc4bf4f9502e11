#!/bin/busybox sh
# The initial RAM disk of the guest: mounts its disk and the shared folders, and becomes systemd.
set -eu
/bin/busybox --install -s /bin
mount -t devtmpfs devtmpfs /dev
for module in /modules/*; do
    insmod "$module"
done
mount -t ext4 /dev/vda /disk
for share in usr checkout python artifacts; do
    mount -t 9p -o ro,trans=virtio,version=9p2000.L,cache=loose,msize=512000 "$share" "/disk/mnt/$share"
done
mount -t overlay -o ro,lowerdir=/disk/added/usr:/disk/mnt/usr usr /disk/usr
# Outside the guest's own root, systemd would start the services of another machine.
[ "$(cat /disk/etc/hostname)" = clusterspec-guest ]
exec switch_root /disk /lib/systemd/systemd
