#!/bin/sh
# Runs a command as on the owner's workstation: in its network, and with its kubeconfig.
export KUBECONFIG='{{ lab.kubeconfig }}' PATH='{{ lab.artifacts.bin }}':"$PATH"
exec nsenter --net='{{ namespace }}' "$@"
