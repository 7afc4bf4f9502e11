"""Builds the output of ``clusterspec explain``."""

import itertools
import re
import sys
import textwrap
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from pytest_bdd import exceptions
from pytest_bdd.parser import PARAM_RE, ScenarioTemplate

from clusterspec.check.diagnosis import causes
from clusterspec.check.diagnosis.known_issue import KnownIssue
from clusterspec.check.diagnosis.scenario import Name
from clusterspec.cli.output import CommandResult, Failure
from clusterspec.core.findings.slugs import format_reason
from clusterspec.core.suites import Suite, list_files
from clusterspec.journeys.features import feature_files
from clusterspec.journeys.features.gherkin import FeatureParser
from clusterspec.lab.faults import catalogue, fault
from clusterspec.reports import rbac
from clusterspec.reports.text.console import Style
lazy from clusterspec.cli.results import step_reference
lazy from clusterspec.journeys.shared import sentences

_PROFILES = (
    "smoke",
    "readonly",
    "next-node",
    "conformance",
    "disruptive",
    "bootstrap",
    "decision",
    "planned",
)


@dataclass(frozen=True, slots=True)
class ScenarioDefinition:
    """A scenario as defined in its feature file."""

    name: Name
    template: ScenarioTemplate
    file: Path

    @property
    def tags(self) -> list[str]:
        """The tags of the scenario and of its feature, rule and example tables."""
        template = self.template
        tagged_elements = (template, template.feature, template.rule, *template.examples)
        return sorted({tag for element in tagged_elements if element is not None for tag in element.tags})

    def get_tag_values(self, prefix: str) -> list[str]:
        """Return the values of the scenario's ``@PREFIX:VALUE`` tags."""
        return [tag.partition(":")[2] for tag in self.tags if tag.startswith(f"{prefix}:")]


def load_scenarios(suites: Iterable[Suite]) -> dict[str, ScenarioDefinition]:
    """Load all scenarios, keyed by id. Raises ``Failure`` for a file that is not valid Gherkin."""
    by_id: dict[str, ScenarioDefinition] = {}
    for suite in suites:
        for file in list_files(suite.features):
            try:
                feature = FeatureParser(str(file.parent), file.name, feature_files.encoding_of(file)).parse()
            except (exceptions.GherkinParseError, KeyError, UnicodeDecodeError) as error:
                raise Failure(f"{file} cannot be read as Gherkin: {str(error).splitlines()[0]}") from None
            feature_name = file.relative_to(suite.features).with_suffix("").as_posix()
            for template in feature.scenarios.values():
                for tag in filter(lambda tag: tag.startswith("id:"), template.tags):
                    by_id[tag[3:]] = ScenarioDefinition(Name(feature_name, tag[3:]), template, file)
    return by_id


def list_scenarios(definitions: Sequence[ScenarioDefinition]) -> CommandResult:
    """List the scenarios, grouped by feature."""
    lines: list[str] = []
    for number, definition in enumerate(definitions):
        if not number or definitions[number - 1].file != definition.file:
            lines.append(f"{definition.name.feature}: {definition.template.feature.name}")
        lines.append(f"  {definition.name.id:<40} {definition.template.name}")
    data = [
        {"id": definition.name.id, "feature": definition.name.feature, "title": definition.template.name}
        for definition in definitions
    ]
    return CommandResult("\n".join(lines), {"scenarios": data})


