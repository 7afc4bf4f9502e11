#!/usr/bin/env bash
# Creates the virtual environment from the locked wheels, and provides the Debian packages of a level.
#   $1 the Python to use, $2 the folder of the virtual environment, or - for none, $3 the level:
#     python         no packages; needs neither root nor Debian
#     unit           like python, but only the wheels that `make test` needs
#     host           the packages of that level in debian-packages.txt, without a check of the machine: for an image
#     test, image    the packages of that level in debian-packages.txt. If some are missing, root gets them as for
#                    the lab; without an environment, or where no namespace can be made, they are installed here
#     lab            checks the machine first, and installs here only what is missing of the level host; the other
#                    packages are in the lab's Debian system, which is one of its artifacts
#     minimal        like lab, for the minimal lab, and only the wheels that `make quickstart` needs
#     (none)         the highest of these that this user can install on this machine
# Levels add to the same environment; all except unit and minimal install every locked wheel.
# It also runs in the bash 3.2 of macOS.
set -euo pipefail
python=$1 venv=$2 level=${3:-}
here=$(cd "$(dirname "$0")" && pwd)
lock=$here/requirements.lock
policy=/usr/sbin/policy-rc.d
mark="# clusterspec: no daemon starts while setup.sh installs packages"

fail() {
    printf 'error: %s\n  to do: %s\n' "$1" "$2" >&2
    exit 1
}

is_root() { [ "$(id -u)" = 0 ]; }
is_debian() { grep -qsx ID=debian /etc/os-release; }
has_apt() { command -v apt-get >/dev/null; }
is_supported() { "$1" -c 'import sys; sys.exit(sys.version_info < (3, 15))' 2>/dev/null; }
check_host() { "$python" -I "$here/clusterspec/lab/host_check.py" "$@"; }
can_enter_system() {
    is_root && has_apt && [ "$(uname -sm)" = "Linux x86_64" ] &&
        unshare --mount --pid --fork --mount-proc true 2>/dev/null
}

# The packages of a level that are not installed.
missing() {
    awk -v level="$1" '/^# level/ { on = $3 == level ":" } on && /^[^#]/' \
        "$here/debian-packages.txt" | sort -u | comm -23 - <(installed)
}

installed() {
    has_apt || return 0
    dpkg-query --show --showformat='${db:Status-Status} ${Package}\n' | sed -n 's/^installed //p' | sort -u
}

# Print the given packages that this distribution provides. Only the tests that need the others fail.
obtainable() {
    local names absent
    names=$(LC_ALL=C apt-cache policy "$@" |
        awk '/^[^ ]/ { name = $1 } $1 == "Candidate:" && $2 != "(none)" { print name }' | tr -d : | sort -u)
    absent=$(comm -23 <(printf '%s\n' "$@" | sort -u) <(echo "$names") | xargs)
    [ -z "$absent" ] || echo "note: some tests need the equivalents of these Debian packages: $absent" >&2
    echo "$names"
}

# The units that start at boot; none without systemd.
enabled() {
    find /etc/systemd/system -path '*.wants/*' \( -name '*.service' -o -name '*.socket' \) -type l -printf '%f\n' \
        2>/dev/null | sort -u || true
}

remove_policy() {
    if grep -qsxF "$mark" "$policy"; then rm -f "$policy"; fi
}

# The daemons of new packages must not start on this machine, now or at its next boot: the tests start their own.
install_packages() (
    before=$(enabled)
    finish() {
        remove_policy
        added=$(comm -13 <(echo "$before") <(enabled))
        # shellcheck disable=SC2086
        if [ -n "$added" ] && command -v systemctl >/dev/null; then systemctl --quiet disable $added; fi
    }
    trap finish EXIT
    if [ ! -e "$policy" ]; then
        printf '#!/bin/sh\n%s\nexit 101\n' "$mark" >"$policy"
        chmod +x "$policy"
    fi
    echo "installing $# Debian packages"
    # Ignore errors: a third-party source may fail while Debian's works.
    updated=$(apt-get update -qq 2>&1) || true
    names=$*
    if [ "$level$system" = test ] && ! is_debian; then names=$(obtainable "$@"); fi
    # shellcheck disable=SC2086
    output=$(DEBIAN_FRONTEND=noninteractive apt-get install -qq --yes --no-install-recommends --no-remove \
        -o DPkg::Lock::Timeout=300 $names 2>&1) ||
        fail "apt-get failed:"$'\n'"$(printf '%s\n' ${updated:+"$updated"} "$output" | tail -n 15)" \
            "fix the error above and run the command again"
)

# Scenarios look for kubectl beside Python when pytest is started directly.
install_programs() {
    PYTHONPATH=$here "$venv/bin/python" -P -c '
import pathlib, sys
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import conda
folder, *names = sys.argv[1:]
try:
    if conda.is_platform_supported():
        conda.install(names, pathlib.Path(folder))
    else:
        print(", ".join(names), "are pinned for Linux on x86-64; on this machine they are taken from PATH")
except UserError as problem:
    sys.exit(f"error: {problem}")' "$venv/bin" "$@"
}

