"""Remove everything that labs have put on this machine, including their keys and the cache.

The cache folder comes from an environment variable, so it could be a checkout or a symlink to a home directory.
Therefore only entries that the cache demonstrably created are removed.
"""

import contextlib
import re
from pathlib import Path

from clusterspec.core.state.locks import lock_exclusively
from clusterspec.lab import sweep
from clusterspec.lab.lab import LABS_DIR
from clusterspec.target.inventory.problem import Refusal
from clusterspec.target.programs import cache

# A store is a subfolder of the cache whose entries are named NAME-HASH.
_STORE_NAMES = re.compile(r"artifacts|corpus|variants")
_LOCKS_FOLDER = ".locks"
"""Every release creates this folder in a cache store before the first entry."""
_STORE_ENTRY = re.compile(r"\.locks|\.unfinished|.+-[0-9a-f]{12}")
_TOOLS = re.compile(r"tools|\.tools-\d+")
_GENERIC_NAMES = re.compile(r"debian|durations|go|go-build|go-build\.lock|java|logs|source|\.removing-.+")
"""Other cache entries of this and earlier releases. A user's own folders could have the same names."""
_REMOVAL_PREFIX = ".removing-"
_LOST_AND_FOUND = "lost+found"


def list_data_folders() -> list[Path]:
    """Return the labs' state folder and the cache folder, if they exist."""
    return [folder for folder in (LABS_DIR, cache.default_root()) if folder.exists()]


def paths_to_remove() -> list[Path]:
    """Return the paths that `purge` removes: whole folders, or only the cache's entries in a shared folder."""
    root = cache.default_root()
    if paths_to_keep():
        return [*([LABS_DIR] if LABS_DIR.exists() else []), *_find_cache_entries(root)]
    return list_data_folders()


def paths_to_keep() -> list[Path]:
    """Return the entries of the cache folder that may belong to the user, which `purge` keeps."""
    root = cache.default_root()
    cache_entries = _find_cache_entries(root)
    return [entry for entry in _entries(root) if entry not in cache_entries and entry.name != _LOST_AND_FOUND]


def _entries(folder: Path) -> list[Path]:
    return sorted(folder.iterdir()) if folder.is_dir() else []


def _find_cache_entries(root: Path) -> list[Path]:
    """Return the entries that the cache created.

    Stores and the tools symlink are recognized by their contents. Entries with generic names count only if a store or
    that symlink is present and the folder has no unknown entries.
    """
    entries = [entry for entry in _entries(root) if entry.name != _LOST_AND_FOUND]
    recognized = [entry for entry in entries if _is_store(entry) or _is_link_to_tools(entry)]
    others = [entry for entry in entries if entry not in recognized]
    if recognized:
        return entries if all(_GENERIC_NAMES.fullmatch(entry.name) for entry in others) else recognized
    # If no lab was ever built, the cache contains only the recorded scenario durations.
    only_durations = [entry.name for entry in others] == ["durations"]
    return others if only_durations and all(child.suffix == ".json" for child in _entries(others[0])) else []


def _is_store(entry: Path) -> bool:
    if entry.name.startswith(_REMOVAL_PREFIX):
        return bool(_STORE_NAMES.fullmatch(entry.name.removeprefix(_REMOVAL_PREFIX)))
    return (
        bool(_STORE_NAMES.fullmatch(entry.name))
        and (entry / _LOCKS_FOLDER).is_dir()
        and all(_STORE_ENTRY.fullmatch(child.name) for child in entry.iterdir())
    )


def _is_link_to_tools(entry: Path) -> bool:
    return (
        bool(_TOOLS.fullmatch(entry.name))
        and entry.is_symlink()
        and entry.readlink().match("artifacts/tools-*")
    )


def purge() -> None:
    """Remove every lab, and the cache's own files.

    Raises, before anything is removed:
        UserError: something is mounted below a folder.
        Refusal: another process builds a lab or an artifact.

    """
    root = cache.default_root()
    for folder in paths_to_remove():
        cache.refuse_mounts(folder)
    cache_entries = _find_cache_entries(root)
    locks = [
        *LABS_DIR.glob("persistent/*/lock"),
        *(lock for entry in cache_entries for lock in entry.glob(f"{_LOCKS_FOLDER}/*")),
    ]
    for file in locks:
        busy = Refusal(
            f"another process is building, and holds the lock {file}", "wait for that process to exit"
        )
        with lock_exclusively(file, busy=busy):
            pass
    for lab in sweep.list_labs():
        sweep.remove_lab(lab)
    # Remove the stores last. They identify the cache, so an interrupted purge can be repeated.
    for entry in (*_entries(LABS_DIR), *sorted(cache_entries, key=_is_store)):
        if entry.is_symlink() or entry.is_file():
            entry.unlink()
        else:
            cache.remove(entry)
    for folder in list_data_folders():
        # A mount point or a symlink at this path belongs to the host and stays.
        with contextlib.suppress(OSError):
            folder.rmdir()
