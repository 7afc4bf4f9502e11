"""Builds the image seed of the kind node: a containerd root with the control plane and the samples' images."""

from __future__ import annotations

import tempfile
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path, PurePosixPath

from clusterspec.lab.artifacts import build, pins
from clusterspec.lab.images import definitions, layout, seed
from clusterspec.lab.images.staging import ImageSources
from clusterspec.target.programs import cache as caches
from clusterspec.target.programs import conda
from clusterspec.target.programs.cache_layout import CacheLayout
from clusterspec.target.programs.progress import Task, silent
from tests.products import built
from tests.products.sso.artifacts import install_keycloak
from tests.products.throwaway import debian

NODE_IMAGES = (
    *("busybox", "runtime", "pause", "etcd", "coredns", "local-path-provisioner"),
    *("kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"),
)
SAMPLE_IMAGES = (
    *("source-controller", "kustomize-controller", "notification-controller", "argocd"),
    *("cert-manager-controller", "cert-manager-cainjector", "cert-manager-webhook"),
    *("traefik", "external-dns", "restic", "gitea", "keycloak"),
)
# Tags that do not come from the lab's pins. They stay the same when Debian updates a package.
_TAGS = {
    "busybox-static": "1.35.0",
    "catatonit": "0.1.7",
    "libc6-dev": "2.36",
    "etcd": "3.5.16-0",
    "argocd": "v3.1.16",
}


class _TaggedImage(definitions.Image):
    def reference(self, _versions: Mapping[str, str]) -> str:
        return self.version_of


@dataclass(frozen=True)
class Release:
    """One version of a program as an image: a folder of the cache on top of the image `base`."""

    reference: str
    base: str
    files: Path
    entrypoint: str
    environment: tuple[str, ...] = ()

    def define_image(self) -> definitions.Image:
        tree = definitions.Tree(PurePosixPath("/"), "artifact", self.reference, (caches.MANIFEST,))
        name, environment = self.reference.partition("/")[2], (definitions._PATH, *self.environment)
        return _TaggedImage(
            name, name, self.reference, self.base, (self.entrypoint,), (), environment, {}, (), (tree,), None
        )


def _find_program(name: str) -> Path:
    """Return the file of a program, which is downloaded or compiled unless it is in the cache."""
    if name == "etcd":
        return debian.unpack_system() / "usr/bin/etcd"
    if name in {"argocd", "redis-server"}:
        return built.programs(name.removesuffix("-server")) / name
    lab_pins = pins.load()
    for pin in (*lab_pins.conda_pins(), *lab_pins.tools):
        if name in pin.programs:
            return conda.programs(pin.name) / name
    (module,) = (module for module in lab_pins.modules if name in module.binaries)
    return built.of_the_lab(module.name) / name


@cache
def build_seed(
    names: Collection[str] = (*NODE_IMAGES, *SAMPLE_IMAGES), more: tuple[Release, ...] = ()
) -> Path:
    """Return a containerd root in which these images are unpacked. Their references are the lab's."""
    lab_pins, cache_dirs, task = (
        pins.load(),
        CacheLayout(caches.default_root()),
        Task(silent, "kind-seed", 1, 1),
    )
    versions = {
        pin.name: pin.version for pin in (*lab_pins.conda_pins(), *lab_pins.modules, *lab_pins.mavens)
    } | _TAGS
    own_images = map(definitions._read_image, sorted(Path(__file__).with_name("images").glob("*.toml")))
    versions |= {release.reference: release.reference.rpartition(":")[2] for release in more}
    images_by_name = {image.name: image for image in (*definitions.load(), *own_images)}
    images = [*(images_by_name[name] for name in names), *(release.define_image() for release in more)]
    with tempfile.TemporaryDirectory() as links:
        for program in {file.source for image in images for file in image.files if file.kind == "program"}:
            Path(links, program).symlink_to(_find_program(program))
        trees = {"keycloak": install_keycloak()} if "keycloak" in names else {}
        trees |= {release.reference: release.files for release in more}
        sources = ImageSources(Path(links), trees, build.debian_system())

        def import_images(folder: Path) -> None:
            log = cache_dirs.log("kind-seed")
            layout.build(images, sources, versions, folder=folder, log=log, task=task)
            seed.import_images(layout.archive_path(folder), folder, log, task, sources.system)
            layout.archive_path(folder).unlink()

        return seed.containerd_root(
            cache_dirs.store.obtain("kind-seed", layout.cache_key(images, sources, versions), import_images)
        )
