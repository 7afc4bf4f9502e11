"""Parses feature files into pytest-bdd's cache, and lists their scenarios without a pytest session."""

import contextlib
from collections.abc import Callable
from pathlib import Path

from pytest_bdd import exceptions
from pytest_bdd.feature import features
from pytest_bdd.parser import Examples, ScenarioTemplate

from clusterspec.check.diagnosis.scenario import Name
from clusterspec.core.suites import list_files
from clusterspec.journeys.features import feature_files, rows
from clusterspec.journeys.features.gherkin import FeatureParser
from clusterspec.target.inventory import ParsedInventory, needs

ID_TAG_PREFIX = "id:"
"""Prefix of the tag with a scenario's permanent id."""


def prepare_feature(file: Path, inventory: Callable[[], ParsedInventory]) -> None:
    """Parse a feature before a module binds it, with the rows that the inventory generates.

    An outline without a row for this inventory is left out. pytest-bdd reports a file that is not valid Gherkin.
    """
    with contextlib.suppress(exceptions.GherkinParseError, KeyError, UnicodeDecodeError):
        feature = FeatureParser(str(file.parent), file.name, feature_files.encoding_of(file)).parse()
        for scenario in tuple(feature.scenarios.values()):
            had_rows = any(table.examples for table in scenario.examples)
            _expand(scenario, inventory)
            if had_rows and not any(table.examples for table in scenario.examples):
                del feature.scenarios[scenario.name]
        features[str(file)] = feature


def load_tags_by_id(folder: Path, inventory: Callable[[], ParsedInventory]) -> dict[str, frozenset[str]]:
    """The tags of every scenario that the feature files have for this inventory, by id."""
    return {str(name): tags for name, tags in load_tags_by_name(folder, inventory).items()}


def load_tags_by_name(folder: Path, inventory: Callable[[], ParsedInventory]) -> dict[Name, frozenset[str]]:
    """Return the tags of every scenario in the feature files, by full name."""
    tags_by_name: dict[Name, frozenset[str]] = {}
    for file in list_files(folder):
        if str(file) not in features:
            prepare_feature(file, inventory)
        feature, feature_path = features.get(str(file)), file.relative_to(folder).with_suffix("").as_posix()
        for scenario in feature.scenarios.values() if feature else ():
            tags = (
                scenario.tags | scenario.feature.tags | (scenario.rule.tags if scenario.rule else set[str]())
            )
            scenario_id = min(
                (tag.removeprefix(ID_TAG_PREFIX) for tag in scenario.tags if tag.startswith(ID_TAG_PREFIX)),
                default="",
            )
            if not scenario.examples:
                tags_by_name[Name(feature_path, scenario_id, "")] = frozenset(tags)
            for table in scenario.examples:
                row_tags = frozenset(tags | get_table_tags(table))
                for values in table.examples:
                    tags_by_name[Name(feature_path, scenario_id, ", ".join(values))] = row_tags
    return tags_by_name


def _expand(outline: ScenarioTemplate, inventory: Callable[[], ParsedInventory]) -> None:
    seen: set[tuple[tuple[str, str], ...]] = set()
    for table in outline.examples:
        unique_rows = dict.fromkeys(rows.expand(table.tags, table.examples, inventory))
        # pytest-bdd turns every table tag into a marker and offers no hook to prevent it, so store these elsewhere.
        vars(table)[needs.TAG_PREFIX] = {tag for tag in table.tags if tag.startswith(needs.TAG_PREFIX)}
        table.tags = {
            tag for tag in table.tags if not tag.startswith((rows.EACH_TAG_PREFIX, needs.TAG_PREFIX))
        }
        table.examples = [
            row for row in unique_rows if tuple(zip(table.example_params, row, strict=True)) not in seen
        ]
        seen.update(tuple(zip(table.example_params, row, strict=True)) for row in table.examples)


def get_table_tags(table: Examples) -> set[str]:
    """The tags of an Examples table, including those that are hidden from pytest-bdd."""
    return table.tags | vars(table).get(needs.TAG_PREFIX, set[str]())