def explain_scenario(definition: ScenarioDefinition, inventory: Path | None) -> CommandResult:
    """Describe a scenario: its steps, its purpose, its prerequisites and the faults that it detects."""
    template, name = definition.template, definition.name
    descriptions = (
        template.description,
        template.rule.description if template.rule else "",
        template.feature.description,
    )
    paragraphs = [
        " ".join(description.split()) for description in descriptions if description and description.strip()
    ]
    faults = [known_fault for known_fault in catalogue.discover().values() if _must_fail(known_fault, name)]
    facts: dict[str, Sequence[str]] = {
        "Profiles": [profile for profile in _PROFILES if profile in definition.tags],
        "Needs": definition.get_tag_values("needs"),
        "Capabilities": definition.get_tag_values("requires"),
        "Touches": definition.get_tag_values("touches"),
        "Rights": sorted(
            {
                permission
                for by_scenario in rbac.load_recorded_permissions().values()
                for permission in by_scenario.get(name.id, ())
            }
        ),
        "Faults": [known_fault.slug for known_fault in faults],
        "Known causes": sorted({known_fault.cause for known_fault in faults}),
        "Baseline": list(_read_pins(inventory, name.id)),
    }
    steps = list(_format_gherkin(template))
    copy = format_copy(definition)
    reasons = (line for paragraph in paragraphs for line in Style.for_stream(sys.stdout).paragraph(paragraph))
    parts = [
        f"{name.id}: {template.name}\n{definition.file}:{template.line_number}",
        copy,
        "\n".join([f"Why it matters: {template.feature.name}", *reasons]),
        "\n".join(_format_fields({label: ", ".join(values) for label, values in facts.items()})),
    ]
    data = {
        "id": name.id,
        "title": template.name,
        "file": definition.file,
        "line": template.line_number,
        "steps": steps,
        "copy": copy,
    }
    json_fields = {label.lower().replace(" ", "_"): values for label, values in facts.items()}
    return CommandResult(
        "\n\n".join(parts), {**data, "feature": template.feature.name, "why": paragraphs, **json_fields}
    )


def _must_fail(known_fault: fault.Fault, name: Name) -> bool:
    """Return whether injecting the fault must fail the scenario or one of its example rows."""
    return any(name.matches(pattern.partition("[")[0]) for pattern in known_fault.must_fail)


def format_copy(definition: ScenarioDefinition) -> str:
    """Return a feature with only this scenario, under an id that is free in a user's suite."""
    template = definition.template
    tags = template.tags | template.feature.tags | (template.rule.tags if template.rule else set[str]())
    other_tags = sorted(f"@{tag}" for tag in tags if not tag.startswith("id:"))
    lines = [
        f"Feature: {template.feature.name}",
        f"  @id:my-{definition.name.id}",
        *textwrap.wrap(
            " ".join(other_tags), 100, initial_indent="  ", subsequent_indent="  ", break_on_hyphens=False
        ),
        f"  {template.keyword.strip()}: {template.name}",
        *(f"    {line}" for line in _format_gherkin(template)),
    ]
    return "\n".join(lines)


def _format_gherkin(template: ScenarioTemplate) -> Iterator[str]:
    for step in template.steps:
        yield f"{step.keyword.strip()} {step.name}"
        yield from _format_table(step.datatable.raw() if step.datatable else ())
        if step.docstring is not None:
            yield from (f"  {line}" for line in ('"""', *step.docstring.splitlines(), '"""'))
    for table in template.examples:
        if table.tags:
            yield " ".join(f"@{tag}" for tag in sorted(table.tags))
        yield f"Examples: {table.name or ''}".rstrip()
        yield from _format_table([table.example_params, *table.examples])


def _format_table(rows: Sequence[Sequence[object]]) -> Iterator[str]:
    widths = [max(len(str(cell)) for cell in column) for column in zip(*rows, strict=True)]
    for row in rows:
        yield f"  | {' | '.join(str(cell).ljust(width) for cell, width in zip(row, widths, strict=True))} |"


def _read_pins(inventory: Path | None, scenario_id: str) -> Iterator[str]:
    """Yield the scenario's expected results from the inventory's pins file."""
    file = inventory.with_suffix(".pins") if inventory else None
    for line in (
        file.read_text(encoding="utf-8-sig", errors="replace").splitlines() if file and file.is_file() else ()
    ):
        if line.startswith((f"{scenario_id}:", f"{scenario_id}[")):
            yield line.removeprefix(scenario_id).removeprefix(": ").strip()


