#!/bin/sh
# The owner's procedure.
set -eu
cd "$(dirname "$0")"
git diff-index --quiet HEAD
lint
echo run >> ../outside/runs
# The third hazard: without its state, the persistent layer is made anew.
if [ -z "$(tofu -chdir=terraform/00-persistent-auth state list 2>/dev/null)" ]; then
    tofu -chdir=terraform/00-persistent-auth apply -auto-approve
fi
tofu -chdir=terraform/01-infrastructure apply -auto-approve
tofu -chdir=terraform/02-services apply -auto-approve
# It does not wait for Flux, and its last wait may be for something that never comes.
[ ! -e ../outside/dead-wait ] || timeout 0.1 sleep 5
