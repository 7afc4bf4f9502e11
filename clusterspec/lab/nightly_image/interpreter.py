"""The Python interpreter of the image."""

import sys
import tomllib
from pathlib import Path

from clusterspec.lab.artifacts import pythons, system
from clusterspec.lab.nightly_image.architectures import NATIVE
from clusterspec.target.programs import cache, processes
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import State, Task

_LOCK = tomllib.loads(Path(__file__).with_name("python.lock").read_text(encoding="utf-8"))
VERSION: str = _LOCK["version"]
_PREFIX = Path("opt/python")
_PROGRAM = _PREFIX / f"bin/python{VERSION}"
_LIBRARY = _PREFIX / f"lib/python{VERSION}"
PACKAGES = _LIBRARY / "site-packages"
_UNUSED = (
    *("conda-meta", "include", "man", "share/man", "share/doc", "share/info", "ssl/certs", "**/__pycache__"),
    *(f"lib/python{VERSION}/{name}" for name in ("idlelib", "test", "tkinter", "turtledemo")),
)


def list_packages(architecture: str = NATIVE) -> list[str]:
    """Return the pinned packages, each as PLATFORM/FILE=SHA256."""
    return [f"{file}={sha256}" for file, sha256 in _LOCK[architecture].items()]


def install(root: Path, log: Path, task: Task, architecture: str = NATIVE) -> None:
    """Install Python below the root of a Debian image, as `python` and `python3`. Raises UserError."""
    prefix, downloads = root / _PREFIX, root / ".downloads"
    script = Path(__file__).parent / "link_packages.py"
    processes.run(
        [
            sys.executable,
            "-P",
            str(script),
            str(prefix),
            f"/{_PREFIX}",
            str(downloads),
            *list_packages(architecture),
        ],
        log=log,
        called="the download of Python",
        tick=lambda: task.report_state(State.BUILDING, "downloading Python"),
    )
    for path in (downloads, *(path for pattern in _UNUSED for path in prefix.glob(pattern))):
        cache.remove(path)
    # Python must trust the same CAs as Debian's programs.
    (prefix / "ssl/cert.pem").symlink_to("/etc/ssl/certs/ca-certificates.crt")
    (prefix / "ssl/certs").symlink_to("/etc/ssl/certs")
    (root / "usr/local/bin").mkdir(parents=True, exist_ok=True)
    for name in ("python", "python3"):
        (root / "usr/local/bin" / name).symlink_to(f"/{_PROGRAM}")


def obtain_native(log: Path, task: Task) -> Path:
    """Return a cached copy that runs on this machine. Its compiled files suit every architecture."""
    key = cache.key({"packages": repr(list_packages()).encode()})
    store = CacheLayout(cache.default_root()).store
    return store.obtain("image-python", key, lambda root: install(root, log, task)) / _PROGRAM


def compile_all(root: Path, log: Path, task: Task) -> None:
    """Compile every module below the root of an image, whichever Python runs the build."""
    pythons.compile_all(root, log, task, system.HOST, python=obtain_native(log, task))
