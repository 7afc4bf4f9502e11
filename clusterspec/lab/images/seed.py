"""Create the image seed: a containerd data directory (root) with all images imported and unpacked.

Each lab node starts with a copy, so no node has to import images.
"""

from collections.abc import Mapping
from pathlib import Path

from clusterspec.lab.artifacts import system as systems
from clusterspec.target.programs import cache, processes
from clusterspec.target.programs.progress import State, Task

SCRIPT = Path(__file__).with_name("seed.sh")


def containerd_root(folder: Path) -> Path:
    """Return the containerd root that ``import_images`` creates in ``folder``."""
    return folder / "root"


def cache_key(images: bytes, versions: Mapping[str, str]) -> str:
    """The cache key: a hash of the images, containerd's version, and the script."""
    inputs = {"images": images, "containerd": versions["containerd"].encode(), "script": SCRIPT.read_bytes()}
    return cache.key(inputs)


def import_images(tar: Path, folder: Path, log: Path, task: Task, system: Path = systems.HOST) -> None:
    """Import ``tar`` with a separate containerd; needs root. Raises UserError on failure."""
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    containerd_root(folder).mkdir(mode=0o711)
    unshare_command = ["unshare", "--mount", "--pid", "--net", "--fork", "--kill-child", "--mount-proc"]
    processes.run(
        # Pass the script's text, not its path: the Debian system would hide a checkout below /usr.
        systems.command(
            system,
            [
                *unshare_command,
                "sh",
                "-c",
                SCRIPT.read_text(),
                SCRIPT.name,
                str(containerd_root(folder)),
                str(tar),
            ],
        ),
        log=log,
        tick=lambda: task.report_state(State.BUILDING, "importing"),
    )
