"""A substitute for the official Python image, for an engine that has no network.

It is Debian's minimal system with conda-forge's Python, a local apt repository and the locked wheels. So the Dockerfile
and `setup.sh` really install their packages.
"""

from __future__ import annotations

import re
import subprocess
import sys
from pathlib import Path

from clusterspec.core import paths
from clusterspec.lab.artifacts import mirrors
from clusterspec.lab.nightly_image import interpreter
from clusterspec.target.programs import cache, processes
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent

_PACKAGES = "ca-certificates git kmod libatomic1 make mount perl util-linux"
_CREATE_REPOSITORY = f"""
apt-get install --download-only --no-install-recommends --yes {_PACKAGES}
mkdir /packages
mv /var/cache/apt/archives/*.deb /packages
cd /packages
for file in *.deb; do
    name=$(echo "$file" | tr -d %)
    [ "$name" = "$file" ] || mv "$file" "$name"
    dpkg-deb --field "$name"
    echo "Filename: ./$name"
    echo "Size: $(stat -c %s "$name")"
    echo "SHA256: $(sha256sum <"$name" | cut -c -64)"
    echo
done >Packages
rm -f /etc/apt/sources.list.d/* /etc/apt/apt.conf.d/99mmdebstrap
echo "deb [trusted=yes] file:/packages ./" >/etc/apt/sources.list
"""
IMPORT_OPTIONS = tuple(
    f"--change=ENV {setting}"
    for setting in (
        "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin",
        *("PIP_NO_INDEX=1", "PIP_FIND_LINKS=/wheels", "UV_OFFLINE=1", "UV_FIND_LINKS=/wheels"),
    )
)


def read_name() -> str:
    """Return the name of the Dockerfile's base image."""
    (name,) = re.findall(r"(?m)^FROM (\S+)$", (paths.ROOT / ".devcontainer/Dockerfile").read_text())
    return name


def build_archive() -> Path:
    """Return the image's file system as a tar archive, from the lab's cache or built now."""
    layout, lock = CacheLayout(cache.default_root()), paths.ROOT / "requirements.lock"

    def build(folder: Path) -> None:
        log, scratch = layout.log("container-base"), folder / "scratch"
        scratch.mkdir()
        download = [
            sys.executable,
            "-m",
            "pip",
            "download",
            "--quiet",
            f"--python-version={interpreter.VERSION}",
            "--no-deps",
        ]
        interpreter.install(scratch / "python", log, Task(silent, "python", 1, 1))
        subprocess.run([*download, f"--requirement={lock}", f"--dest={scratch / 'wheels'}"], check=True)
        source = mirrors.prepare(scratch, log, lambda: None)
        (scratch / "repository.sh").write_text(_CREATE_REPOSITORY)
        argv = [
            *("unshare", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc", *source.command),
            *("--mode=root", "--variant=minbase", "--dpkgopt=force-unsafe-io"),
            f'--customize-hook=chroot "$1" sh -ec "$(cat {scratch}/repository.sh)"',
            f'--customize-hook=mv {scratch}/wheels "$1"',
            f'--customize-hook=cp -a {scratch}/python/. "$1"',
            *(mirrors.SUITE, str(folder / "root.tar"), *source.mirrors),
        ]
        processes.run(argv, log=log, called="mmdebstrap")
        cache.remove(scratch)

    key = cache.key(
        {
            "repository": _CREATE_REPOSITORY.encode(),
            "lock": lock.read_bytes(),
            "python": repr(interpreter.list_packages()).encode(),
        }
    )
    return layout.store.obtain("container-base", key, build) / "root.tar"
