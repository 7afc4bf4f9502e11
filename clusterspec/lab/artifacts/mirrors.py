"""Find mmdebstrap, Debian's keys, and this machine's mirrors and proxy, without installing anything.

mmdebstrap creates the lab's Debian system. The `tick` arguments are progress callbacks, called about once a second.
"""

import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache, processes

SUITE = "bookworm"
MIRROR_VARIABLE = "CLUSTERSPEC_DEBIAN_MIRROR"
_KEYRING = "usr/share/keyrings/debian-archive-keyring.gpg"
_REQUIRED_FILES_BY_PACKAGE = {"mmdebstrap": "usr/bin/mmdebstrap", "debian-archive-keyring": _KEYRING}
_SUFFIXES = {"Debian": "", "Debian-Security": "-security"}
"""The suite suffix for each repository label. The labels are the same in every release and on every mirror."""
_CONNECTION_SETTING = re.compile(
    r'Acquire::(https?::|Check-|ForceIPv|Retries|Max-FutureTime)\S* ".+";', re.IGNORECASE
)
_CREDENTIALS = 'Dir::Etc::netrc "/etc/apt/auth.conf";\nDir::Etc::netrcparts "/etc/apt/auth.conf.d";\n'


@dataclass(frozen=True, slots=True)
class Source:
    """An mmdebstrap invocation for this machine.

    ``command`` is the program with its options. ``mirrors`` are the final arguments; empty for the default mirrors.
    """

    command: tuple[str, ...]
    mirrors: tuple[str, ...]


def prepare(scratch: Path, log: Path, tick: Callable[[], None], suite: str = SUITE) -> Source:
    """Return the mmdebstrap invocation for this machine, unpacking missing tools into ``scratch``.

    Mirror URLs may contain passwords, so they are written to files in ``scratch``, never to a command line. Raises
    UserError on failure.
    """
    if shutil.which("apt-get") is None:
        raise UserError(
            "the lab's Debian system is built by mmdebstrap, and this machine has no apt",
            "install apt and mmdebstrap, and Debian's archive keyring as /" + _KEYRING,
        )
    missing = [
        package for package, file in _REQUIRED_FILES_BY_PACKAGE.items() if not Path("/", file).exists()
    ]
    if shutil.which("mmdebstrap") and "mmdebstrap" in missing:
        missing.remove("mmdebstrap")
    apt_list_options: list[str] = []
    if missing or not _list_repositories(apt_list_options):
        # The host's package lists may be missing or outdated. Download private ones and leave the host's alone.
        (scratch / "lists/partial").mkdir(parents=True)
        apt_list_options = [
            f"-oDir::State::Lists={scratch / 'lists'}",
            "-oDir::Cache::pkgcache=",
            "-oDir::Cache::srcpkgcache=",
        ]
        # Ignore errors: a third-party repository may fail while Debian's works.
        processes.run(
            ["sh", "-c", '"$@" || true', "sh", "apt-get", *apt_list_options, "update"], log=log, tick=tick
        )
    if missing:
        processes.run(["apt-get", "download", *apt_list_options, *missing], log=log, cwd=scratch, tick=tick)
        for package in scratch.glob("*.deb"):
            processes.run(["dpkg-deb", "--extract", str(package), str(scratch)], log=log)
    # mmdebstrap starts a helper of its package, which is written in Python.
    search_path = os.pathsep.join(
        [str(scratch / "usr/bin"), os.environ["PATH"], str(Path(sys.executable).parent)]
    )
    program = ("env", f"PATH={search_path}", f"TMPDIR={scratch}", "mmdebstrap")
    keyring = (scratch if "debian-archive-keyring" in missing else Path("/")) / _KEYRING
    options = _write_private_file(
        scratch / "apt.conf", connection(_command_output(["apt-config", "dump"])) + _CREDENTIALS
    )
    lines = sources(_list_repositories(apt_list_options), os.environ.get(MIRROR_VARIABLE, ""), suite)
    return Source(
        (*program, f"--keyring={keyring}", f"--aptopt={options}"),
        (str(_write_private_file(scratch / "mirrors.list", lines)),) if lines else (),
    )


def download(packages: Sequence[str], into: Path, log: Path, tick: Callable[[], None]) -> list[Path]:
    """Download these packages of the Debian release `SUITE`, without dependencies, and return the .deb files."""
    (scratch := into / "scratch").mkdir()
    source = prepare(scratch, log, tick)
    hook = f'cd {shlex.quote(str(into))} && APT_CONFIG="$MMDEBSTRAP_APT_CONFIG" apt-get download {shlex.join(packages)}'
    # This variant mounts nothing, and without packages of its own it only fetches the lists.
    argv = [*source.command, "--variant=extract", f"--extract-hook={hook}", SUITE, str(scratch / "root")]
    processes.run([*argv, *source.mirrors], log=log, tick=tick, called="mmdebstrap")
    cache.remove(scratch)
    return sorted(into.glob("*.deb"))


def connection(configuration: str) -> str:
    """Return the lines of `apt-config dump` that configure connections: proxies, certificates and retries."""
    return "".join(f"{line}\n" for line in configuration.splitlines() if _CONNECTION_SETTING.fullmatch(line))


def sources(repositories: Sequence[tuple[str, str]], chosen: str = "", suite: str = SUITE) -> str:
    """Return a sources.list for a suite from a machine's repositories (label, address); "" if none is Debian's.

    `chosen` overrides them with a mirror URL, optionally followed by a space and a security mirror URL.
    """
    addresses = dict(zip(_SUFFIXES, chosen.split(), strict=False)) or {
        # dpkg runs inside the new system, where a folder or a disc of this machine is absent.
        label: address
        for label, address in reversed(repositories)
        if not address.startswith(("file:", "cdrom:"))
    }
    if "Debian" not in addresses:
        return ""
    return "".join(
        f"deb {addresses[label]} {suite}{_SUFFIXES[label]} main\n"
        for label in _SUFFIXES
        if label in addresses
    )


def _list_repositories(options: Sequence[str]) -> list[tuple[str, str]]:
    output = _command_output(
        ["apt-get", *options, "indextargets", "--format=$(LABEL) $(REPO_URI)", "Origin: Debian"]
    )
    return [(line.rpartition(" ")[0], line.rpartition(" ")[2]) for line in output.splitlines()]


def _command_output(argv: Sequence[str]) -> str:
    return subprocess.run(argv, capture_output=True, text=True, check=False).stdout


def _write_private_file(file: Path, text: str) -> Path:
    file.touch(0o600)
    file.write_text(text)
    return file
