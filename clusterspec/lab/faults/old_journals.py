"""Migrate the fault names and saved state in journals written by earlier releases.

`faults.kinds.base` describes the current format of the saved state. A composite fault keeps the states of its parts
under "parts".
"""

from collections.abc import Mapping

from clusterspec.lab.faults.fault import Kind, SavedState
from clusterspec.lab.faults.kinds.kubernetes import ObjectAdded, ObjectChanged
from clusterspec.lab.faults.kinds.together import Together

# Maps former fault names to current names.
RENAMED_SLUGS: Mapping[str, str] = {"soa_of_nobody": "soa_mname_unknown"}


def is_former(memo: SavedState) -> bool:
    """Return whether the saved state uses a legacy format."""
    return any(map(is_former, memo["parts"])) if "parts" in memo else "was" not in memo


def migrate_saved_state(memo: SavedState) -> tuple[Kind, SavedState] | None:
    """Convert legacy saved state to a fault kind and state that revert the same change.

    Return None if the change involves anything other than Kubernetes objects.
    """
    match memo:
        case {"parts": former}:
            parts = [migrated for part_state in former if (migrated := migrate_saved_state(part_state))]
            if len(parts) == len(former):
                return Together(tuple(kind for kind, _ in parts)), {
                    "parts": [part_state for _, part_state in parts]
                }
        case {"path": str(path), "restore": restore}:
            return ObjectChanged(path, {}), {"was": {path: {"restore": restore}}, "held": []}
        case {"path": str(path), "original": original}:
            restore = {key: value for key, value in original.items() if key != "status"}
            saved = {"restore": restore, "original": original}
            # With `anew`, the object is deleted and recreated instead of patched.
            return ObjectChanged(path, {}, anew=True), {"was": {path: saved}, "held": []}
        case {"path": str(path)} if path.startswith(("/api/", "/apis/")) and "/secrets/" not in path:
            # Secrets are excluded: the legacy format cannot distinguish an added Secret from an overwritten one.
            return ObjectAdded(path.rpartition("/")[0], {}), {"was": {path: None}, "held": []}
        case _:
            pass
    return None
