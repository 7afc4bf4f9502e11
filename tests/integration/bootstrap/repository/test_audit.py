"""Rules, waivers and verdicts."""

from collections.abc import Iterator
from datetime import date
from pathlib import Path

import pytest

from clusterspec.bootstrap.repository import waivers
from clusterspec.bootstrap.repository.audit import RuleResult, Verdict, audit_repository
from clusterspec.bootstrap.repository.decision import Decision, Undetermined, Violation, discover
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.stored import BadFile
from clusterspec.bootstrap.repository.values import KINDS, FileLocation
from clusterspec.bootstrap.repository.waivers import Waivers
from tests.unit.bootstrap.repository.made import config_map, repository

TODAY = date(2026, 1, 15)
FILES = {"one.yaml": config_map("one"), "two.yaml": config_map("two")}


def finds(*names: str) -> Decision:
    def check(read: Repository) -> Iterator[Violation]:
        for one in read.kinds("ConfigMap"):
            if one.name in names:
                yield Violation(one.at("data"), str(one), "it is there", "its absence")

    return Decision("made", check)


def hold(
    tmp_path: Path, rule: Decision, text: str = "", more: dict[str, str] | None = None
) -> tuple[RuleResult, list[str]]:
    allowed = load(tmp_path, text) if text else Waivers()
    done = audit_repository(repository(tmp_path / "repository", FILES | (more or {})), [rule], allowed, TODAY)
    return done.judgements["made"], [str(each) for each in done.problems]


def load(tmp_path: Path, text: str) -> Waivers:
    file = tmp_path / waivers.WAIVERS_FILE_NAME
    file.write_text(text)
    return waivers.load(file, waivers.WAIVERS_FILE_NAME)


def waiver(rule: str, name: str, expires: str = "2026-06-30") -> str:
    return f'[[waiver]]\nrule = "{rule}"\nobject = "{name}"\nreason = "known"\nexpires = {expires}\n'


def test_all_violations_are_found(tmp_path: Path) -> None:
    judged, _ = hold(tmp_path, finds("one", "two"))
    assert judged.verdict is Verdict.FAIL
    assert [str(each.place) for each in judged.findings] == ["one.yaml:6", "two.yaml:6"]


def test_a_waiver_excludes_one_violation(tmp_path: Path) -> None:
    judged, problems = hold(tmp_path, finds("one", "two"), waiver("made", "ConfigMap default/one"))
    assert [each.object for each in judged.findings] == ["ConfigMap default/two"]
    assert [(each.object, used.reason) for each, used in judged.waived] == [
        ("ConfigMap default/one", "known")
    ]
    assert problems == []
    assert hold(tmp_path, finds("one"), waiver("made", "ConfigMap default/*"))[0].verdict is Verdict.PASS


@pytest.mark.parametrize(
    ("text", "why"),
    [
        (waiver("made", "ConfigMap default/one", "2026-01-14"), "expired on 2026-01-14"),
        (waiver("made", "ConfigMap default/gone"), "is not needed any more"),
        (waiver("mode", "ConfigMap default/one"), "names a rule that does not exist"),
        (waiver("unread", "gone.yaml"), "is not needed any more"),
    ],
)
def test_an_expired_or_unused_waiver_is_a_problem(tmp_path: Path, text: str, why: str) -> None:
    _, problems = hold(tmp_path, finds("one"), text)
    (problem,) = problems
    assert problem.startswith("clusterspec-waivers.toml:1: ")
    assert why in problem


def test_a_waiver_is_valid_on_its_last_day(tmp_path: Path) -> None:
    assert hold(tmp_path, finds("one"), waiver("made", "ConfigMap default/one", "2026-01-15"))[1] == []


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("waiver = 1", "each waiver must be a [[waiver]] table"),
        ('[[waiver]]\nrule = "a"\n', "'expires' is missing"),
        (waiver("a", "b") + 'until = "x"\n', "the key 'until' is not known"),
        (waiver("a", "b").replace('"known"', '" "'), "'reason' is missing"),
        (waiver("a", "b").replace("2026-06-30", '"2026-06-30"'), "'expires' is missing, or is not a date"),
        ("[[waiver]\n", "it cannot be read as TOML"),
        ("[waivers]\n", "the key 'waivers' is not known"),
    ],
)
def test_all_errors_of_a_file_of_waivers_are_reported(tmp_path: Path, text: str, why: str) -> None:
    with pytest.raises(BadFile, match=why.replace("(", r"\(").replace("[", r"\[")):
        load(tmp_path, text)


def test_a_rule_that_needs_an_unreadable_file_is_unknown(tmp_path: Path) -> None:
    broken = {"broken.yaml": "a: [\n"}
    judged, _ = hold(tmp_path, finds(), more=broken)
    assert (judged.verdict, [each.object for each in judged.unread]) == (Verdict.UNKNOWN, ["broken.yaml"])
    assert hold(tmp_path, finds("one"), more=broken)[0].verdict is Verdict.FAIL, "what was found is found"
    other = Decision("made", lambda _: (), reads=("hcl",))
    assert hold(tmp_path, other, more=broken)[0].verdict is Verdict.PASS
    judged, problems = hold(tmp_path, finds(), waiver("unread", "bro*.yaml"), more=broken)
    assert (judged.verdict, problems) == (Verdict.PASS, [])


def test_an_undetermined_value_makes_a_rule_unknown(tmp_path: Path) -> None:
    rule = Decision("made", lambda _: [Undetermined(FileLocation("one.yaml"), "a", "only the cluster knows")])
    assert hold(tmp_path, rule)[0].verdict is Verdict.UNKNOWN
    assert hold(tmp_path, rule, waiver("made", "a"))[0].verdict is Verdict.PASS


def test_a_rule_that_does_not_apply_is_unsupported(tmp_path: Path) -> None:
    rule = Decision("made", lambda _: (), applies=lambda _: "there is no Flux here")
    judged, _ = hold(tmp_path, rule)
    assert (judged.verdict, judged.why) == (Verdict.DOES_NOT_APPLY, "there is no Flux here")
    assert hold(tmp_path, rule, more={"broken.yaml": "a: [\n"})[0].verdict is Verdict.UNKNOWN


def test_a_rule_with_an_exception_is_unknown(tmp_path: Path) -> None:
    def check(_: Repository) -> Iterator[Violation]:
        raise LookupError("oh")

    judged, _ = hold(tmp_path, Decision("made", check))
    assert judged.verdict is Verdict.UNKNOWN
    assert "the rule itself broke: LookupError: oh" in judged.why


def test_every_rule_reads_only_known_kinds() -> None:
    for rule in discover().values():
        assert set(rule.reads) <= set(KINDS), rule.slug
