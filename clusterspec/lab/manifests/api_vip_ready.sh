#!/bin/sh
# Exits 0 if this control-plane node may hold the API VIP: only while its own API server is ready. A slow etcd or a busy
# machine slows all API servers: then a move would only reset every connection.
exec curl -sf --max-time 5 \
    --cacert /etc/kubernetes/pki/ca.crt \
    --cert /etc/kubernetes/pki/vip-check.crt --key /etc/kubernetes/pki/vip-check.key \
    -o /dev/null "https://{{ host.address }}:6443/readyz?exclude=etcd&exclude=etcd-readiness"
