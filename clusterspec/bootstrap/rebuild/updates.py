"""Detects data loss from in-place updates of machines and disks in a Terraform plan.

Results contain only attribute names, because values may be secrets.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, cast

from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty

_DISK_BLOCK = re.compile(r"(?:[a-z0-9_]+_)?(?:disks?|block_device|mount_?points?|volumes)|rootfs|tpm_state")
# The Telmate Proxmox provider nests one list per bus and slot, as in disks.scsi.scsi1.disk. The bpg Proxmox provider
# has a single list of all disks.
_SLOT = re.compile(r"(?:ide|sata|scsi|virtio)\d*|disk|passthrough")
_REMOVABLE_MEDIA = frozenset({"cdrom", "cloudinit"})
_SLOT_ATTRIBUTES = ("slot", "interface", "unit_number", "lun", "device_name")
"""The attributes that identify a disk within a machine."""
_SIZE_ATTRIBUTES = ("size", "size_gb", "disk_size", "disk_size_gb", "volume_size")
_SIZE = re.compile(r"(\d+(?:\.\d+)?) ?([KMGT]?)i?B?", re.IGNORECASE)
_NODE_COUNT_ATTRIBUTES = ("node_count", "desired_size", "desired_capacity", "desired_nodes", "target_size")
_OS_IMAGE_ATTRIBUTES = ("image", "image_id", "image_name", "operating_system", "os", "os_id")


@dataclass(frozen=True, slots=True)
class DestructiveEffect:
    """A destructive effect of an update.

    `action` says what happens to the resource, such as "loses a disk", and `why` names the attribute change.
    `judged` is False if the plan leaves the effect uncertain.
    """

    action: str
    why: str
    judged: bool = True


def find_harms(change: JsonObject) -> Iterator[DestructiveEffect]:
    """Yield the certain and possible losses from updating a valuable resource."""
    before, after, unknown = (
        mapping_or_empty(change.get(key)) for key in ("before", "after", "after_unknown")
    )
    yield from _check_attributes(before, after, unknown, "")
    for name in _OS_IMAGE_ATTRIBUTES:
        if before.get(name) and after.get(name) not in (None, before[name]):
            yield DestructiveEffect("may be installed anew", f"its {name} changes", judged=False)


def _check_attributes(
    before: JsonObject, after: JsonObject, unknown: JsonObject, prefix: str
) -> Iterator[DestructiveEffect]:
    """Check a block and its nested blocks. `unknown` is True where a value is known only after the apply."""
    # Only the resource's own size is compared here. `_check_disks` compares the sizes of its disks.
    if not prefix and (name := _find_reduced_size(before, after)):
        yield DestructiveEffect("shrinks", f"its {name} is smaller")
    for name, old in sorted(before.items()):
        new, path = after.get(name), f"{prefix}{name}"
        if name in _NODE_COUNT_ATTRIBUTES and isinstance(old, int) and isinstance(new, int) and new < old:
            yield DestructiveEffect("loses nodes", f"its {path} is smaller")
        elif _DISK_BLOCK.fullmatch(name):
            yield from _check_disks(old, new, unknown.get(name), path)
        elif name in ("devices", "scaling_config", "default_node_pool", "node_pool"):
            for old_block, new_block in zip(_list_entries(old), _list_entries(new), strict=False):
                yield from _check_attributes(
                    old_block, new_block, _get_first_entry(unknown.get(name)), f"{path}."
                )


def _check_disks(before: object, after: object, unknown: object, path: str) -> Iterator[DestructiveEffect]:
    """Compare the values of one disk attribute, such as `disk = [{interface = "scsi0", size = 32}]`.

    Groups of buses and slots, as in `disks.scsi.scsi1.disk`, are followed down to the disks.
    """
    old = [entry for entry in _list_entries(before) if not _is_removable_medium(entry)]
    new = [entry for entry in _list_entries(after) if not _is_removable_medium(entry)]
    if old and unknown is True:
        yield DestructiveEffect("may lose a disk", f"its {path} is known only after the apply", judged=False)
    elif _get_first_entry(new).get("ignore") is True:  # Telmate: Terraform leaves this slot alone
        return
    elif slots := _list_slots(old):
        new_block, unknown_values = _get_first_entry(new), _get_first_entry(unknown)
        for slot in slots:
            yield from _check_disks(
                old[0][slot], new_block.get(slot), unknown_values.get(slot), f"{path}.{slot}"
            )
    elif len(new) < len(old):
        yield DestructiveEffect("loses a disk", f"its {path} has fewer entries")
    else:
        yield from _compare_disks(old, new, path)


def _list_slots(entries: list[JsonObject]) -> list[str]:
    """Return the member names if the only entry is a group of buses or slots rather than a disk."""
    if len(entries) != 1 or _parse_sizes(entries[0]):
        return []
    return sorted(filter(_SLOT.fullmatch, entries[0]))


def _compare_disks(old: list[JsonObject], new: list[JsonObject], path: str) -> Iterator[DestructiveEffect]:
    """Compare disks, matching them by slot if all have one, and otherwise by order."""
    slot_attribute = next(
        (name for name in _SLOT_ATTRIBUTES if all(entry.get(name) is not None for entry in (*old, *new))), ""
    )
    new_disks_by_slot = {str(entry.get(slot_attribute, number)): entry for number, entry in enumerate(new)}
    for number, disk in enumerate(old):
        successor = new_disks_by_slot.get(str(disk.get(slot_attribute, number)))
        if successor is None:
            yield DestructiveEffect(
                "loses a disk", f"its {path} no longer has a disk with the same {slot_attribute}"
            )
        elif name := _find_reduced_size(disk, successor):
            yield DestructiveEffect("loses a disk", f"the {name} of its {path} is smaller")


def _is_removable_medium(entry: JsonObject) -> bool:
    return any(str(entry.get(name)) in _REMOVABLE_MEDIA for name in ("type", "media", "device"))


def _list_entries(value: object) -> list[JsonObject]:
    return [cast("dict[str, Any]", value)] if isinstance(value, dict) else list(filter_mappings(value))


def _get_first_entry(value: object) -> JsonObject:
    return mapping_or_empty(next(iter(_list_entries(value)), None))


def _find_reduced_size(before: JsonObject, after: JsonObject) -> str:
    """The attribute with a size that has become smaller; "" if there is none."""
    old, new = _parse_sizes(before), _parse_sizes(after)
    return next((name for name in old if name in new and 0 < new[name] < old[name]), "")


def _parse_sizes(attributes: JsonObject) -> dict[str, float]:
    """Return the size attributes in gigabytes, the usual unit of a plain number."""
    matches = {name: _SIZE.fullmatch(str(attributes.get(name))) for name in _SIZE_ATTRIBUTES}
    return {
        name: float(size[1]) * 1024.0 ** ("KMGT".index(size[2].upper() or "G") - 2)
        for name, size in matches.items()
        if size
    }
