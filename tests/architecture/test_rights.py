"""`deploy/rbac` follows from what scenarios needed in a recorded run, and so do the tags `@readonly`."""

from collections.abc import Iterator
from typing import Any

import pytest
import yaml
from pytest_bdd.parser import FeatureParser

from clusterspec.reports import rbac as rights
from clusterspec.target.inventory import load
from clusterspec.target.inventory.write import flatten_inventory
from tests.architecture.code import ROOT, features
from tests.unfinished import allow_until_ci

SECRETS = rights.locate_credential_secrets(flatten_inventory(load(ROOT / "inventories/lab.toml")))
WRITE_TO_WEBSITES = {"forged-identity-refused"}
"""They only read from the Kubernetes API, but may create an account in an application."""


def granted(document: dict[str, Any]) -> Iterator[str]:
    """Each right of a role as "verb resource.group"; of a Secret also its name."""
    for rule in document.get("rules", ()):
        for verb in rule["verbs"]:
            yield from (f"{verb} {path}" for path in rule.get("nonResourceURLs", ()))
            for resource in rule.get("resources", ()):
                plural, slash, inner = resource.partition("/")
                for group in rule["apiGroups"]:
                    named = rule.get("resourceNames", [""])
                    what = f"{verb} {plural}{group and f'.{group}'}{slash}{inner}"
                    yield from (
                        f"{what} {document['metadata'].get('namespace', '')} {one}".strip() for one in named
                    )


def recorded(profile: str) -> set[str]:
    """The rights that the scenarios of a profile needed, in the same form."""
    found = set[str]()
    for each in rights.get_profile_permissions(rights.load_recorded_permissions(), profile):
        what, _, place = each.partition(" in ")
        credential = place.partition("credentials.")[2]
        found.add(" ".join((what, *SECRETS[credential])) if credential else what)
    return found


@pytest.mark.parametrize("profile", rights.PROFILES)
def test_each_rbac_manifest_grants_exactly_the_recorded_permissions(profile: str) -> None:
    text = (rights.FOLDER / f"{profile}.yaml").read_text(encoding="utf-8")
    needed = recorded(profile)
    # Users' steps get single objects, which reveals no more than a list. `get *.*` would add subresources.
    implied = {
        right.replace("list", "get", 1) for right in needed - {"list *.*"} if right.startswith("list ")
    }
    assert {right for document in yaml.safe_load_all(text) for right in granted(document)} == needed | implied
    assert text == rights.render_manifest(
        rights.get_profile_permissions(rights.load_recorded_permissions(), profile), SECRETS
    )


def test_the_shipped_readonly_role_reads_no_secret() -> None:
    assert [each for each in recorded("readonly") if each.split()[1] in {"secrets", "*.*"}] == []


def test_readonly_tags_match_the_recorded_permissions() -> None:
    tags: dict[str, set[str]] = {}
    for path in features():
        feature = FeatureParser(str(path.parent), path.name).parse()
        for each in feature.scenarios.values():
            (name,) = (tag.removeprefix("id:") for tag in each.tags if tag.startswith("id:"))
            tags[name] = each.tags | feature.tags | (each.rule.tags if each.rule else set())
    found = {
        name: needed
        for name, needed in rights.load_recorded_permissions()["conformance"].items()
        if name in tags
    }
    assert found
    reading = {name for name, needed in found.items() if rights.only_reads(needed, tags[name])}
    tagged = {name for name, each in tags.items() if "readonly" in each}
    assert tagged & found.keys() == reading - WRITE_TO_WEBSITES
    allow_until_ci(tagged - found.keys(), "rights not yet recorded; run it on a lab, then `make rights`")
