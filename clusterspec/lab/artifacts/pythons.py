"""A Python application with the standard library and its dependencies, as a folder for an image.

The image takes the interpreter from Debian. The dependencies are wheels that a separate lock file pins by hash,
independently of the project's environment.
"""

import json
import shutil
import sys
from pathlib import Path

from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.artifacts.pins import PythonTree
from clusterspec.lab.artifacts.system_path import SystemPath
from clusterspec.target.programs import cache, processes
from clusterspec.target.programs.progress import State, Task

INTERPRETER = "python3.11-minimal"  # the Debian package whose version is part of the cache key
_PYTHON = SystemPath("/usr/bin/python3.11")
_STDLIB = SystemPath("/usr/lib/python3.11")
# The directory in which Debian's Python looks for packages that pip installed.
_PACKAGES = "usr/local/lib/python3.11/dist-packages"
# Parts of the standard library that no server needs, and compiled files, whose timestamps would not match.
_STDLIB_EXCLUDES = (
    *("__pycache__", "config-*", "ensurepip", "idlelib"),
    *("lib2to3", "pydoc_data", "test", "tkinter"),
)
_CACHE_VERSION = b"1"  # increase it when this module's output changes for the same inputs
# The platforms of accepted wheels, independent of the interpreter that runs pip.
_PLATFORMS = (
    *("manylinux_2_34", "manylinux_2_28", "manylinux_2_17"),
    *("manylinux2014", "manylinux_2_12", "manylinux_2_5"),
)


def key(tree: PythonTree, interpreter: str) -> str:
    """The cache key: the lock, the omitted paths, and the version of the interpreter."""
    inputs = {
        "recipe": _CACHE_VERSION,
        "interpreter": interpreter.encode(),
        "lock": tree.lock.read_bytes(),
        "without": json.dumps(tree.without).encode(),
    }
    return cache.key(inputs)


def build(tree: PythonTree, into: Path, log: Path, task: Task, system: Path = systems.HOST) -> None:
    """Fill ``into`` with the compiled library and packages, as an image's root. Raises UserError if pip fails."""
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    install(tree, into, log, task)
    shutil.copytree(
        systems.file(system, _STDLIB),
        _STDLIB.copy_in(into),
        ignore=shutil.ignore_patterns(*_STDLIB_EXCLUDES),
        copy_function=lambda source, to: shutil.copy2(systems.resolve_in_system(system, Path(source)), to),
    )
    compile_all(into, log, task, system)


def install(
    tree: PythonTree,
    into: Path,
    log: Path,
    task: Task,
    machine: str = "x86_64",
    *,
    version: str = "3.11",
    folder: Path | str = _PACKAGES,
) -> Path:
    """Install the wheels for ``machine`` below ``into``; return their folder. Raises UserError if pip fails.

    ``version`` and ``folder`` describe the interpreter, which by default is Debian's.
    """
    packages = into / folder
    pip = (sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--no-compile")
    strict = ("--no-deps", "--only-binary=:all:", "--require-hashes")
    interpreter = ("--implementation=cp", f"--python-version={version}")
    platforms = (f"--platform={platform}_{machine}" for platform in _PLATFORMS)
    argv = (*pip, *strict, *interpreter, *platforms, "--target", str(packages), "-r", str(tree.lock))
    processes.run(argv, log=log, tick=lambda: task.report_state(State.BUILDING, "installing"))
    for pattern in tree.without:
        for path in sorted(packages.glob(pattern)):
            shutil.rmtree(path) if path.is_dir() else path.unlink()
    return packages


def compile_all(
    root: Path, log: Path, task: Task, system: Path = systems.HOST, *, python: Path | None = None
) -> None:
    """Compile every module below ``root``, the root of an image, with ``python`` or else Debian's interpreter.

    Files in an image have no timestamps, so compiled files must not be checked against them.
    """
    compiler = ("-m", "compileall", "-q", "--invalidation-mode", "unchecked-hash", "-s", str(root), "-p", "/")
    processes.run(
        systems.command(system, (str(python or _PYTHON), *compiler, str(root))),
        log=log,
        tick=lambda: task.report_state(State.BUILDING, "compiling"),
    )
