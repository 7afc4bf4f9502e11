#!/bin/sh
# Builds the platform layer by layer, or repairs the running one.
set -eu
cd "$(dirname "$0")/terraform"

refuse() {
    echo "$1" >&2
    echo "usage: bootstrap.sh [--start-from LAYER]" >&2
    echo "layers:" 0* >&2
    exit 2
}

first=00-persistent-auth
while [ $# -gt 0 ]; do
    case $1 in
    --start-from=*) first=${1#*=} ;;
    --start-from)
        [ $# -gt 1 ] || refuse "--start-from needs a layer"
        first=$2
        shift
        ;;
    *) refuse "unknown option: $1" ;;
    esac
    shift
done

set -- 0*
while [ "$1" != "$first" ]; do
    shift
    [ $# -gt 0 ] || refuse "unknown layer: $first"
done
: "${LAB_API:?run this by: clusterspec lab layers ./bootstrap.sh}"
preflight # in scripts/, which ./enter puts on the PATH

for layer; do
    tofu -chdir="$layer" init -input=false
    # Layer 00 has its output when it is complete, and is never planned again.
    if [ "$layer" != 00-persistent-auth ] || [ "$(tofu -chdir="$layer" output -json)" = "{}" ]; then
        tofu -chdir="$layer" apply -input=false -auto-approve -lock-timeout=30s
    fi
    # The gate: answers when every unit of the layer is ready, or one has run out of patience.
    curl --disable --silent --show-error --fail-with-body --noproxy lab --unix-socket "$LAB_API" \
        --request POST "http://lab/converge/$layer"
done

# For rehearsals of a script that fails when everything is built.
exit "${BOOTSTRAP_STATUS:-0}"
