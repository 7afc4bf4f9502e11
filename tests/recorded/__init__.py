"""Answers of products that the lab does not run, or runs in another version.

They were written from the product's source: each file names the product and the version, and each answer the file of
that source. The report lists these products, since no scenario has met them.
"""

import json
import tomllib
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any


@dataclass(frozen=True)
class Answer:
    """What a product answers. text: of a page or a program; JSON as text, too."""

    text: str = ""
    status: int = 200
    headers: Mapping[str, str] = field(default_factory=dict)

    @property
    def json(self) -> Any:
        return json.loads(self.text)


def answers(product: str) -> Mapping[str, Answer]:
    """The answers of a file, by the request or the command."""
    found = tomllib.loads((Path(__file__).parent / f"{product}.toml").read_text(encoding="utf-8"))
    return {
        each["to"]: Answer(each.get("text", ""), each.get("status", 200), each.get("headers", {}))
        for each in found["answers"]
    }
