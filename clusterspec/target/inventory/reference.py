"""Generates the inventory reference: the key tables in `inventories/README.md`, and `schema.json`.

Both are derived from the inventory's dataclasses, each of which represents one TOML table. Run `make reference`.
"""

import ast
import functools
import inspect
import itertools
import json
import re
import sys
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from pydantic.json_schema import GenerateJsonSchema, JsonSchemaValue
from pydantic_core import core_schema

from clusterspec.core import paths
from clusterspec.core.state import atomic
from clusterspec.target.inventory.grammar import (
    REQUIRED,
    Key,
    describe,
    get_table_keys,
    get_type_adapter,
    is_named,
    is_table,
)
from clusterspec.target.inventory.misplaced import walk_tables
from clusterspec.target.inventory.model import ParsedInventory
from clusterspec.target.inventory.spellings import LEGACY_TIMEOUTS, TIMEOUTS

FOLDER = paths.INVENTORIES
_GENERATED_BLOCK = re.compile(r"(<!-- keys of (\w+), by `make reference` -->\n).*?(<!-- end -->)", re.DOTALL)


def generate_files() -> dict[Path, str]:
    """Every generated file and its content.

    Raises:
        KeyError: the README names a table that does not exist.

    """
    readme = FOLDER / "README.md"
    tables_by_name = {table.__name__: table for table in iter_table_classes()}
    text = _GENERATED_BLOCK.sub(
        lambda block: f"{block[1]}{format_rows(tables_by_name[block[2]])}\n{block[3]}",
        readme.read_text(encoding="utf-8"),
    )
    return {
        readme: text,
        FOLDER / "schema.json": f"{json.dumps(build_json_schema(), indent=1, ensure_ascii=False)}\n",
    }


def iter_table_classes(hint: Any = ParsedInventory) -> Iterator[type[Any]]:
    """Yield the dataclass of every TOML table within the type annotation `hint`, outermost first."""
    return (table for _, table in walk_tables(hint))


def format_rows(table: type[Any]) -> str:
    """The keys of a table as Markdown rows."""
    descriptions = read_field_docs(table)
    lines = ["| key | | allowed | meaning |", "|---|---|---|---|"]
    for name, key in get_table_keys(table).items():
        default_cell = _format_default_cell(table, name, key)
        allowed = "" if is_table(key.hint) or is_named(key.hint) else describe(key.hint)
        lines.append(f"| `{name}` | {default_cell} | {allowed} | {descriptions[name]} |")
    return "\n".join(lines)


def _format_default_cell(table: type[Any], name: str, key: Key) -> str:
    # The loader supplies the defaults of `schema` and `cluster.name`.
    if name == "schema":
        return "`1`"
    if (table.__name__, name) in {("ParsedInventory", "cluster"), ("Cluster", "name")}:
        return ""
    if key.default is REQUIRED:
        return "●"
    default = _format_default(key)
    return f"`{default}`" if default else ""


@functools.cache
def read_field_docs(table: type[Any]) -> Mapping[str, str]:
    """Return the docstring of each field. Raises KeyError if a field has none."""
    (definition,) = ast.parse(inspect.getsource(table)).body
    docstrings: dict[str, str] = {}
    statements = definition.body if isinstance(definition, ast.ClassDef) else []
    for field, next_statement in itertools.pairwise(statements):
        if isinstance(field, ast.AnnAssign) and isinstance(next_statement, ast.Expr):
            docstrings[ast.unparse(field.target)] = " ".join(ast.literal_eval(next_statement.value).split())
    return {name: docstrings[name] for name in get_table_keys(table)}


def _format_default(key: Key) -> str:
    """Format a key's default value as TOML. Return "" if the default is empty or a table."""
    if key.default in ((), {}, None) or is_table(key.hint):
        return ""
    return json.dumps(get_type_adapter(key.hint).dump_python(key.default, mode="json"))


class _Schema(GenerateJsonSchema):
    """A schema without null, which TOML lacks, and without defaults, which the descriptions state."""

    def nullable_schema(self, schema: core_schema.NullableSchema) -> JsonSchemaValue:
        return self.generate_inner(schema["schema"])

    def default_schema(self, schema: core_schema.WithDefaultSchema) -> JsonSchemaValue:
        return self.generate_inner(schema["schema"])


def build_json_schema() -> dict[str, Any]:
    """The JSON schema of an inventory, for editors. It does not contain the checks between sections."""
    json_schema = get_type_adapter(ParsedInventory).json_schema(schema_generator=_Schema)
    json_schema["title"] = "Inventory"
    for table in iter_table_classes():
        table_schema = json_schema if table is ParsedInventory else json_schema["$defs"][table.__name__]
        for name, key in get_table_keys(table).items():
            description = f"{read_field_docs(table)[name]}."
            if not (is_table(key.hint) or is_named(key.hint)):
                description += f" Allowed: {describe(key.hint)}."
            if key.default is not REQUIRED and _format_default(key):
                description += f" Default: {_format_default(key)}."
            table_schema["properties"][name].pop("title", None)
            table_schema["properties"][name]["description"] = description
    json_schema["properties"][LEGACY_TIMEOUTS] = json_schema["properties"][TIMEOUTS]
    # The loader supplies the defaults of `schema` and `cluster.name`.
    del json_schema["required"], json_schema["$defs"]["Cluster"]["required"]
    return {"$schema": _Schema.schema_dialect, **json_schema}


def main() -> None:
    """Write the generated files."""
    for path, text in generate_files().items():
        atomic.save(path, text.encode())
        sys.stdout.write(f"{path.relative_to(FOLDER.parent)}\n")


if __name__ == "__main__":
    main()
