"""Facts about the definitions of backup tools: the type and the allowed values of each field that we use.

For a new field, add a line with its group, kind and path to ``definitions.tsv``. Then this fills in the rest from the
tools' own CustomResourceDefinitions, and fails if one of them lacks a field::

    python -m tests.unit.check.health.backups.definitions CRD.yaml...
"""

import sys
from functools import cache
from pathlib import Path

import yaml

FACTS = Path(__file__).with_name("definitions.tsv")
TYPES = {str: "string", bool: "boolean", int: "integer"}


@cache
def facts():
    """By group, kind and path: the type, and the allowed values if there is a list of them."""
    rows = ([*line.split("\t"), "", ""] for line in FACTS.read_text().splitlines())
    return {(group, kind, path): (type_, allowed) for group, kind, path, type_, allowed, *_ in rows}


def leaves(node, path):
    if isinstance(node, dict):
        for key, value in node.items():
            yield from leaves(value, f"{path}.{key}")
    elif isinstance(node, list):
        for member in node:
            yield from leaves(member, path)
    else:
        yield path, node


def require_known(item):
    group = item["apiVersion"].partition("/")[0]
    for top in ("spec", "status"):
        for path, value in leaves(item.get(top, {}), top):
            type_, allowed = facts()[group, item["kind"], path]
            assert TYPES[type(value)] == type_, (item["kind"], path)
            assert not allowed or value in allowed.split(","), (item["kind"], path, value)


def _field(schema, path):
    for key in path.split("."):
        schema = schema.get("properties", {}).get(key) or schema["additionalProperties"]
        schema = schema.get("items", schema)
    return schema.get("type", "string"), ",".join(map(str, filter(None, schema.get("enum", ()))))


def renew(files):
    documents = (
        document
        for file in files
        for document in yaml.load_all(Path(file).read_text(), yaml.CSafeLoader)
        if document
    )
    schemas = {
        (document["spec"]["group"], document["spec"]["names"]["kind"]): version["schema"]["openAPIV3Schema"]
        for document in documents
        for version in document["spec"]["versions"]
        if version["storage"]
    }
    rows = ((group, kind, path, *_field(schemas[group, kind], path)) for group, kind, path in sorted(facts()))
    FACTS.write_text("".join("\t".join(row).rstrip() + "\n" for row in rows))


if __name__ == "__main__":
    renew(sys.argv[1:])
