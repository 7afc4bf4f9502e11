"""The example repository has no violation, and each small change to it violates exactly one rule.

``obeys/`` is the example; ``breaks/RULE.toml`` has the changes: a file, the text to replace and its replacement (or a
new file), all findings that must follow, and the other rules that cannot pass then. The ``digest`` of a finding
is stored in users' baselines: never change it. Add a reworded message to
``clusterspec/reports/exports/baseline_wording.toml`` instead.
"""

import shutil
import tomllib
from collections.abc import Iterator
from dataclasses import replace
from datetime import date
from pathlib import Path
from typing import Any

import pytest
import yaml
from pytest_bdd.parser import FeatureParser

from clusterspec.bootstrap.repository import baseline, settings
from clusterspec.bootstrap.repository.audit import Audit, Verdict, audit_repository
from clusterspec.bootstrap.repository.catalogue import FEATURES, read_rule_scenarios
from clusterspec.bootstrap.repository.decision import discover
from clusterspec.bootstrap.repository.read import read
from clusterspec.bootstrap.repository.reading.kustomize import Renderer, RenderOutput
from clusterspec.bootstrap.repository.waivers import Waivers
from clusterspec.check.diagnosis import causes
from clusterspec.check.diagnosis.scenario import Name
from clusterspec.lab.faults.catalogue import map_causes_to_scenarios
from clusterspec.lab.lab import REPOSITORY

HERE = Path(__file__).parent
OBEYS, BREAKS = HERE / "obeys", HERE / "breaks"
RULES = discover()
TODAY = date(2025, 12, 10)
CASES = [
    pytest.param(file.stem, case, id=f"{file.stem}: {case['name']}")
    for file in sorted(BREAKS.glob("*.toml"))
    for case in tomllib.loads(file.read_text(encoding="utf-8"))["case"]
]
OF_THE_LAB = tomllib.loads((HERE / "platform_breaks.toml").read_text(encoding="utf-8"))


def held(root: Path) -> Audit:
    """The results of all rules, without waivers."""
    provided = settings.load(root / settings.FILE_NAME, RULES).provided
    return audit_repository(replace(read(root), provided=provided), RULES.values(), Waivers(), TODAY)


@pytest.fixture(scope="module", autouse=True)
def _equal_folders_are_rendered_once() -> Iterator[None]:
    """Render each folder once: most are the same in every changed repository."""
    known: dict[tuple[str, ...], RenderOutput] = {}
    run = Renderer._run

    def remembered(self: Renderer, place: Path) -> RenderOutput:
        question = (place / "kustomization.yaml").read_text(encoding="utf-8")
        folders = [(place / each).resolve() for each in yaml.safe_load(question)["resources"]]
        files = sorted(file for folder in folders for file in folder.rglob("*") if file.is_file())
        key = (question, *(f"{file.name}\n{file.read_text(encoding='utf-8')}" for file in files))
        if key not in known:
            known[key] = run(self, place)
        return known[key]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(Renderer, "_run", remembered)
        yield


@pytest.fixture(scope="module")
def obeying() -> Audit:
    return held(OBEYS)


@pytest.mark.parametrize("slug", RULES)
def test_the_example_has_no_violation(slug: str, obeying: Audit) -> None:
    judgement = obeying.judgements[slug]
    assert (judgement.findings, judgement.unsure, judgement.unread, judgement.why) == ((), (), (), "")
    assert judgement.verdict is Verdict.PASS


def test_the_example_has_no_unread_files(obeying: Audit) -> None:
    assert obeying.unread == ()


def test_the_repository_of_the_lab_has_no_violation() -> None:
    found = held(REPOSITORY)
    wrong = {Verdict.FAIL, Verdict.UNKNOWN}
    assert [slug for slug, each in found.judgements.items() if each.verdict in wrong] == []
    assert found.unread == ()


@pytest.mark.parametrize(("slug", "case"), CASES)
def test_a_small_change_violates_exactly_its_rule(slug: str, case: dict[str, Any], tmp_path: Path) -> None:
    broken = held(changed(tmp_path / "repository", case["change"]))
    findings = broken.judgements[slug].findings
    found = [(str(each.place), each.object, each.found, each.aspect) for each in findings]
    assert found == [
        (each["at"], each["object"], each["found"], each.get("aspect", "")) for each in case["expected"]
    ]
    digests = [baseline.build_entry(slug, finding).digest for finding in findings]
    assert digests == [expected["digest"] for expected in case["expected"]]
    others = [other for other, each in broken.judgements.items() if each.verdict is not Verdict.PASS]
    assert [other for other in others if other != slug] == case.get("also", [])
    assert broken.unread == tuple(finding.unread for finding in findings if finding.unread)


@pytest.mark.parametrize("slug", OF_THE_LAB)
def test_a_small_change_of_the_labs_repository_violates_exactly_its_rule(slug: str, tmp_path: Path) -> None:
    broken = held(changed(tmp_path / "repository", [OF_THE_LAB[slug]], REPOSITORY))
    assert [name for name, each in broken.judgements.items() if each.verdict is Verdict.FAIL] == [slug]


def changed(root: Path, changes: list[dict[str, str]], original: Path = OBEYS) -> Path:
    shutil.copytree(original, root)
    for change in changes:
        file = root / change["file"]
        text = file.read_text(encoding="utf-8") if file.exists() else ""
        old = change.get("replace", "")
        assert text.count(old) == 1 if old else text == "", f"{change['file']} has not once: {old}"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text.replace(old, change["by"]) if old else change["by"], encoding="utf-8")
    return root


def test_every_rule_has_a_violating_test_case() -> None:
    assert {case.values[0] for case in CASES} == set(RULES)


def test_every_rule_has_a_scenario_with_its_decision_and_reason() -> None:
    known = causes.link_issues_to_scenarios(map_causes_to_scenarios())
    scenarios: dict[str, Name] = {}
    for file in sorted(FEATURES.glob("*.feature")):
        feature = FeatureParser(str(file.parent), file.name).parse()
        for each in feature.scenarios.values():
            (step,) = each._steps
            for rule in (tag.removeprefix("rule:") for tag in each.tags if tag.startswith("rule:")):
                (own,) = (tag.removeprefix("id:") for tag in each.tags if tag.startswith("id:"))
                scenarios[rule] = Name(f"decisions/repository/{file.stem}", own)
                assert read_rule_scenarios()[rule][:3] == (
                    each.name,
                    str(each.description).strip(),
                    step.name,
                )
    assert scenarios.keys() == read_rule_scenarios().keys() == RULES.keys()
    assert len({scenario.statement for scenario in read_rule_scenarios().values()}) == len(RULES)
    assert [slug for slug, rule in RULES.items() if not known[rule.incident].explains(scenarios[slug])] == []


def test_every_rule_refers_to_an_existing_known_issue() -> None:
    assert {rule.incident for rule in RULES.values()} - causes.discover().keys() == set()
