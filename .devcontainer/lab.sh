#!/usr/bin/env bash
# Runs a make target of the lab in a privileged container. The host needs only bash and the client of Docker or Podman.
#   $1 the engine: docker, podman, or 1 or nothing for the first usable one
#   $2 the target; the remaining arguments are for make, or with lab-shell for `clusterspec lab shell`
# It also runs in the bash 3.2 of macOS.
set -euo pipefail
choice=$1 target=$2
shift 2
cd -P "$(dirname "$0")/.."

checksum() { cksum | cut -d ' ' -f 1; }
id=$(printf %s "$PWD" | checksum)
container=clusterspec-lab-$id
image=clusterspec-lab:$(cat .devcontainer/{Dockerfile,entrypoint.sh} setup.sh debian-packages.txt | checksum)
volume=clusterspec-lab
venv=/volume/venvs/$id
entrypoint=/opt/clusterspec/entrypoint.sh
option=${choice:+ CONTAINER=$choice}
# The checkout keeps its path, so that printed paths are valid on the host. --mount takes CSV.
quoted=$(printf %s "$PWD" | sed 's/"/""/g')
mounts=(
    "--mount=type=bind,\"source=$quoted\",\"target=$quoted\"" "--mount=type=volume,source=$volume,target=/volume"
    "--workdir=$PWD" --userns=host
)
# These are passed by name, because a URL may contain a password.
proxies="http_proxy https_proxy no_proxy HTTP_PROXY HTTPS_PROXY NO_PROXY"
settings="PIP_INDEX_URL CONDA_CHANNEL_ALIAS GOPROXY CLUSTERSPEC_DEBIAN_MIRROR TERM NO_COLOR CI TZ"

fail() {
    printf 'error: %s\n  to do: %s\n' "$1" "$2" >&2
    exit 1
}

# The arguments are the reasons, and the advice last.
refuse() {
    {
        echo "error: the lab cannot run on this machine"
        printf '* %s\n' "${@:1:$#-1}"
        echo "  to do: ${!#}"
        cat <<'END'
Alternatives:
  - Run `make quickstart` in this repository's devcontainer on a hosted x86-64 machine:
    docs/bootstrap/lab.md#in-a-container
  - Diagnose a recorded cluster: `clusterspec check --snapshot example`
  - Test a web application, without a cluster: `clusterspec init URL`
Testing your own cluster needs none of this: docs/your-cluster.md
END
    } >&2
    exit 1
}

query() {
    if command -v timeout >/dev/null; then timeout 10 "$@"; else "$@"; fi </dev/null
}

# Print why an engine cannot run the lab, or nothing if it can.
find_obstacle() {
    local client=$1 format='{{.OSType}} {{.Architecture}} {{.SecurityOptions}}' address info status=0
    command -v "$client" >/dev/null || { echo "$client is not installed" && return; }
    # The package podman-docker installs Podman under the name docker.
    if [[ $client = podman || $(query "$client" --version 2>/dev/null) = podman* ]]; then
        format='{{.Host.OS}} {{.Host.Arch}} {{if .Host.Security.Rootless}}name=rootless{{end}}'
        address=${CONTAINER_HOST:-}
    else
        address=${DOCKER_HOST:-$(query "$client" context inspect --format '{{.Endpoints.docker.Host}}' 2>/dev/null || true)}
    fi
    # The current context may be a production server.
    if [[ -n $address && $address != unix://* && $choice != "$client" ]]; then
        echo "$client may use another machine (${address%%:*}://); if the checkout is there too, add CONTAINER=$client"
        return
    fi
    info=$(query "$client" info --format "$format" 2>&1) || status=$?
    if [ $status = 124 ]; then
        echo "$client did not respond within 10 s"
    elif [ $status != 0 ] || ! grep -qE '^(linux|windows) ' <<<"$info"; then
        echo "$client cannot reach its engine: $(grep -m 1 -iE 'cannot|denied|error|fail' <<<"$info" || echo "exit status $status")"
    elif [[ $info = *name=rootless* ]]; then
        echo "$client is rootless, and the lab needs the host's root"
    elif ! grep -qE '^linux (x86_64|amd64)( |$)' <<<"$info"; then
        echo "the lab's programs are for Linux on x86-64, and $client runs $(grep -m 1 -oE '^(linux|windows) [^ ]*' <<<"$info")"
    fi
}

select_engine() {
    local clients obstacle obstacles=()
    case $choice in
    docker | podman) clients=$choice ;;
    "" | 1) clients="docker podman" ;;
    *) fail "CONTAINER=$choice is not valid" "use docker, podman, 1 for either of them, or 0 for no container" ;;
    esac
    [ "$(uname -m)" = x86_64 ] ||
        refuse "the lab's programs are for x86-64, and this is $(uname -m)" "use an x86-64 machine"
    [ -n "$choice" ] || obstacles=("this user is not root")
    for engine in $clients; do
        obstacle=$(find_obstacle "$engine")
        [ -n "$obstacle" ] || return 0
        obstacles+=("$obstacle")
    done
    case $target in
    lab-down | lab-purge | lab-shell)
        fail "no container engine is usable$(printf '; %s' "${obstacles[@]}")" \
            "for a lab on the host, run \`make $target\` as root, without CONTAINER"
        ;;
    esac
    refuse "${obstacles[@]}" "run \`make $target\` as root, or use a rootful Docker or Podman"
}

inspect() { "$engine" container inspect --format "$2" "$1" 2>/dev/null; }
is_running() { [ "$(inspect "$container" '{{.State.Running}}')" = true ]; }
has_lab() { "$engine" exec "$container" $entrypoint has-lab >/dev/null 2>&1; }
has_volume() { "$engine" volume inspect $volume >/dev/null 2>&1; }
has_image() { "$engine" image inspect "$image" >/dev/null 2>&1; }

