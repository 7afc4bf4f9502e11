"""Variants, the optional configurations of the lab.

Each variant is a folder in this package, selected by the inventory's `cluster.variants`.

`variant.toml` sets the fields of `Variant`. Everything else in the folder is optional; it extends the default lab, or
replaces the part with the same name:

    platform/            files for the platform's repository; a new Flux Kustomization is added to the root
    *.py                 `UNIT` or `UNITS`: bootstrap units
                         `MORE`: additional readiness checks for Kustomizations
                         `variables(lab)`: additional Flux substitution variables
                         `completed(inventory, workspace)`: adds inventory keys that depend on the lab's paths
    manifests/           templates for the units
    pins.toml, modules/  additional programs
    images/              image definitions

A subfolder with its own `variant.toml` is an item, such as `backlog/website`. It has the same layout and is enabled
with its variant. If an item does not become ready, the bootstrap continues and only that item's scenarios fail.

A `standalone` variant is a different platform. It reuses only the units and images that it lists, and also has:

    inventory.toml       the inventory from which it is built
    *.py                 `topology(inventory)`: its hosts and networks

A variant with a `[subset]` table is a smaller lab. It keeps only the parts of the default lab that the table lists.
"""

import tomllib
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from clusterspec.target.inventory.problem import UserError

VARIANTS_DIR = Path(__file__).parent
FILE = "variant.toml"


@dataclass(frozen=True, slots=True)
class Edit:
    """A text replacement in a file of the platform's repository.

    `text` must occur exactly once, and is replaced with `by`. If `until` is set, everything up to its next
    occurrence is replaced too; "" means the end of the file.
    """

    file: str
    text: str
    by: str = ""
    until: str | None = None


@dataclass(frozen=True, slots=True)
class Subset:
    """The parts of the default lab that a smaller lab keeps. Its units run directly, without OpenTofu or Flux."""

    notice: str
    """Tells the reader of a report what this lab leaves out."""
    relative_duration: float
    """Scales the default lab's durations for the forecast of a first run."""
    programs: Collection[str]
    """Names of prebuilt programs in pins.toml."""
    packages: Collection[str]
    """Debian packages, instead of those in debian-packages.txt."""
    images: Collection[str]
    units: Collection[str]
    stand_ins: Collection[str]
    scenarios: Collection[str]
    """Patterns of the shipped scenarios that must pass. The other shipped scenarios are deselected."""


@dataclass(frozen=True, slots=True)
class Variant:
    """A lab variant, as defined by its `variant.toml`."""

    folder: Path
    description: str
    inventory: Mapping[str, Any] = field(default_factory=dict[str, Any])
    """Keys merged into the lab's inventory. An array of tables is appended."""
    without_keys: Iterable[str] = ()
    """Inventory keys removed before the merge, such as `identity.allowed_group`."""
    without_files: Iterable[str] = ()
    """Files and folders of `provisioning/` that are left out."""
    without_units: Iterable[str] = ()
    edits: Iterable[Edit] = ()
    stand_ins: Mapping[str, tuple[str, str]] = field(default_factory=dict[str, tuple[str, str]])
    """The variant's substitutes, each with the product that it replaces and the reason."""
    without_stand_ins: Iterable[str] = ()
    """The default lab's substitutes that this variant replaces with the real product."""
    standalone: bool = False
    images: Iterable[str] = ()
    """For a standalone variant: the default lab's images that it also needs."""
    grown_from: str = ""
    """For a standalone variant: the variant whose pins, images and templates it inherits."""
    inventory_with: Mapping[str, Any] = field(default_factory=dict[str, Any])
    """Additional inventory keys that apply only in combination with another variant, by that variant's name."""
    takes: Iterable[str] = ()
    """The pins, images and `platform/k8s` folders to borrow from other variants, such as "gateway/oauth2-proxy"."""
    built: Iterable[str] = ()
    """Planned scenarios that must pass on this variant. They are added to `cluster.built`."""
    subset: Subset | None = None
    stand_in_kinds: Mapping[str, str] = field(default_factory=dict[str, str])
    """The `StandIn.kind` of each substitute: the third value of its entry in `[stand_ins]`."""
    recognized_by: Iterable[str] = ()
    """Inventory keys or "image NAME" entries that identify this variant when a test run attaches to a running lab."""

    @property
    def name(self) -> str:
        """The variant's name in an inventory; for an item, "VARIANT/ITEM"."""
        return self.folder.relative_to(VARIANTS_DIR).as_posix()

    @property
    def is_item(self) -> bool:
        """Whether this is an item, nested inside another variant."""
        return self.folder.parent != VARIANTS_DIR


def list_names() -> list[str]:
    """Return the names of all variants."""
    return sorted(file.parent.name for file in VARIANTS_DIR.glob(f"*/{FILE}"))


def load(chosen: Iterable[str]) -> tuple[Variant, ...]:
    """Load the named variants, each once and followed by its items. Later ones take precedence. Raises UserError."""
    loaded = tuple(_read_variant(folder) for name in dict.fromkeys(chosen) for folder in _folders(name))
    for variant in loaded:
        if (variant.standalone or variant.subset) and len(loaded) > 1:
            kind = "another platform" if variant.standalone else "a smaller lab"
            raise UserError(
                f"the variant {variant.name} is {kind}, and cannot be combined with other variants",
                f"choose only --variant={variant.name}",
            )
    return loaded


def find_standalone(chosen: Iterable[str]) -> Variant | None:
    """Return the selected standalone variant, or None. Raises UserError for an invalid selection."""
    return next((variant for variant in load(chosen) if variant.standalone), None)


def find_subset(chosen: Iterable[str]) -> Subset | None:
    """Return the parts of the default lab that these variants keep, or None if they keep all. Raises UserError."""
    return next((variant.subset for variant in load(chosen) if variant.subset), None)


def find_paths(chosen: Iterable[str], name: str) -> list[Path]:
    """Return the file or folder of this name of each variant that has it."""
    folders = (
        folder
        for variant in load(chosen)
        for folder in (*(_folders(variant.grown_from) if variant.grown_from else ()), variant.folder)
    )
    return [folder / name for folder in folders if (folder / name).exists()]


def list_borrowed(chosen: Iterable[str]) -> list[tuple[str, str]]:
    """Return the pins and images that these variants borrow, as (source variant, name) pairs."""
    references = (reference.partition("/") for borrower in load(chosen) for reference in borrower.takes)
    return list(dict.fromkeys((variant, name) for variant, _, name in references))


def _folders(name: str) -> list[Path]:
    if name not in list_names():
        raise UserError(f"the lab has no variant {name!r}", f"use one of: {', '.join(list_names())}")
    return [VARIANTS_DIR / name, *sorted(file.parent for file in (VARIANTS_DIR / name).glob(f"*/{FILE}"))]


def _read_variant(folder: Path) -> Variant:
    file = folder / FILE
    try:
        data = tomllib.loads(file.read_text(encoding="utf-8"))
        data["edits"] = [Edit(**edit) for edit in data.get("edits", ())]
        entries = data.get("stand_ins", {}).items()
        data["stand_ins"] = {name: (product, reason) for name, (product, reason, *_) in entries}
        data["stand_in_kinds"] = {name: kind[0] for name, (_, _, *kind) in entries if kind}
        data["subset"] = Subset(**data["subset"]) if "subset" in data else None
        return Variant(file.parent, **data)
    except (ValueError, TypeError) as error:
        raise UserError(f"{file} cannot be read: {error}", "correct that file") from error
