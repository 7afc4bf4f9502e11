"""Builds the output of ``clusterspec explain``."""

from __future__ import annotations

import inspect
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from pytest_bdd import exceptions
from pytest_bdd.parser import FeatureParser, ScenarioTemplate

from clusterspec import rbac
from clusterspec.cli.output import Answer, Failure
from clusterspec.diagnosis import causes
from clusterspec.diagnosis.known_issue import KnownIssue
from clusterspec.diagnosis.scenario import Name
from clusterspec.faults import catalogue, fault
from clusterspec.findings.slugs import format_reason
from clusterspec.reports.console import Style
from clusterspec.runner import feature_files
from clusterspec.suites import Suite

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
class Written:
    """A scenario as defined in its feature file."""

    name: Name
    template: ScenarioTemplate
    file: Path

    @property
    def tags(self) -> list[str]:
        """The tags of the scenario and of its feature, rule and example tables."""
        found = self.template
        holders = (found, found.feature, found.rule, *found.examples)
        return sorted({tag for each in holders if each is not None for tag in each.tags})

    def tagged(self, prefix: str) -> list[str]:
        """Return the values of the scenario's ``@PREFIX:VALUE`` tags."""
        return [tag.partition(":")[2] for tag in self.tags if tag.startswith(f"{prefix}:")]


def scenarios(suites: Iterable[Suite]) -> dict[str, Written]:
    """Load all scenarios, keyed by id. Raises ``Failure`` for a file that is not valid Gherkin."""
    found: dict[str, Written] = {}
    for suite in suites:
        for file in sorted(suite.features.rglob("*.feature")):
            try:
                feature = FeatureParser(str(file.parent), file.name, feature_files.encoding_of(file)).parse()
            except (exceptions.GherkinParseError, KeyError, UnicodeDecodeError) as error:
                raise Failure(f"{file} cannot be read as Gherkin: {str(error).splitlines()[0]}") from None
            place = file.relative_to(suite.features).with_suffix("").as_posix()
            for each in feature.scenarios.values():
                for tag in filter(lambda tag: tag.startswith("id:"), each.tags):
                    found[tag[3:]] = Written(Name(place, tag[3:]), each, file)
    return found


def listed(chosen: Sequence[Written]) -> Answer:
    """List the scenarios, grouped by feature."""
    lines: list[str] = []
    for number, each in enumerate(chosen):
        if not number or chosen[number - 1].file != each.file:
            lines.append(f"{each.name.feature}: {each.template.feature.name}")
        lines.append(f"  {each.name.id:<40} {each.template.name}")
    data = [
        {"id": each.name.id, "feature": each.name.feature, "title": each.template.name} for each in chosen
    ]
    return Answer("\n".join(lines), {"scenarios": data})


def scenario(written: Written, inventory: Path | None) -> Answer:
    """Describe a scenario: its steps, its purpose, its prerequisites and the faults that it detects."""
    found, name = written.template, written.name
    whys = (found.description, found.rule.description if found.rule else "", found.feature.description)
    why = [" ".join(each.split()) for each in whys if each and each.strip()]
    proofs = [each for each in catalogue.discover().values() if _turns(each, name)]
    facts: dict[str, Sequence[str]] = {
        "Profiles": [each for each in _PROFILES if each in written.tags],
        "Needs": written.tagged("needs"),
        "Capabilities": written.tagged("requires"),
        "Touches": written.tagged("touches"),
        "Rights": sorted({one for each in rbac.committed().values() for one in each.get(name.id, ())}),
        "Faults": [each.slug for each in proofs],
        "Known causes": sorted({each.cause for each in proofs}),
        "Baseline": list(_pinned(inventory, name.id)),
    }
    steps = list(_gherkin(found))
    reasons = (line for each in why for line in Style.of(sys.stdout).paragraph(each))
    parts = [
        f"{name.id}: {found.name}\n{written.file}:{found.line_number}",
        "\n".join(f"  {line}" for line in steps),
        "\n".join([f"Why it matters: {found.feature.name}", *reasons]),
        "\n".join(_pairs({label: ", ".join(values) for label, values in facts.items()})),
    ]
    data = {
        "id": name.id,
        "title": found.name,
        "file": written.file,
        "line": found.line_number,
        "steps": steps,
    }
    keyed = {label.lower().replace(" ", "_"): values for label, values in facts.items()}
    return Answer("\n\n".join(parts), {**data, "feature": found.feature.name, "why": why, **keyed})


