"""Write container images directly into the storage folder of a Docker registry (CNCF Distribution).

No running registry or push is needed: a registry that starts with this folder serves the images.
"""

import gzip
import hashlib
import io
import json
import tarfile
from functools import cache
from pathlib import Path
from typing import Any

_STORAGE_PREFIX = "docker/registry/v2"
_MANIFEST_TYPE = "application/vnd.docker.distribution.manifest.v2+json"
_CONFIG_TYPE = "application/vnd.docker.container.image.v1+json"
_LAYER_TYPE = "application/vnd.docker.image.rootfs.diff.tar.gzip"


def publish_image(folder: Path, name: str, tag: str, busybox: bytes) -> bool:
    """Write an image with BusyBox and a file with the image's own name; return False if it exists.

    All images of a folder share the layer with BusyBox.
    """
    repository = folder / _STORAGE_PREFIX / "repositories" / name
    current = repository / "_manifests/tags" / tag / "current/link"
    if current.exists():
        return False
    layers = [_build_layer("bin/busybox", busybox, 0o755), _build_layer("name", name.encode(), 0o644)]
    config = {
        "architecture": "amd64",
        "os": "linux",
        "config": {"Entrypoint": ["/bin/busybox"], "Labels": {"org.opencontainers.image.title": name}},
        "rootfs": {"type": "layers", "diff_ids": [_digest(plain) for plain, _packed in layers]},
        "history": [{"created": "1970-01-01T00:00:00Z"}] * len(layers),
        "created": "1970-01-01T00:00:00Z",
    }
    blobs = [(_CONFIG_TYPE, _json(config)), *((_LAYER_TYPE, packed) for _plain, packed in layers)]
    descriptors = [
        {"mediaType": kind, "size": len(blob), "digest": _add_repository_blob(folder, repository, blob)}
        for kind, blob in blobs
    ]
    manifest = _json(
        {"schemaVersion": 2, "mediaType": _MANIFEST_TYPE, "config": descriptors[0], "layers": descriptors[1:]}
    )
    _tag_image(repository, tag, _store_blob(folder, manifest))
    return True


def copy(folder: Path, name: str, tag: str, layout: Path) -> None:
    """Copy the single image of an OCI layout into the registry's storage folder."""
    (image,) = json.loads((layout / "index.json").read_bytes())["manifests"]

    def blob(digest: str) -> bytes:
        return (layout / "blobs" / digest.replace(":", "/")).read_bytes()

    repository, manifest = folder / _STORAGE_PREFIX / "repositories" / name, blob(image["digest"])
    content = json.loads(manifest)
    for descriptor in (content["config"], *content["layers"]):
        _add_repository_blob(folder, repository, blob(descriptor["digest"]))
    _tag_image(repository, tag, _store_blob(folder, manifest))


def _tag_image(repository: Path, tag: str, digest: str) -> None:
    kind, _, hex_digest = digest.partition(":")
    _write_link(repository / "_manifests/revisions" / kind / hex_digest, digest)
    _write_link(repository / "_manifests/tags" / tag / "index" / kind / hex_digest, digest)
    # Last, so that the tag never refers to a partial image.
    _write_link(repository / "_manifests/tags" / tag / "current", digest)


@cache
def _build_layer(path: str, content: bytes, mode: int) -> tuple[bytes, bytes]:
    """Return a layer with one file, plain and compressed; the result is deterministic."""
    plain = io.BytesIO()
    with tarfile.open(fileobj=plain, mode="w") as archive:
        member = tarfile.TarInfo(path)
        member.size, member.mode = len(content), mode
        archive.addfile(member, io.BytesIO(content))
    return plain.getvalue(), gzip.compress(plain.getvalue(), compresslevel=1, mtime=0)


def _add_repository_blob(folder: Path, repository: Path, blob: bytes) -> str:
    digest = _store_blob(folder, blob)
    kind, _, hex_digest = digest.partition(":")
    _write_link(repository / "_layers" / kind / hex_digest, digest)
    return digest


def _store_blob(folder: Path, blob: bytes) -> str:
    digest = _digest(blob)
    kind, _, hex_digest = digest.partition(":")
    data = folder / _STORAGE_PREFIX / "blobs" / kind / hex_digest[:2] / hex_digest / "data"
    data.parent.mkdir(parents=True, exist_ok=True)
    if not data.exists():
        data.write_bytes(blob)
    return digest


def _write_link(link_folder: Path, digest: str) -> None:
    link_folder.mkdir(parents=True, exist_ok=True)
    (link_folder / "link").write_text(digest)


def _digest(data: bytes) -> str:
    return f"sha256:{hashlib.sha256(data).hexdigest()}"


def _json(value: Any) -> bytes:
    return json.dumps(value, sort_keys=True, separators=(",", ":")).encode()
