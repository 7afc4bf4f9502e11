"""The libraries of a program as plain paths."""

from pathlib import Path

from clusterspec.provisioning.lab.artifacts import system as systems
from clusterspec.provisioning.lab.images.libraries import list_shared_libraries


def of(program: Path, system: Path = systems.HOST) -> tuple[Path, ...]:
    """Return a program's shared libraries as paths, which can be opened only for the host system."""
    return tuple(Path(str(library)) for library in list_shared_libraries(program, system))
