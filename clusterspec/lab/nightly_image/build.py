"""Builds the clusterspec container image with umoci, a tool that creates OCI images.

Layers are cached, so a change rebuilds only the changed layer and the layers above it.
"""

import hashlib
import json
import os
import shutil
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from clusterspec.core import paths
from clusterspec.lab.artifacts import tools
from clusterspec.lab.images import definitions, layout
from clusterspec.lab.nightly_image import architectures, layers
from clusterspec.lab.nightly_image.layers import Layer
from clusterspec.target.programs import cache, processes
from clusterspec.target.programs.cache_layout import CacheLayout, obtain
from clusterspec.target.programs.progress import Progress, State, Task, silent

ROOT = paths.ROOT
TAG = "clusterspec"
_LAYOUT = "layout"
_INDEX_TYPE = "application/vnd.oci.image.index.v1+json"
_CACHE_VERSION = b"1"  # increase it when this module's output changes for the same inputs


@dataclass(frozen=True, slots=True)
class BuiltImage:
    """A built image. `layout` is the cached OCI layout directory that contains the image under the tag `TAG`."""

    layout: Path

    @property
    def digest(self) -> str:
        """The digest of its manifest, or of its index if it has several architectures: "sha256:…"."""
        return str(json.loads((self.layout / "index.json").read_bytes())["manifests"][0]["digest"])

    @property
    def size(self) -> int:
        """The total compressed size of the layers in bytes, for all architectures."""
        return self._sum_layer_sizes(self.digest)

    def _sum_layer_sizes(self, digest: str) -> int:
        manifest = json.loads((self.layout / "blobs" / digest.replace(":", "/")).read_bytes())
        if "manifests" in manifest:
            return sum(self._sum_layer_sizes(child["digest"]) for child in manifest["manifests"])
        return sum(layer["size"] for layer in manifest["layers"])


def build(
    progress: Progress = silent, root: Path | None = None, architecture: str = architectures.NATIVE
) -> BuiltImage:
    """Return the image of this checkout; the first build takes minutes. `root` is the cache folder.

    Raises UserError if Debian's mirrors do not answer, or a build fails.
    """
    architectures.require_emulator(architecture)
    tools.use()
    version = paths.version()
    (image,) = definitions.load(Path(__file__).parent)
    image = replace(image, environment=(*image.environment, f"CLUSTERSPEC_VERSION={paths.commit()}"))
    stack = (
        layers.make_debian_layer(architecture),
        layers.make_packages_layer((ROOT / "requirements.lock").read_text(encoding="utf-8"), architecture),
        layers.make_checkout_layer(image, ROOT),
    )
    configuration = (
        *layout.build_umoci_options(image, {image.version_of: version}),
        f"--architecture={architecture}",
        f"--config.user={layers.USER}",
        f"--config.workingdir=/{layers.CHECKOUT}",
    )
    return stack_layers(stack, configuration, CacheLayout(root or cache.default_root()), progress)


def build_architectures(names: Sequence[str], progress: Progress = silent) -> BuiltImage:
    """Return one image for the named architectures. Raises UserError, before any build if an emulator is missing."""
    for name in names:
        architectures.require_emulator(name)
    images = {name: build(progress, architecture=name) for name in dict.fromkeys(names)}
    if len(images) == 1:
        return images[names[0]]
    return combine_images(images, CacheLayout(cache.default_root()), progress)