def list_shared_steps() -> CommandResult:
    """List examples of the shared steps, by area."""
    sections = _group_examples()
    examples = [example.splitlines()[0] for section in sections.values() for example in section]
    blocks = [
        f"# {title}\n{step_reference.format_examples(section)}\n" for title, section in sections.items()
    ]
    notes = (
        "`clusterspec explain --steps WORD` also finds the sentences of the built-in scenarios.",
        "Most Then steps may end in `within 30 seconds` or `within 5 minutes`.",
        (
            "Before `within`, a step about a URL, hostname or certificate may add `from` and one of: "
            f"{', '.join(sentences.VANTAGE_BY_PHRASE)}."
        ),
        "In quotation marks, {KEY} is replaced with an inventory value: {cluster.domain}, {extra.wiki.host}.",
        (
            "Comparisons: is, is not, contains, matches, is at least, is at most, is empty, exists; "
            "see docs/journeys/steps.md."
        ),
    )
    return CommandResult("\n".join([*blocks, *notes]), {"examples": examples, "notes": notes})


def find_by_title(definitions: Collection[ScenarioDefinition], text: str) -> list[ScenarioDefinition]:
    """Return the scenarios with this title, or else with this text in the title. A placeholder stands for any text."""
    wanted = " ".join(text.casefold().split())
    titles = [(definition, definition.template.name.casefold()) for definition in definitions]
    return (
        [definition for definition, title in titles if title == wanted]
        or [definition for definition, title in titles if _is_instance_of(title, wanted)]
        or [definition for definition, title in titles if wanted in title]
    )


def _is_instance_of(title: str, text: str) -> bool:
    literals = PARAM_RE.split(title)[::2]
    return any(literals) and re.fullmatch(".+".join(map(re.escape, literals)), text) is not None


def find_sentences(definitions: Iterable[ScenarioDefinition], word: str) -> CommandResult:
    """List the shared steps and the sentences of scenarios that contain a text. Raises ``Failure`` if none does."""
    origins = dict.fromkeys((example.splitlines()[0] for example in _list_examples()), "")
    for definition in definitions:
        for step in definition.template.steps:
            origins.setdefault(f"{step.type.capitalize()} {step.name}", definition.name.id)
    found = {
        sentence: origin for sentence, origin in origins.items() if word.casefold() in sentence.casefold()
    }
    if not found:
        raise Failure(f"no step contains “{word}”; `clusterspec explain --steps` lists the shared steps")
    groups = itertools.groupby(found, key=found.__getitem__)
    blocks = ("\n".join([f"# {origin or 'Shared steps'}", *sentences]) for origin, sentences in groups)
    steps = [{"sentence": sentence, "scenario": origin or None} for sentence, origin in found.items()]
    return CommandResult("\n\n".join(blocks), {"steps": steps})


def _list_examples() -> Iterator[str]:
    return itertools.chain.from_iterable(_group_examples().values())


def _group_examples() -> dict[str, list[str]]:
    return {
        area: [example for declaration in declarations for example in declaration.examples]
        for area, declarations in step_reference.group_declarations().items()
    } | {step_reference.OTHER_STEPS_TITLE: step_reference.list_docstring_examples()}


def build_explainers() -> dict[str, Callable[[], CommandResult]]:
    """Map the name of each fault and known cause to a function that explains it."""
    return {
        **{slug: partial(_explain_cause, issue) for slug, issue in causes.discover().items()},
        **{slug: partial(_explain_fault, known_fault) for slug, known_fault in catalogue.discover().items()},
    }


def _explain_fault(known_fault: fault.Fault) -> CommandResult:
    fields = {
        "Effect": known_fault.says,
        "Cause": known_fault.cause,
        "Must fail": ", ".join(known_fault.must_fail),
    }
    data = {
        "fault": known_fault.slug,
        "effect": known_fault.says,
        "cause": known_fault.cause,
        "must_fail": known_fault.must_fail,
    }
    return CommandResult("\n".join([f"{known_fault.slug}: a fault", *_format_fields(fields)]), data)


def _explain_cause(issue: KnownIssue) -> CommandResult:
    fields = {
        "Rule": format_reason(issue.slug),
        "Symptom": issue.symptom,
        "Cause": issue.format_message(),
        "Cure": issue.remediation,
        "Reproduce": issue.reproduce,
    }
    data = {"slug": issue.slug, **{label.lower(): text for label, text in fields.items()}}
    return CommandResult("\n".join([f"{issue.slug}: a known cause", *_format_fields(fields)]), data)


def _format_fields(fields: Mapping[str, str]) -> Iterator[str]:
    return Style.for_stream(sys.stdout).fields(fields)