install_wheels() {
    echo "installing the locked Python packages"
    # The stamps of another lock no longer describe the environment.
    local other
    for other in "$venv"/.ready*; do cmp -s "$lock" "$other" || rm -f "$other"; done
    if [ -n "$needs_venv" ]; then
        # Only these belong to the former interpreter; the user may keep other files in the folder.
        [ ! -f "$venv/pyvenv.cfg" ] || rm -rf "$venv"/bin/{python,pip}* "$venv"/lib/python3.*
        rm -f "$venv"/.ready*
        "$python" -m venv "$venv"
    fi
    local pip=("$venv/bin/python" -m pip --disable-pip-version-check) index wheels=$lock bytecode=--compile-bytecode
    if [ -n "$subset" ]; then
        # Compiling the imported modules on first use is faster than compiling all of them now.
        wheels=$venv/$subset.lock bytecode=--no-compile-bytecode
        "$venv/bin/python" -I "$here/clusterspec/lab/lock_subset.py" "$here" "$subset" >"$wheels"
    fi
    # uv takes a fraction of pip's time. It does not read pip's settings, so pip is the fallback.
    index=${PIP_INDEX_URL:-$("${pip[@]}" config list | sed -n "s/^[a-z]*\.index-url='\(.*\)'$/\1/p" | tail -n 1)}
    [ -z "$index" ] || export UV_DEFAULT_INDEX=${UV_DEFAULT_INDEX:-$index}
    awk '/^[^ ]/ { on = /^uv==/ } on' "$lock" >"$venv/uv.lock"
    {
        "${pip[@]}" install --quiet --require-hashes -r "$venv/uv.lock" &&
            "$venv/bin/uv" pip install --quiet --no-config "$bytecode" --python "$venv/bin/python" \
                --require-hashes -r "$wheels"
    } >/dev/null 2>&1 || "${pip[@]}" install --quiet --require-hashes -r "$wheels"
    rm "$venv/uv.lock"
    # kubectl and the like, from conda-forge.
    case $subset in
    "") install_programs kubectl kustomize helm ;;
    minimal) install_programs kubectl ;;
    esac
    # The command, without an installed copy that would hide this checkout.
    printf '#!/usr/bin/env bash\nPYTHONPATH=%q exec "$(dirname "$0")/python" -P -m clusterspec "$@"\n' \
        "$(realpath "$here")" >"$venv/bin/clusterspec"
    chmod +x "$venv/bin/clusterspec"
    ln -sf clusterspec "$venv/bin/kubectl-clusterspec"
    cp "$lock" "$stamp"
}

command -v "$python" >/dev/null || fail "$python was not found" "install Python 3.15 or newer, or set its path: make PYTHON=PATH"
subset=
case $level in
python | host | test | image) ;;
unit) subset=unit ;;
minimal)
    check_host --minimal
    subset=minimal
    ;;
lab) check_host ;;
"")
    level=python
    if is_root && has_apt; then level=test; fi
    if check_host 2>/dev/null; then level=lab; fi
    ;;
*) fail "unknown setup level $level" "use python, unit, host, test, image, minimal or lab" ;;
esac

stamp=$venv/.ready${subset:+-$subset}
ready=
if [ -x "$venv/bin/python" ] && { cmp -s "$lock" "$venv/.ready" || cmp -s "$lock" "$stamp"; }; then ready=yes; fi
packages=$(missing "$level" | xargs)
system=
if [ "$level" = lab ] || [ "$level" = minimal ] || { [ -n "$packages" ] && [ "$venv" != - ] && can_enter_system; }; then
    system=yes
    packages=$(missing host | xargs)
fi
# Skip packages that the distribution lacks, such as Chromium on Ubuntu, instead of retrying on every run.
if [ -n "$packages" ] && [ "$level$system" = test ] && has_apt && ! is_debian && [ -n "$(apt-get indextargets)" ]; then
    # shellcheck disable=SC2086
    packages=$(obtainable $packages | xargs)
fi
# Debian keeps a part of the module venv in a package of its own.
first='' needs_venv=''
if [ -z "$ready" ] && ! { [ -x "$venv/bin/pip" ] && is_supported "$venv/bin/python"; }; then
    needs_venv=yes
    is_supported "$python" ||
        fail "$python is older than 3.15" "install Python 3.15 or newer, or set its path: make PYTHON=PATH"
    "$python" -c 'import ensurepip' 2>/dev/null ||
        first=$("$python" -c 'import sys; print("python3.%d-venv" % sys.version_info[1])')
fi

if ! has_apt; then
    [ -z "$first" ] || fail "$python has no module ensurepip" "install it, or use another Python: make PYTHON=PATH"
    [ "$level" != image ] || fail "the image requires Debian packages" "build it on Debian 12"
    [ -z "$packages" ] || [ -n "$system" ] || echo "note: some tests need the equivalents of these Debian packages: $packages" >&2
    packages=
elif is_root; then
    remove_policy # left by a run that was killed
elif [ -n "$first$packages" ]; then
    fail "Debian packages are missing, which only root can install: $(echo "$first" "$packages" | xargs)" \
        "sudo $(printf '%q' "$here/setup.sh") $(printf '%q' "$python") - $level"
fi

[ -z "$first" ] || install_packages "$first"
apt=
if [ -n "$packages" ]; then
    # shellcheck disable=SC2086
    install_packages $packages &
    apt=$!
    # Do not exit while dpkg is still installing.
    trap 'wait' EXIT
fi
[ -n "$ready" ] || [ "$venv" = - ] || install_wheels
[ -z "$apt" ] || wait "$apt"
# For the lab and minimal levels, the caller builds the Debian system with the other artifacts.
[ -z "$system" ] || [ "$venv" = - ] || [ "${3:-}" = lab ] || [ "$level" = minimal ] ||
    PYTHONPATH=$here "$venv/bin/python" -m clusterspec lab cache --system
