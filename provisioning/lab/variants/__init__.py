"""The variants of the lab, which `cluster.variants` of an inventory chooses: each is a folder beside this file.

`variant.toml` has the keys of `Variant`. All else in the folder is optional, and is added to the lab's own or replaces
what has the same name:

    platform/            files of the platform's repository; a new Kustomization of Flux is listed in the root
    *.py                 `UNIT` or `UNITS`; `MORE`, further gates of Kustomizations; `variables(lab)`, those of Flux;
                         `completed(inventory, workspace)`, the inventory with keys that name the lab's folders
    manifests/           templates of units
    pins.toml, modules/  further programs
    images/              definitions of images

A folder in it with a `variant.toml` of its own is an item, such as `backlog/website`. It is laid out like a variant,
and comes with its variant. A bootstrap goes on without an item that does not become ready, so only its scenarios fail.

A `standalone` variant is another platform. It takes nothing of the lab but the units that it lists and the images
that it names, and has these too:

    inventory.toml       the description from which it is built
    *.py                 `topology(inventory)`, its hosts and networks

A variant with a `[subset]` table is a smaller lab. It keeps only the parts of the default lab that the table lists.
"""

from __future__ import annotations

import tomllib
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from clusterspec.inventory.problem import Problem

HERE = Path(__file__).parent
FILE = "variant.toml"


@dataclass(frozen=True, slots=True)
class Edit:
    """The replacement of a text that occurs once in a file of the platform's repository.

    With ``until``, all up to the next occurrence of that text is replaced too; an empty one is the end of the file.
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
    """One variant."""

    folder: Path
    description: str
    inventory: Mapping[str, Any] = field(default_factory=dict[str, Any])
    """Keys that the lab's inventory gets. An array of tables is appended."""
    without_keys: Iterable[str] = ()
    """Keys that are removed before those are added, such as `identity.allowed_group`."""
    without_files: Iterable[str] = ()
    """Files and folders of `platform/` that are left out."""
    without_units: Iterable[str] = ()
    edits: Iterable[Edit] = ()
    stand_ins: Mapping[str, tuple[str, str]] = field(default_factory=dict[str, tuple[str, str]])
    """For each the product that it stands for, and the reason."""
    without_stand_ins: Iterable[str] = ()
    """Those of the lab that this variant replaces by the product."""
    standalone: bool = False
    images: Iterable[str] = ()
    """Of a standalone variant: the lab's images that it needs besides its own."""
    grown_from: str = ""
    """Of a standalone variant: another one, whose pins, images and templates it has too."""
    inventory_with: Mapping[str, Any] = field(default_factory=dict[str, Any])
    """Further keys, by the name of another variant with which it is combined."""
    takes: Iterable[str] = ()
    """Pins, images and folders of `platform/k8s` of other variants, by name: "gateway/oauth2-proxy"."""
    built: Iterable[str] = ()
    """Planned scenarios that must pass with it. They are added to `cluster.built`."""
    subset: Subset | None = None
    stand_in_kinds: Mapping[str, str] = field(default_factory=dict[str, str])
    """The `StandIn.kind` of each stand-in: the third value of its entry in `[stand_ins]`."""
    recognized_by: Iterable[str] = ()
    """Inventory keys or "image NAME". A run that attaches to a lab and has one of them is on this variant."""

    @property
    def name(self) -> str:
        """Its name in an inventory; for an item, "VARIANT/ITEM"."""
        return self.folder.relative_to(HERE).as_posix()

    @property
    def is_item(self) -> bool:
        """Whether it is a part of another variant."""
        return self.folder.parent != HERE


def names() -> list[str]:
    """Return the names of all variants."""
    return sorted(file.parent.name for file in HERE.glob(f"*/{FILE}"))


def load(chosen: Iterable[str]) -> tuple[Variant, ...]:
    """Return these variants, each once and before its items; a later one overrules an earlier one. Raises Problem."""
    loaded = tuple(_read(folder) for name in dict.fromkeys(chosen) for folder in _folders(name))
    for variant in loaded:
        if (variant.standalone or variant.subset) and len(loaded) > 1:
            kind = "another platform" if variant.standalone else "a smaller lab"
            raise Problem(
                f"the variant {variant.name} is {kind}, and cannot be combined with a variant",
                f"choose only --variant={variant.name}",
            )
    return loaded


def standalone(chosen: Iterable[str]) -> Variant | None:
    """Return the variant if it is another platform. Raises Problem."""
    return next((variant for variant in load(chosen) if variant.standalone), None)


def find_subset(chosen: Iterable[str]) -> Subset | None:
    """Return the parts of the default lab that these variants keep, or None if they keep all. Raises Problem."""
    return next((variant.subset for variant in load(chosen) if variant.subset), None)


def having(chosen: Iterable[str], name: str) -> list[Path]:
    """Return the file or folder of this name of each variant that has it."""
    folders = (
        folder
        for one in load(chosen)
        for folder in (*(_folders(one.grown_from) if one.grown_from else ()), one.folder)
    )
    return [folder / name for folder in folders if (folder / name).exists()]


def taken(chosen: Iterable[str]) -> list[tuple[str, str]]:
    """Return what these variants take from others: the other variant, and the name of its pin or image."""
    words = (word.partition("/") for one in load(chosen) for word in one.takes)
    return list(dict.fromkeys((variant, name) for variant, _, name in words))


def _folders(name: str) -> list[Path]:
    if name not in names():
        raise Problem(f"the lab has no variant {name!r}", f"use one of: {', '.join(names())}")
    return [HERE / name, *sorted(file.parent for file in (HERE / name).glob(f"*/{FILE}"))]


def _read(folder: Path) -> Variant:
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
        raise Problem(f"{file} cannot be read: {error}", "correct that file") from error
