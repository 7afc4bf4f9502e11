"""The folder layout of the artifact cache, and cache lookups that report progress."""

from dataclasses import dataclass
from pathlib import Path

from clusterspec.target.inventory.problem import UserError
from clusterspec.target.programs import cache
from clusterspec.target.programs.progress import State, Task


@dataclass(frozen=True, slots=True)
class CacheLayout:
    """The folders below the cache's root."""

    root: Path

    @property
    def store(self) -> cache.Store:
        """Finished builds."""
        return cache.Store(self.root / "artifacts")

    @property
    def build_cache(self) -> Path:
        """Go's build cache; removed when everything is built."""
        return self.root / "go-build"

    def log(self, name: str) -> Path:
        """The log of the last build of ``name``."""
        return self.root / "logs" / f"{name}.log"


def obtain(name: str, key: str, make: cache.Make, place: CacheLayout, task: Task) -> Path:
    """Return the folder of a cache entry, building it if it is missing or damaged.

    `key` is the hash of the build's inputs, and `make` builds the artifact into an empty folder.
    """
    was_built = False

    def build(folder: Path) -> None:
        nonlocal was_built
        was_built = True
        damage = place.store.damage(name, key)
        task.report_state(
            State.BUILDING, "" if damage == "missing" else f"the cache entry is damaged: {damage}"
        )
        make(folder)

    try:
        entry = place.store.obtain(name, key, build, task.report_waiting)
    except BaseException as error:
        task.report_state(State.FAILED, _summarize_error(error))
        raise
    task.report_state(State.BUILT if was_built else State.CACHED, str(entry))
    return entry


def _summarize_error(error: BaseException) -> str:
    return error.says.splitlines()[0] if isinstance(error, UserError) else type(error).__name__
