"""Download prebuilt programs, such as kubectl, from conda-forge and cache them."""

import importlib.util
import json
import platform
import shutil
import sys
from collections.abc import Iterable
from pathlib import Path

from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache, cache_layout, conda_pins, processes
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.conda_pins import CondaPrograms
from clusterspec.target.programs.progress import Progress, State, Task, silent

_DOWNLOAD = Path(__file__).with_name("download.py")


def programs(name: str, version: str | None = None, progress: Progress = silent) -> Path:
    """Return the folder with the programs of a `[[conda]]` or `[[tool]]` of conda.toml; the first call downloads them.

    Needs neither root nor Go. Raises UserError if the download fails.
    """
    return obtain(
        conda_pins.select(conda_pins.load(), name, version),
        CacheLayout(cache.default_root()),
        Task(progress, name, 1, 1),
    )


def find_downloaded(name: str) -> Path | None:
    """Return the folder of `programs` if the cache has an undamaged copy. Nothing is downloaded."""
    store, digest = CacheLayout(cache.default_root()).store, key(conda_pins.select(conda_pins.load(), name))
    return store.entry(name, digest) if store.holds(name, digest) and not store.damage(name, digest) else None


def install(names: Iterable[str], folder: Path) -> None:
    """Copy the programs of the named pins into ``folder``.

    Symlinks would not work for other users, because only its owner can read the cache.
    """
    for name in names:
        for program in conda_pins.select(conda_pins.load(), name).programs:
            (folder / program).unlink(missing_ok=True)
            shutil.copy(programs(name) / program, folder / program)


def is_platform_supported() -> bool:
    """Return whether the pinned builds run on this machine."""
    return (platform.system(), platform.machine()) == ("Linux", "x86_64")


def key(pin: CondaPrograms) -> str:
    """Return the cache key, which covers the packages, their hashes and the programs extracted from them."""
    inputs = [pin.files, pin.programs, pin.check.command, pin.check.prints]
    return cache.key({"conda": json.dumps(inputs, sort_keys=True).encode()})


def obtain(pin: CondaPrograms, place: CacheLayout, task: Task) -> Path:
    """Return the folder with the programs of ``pin``, downloading them unless they are in the cache (`place`)."""
    return cache_layout.obtain(
        pin.name, key(pin), lambda into: _download_programs(pin, into, place.log(pin.name), task), place, task
    )


def _download_programs(pin: CondaPrograms, into: Path, log: Path, task: Task) -> None:
    """Download and extract only the programs. They need no dependency other than the host's C library."""
    manual_advice = f"install {', '.join(pin.programs)} yourself"
    if not is_platform_supported():
        raise UserError(f"{pin.name} is pinned for Linux on x86-64 only", manual_advice)
    if importlib.util.find_spec("rattler") is None:
        raise UserError(
            f"{pin.name} cannot be downloaded without py-rattler",
            f"pip install py-rattler, or {manual_advice}",
        )
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    unpacked = into / ".packages"
    packages = [f"{file}={sha256}" for file, sha256 in pin.files.items()]
    processes.run(
        [sys.executable, "-P", str(_DOWNLOAD), str(unpacked), *packages],
        log=log,
        tick=lambda: task.report_state(State.BUILDING, "downloading"),
    )
    for program in pin.programs:
        program_path = next(unpacked.glob(f"*/bin/{program}"), None)
        if program_path is None:
            raise UserError(
                f"no package of {pin.name} {pin.version} has {program}", "correct `programs` in conda.toml"
            )
        program_path.resolve().rename(into / program)
        (into / program).chmod(0o755)
    shutil.rmtree(unpacked)
    conda_pins.verify(pin.check, into)
