"""The lab's Debian 12 root file system, a cached folder that supplies machines, images, builders and tools.

Lab machines mount the system's `/usr` read-only. Outside the machines, its programs run in a private mount namespace
in which its `/usr` and `/etc` hide the host's. The host's mirrors, proxy and credentials are removed after
installation, and saved caches omit the system.

Every function that takes a system folder also accepts `HOST`, the host's root. A path inside a system is a
`SystemPath`; `file` converts it to a host path that can be opened.
"""

import os
import shlex
import shutil
import stat
from collections.abc import Iterable, Sequence
from pathlib import Path, PurePath

from clusterspec.core import paths
from clusterspec.lab.artifacts import mirrors
from clusterspec.lab.artifacts.pins import Pins
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache, cache_layout, processes
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import State, Task

NAME = "debian"
HOST = Path("/")
ENTER = Path(__file__).parents[1] / "scripts" / "enter.sh"
_CACHE_VERSION = b"1"  # increase it when this module's output changes for the same inputs
_MAX_SYMLINKS = 40
_DPKG_OPTIONS = (
    "force-unsafe-io",
    *(f"path-exclude=/usr/share/{name}/*" for name in ("doc", "info", "locale", "man")),
    "path-include=/usr/share/man/man[0-9]",  # Java's package makes links there
)
_HOST_SPECIFIC_FILES = (
    *("dev/*", "etc/apt/apt.conf.d/99mmdebstrap", "etc/apt/sources.list", "etc/apt/sources.list.d/*"),
    *("etc/ssh/ssh_host_*", "var/log/*"),
)
"""Files that the installer copies from the build host, or generates for one specific machine."""
_FONT_CACHE = "var/cache/fontconfig"
_DOWNLOADS = "downloads"
"""The folder in which a smaller lab's system keeps its .deb files for the next, larger system."""


def packages(pins: Pins) -> list[str]:
    """Return the names of the Debian packages to install.

    These are the packages in pins.toml, plus either a smaller lab's own list or all sections of
    debian-packages.txt except `# level host`.
    """
    level, names = "", {pin.package for pin in pins.packages}
    if pins.system_packages:
        return sorted({*names, *pins.system_packages})
    for line in (paths.ROOT / "debian-packages.txt").read_text().splitlines():
        if line.startswith("# level "):
            level = line.split()[2].rstrip(":")
        elif line.strip() and not line.startswith("#") and level != "host":
            names.add(line.strip())
    return sorted(names)


def key(pins: Pins) -> str:
    """The cache key: the names of the packages. A security update does not change it."""
    return cache.key({"recipe": _CACHE_VERSION, "packages": " ".join(packages(pins)).encode()})


def folder_of(pins: Pins, place: CacheLayout) -> Path:
    """Return the folder of the system, whether it exists or not."""
    return (place.store.entry(NAME, key(pins)) / "root").resolve()


def obtain(pins: Pins, place: CacheLayout, task: Task) -> Path:
    """Return the folder of the system, from the cache or installed now; needs root. Raises UserError on failure."""

    def make(folder: Path) -> None:
        _install(packages(pins), folder, place.log(NAME), task, _download_options(pins, place, folder))
        _finalize_root(folder / "root")

    cache_layout.obtain(NAME, key(pins), make, place, task)
    return folder_of(pins, place)


def _download_options(pins: Pins, cache_dirs: CacheLayout, folder: Path) -> list[str]:
    """Return mmdebstrap's options that reuse the .deb files of cached systems, and keep those of a smaller lab."""
    archives = '"$1"/var/cache/apt/archives'
    options = ["--skip=download/empty", "--skip=essential/unlink", f"--setup-hook=mkdir -p {archives}"]
    # apt checks only the size of an already downloaded .deb file, so reuse only downloads that are intact.
    cached = filter(cache.is_intact, sorted(cache_dirs.store.root.glob(f"{NAME}-*/{_DOWNLOADS}")))
    options += [f"--setup-hook=cp -a {shlex.quote(str(downloads))}/. {archives}" for downloads in cached]
    if pins.system_packages:
        target = shlex.quote(str(folder / _DOWNLOADS))
        options.append(f"--customize-hook=mkdir {target} && mv {archives}/*.deb {target}")
    return options