# A container's label has the PID of the script that started it. If that was killed, the container is a leftover.
refuse_if_in_use() {
    local pid
    pid=$(inspect "$1" '{{if .State.Running}}{{index .Config.Labels "clusterspec.launcher"}}{{end}}') || return 0
    if [ -n "$pid" ] && [ "$pid" != $$ ] && grep -qsa devcontainer/lab.sh "/proc/$pid/cmdline"; then
        fail "process $pid is using the lab's container $1" "wait for that process to exit"
    fi
}

remove_container() {
    "$engine" kill "$1" >/dev/null 2>&1 || true
    # The engine removes a stopped container by itself, and refuses a second removal meanwhile.
    for _ in {1..120}; do
        "$engine" rm --force "$1" >/dev/null 2>&1 || true
        inspect "$1" '{{.Id}}' >/dev/null || return 0
        sleep 0.5
    done
    fail "the container $1 was not removed within 60 s" "see the error of \`$engine rm --force $1\`"
}

# Print an option for each of the given environment variables that is set.
pass_variables() {
    local name
    for name in $2; do [ -z "${!name:-}" ] || echo "$1=$name"; done
}

build_image() {
    local output
    echo "building the image $image" >&2
    # shellcheck disable=SC2046
    output=$("$engine" build --force-rm $(pass_variables --build-arg "$proxies") --tag="$image" \
        --file=.devcontainer/Dockerfile . 2>&1) ||
        fail "$engine build failed:"$'\n'"$(tail -n 15 <<<"$output")" "fix the error above and run the command again"
}

start_container() {
    # The lab loads br_netfilter if the engine has not.
    [ ! -d /lib/modules ] || mounts+=("--mount=type=bind,source=/lib/modules,target=/lib/modules,readonly")
    "$engine" run --detach --rm --name="$container" --label=clusterspec.launcher=$$ \
        --privileged --cgroupns=private --pids-limit=-1 --shm-size=1g "${mounts[@]}" "$image" wait-while-used >/dev/null
}

# The client does not forward signals. It gets its own process group, so that it keeps printing after Ctrl-C.
run_make() {
    local terminal='' client status=0 interrupted
    if [ -t 1 ] && [ -t 2 ]; then
        terminal=--tty
        # Podman reads the terminal's size only from its input.
        [ "$engine" = docker ] || terminal+=" --env=COLUMNS=$(stty size <&2 2>/dev/null | cut -d ' ' -f 2 || true)"
    fi
    trap 'interrupted=yes; "$engine" exec "$container" $entrypoint interrupt >/dev/null 2>&1 || true' INT TERM HUP
    set -m
    # shellcheck disable=SC2046,SC2086
    "$engine" exec $terminal $(pass_variables --env "$proxies $settings") "$container" \
        $entrypoint make "$target" "VENV=$venv" "$@" </dev/null &
    client=$!
    set +m
    while true; do
        interrupted='' status=0
        wait $client || status=$?
        [ -n "$interrupted" ] || return $status
    done
}

finish() {
    trap '' INT TERM HUP
    if has_lab; then
        echo "The lab keeps running in the container $container."
        echo "  open a shell:  make lab-shell$option"
        echo "  remove it:     make lab-down$option"
    else
        remove_container "$container"
    fi >&2
}

run_target() {
    refuse_if_in_use "$container"
    echo "The lab runs in a privileged $engine container. Such a container is root on this machine." >&2
    echo "Its cache is the volume $volume; \`make lab-purge$option\` removes it." >&2
    has_image || build_image
    trap finish EXIT
    # Only lab-up continues with a running lab; the other targets build a new one.
    if [ "$target" != lab-up ] || ! has_lab; then
        remove_container "$container"
        start_container
    fi
    run_make "$@"
}

open_shell() {
    is_running || fail "no lab is running in a container" "start one: \`make quickstart KEEP=1$option\`"
    local terminal=''
    if [ -t 0 ] && [ -t 1 ]; then terminal=--tty; fi
    # shellcheck disable=SC2046
    exec "$engine" exec --interactive $terminal $(pass_variables --env TERM) "$container" \
        $entrypoint shell "$venv" "$@"
}

remove_lab() {
    refuse_if_in_use "$container"
    remove_container "$container"
    if has_volume; then
        has_image || build_image
        "$engine" run --rm --network=none --security-opt=label=disable "${mounts[@]}" "$image" down "$venv"
    fi
    echo "no lab of this checkout is left in $engine; the cache and the persistent keys remain"
}

purge() {
    local names name
    names=$("$engine" ps --all --filter=label=clusterspec.launcher --format '{{.Names}}')
    for name in $names; do refuse_if_in_use "$name"; done
    # This also restores the ownership of the files of a killed run.
    if has_image; then remove_lab >/dev/null; fi
    for name in $names; do remove_container "$name"; done
    if has_volume; then "$engine" volume rm $volume >/dev/null; fi
    for name in $("$engine" images --filter=label=clusterspec.lab=host --format '{{.Repository}}:{{.Tag}}'); do
        case $name in clusterspec-lab:* | localhost/clusterspec-lab:*) "$engine" rmi "$name" >/dev/null ;; esac
    done
    echo "removed the lab's containers, images and volume $volume from $engine"
}

select_engine
case $target in
lab-shell) open_shell "$@" ;;
lab-down) remove_lab ;;
lab-purge) purge ;;
*) run_target "$@" ;;
esac
