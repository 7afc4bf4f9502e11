"""One image with all programs, from packages that are unpacked into the cache. Nothing is installed on the host."""

import hashlib
import json
import shutil
import subprocess
import sys
import tarfile
import tomllib
from collections.abc import Mapping, Sequence
from pathlib import Path

from bench.corpus.healthy.catalogue import Program
from clusterspec.lab import artifacts
from clusterspec.lab.artifacts import debian
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache

NAME = "registry.invalid/healthy/programs:1"
USER_ID = 1000
ENVIRONMENT = ("PATH=/usr/sbin:/usr/bin:/sbin:/bin:/opt/conda/bin", "HOME=/tmp", "LANG=C.UTF-8")
ARCHIVE = "image.tar"

_CONDA_PINS = Path(__file__).with_name("conda.toml")
_CONDA_DOWNLOAD = Path(artifacts.__file__).with_name("download.py")
# Packages do not declare that they need Debian's essential ones. Python is for the visitors.
_BASE = (
    "bash",
    "coreutils",
    "dash",
    "findutils",
    "grep",
    "hostname",
    "libc-bin",
    "netbase",
    "python3",
    "sed",
)
_NOT_NEEDED = (
    "usr/share/doc",
    "usr/share/man",
    "usr/share/locale",
    "opt/conda/include",
    "opt/conda/info",
    "opt/conda/bin/mongos",
    "usr/bin/promtool",
    "usr/lib/x86_64-linux-gnu/libLLVM-14.so.1",
)
# What the packages' installation scripts would make.
_FILES = {
    "etc/passwd": f"root:x:0:0::/root:/bin/sh\napp:x:{USER_ID}:{USER_ID}::/tmp:/bin/sh\n",
    "etc/group": f"root:x:0:\napp:x:{USER_ID}:\n",
    "etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
}


def obtain(programs: Sequence[Program]) -> Path:
    """Return the cache's folder with the image as `ARCHIVE`, and with `versions.json`: each package's version."""
    packages = {*_BASE}
    for program in programs:
        if program.source == "debian":
            packages |= {program.package, *program.libraries}
    inputs = {
        "debian": " ".join(sorted(packages)).encode(),
        "conda": _CONDA_PINS.read_bytes(),
        "builder": Path(__file__).read_bytes(),
    }
    store = cache.Store(cache.default_root() / "corpus")
    return store.obtain(
        "healthy", cache.key(inputs), lambda into: _build(sorted(packages), into), lambda: None
    )


def versions(folder: Path, programs: Sequence[Program]) -> Mapping[str, str]:
    """Return the version of each program in the image of this folder, by the program's name.

    Raises:
        UserError: a program is of another series than its file says.

    """
    packaged = json.loads((folder / "versions.json").read_text(encoding="utf-8"))
    program_versions = {program.name: packaged[f"{program.source}/{program.package}"] for program in programs}
    for program in programs:
        if not f"{program_versions[program.name]}.".startswith(
            (f"{program.version}.", f"{program.version}p")
        ):
            raise UserError(
                f"{program.package} is {program_versions[program.name]}, but {program.version} was recorded",
                "record on Debian 12, or change its `version` in bench/corpus/healthy/programs/",
            )
    return program_versions


def _build(packages: Sequence[str], into: Path) -> None:
    root, downloads = into / "root", into / "downloads"
    package_versions = _unpack(packages, root, downloads)
    (into / "versions.json").write_text(json.dumps(package_versions, indent=1), encoding="utf-8")
    _archive(root, into / ARCHIVE)
    shutil.rmtree(root)
    shutil.rmtree(downloads)


def _unpack(packages: Sequence[str], root: Path, downloads: Path) -> dict[str, str]:
    """Make a root file system of these Debian packages and the pinned ones of conda-forge; return their versions."""
    package_versions = _unpack_debian(packages, root, downloads / "debian")
    package_versions |= _unpack_conda(root / "opt/conda", downloads / "conda")
    _run("rm", "--recursive", *(root / path for path in _NOT_NEEDED))
    for path, text in _FILES.items():
        (root / path).write_text(text, encoding="utf-8")
    (root / "tmp").mkdir(exist_ok=True)
    (root / "tmp").chmod(0o1777)
    return package_versions


def _run(*command: str | Path) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise UserError(
            f"{command[0]} has failed: {done.stderr.strip()[-400:]}", "run `apt-get update`, and try again"
        )
    return done.stdout


def _unpack_debian(packages: Sequence[str], root: Path, downloads: Path) -> dict[str, str]:
    (downloads / "partial").mkdir(parents=True)
    # With an empty list of installed packages, apt downloads every dependency.
    (downloads / "status").touch()
    _run(
        *("apt-get", "install", "--yes", "--download-only", "--no-install-recommends"),
        *("-o", f"Dir::State::status={downloads / 'status'}", "-o", f"Dir::Cache::archives={downloads}"),
        *("-o", "Dir::Cache::pkgcache=", "-o", "Debug::NoLocking=1"),
        *packages,
    )
    found: dict[str, str] = {}
    for file in sorted(downloads.glob("*.deb")):
        _run("dpkg-deb", "--extract", file, root)
        package, version, _ = file.name.replace("%3a", ":").split("_")
        found[f"debian/{package}"] = debian.upstream(version)
    return found


def _unpack_conda(prefix: Path, downloads: Path) -> dict[str, str]:
    pins = tomllib.loads(_CONDA_PINS.read_text(encoding="utf-8"))
    _run(
        sys.executable,
        "-P",
        _CONDA_DOWNLOAD,
        downloads,
        *(f"{file}={sha256}" for file, sha256 in pins.items()),
    )
    prefix.mkdir(parents=True)
    found: dict[str, str] = {}
    for file in pins:
        _run("cp", "--archive", "--link", "--force", f"{downloads / file}/.", prefix)
        package, version, _ = file.rsplit("-", 2)
        found[f"conda-forge/{package}"] = version
    return found


def _archive(root: Path, file: Path) -> None:
    """Write an image of one uncompressed layer, in the format of `docker save`."""
    layer = file.with_name("layer.tar")
    _run("tar", "--create", "--numeric-owner", f"--file={layer}", f"--directory={root}", ".")
    with layer.open("rb") as content:
        digest = hashlib.file_digest(content, "sha256").hexdigest()
    documents = {
        "config.json": {
            "architecture": "amd64",
            "os": "linux",
            "config": {"Env": ENVIRONMENT, "User": f"{USER_ID}:{USER_ID}"},
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]},
        },
        "manifest.json": [{"Config": "config.json", "RepoTags": [NAME], "Layers": [layer.name]}],
    }
    with tarfile.open(file, "w") as archive:
        for name, document in documents.items():
            (root / name).write_text(json.dumps(document), encoding="utf-8")
            archive.add(root / name, name)
        archive.add(layer, layer.name)
    layer.unlink()
