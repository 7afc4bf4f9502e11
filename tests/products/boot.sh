#!/bin/sh
# Becomes systemd as PID 1 of a machine that sees this one's files, and changes none: all it writes is in memory.
# Only its targets are there, so that no other service starts.
#   $1 an empty folder, $2 the checkout, $3 the folder of its Python packages, $4 that of their programs;
#   then the folders that it shares with this machine, such as /run/netns
set -eu
[ $$ = 1 ] || {
    echo "this is not the first process of new namespaces" >&2
    exit 1
}
memory=$1 checkout=$2 packages=$3 programs=$4
shift 4
mount --make-rprivate /
mount -t tmpfs tmpfs "$memory"
for folder; do
    mkdir -p "$memory/shared$folder"
    mount --rbind "$folder" "$memory/shared$folder"
done
# Copies of these mounts would keep the network namespaces of a lab alive.
umount --recursive --lazy /run/netns 2>/dev/null || true
ip link set lo up

mkdir "$memory/units" "$memory/empty" "$memory/opt"
cp -a /usr/lib/systemd/system/*.target /usr/lib/systemd/system/*.slice "$memory/units/"
for folder in etc var; do
    mkdir "$memory/$folder" "$memory/$folder-work"
    mount -t overlay overlay -o "lowerdir=/$folder,upperdir=$memory/$folder,workdir=$memory/$folder-work" "/$folder"
done
mount -t tmpfs tmpfs /etc/systemd/system
mount --bind "$memory/units" /usr/lib/systemd/system
for generators in /usr/lib/systemd/*-generators; do
    mount --bind "$memory/empty" "$generators"
done

python=$(realpath "$programs/python")
prefix=${python%/bin/*}
case $prefix in /opt/*) mkdir -p "$memory$prefix" && mount --bind "$prefix" "$memory$prefix" ;; esac
mount --rbind "$memory/opt" /opt
mkdir /opt/clusterspec /opt/packages
mount --bind "$packages" /opt/packages
# With the compiled modules, which the confined service cannot write; pytest's own have the paths of the checkout.
{
    git -C "$checkout" ls-files -z
    git -C "$checkout" ls-files -z --others --ignored --exclude-standard '*.cpython-3??.pyc' ':!.venv' ':!*-pytest-*'
} | tar -C "$checkout" --null --files-from=- -c | tar -C /opt/clusterspec -x --no-same-owner
cd /opt/clusterspec
"$python" -m venv --without-pip .venv
echo /opt/packages >"$(echo .venv/lib/python3.*/site-packages)/packages.pth"
[ ! -e "$programs/kubectl" ] || cp "$programs/kubectl" .venv/bin/

# systemd propagates credentials to its services by shared mounts.
mount --make-rshared /
mount -t tmpfs -o mode=755 tmpfs /run
for folder; do
    mkdir -p "$folder"
    mount --rbind "$memory/shared$folder" "$folder"
done
mount -t proc proc /proc
mount --bind /proc/sys /proc/sys
mount -o remount,bind,ro /proc/sys
mount -t cgroup2 cgroup2 /sys/fs/cgroup
for folder in /etc /var /run; do
    case $(findmnt -no FSTYPE --direction=backward --first-only "$folder") in
    overlay | tmpfs) ;;
    *) echo "$folder is this machine's own" >&2 && exit 1 ;;
    esac
done
export container=clusterspec
exec /lib/systemd/systemd --system --unit=timers.target --log-target=console --show-status=no
