"""Locate the programs that the `backlog` lab variant runs outside of pods."""

from pathlib import Path, PurePosixPath

from clusterspec.lab.artifacts import pins, toolchain, trees
from clusterspec.target.programs import cache
from clusterspec.target.programs.cache_layout import CacheLayout
lazy from clusterspec.lab.lab import Lab

_ARTIFACTS_MOUNT_POINT = PurePosixPath("/opt/clusterspec/artifacts")


def artifact_folder(lab: Lab, name: str) -> Path:
    """Return the folder of an `[[unpacked]]` or `[[python]]` pin on this machine."""
    pinned = pins.load(variants=lab.variants)
    series = {pin.package: pin.series for pin in pinned.packages}
    all_trees = trees.list_trees(pinned, toolchain.find(pinned.toolchain), series, lab.artifacts.system)
    (matching_tree,) = (candidate for candidate in all_trees if candidate.name == name)
    return CacheLayout(cache.default_root()).store.entry(name, matching_tree.key)


def path_on_machine(lab: Lab, path: Path) -> PurePosixPath:
    """Return where the lab's machines see a path in `artifact_folder(…)` or in `lab.artifacts.bin`."""
    return _ARTIFACTS_MOUNT_POINT / path.resolve().relative_to(lab.artifacts.bin.resolve().parents[1])