def _install(names: Iterable[str], folder: Path, log: Path, task: Task, options: Sequence[str]) -> None:
    if os.geteuid() != 0:
        raise UserError("only root can build the lab's Debian system", "run the command as root")
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")

    def tick() -> None:
        steps = [line for line in log.read_text(errors="replace").splitlines() if line.startswith("I: ")]
        task.report_state(State.BUILDING, steps[-1][3:].rstrip(".")[:60] if steps else "querying apt")

    scratch = folder / "scratch"
    scratch.mkdir()
    source = mirrors.prepare(scratch, log, tick)
    processes.run(
        [
            # mmdebstrap mounts /proc, /sys and /dev. Private namespaces remove these mounts even if it is killed.
            *(
                "unshare",
                "--mount",
                "--propagation=private",
                "--pid",
                "--fork",
                "--kill-child",
                "--mount-proc",
            ),
            *source.command,
            *("--mode=root", "--variant=minbase", "--format=directory", f"--include={','.join(names)}"),
            *(f"--dpkgopt={option}" for option in _DPKG_OPTIONS),
            *options,
            *(mirrors.SUITE, str(folder / "root"), *source.mirrors),
        ],
        log=log,
        tick=tick,
        called="mmdebstrap",
    )
    cache.remove(scratch)


def _finalize_root(root: Path) -> None:
    """Remove what belongs to this machine, and add what programs cannot create in a read-only system."""
    for path in [path for pattern in _HOST_SPECIFIC_FILES for path in root.glob(pattern)]:
        cache.remove(path) if path.is_dir() and not path.is_symlink() else path.unlink()
    for name in ("hostname", "hosts", "machine-id", "resolv.conf"):
        (root / "etc" / name).unlink(missing_ok=True)
        (root / "etc" / name).touch()
    # These programs get no security updates, so remove setuid and setgid bits to prevent privilege escalation.
    for path in map(root.joinpath, cache.walk(root)):
        mode = path.lstat().st_mode
        if stat.S_ISREG(mode) and mode & (stat.S_ISUID | stat.S_ISGID):
            path.chmod(mode & 0o777)
    (root / "usr/libexec/kubernetes/kubelet-plugins/volume/exec").mkdir(parents=True)
    # On Arch Linux, /lib64 leads to /usr/lib.
    (root / "usr/lib/ld-linux-x86-64.so.2").symlink_to("x86_64-linux-gnu/ld-linux-x86-64.so.2")
    # The browser would write its list of fonts into this machine's /var.
    shutil.move(root / _FONT_CACHE, root / "usr/lib/fontconfig-cache")
    fonts = root / "etc/fonts/fonts.conf"
    fonts.write_text(fonts.read_text().replace(f"/{_FONT_CACHE}", "/usr/lib/fontconfig-cache"))


def file(system: Path, path: SystemPath | PurePath | str) -> Path:
    """Return where an absolute path of a system is on this machine; every link is followed inside the system."""
    resolved, remaining_parts, links = system, list(PurePath(str(path)).parts), 0
    while remaining_parts:
        name = remaining_parts.pop(0)
        if name == "/":
            resolved = system
        elif name == "..":
            resolved = system if resolved == system else resolved.parent
        elif (resolved / name).is_symlink():
            if (links := links + 1) > _MAX_SYMLINKS:
                raise UserError(f"{path} is a symlink loop in {system}", "name another file")
            remaining_parts[:0] = (resolved / name).readlink().parts
        else:
            resolved /= name
    return resolved


def resolve_in_system(system: Path, path: Path) -> Path:
    """Resolve a host path below a system's folder, following symlinks inside the system and not on the host."""
    return file(system, path_in_system(system, path))


def path_in_system(system: Path, path: Path) -> Path:
    """Return the path by which the programs of a system see a file of this machine."""
    return HOST / path.relative_to(system) if path.is_relative_to(system) else path


def command(system: Path, argv: Sequence[str]) -> list[str]:
    """Return the command that runs a program of a system on this machine's files; it needs root."""
    return list(argv) if system == HOST else [str(ENTER), str(system), *argv]


def launcher(system: Path, program: SystemPath | str, enter: Path = ENTER) -> str:
    """Return a script that runs one program of a system, by its path there."""
    if PurePath(str(program)).name == "ip":
        # `ip` mounts the namespaces that it creates, and that must happen in this machine's mount namespace.
        libraries = system / "usr/lib/x86_64-linux-gnu"
        loader = [libraries / "ld-linux-x86-64.so.2", "--inhibit-cache", "--library-path", libraries]
        words = [*loader, file(system, program)]
    else:
        words = [enter, system, program]
    return f'#!/bin/sh\nexec {shlex.join(map(str, words))} "$@"\n'
