#!/bin/sh
# Runs a command as on the owner's workstation: in its network, and with its kubeconfig.
export KUBECONFIG='{{ lab.kubeconfig }}' PATH='{{ lab.artifacts.bin }}':"$PATH"
unset HTTPS_PROXY https_proxy HTTP_PROXY http_proxy ALL_PROXY all_proxy
exec nsenter --net='{{ namespace }}' "$@"
