"""The generated reference and schema of the inventory are current, and the schema agrees with the loader."""

import json
import tomllib
from pathlib import Path

import jsonschema
import pytest

from clusterspec.target.inventory import reference

SCHEMA = reference.FOLDER / "schema.json"


@pytest.mark.parametrize("path", reference.generate_files(), ids=lambda path: path.name)
def test_the_reference_is_current(path: Path) -> None:
    # Else: make reference
    assert path.read_text(encoding="utf-8") == reference.generate_files()[path]


def test_every_table_is_in_the_reference_once() -> None:
    text = (reference.FOLDER / "README.md").read_text(encoding="utf-8")
    names = [each.__name__ for each in reference.iter_table_classes()]
    assert {name: text.count(f"<!-- keys of {name}, ") for name in names} == dict.fromkeys(names, 1)


@pytest.mark.parametrize("path", sorted(reference.FOLDER.glob("*.toml")), ids=lambda path: path.name)
def test_the_schema_accepts_the_inventories(path: Path) -> None:
    jsonschema.validate(tomllib.loads(path.read_text(encoding="utf-8")), json.loads(SCHEMA.read_text()))


def test_the_schema_rejects_an_unknown_key() -> None:
    document = tomllib.loads((reference.FOLDER / "lab.toml").read_text(encoding="utf-8"))
    document["nodes"][0]["addr"] = document["nodes"][0].pop("address")
    errors = jsonschema.Draft202012Validator(json.loads(SCHEMA.read_text())).iter_errors(document)
    assert sorted(each.validator for each in errors) == ["additionalProperties", "required"]