def combine_images(images: Mapping[str, BuiltImage], place: CacheLayout, progress: Progress) -> BuiltImage:
    """Return an OCI image index of `images`, from which each node pulls the image for its architecture."""
    manifests: list[dict[str, object]] = []
    for architecture, image in sorted(images.items()):
        (descriptor,) = json.loads((image.layout / "index.json").read_bytes())["manifests"]
        del descriptor["annotations"]
        manifests.append({**descriptor, "platform": {"architecture": architecture, "os": "linux"}})
    index = json.dumps({"schemaVersion": 2, "mediaType": _INDEX_TYPE, "manifests": manifests}).encode()
    sha256 = hashlib.sha256(index).hexdigest()

    def write_layout(folder: Path) -> None:
        blobs = folder / _LAYOUT / "blobs/sha256"
        blobs.mkdir(parents=True)
        sources = {
            blob.name: blob for image in images.values() for blob in image.layout.glob("blobs/sha256/*")
        }
        for name, source in sources.items():
            os.link(source, blobs / name)
        (blobs / sha256).write_bytes(index)
        tagged = {
            "mediaType": _INDEX_TYPE,
            "digest": f"sha256:{sha256}",
            "size": len(index),
            "annotations": {"org.opencontainers.image.ref.name": TAG},
        }
        (folder / _LAYOUT / "index.json").write_text(json.dumps({"schemaVersion": 2, "manifests": [tagged]}))
        (folder / _LAYOUT / "oci-layout").write_text(json.dumps({"imageLayoutVersion": "1.0.0"}))

    key = cache.key({"recipe": _CACHE_VERSION, "index": index})
    return BuiltImage(
        obtain("image-index", key, write_layout, place, Task(progress, "index", 1, 1)) / _LAYOUT
    )


def stack_layers(
    stack: Sequence[Layer], configuration: Sequence[str], place: CacheLayout, progress: Progress
) -> BuiltImage:
    """Build an image from layers, reusing the cached ones.

    `stack` lists the lowest layer first. `configuration` holds the options for `umoci config`.
    """
    base_entry: Path | None = None
    for number, layer in enumerate(stack, start=1):
        layer_configuration = configuration if number == len(stack) else ()
        inputs = {f"of the layer: {name}": value for name, value in layer.inputs.items()}
        inputs |= {"recipe": _CACHE_VERSION, "below": base_entry.name.encode() if base_entry else b""}
        name, task = f"image-{layer.name}", Task(progress, layer.name, number, len(stack))
        make = partial(_add_layer, layer, base_entry, layer_configuration, place.log(name), task)
        base_entry = obtain(
            name, cache.key(inputs | {"configuration": repr(layer_configuration).encode()}), make, place, task
        )
    if base_entry is None:
        raise ValueError("an image needs a layer")
    return BuiltImage(base_entry / _LAYOUT)


def _add_layer(
    layer: Layer, base_entry: Path | None, configuration: Sequence[str], log: Path, task: Task, folder: Path
) -> None:
    """Create an OCI layout in `folder` by adding `layer` to the image in the cache entry `base_entry`, if any."""
    log.parent.mkdir(parents=True, exist_ok=True)
    log.write_text("")
    layout_path, root, image = folder / _LAYOUT, folder / "root", f"{folder / _LAYOUT}:{TAG}"

    def umoci(*arguments: str) -> None:
        processes.run(
            ["umoci", *arguments], log=log, tick=lambda: task.report_state(State.BUILDING, arguments[0])
        )

    if base_entry is None:
        umoci("init", "--layout", str(layout_path))
        umoci("new", "--image", image)
    else:
        shutil.copytree(base_entry / _LAYOUT, layout_path, copy_function=_link_or_copy)
    root.mkdir(mode=0o755)
    started_at = root.stat().st_mtime
    layer.fill(root, log, task)
    _reset_timestamps(root, started_at)
    history = (f"--history.created={layout.EPOCH}", f"--history.created_by=clusterspec: {layer.name}")
    umoci("insert", *history, "--image", image, str(root), "/")
    umoci("config", "--no-history", f"--created={layout.EPOCH}", "--image", image, *configuration)
    shutil.rmtree(root)


def _link_or_copy(source: str, target: str) -> None:
    """Link a blob, which never changes, and copy any other file."""
    if Path(source).parent.name == "sha256":
        os.link(source, target)
    else:
        shutil.copyfile(source, target)


def _reset_timestamps(root: Path, started_at: float) -> None:
    """Set the timestamps of newly written files to 0 for reproducibility. Debian package files keep theirs."""
    for path in (root, *root.rglob("*")):
        if path.lstat().st_mtime >= started_at:
            os.utime(path, (0, 0), follow_symlinks=False)
