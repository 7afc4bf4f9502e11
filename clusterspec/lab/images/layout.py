"""Build all images as one OCI layout, in a tar for `ctr images import`.

The layers are not compressed: they are unpacked at once, on the same machine.
"""

import hashlib
import io
import json
import shutil
import tarfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import IO, Any

from clusterspec.lab.artifacts import system as systems
from clusterspec.lab.images import staging
from clusterspec.lab.images.definitions import Image
from clusterspec.lab.images.staging import ImageSources
from clusterspec.target.programs import cache
from clusterspec.target.programs.progress import State, Task

_CACHE_VERSION = b"2"  # increase it when this module's or `staging`'s output changes for the same inputs
EPOCH = "1970-01-01T00:00:00Z"
_MEDIA_TYPE_PREFIX = "application/vnd.oci.image."
_BUFFER_BYTES = 1 << 20
_Descriptor = dict[str, Any]


def archive_path(folder: Path) -> Path:
    """Return the path of the image archive that ``build`` writes into ``folder``."""
    return folder / "images.tar"


def cache_key(images: Sequence[Image], sources: ImageSources, versions: Mapping[str, str]) -> str:
    """Return the cache key, which covers the image definitions, references, file sources and cache version.

    Only the Debian system has to exist yet. The other sources are identified by their folder names, which contain the
    hash of their inputs.
    """
    inputs: dict[str, bytes] = {"recipe": _CACHE_VERSION, "system": _system_fingerprint(images, sources)}
    for image in images:
        inputs[image.name] = repr(
            (image, image.reference(versions), *_source_folder_names(image, sources))
        ).encode()
        inputs[image.name] += image.user.encode()
    return cache.key(inputs)


def _source_folder_names(image: Image, sources: ImageSources) -> Iterator[str]:
    programs = (sources.binaries / file.source for file in image.files if file.kind == "program")
    yield from (program.resolve().parent.name for program in programs)
    yield from (
        sources.trees[name].name for name in sources.trees if name in {tree.source for tree in image.trees}
    )


def _system_fingerprint(images: Sequence[Image], sources: ImageSources) -> bytes:
    """Identify the Debian system by its cache manifest or, if it has none, by the files that images copy from it."""
    manifest = sources.system.parent / cache.MANIFEST
    if sources.system != systems.HOST and manifest.exists():
        return manifest.read_bytes()
    copies = (
        copy
        for image_copies in staging.plan_copies(images, sources).values()
        for copy in image_copies
        if copy.known is None
    )
    return repr([(str(copy.to), cache.content_hash(copy.source)) for copy in copies]).encode()


def build(
    images: Sequence[Image],
    sources: ImageSources,
    versions: Mapping[str, str],
    *,
    folder: Path,
    log: Path,
    task: Task,
) -> None:
    """Build every image; ``folder`` then contains only the archive, and ``log`` the size of each layer."""
    log.parent.mkdir(parents=True, exist_ok=True)
    copies_by_image = staging.plan_copies(images, sources)
    layers: dict[str, list[_Descriptor]] = {}
    manifests: list[_Descriptor] = []
    with (
        log.open("w") as size_log,
        tarfile.TarFile(archive_path(folder), "w", copybufsize=_BUFFER_BYTES) as archive,
    ):
        for image in images:
            task.report_state(State.BUILDING, image.name)
            top_layer = _add_layer(archive, image, copies_by_image[image.name], folder)
            size_log.write(f"{image.name}: {top_layer['size']} bytes\n")
            layers[image.name] = [*(layers[image.base] if image.base else ()), top_layer]
            manifests.append(_add_manifest(archive, image, versions, layers[image.name]))
        _add_file(archive, "index.json", _json_stream({"schemaVersion": 2, "manifests": manifests}))
        _add_file(archive, "oci-layout", _json_stream({"imageLayoutVersion": "1.0.0"}))


def build_umoci_options(image: Image, versions: Mapping[str, str]) -> list[str]:
    """Return the options of `umoci config` for an image."""
    clear = ["--clear=config.entrypoint", "--clear=config.cmd", "--clear=config.env", "--clear=config.labels"]
    return [
        *clear,
        f"--created={EPOCH}",
        *(f"--config.entrypoint={word}" for word in image.entrypoint),
        *(f"--config.cmd={word}" for word in image.command),
        *(f"--config.env={setting}" for setting in image.environment),
        *([f"--config.user={image.user}"] if image.user else []),
        *(f"--config.label={name}={value}" for name, value in _labels(image, versions).items()),
    ]


def _labels(image: Image, versions: Mapping[str, str]) -> dict[str, str]:
    return {
        "org.opencontainers.image.description": image.description,
        "org.opencontainers.image.title": image.name,
        "org.opencontainers.image.version": versions[image.version_of],
    }


def _add_layer(
    archive: tarfile.TarFile, image: Image, copies: Sequence[staging.FileCopy], folder: Path
) -> _Descriptor:
    staged, file = folder / "staged", folder / "layer.tar"
    staged.mkdir(mode=0o755)
    staging.stage_image(image, copies, staged)
    with tarfile.TarFile(file, "w", format=tarfile.GNU_FORMAT, copybufsize=_BUFFER_BYTES) as layer:
        layer.add(staged, ".", filter=_set_root_owner)
    shutil.rmtree(staged)
    with file.open("rb") as content:
        file.unlink()
        return _add_blob(archive, "layer.v1.tar", content)


def _set_root_owner(member: tarfile.TarInfo) -> tarfile.TarInfo:
    member.uid = member.gid = 0
    member.uname = member.gname = ""
    return member


def _add_manifest(
    archive: tarfile.TarFile, image: Image, versions: Mapping[str, str], layers: Sequence[_Descriptor]
) -> _Descriptor:
    # A later setting of a variable replaces an earlier one.
    environment = {setting.partition("=")[0]: setting for setting in image.environment}
    runtime_config = {
        "Entrypoint": image.entrypoint,
        "Cmd": image.command,
        "Env": list(environment.values()),
        "User": image.user,
    }
    config = {
        "architecture": "amd64",
        "os": "linux",
        "created": EPOCH,
        "config": {name: words for name, words in runtime_config.items() if words}
        | {"Labels": _labels(image, versions)},
        "rootfs": {"type": "layers", "diff_ids": [layer["digest"] for layer in layers]},
    }
    manifest = {
        "schemaVersion": 2,
        "mediaType": f"{_MEDIA_TYPE_PREFIX}manifest.v1+json",
        "config": _add_blob(archive, "config.v1+json", _json_stream(config)),
        "layers": layers,
    }
    names = {
        "org.opencontainers.image.ref.name": image.name,
        "io.containerd.image.name": image.reference(versions),
    }
    return {**_add_blob(archive, "manifest.v1+json", _json_stream(manifest)), "annotations": names}


def _add_blob(archive: tarfile.TarFile, kind: str, content: io.BytesIO | io.BufferedReader) -> _Descriptor:
    digest = hashlib.file_digest(content, "sha256").hexdigest()
    size = _add_file(archive, f"blobs/sha256/{digest}", content)
    return {"mediaType": _MEDIA_TYPE_PREFIX + kind, "digest": f"sha256:{digest}", "size": size}


def _add_file(archive: tarfile.TarFile, path: str, content: IO[bytes]) -> int:
    member = tarfile.TarInfo(path)
    member.size = content.seek(0, io.SEEK_END)
    content.seek(0)
    archive.addfile(member, content)
    return member.size


def _json_stream(value: object) -> io.BytesIO:
    return io.BytesIO(json.dumps(value, sort_keys=True).encode())
