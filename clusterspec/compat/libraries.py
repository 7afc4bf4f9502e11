"""Backward compatibility: the old ``provisioning.lab.images.libraries.of``, which returned `Path` objects."""

from pathlib import Path

from clusterspec.provisioning.lab.artifacts import system as systems
from clusterspec.provisioning.lab.images.libraries import list_shared_libraries


def of(program: Path, system: Path = systems.HOST) -> tuple[Path, ...]:
    """Return the paths of the shared libraries that an executable needs.

    `system` is the root file system in which the libraries are looked up. The returned paths can be opened directly
    only if that is the host's own file system.
    """
    return tuple(Path(str(library)) for library in list_shared_libraries(program, system))