def _turns(one: fault.Fault, name: Name) -> bool:
    """Whether a fault must turn the scenario red, or one of its rows."""
    return any(name.matches(pattern.partition("[")[0]) for pattern in one.must_fail)


def _gherkin(found: ScenarioTemplate) -> Iterator[str]:
    for step in found.steps:
        yield f"{step.keyword.strip()} {step.name}"
        yield from _table(step.datatable.raw() if step.datatable else ())
    for table in found.examples:
        yield " ".join(["Examples:", *(f"@{tag}" for tag in sorted(table.tags))])
        yield from _table([table.example_params, *table.examples])


def _table(rows: Sequence[Sequence[object]]) -> Iterator[str]:
    widths = [max(len(str(cell)) for cell in column) for column in zip(*rows, strict=True)]
    for row in rows:
        yield f"  | {' | '.join(str(cell).ljust(width) for cell, width in zip(row, widths, strict=True))} |"


def _pinned(inventory: Path | None, wanted: str) -> Iterator[str]:
    """Yield the scenario's expected results from the inventory's pins file."""
    file = inventory.with_suffix(".pins") if inventory else None
    for line in (
        file.read_text(encoding="utf-8-sig", errors="replace").splitlines() if file and file.is_file() else ()
    ):
        if line.startswith((f"{wanted}:", f"{wanted}[")):
            yield line.removeprefix(wanted).removeprefix(": ").strip()


def steps() -> Answer:
    """List examples of the shared steps, taken from their docstrings."""
    from clusterspec.steps.vocabulary import any_object, any_website, restores, sentences

    modules = (any_object, any_website, sentences, restores)
    values = (each for module in modules for each in vars(module).values())
    lines = (
        line.strip()
        for each in values
        if inspect.isfunction(each) and inspect.getmodule(each) in modules
        for line in (each.__doc__ or "").splitlines()
    )
    examples = [line.removesuffix(".") for line in lines if line.startswith(("Given ", "When ", "Then "))]
    notes = (
        "Every Then step, except in a restore test, may end in `within 30 seconds` or `within 5 minutes`.",
        f"Before that, a step about a URL, hostname or certificate may add `from` and one of: {', '.join(sentences.PLACES)}.",
        "In quotation marks, {KEY} is replaced with an inventory value: {cluster.domain}, {extra.wiki.host}.",
    )
    return Answer("\n".join([*examples, "", *notes]), {"examples": examples, "notes": notes})


def others() -> dict[str, Callable[[], Answer]]:
    """Map the name of each fault and known cause to a function that explains it."""
    return {
        **{slug: partial(_cause, each) for slug, each in causes.discover().items()},
        **{slug: partial(_fault, each) for slug, each in catalogue.discover().items()},
    }


def _fault(one: fault.Fault) -> Answer:
    said = {"Effect": one.says, "Cause": one.cause, "Must fail": ", ".join(one.must_fail)}
    data = {"fault": one.slug, "effect": one.says, "cause": one.cause, "must_fail": one.must_fail}
    return Answer("\n".join([f"{one.slug}: a fault", *_pairs(said)]), data)


def _cause(one: KnownIssue) -> Answer:
    said = {
        "Rule": format_reason(one.slug),
        "Symptom": one.symptom,
        "Cause": one.format_message(),
        "Cure": one.remediation,
        "Reproduce": one.reproduce,
    }
    data = {"slug": one.slug, **{label.lower(): text for label, text in said.items()}}
    return Answer("\n".join([f"{one.slug}: a known cause", *_pairs(said)]), data)


def _pairs(said: Mapping[str, str]) -> Iterator[str]:
    return Style.of(sys.stdout).fields(said)
