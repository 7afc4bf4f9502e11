#!/bin/sh
# Runs a program of the lab's Debian system on this machine's files, network and processes. In a mount namespace of its
# own, the system's /usr and /etc cover this machine's; the program keeps the PID of this script.
#   $1 the folder of the system, $2.. the command
set -eu
# The descriptor names the mount namespace in which this script was started.
exec 9</proc/self/ns/mnt
exec "$1/usr/bin/busybox" unshare --mount --propagation private "$1/usr/bin/busybox" sh -euc '
    if ! [ -e /proc/self/fd/9 ] || [ /proc/self/fd/9 -ef /proc/self/ns/mnt ]; then
        echo "enter.sh: this is not a private mount namespace" >&2
        exit 126
    fi
    exec 9<&-
    mount() { "$0/usr/bin/busybox" mount "$@"; }
    # The network is that of this machine, and so are its names and authorities.
    for name in resolv.conf hosts ssl/certs/ca-certificates.crt; do
        if [ -f "/etc/$name" ]; then mount -o bind "/etc/$name" "$0/etc/$name"; fi
    done
    for name in bin sbin lib lib64; do
        if [ -d "/$name" ] && [ ! -L "/$name" ]; then mount -o bind "$0/usr/$name" "/$name"; fi
    done
    mount -o rbind "$0/etc" /etc
    mount -o bind "$0/usr" /usr
    mount -o remount,bind,ro /etc
    mount -o remount,bind,ro /usr
    export PATH="/usr/sbin:/usr/bin:$PATH"
    # By its path: this shell would prefer an applet of the same name.
    case $1 in */*) exec "$@" ;; *) exec /usr/bin/env "$@" ;; esac
' "$@"
