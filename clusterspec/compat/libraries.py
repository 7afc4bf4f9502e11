"""The libraries of a program as plain paths."""

from pathlib import Path

from clusterspec.provisioning.lab.artifacts import system as systems
from clusterspec.provisioning.lab.images.libraries import list_shared_libraries


def of(program: Path, system: Path = systems.HOST) -> tuple[Path, ...]:
    """Return what `list_shared_libraries` does; only those of this machine's own system can be opened."""
    return tuple(Path(str(library)) for library in list_shared_libraries(program, system))
