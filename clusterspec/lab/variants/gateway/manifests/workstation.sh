#!/bin/sh
# Runs a command as on the owner's workstation: in its network, with its resolver, its root certificates and its kubeconfig.
# The two files are replaced only for this command.
export KUBECONFIG='{{ lab.kubeconfig }}' SSL_CERT_FILE='{{ roots }}' PATH='{{ lab.artifacts.bin }}':"$PATH":'{{ tools }}'
unset HTTPS_PROXY https_proxy HTTP_PROXY http_proxy ALL_PROXY all_proxy
exec nsenter --net='{{ namespace }}' unshare --mount --propagation private /bin/sh -ec '
    mount --bind "$0" /etc/resolv.conf
    mount --bind "$SSL_CERT_FILE" /etc/ssl/certs/ca-certificates.crt
    exec "$@"' '{{ resolvers }}' "$@"
