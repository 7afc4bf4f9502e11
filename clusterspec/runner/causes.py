"""Names the causes of red scenarios, in a run and in a saved one."""

from __future__ import annotations

from dataclasses import asdict, replace
from pathlib import Path

from clusterspec.diagnosis import facts
from clusterspec.diagnosis.causes import Naming, candidates, discover, name_of
from clusterspec.faults.fault import causes, relation
from clusterspec.probes.findings import Finding
from clusterspec.reports import attachments
from clusterspec.reports.model import Attachment, Cause, Incident, Run, Scenario


def with_causes(run: Run, folder: Path) -> Run:
    """The run with the causes of its red scenarios identified again, in the order in which they started."""

    def read(attachment: Attachment) -> str:
        return (attachments.content(folder, attachment) or b"").decode("utf-8", "replace")

    naming = Naming(relation(), read)
    order = sorted(
        (each for each in run.scenarios if each.verdict.red), key=lambda each: (each.started, each.id)
    )
    again = {each.id: named(each, naming) for each in order}
    scenarios = tuple(again.get(each.id, each) for each in run.scenarios)
    known = {each.slug: each for each in known_causes()}
    named_still = {slug for each in scenarios for slug in each.causes} - known.keys()
    former = (each for each in run.incidents if each.slug in named_still)
    return replace(run, scenarios=scenarios, incidents=(*known.values(), *former))


def named(scenario: Scenario, naming: Naming) -> Scenario:
    """The red scenario with the causes that its facts identify, or with the one that it is a consequence of."""
    name, found = name_of(scenario), naming.causes(scenario)
    if scenario.causes and not found and not _has_facts(scenario):
        return scenario  # recorded before observations were kept as data
    root = found[0] if found else naming.root(scenario)
    tagged = (tag.partition(":")[2] for tag in scenario.tags if tag.startswith("incident:"))
    possible = tuple(dict.fromkeys((*candidates(name, causes(name)), *tagged)))
    if own := handed(scenario):
        reasons = tuple(dict.fromkeys((*(each.reason for each in own), *found)))
        return replace(scenario, causes=reasons, root=reasons[0], diagnosis=own)
    return replace(scenario, causes=found, root=root, incidents=possible)


def handed(scenario: Scenario) -> tuple[Cause, ...]:
    """The findings with which a step failed: those of its error or its wait, or else those that it recorded."""
    for step in (each for each in scenario.steps if each.error):
        for document in (step.fact, [each.fact for each in step.observations]):
            if found := dict.fromkeys(facts.facts(document, Finding)):
                return tuple(Cause(**asdict(each)) for each in found)
    return ()


def _has_facts(scenario: Scenario) -> bool:
    observations = (*scenario.observations, *(each for step in scenario.steps for each in step.observations))
    return any(each.fact is not None for each in (*scenario.steps, *observations))


def known_causes() -> tuple[Incident, ...]:
    """All known causes, as in the record of a run."""
    return tuple(
        Incident(one.slug, one.symptom, one.cause, one.remediation, one.reproduce)
        for one in discover().values()
    )
