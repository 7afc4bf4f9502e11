"""Compile the programs of one Go module for the lab."""

import fcntl
import os
import re
import shutil
from collections.abc import Callable, Generator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

from clusterspec.lab.artifacts import source, toolchain
from clusterspec.lab.artifacts.pins import GoModule
from clusterspec.lab.artifacts.toolchain import Go
from clusterspec.target.programs import cache, processes
from clusterspec.target.programs.conda_pins import verify
from clusterspec.target.programs.progress import State, Task

_BYTES_PER_COMPILER = 3 << 30  # covers the GOMEMLIMIT that `toolchain` sets
_VERSION_SUFFIX = re.compile(r"/v\d+$")


def key(module: GoModule, go: Go) -> str:
    """The cache key: the pin, every file of the go.mod folder, the toolchain and the settings."""
    inputs: dict[str, bytes] = {
        "pin": module.serialize_pin(),
        "toolchain": f"{go.version} {go.architecture}".encode(),
    }
    return cache.key(inputs | {f"source/{path}": content for path, content in module.source().items()})


def build(module: GoModule, go: Go, into: Path, *, build_cache: Path, log: Path, task: Task) -> None:
    """Build the programs of ``module`` into ``into`` under the lab's names. Raises UserError on failure."""
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    settings = module.settings
    argv = [
        str(go.program),
        "build",
        "-v",
        "-p",
        str(_compiler_count()),
        *settings.flags,
        "-ldflags",
        " ".join(settings.ldflags),
    ]
    with lock_build_cache(build_cache), prepare_build_folder(module, go, build_cache) as folder:
        processes.run(
            [*argv, "-o", f"{into}/", *module.binaries.values()],
            log=log,
            cwd=folder,
            environment=toolchain.environment(settings, build_cache),
            tick=lambda: task.report_state(State.BUILDING, _describe_progress(log)),
        )
    _rename_binaries(module.binaries, into)
    if module.check:
        verify(module.check, into)


def _compiler_count() -> int:
    """Return the number of parallel compiler processes, which does not affect the build output."""
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    return max(2, min(len(os.sched_getaffinity(0)), memory // _BYTES_PER_COMPILER))


def download(
    module: GoModule,
    go: Go,
    *,
    build_cache: Path,
    log: Path,
    tick: Callable[[], None],
    more: Sequence[GoModule] = (),
) -> None:
    """Download the dependencies of a module, and of ``more`` modules that share its go.mod.

    The packages are listed with their build settings. Without its build tags, a program would have different imports,
    and would include files that embed data missing from the patched copy. Raises UserError on failure.
    """
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    modules_by_settings: dict[object, list[GoModule]] = {}
    for pin in (module, *more):
        modules_by_settings.setdefault(
            (pin.settings.flags, *sorted(pin.settings.environment.items())), []
        ).append(pin)
    with lock_build_cache(build_cache), prepare_build_folder(module, go, build_cache) as folder:
        for pins in modules_by_settings.values():
            settings = pins[0].settings
            packages = [package for pin in pins for package in pin.binaries.values()]
            argv = [str(go.program), "list", *settings.flags, "-deps", "-f", "{{if false}}{{end}}", *packages]
            environment = toolchain.environment(settings, build_cache)
            processes.run(argv, log=log, cwd=folder, environment=environment, tick=tick)


@contextmanager
def prepare_build_folder(module: GoModule, go: Go, build_cache: Path) -> Generator[Path]:
    """Yield the go.mod folder to build in: the pinned folder, or a copy that includes the patched modules.

    The copy is created once for all programs of the go.mod, and is discarded with Go's build cache.
    """
    if not module.changed:
        yield module.folder
        return

    def make(folder: Path) -> None:
        source.lay_out(module, go, build_cache, folder / "source")
        # Symlinks must not point into a checkout, because other checkouts with the same pins share this folder.
        for name in ("go.mod", "go.sum"):
            (folder / "source" / name).unlink()
            shutil.copyfile(module.folder / name, folder / "source" / name)

    digest = cache.key({"changes": module.changes()} | module.source())
    yield cache.Store(build_cache / "sources").obtain(module.folder.name, digest, make) / "source"


def _rename_binaries(binaries: Mapping[str, str], folder: Path) -> None:
    """Rename each binary from Go's default (the last package path element, without /vN) to its pinned name."""
    for name, package in binaries.items():
        built = folder / Path(_VERSION_SUFFIX.sub("", package)).name
        built.rename(folder / name)


def _describe_progress(log: Path) -> str:
    """Summarize the build's progress from its log, which has a line per compiled package and downloaded module."""
    lines = log.read_text(errors="replace").splitlines()
    compiled = [line for line in lines if not line.startswith(("go: ", "#", " "))]
    if not compiled:
        return lines[-1].removeprefix("go: ") if lines else "resolving modules, or linking"
    return f"{len(compiled)} packages, now {compiled[-1][-60:]}"


@contextmanager
def lock_build_cache(build_cache: Path) -> Generator[None]:
    """Hold a shared lock on Go's build cache, so that no process removes it."""
    build_cache.mkdir(parents=True, exist_ok=True)
    with build_cache.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_SH)
        yield


def discard(build_cache: Path) -> bool:
    """Remove Go's build cache (several GB) unless a build uses it. Return whether it was removed."""
    if not build_cache.exists():
        return True
    with build_cache.with_suffix(".lock").open("w") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        cache.remove(build_cache)
    return True
