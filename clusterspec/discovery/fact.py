"""One value of the draft."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Fact:
    """A value for one key of the inventory. The first fact for a key counts.

    key: "vips.dns"; for a list of tables the list: "nodes". value: as TOML has it.
    source: where it was read, for the reader of the draft. guess: nothing in the cluster says so;
    it is written as a comment, so that no scenario judges it.
    """

    key: str
    value: object
    source: str = ""
    guess: bool = False
