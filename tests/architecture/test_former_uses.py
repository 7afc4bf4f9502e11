"""What programs did with former names still gives what it gave. `test_former_names` checks that each name exists."""

import copy
import dataclasses
import importlib
import json
import pickle
from unittest import mock

import pytest
import yaml

from clusterspec import testing
from clusterspec.compat import table
from clusterspec.diagnosis.causes import discover
from clusterspec.diagnosis.request_rules import TUNNEL_BROKEN
from clusterspec.faults.kinds import monitoring
from clusterspec.findings.finding import Evidence, Finding
from clusterspec.findings.path import Link
from clusterspec.findings.ref import Ref
from clusterspec.nightly import news
from clusterspec.nightly.outcome import Night, Outcome
from clusterspec.reports.judge import judge
from clusterspec.reports.model import Cause, Verdict
from clusterspec.verify.comparison import Comparison
from tests.unit.reports.made import run, scenario

WIKI = Ref("Deployment", "wiki", "wiki")


def former(module):
    return importlib.import_module(f"clusterspec.{module}")


@pytest.mark.parametrize("probe", testing.PROBES, ids=lambda probe: probe.__name__)
def test_patching_a_former_name_of_a_public_probe_replaces_the_name_that_the_probe_uses(probe):
    before = dict(vars(probe))
    for name, target in table.NAMES.get(probe.__name__.removeprefix(table.PREFIX), {}).items():
        module_name, _, present = target.partition(":")
        if "." not in name:
            with mock.patch.object(probe, name) as patched:
                assert getattr(former(module_name), present) is patched
                assert vars(probe).get(present, patched) is patched
    assert vars(probe) == before


def test_a_probe_calls_the_patch_of_a_former_name():
    with mock.patch.object(testing.resources, "served", return_value=()) as served:
        testing.resources.every(mock.sentinel.api, "Certificate")
    assert served.call_args.args[0] is mock.sentinel.api


def test_a_finding_accepts_strings_and_its_fields_compare_equal_to_them():
    in_their_order = ("Deployment wiki/wiki", "IndexStale", "old", "Index it.", ("a line",), False, True)
    made = former("probes.findings").Finding(*in_their_order)
    assert (made.object, made.evidence, made.warning) == ("Deployment wiki/wiki", ("a line",), True)
    assert (made.object.namespace, made.evidence[0].text, made.level) == ("wiki", "a line", "warning")
    assert json.dumps([made.object, made.evidence]) == '["Deployment wiki/wiki", ["a line"]]'
    assert dataclasses.replace(made, object="Node a", warning=False).object.kind == "Node"
    assert not dataclasses.replace(made, warning=False).warning


@pytest.mark.parametrize(
    "transport",
    [dict, lambda data: json.loads(json.dumps(data)), lambda data: yaml.safe_load(yaml.safe_dump(data))],
    ids=["direct", "json", "yaml"],
)
def test_a_finding_survives_the_asdict_round_trip(transport):
    own = former("probes.findings").Finding(
        str(WIKI), "IndexStale", evidence=("a",), warning=True, affects=("b",)
    )
    built_in = Finding.of(
        TUNNEL_BROKEN, WIKI, "down", Evidence("log", "boom"), because=[Ref("Node", "", "a")]
    )
    for finding in (own, dataclasses.replace(built_in, path=(Link(WIKI, "broken"),))):
        restored = Finding(**transport(dataclasses.asdict(finding)))
        assert (restored, restored.rule, restored.path) == (finding, finding.rule, finding.path)
        assert dataclasses.astuple(restored) == dataclasses.astuple(finding)
    assert dataclasses.asdict(own)["object"] == {"kind": "Deployment", "namespace": "wiki", "name": "wiki"}


@pytest.mark.parametrize(
    "dumper", [yaml.SafeDumper, yaml.Dumper, getattr(yaml, "CSafeDumper", yaml.SafeDumper)]
)
def test_objects_and_evidence_are_plain_strings_in_yaml(dumper):
    assert yaml.dump({WIKI: Evidence("", "boom")}, Dumper=dumper) == "Deployment wiki/wiki: boom\n"


def test_constructors_accept_the_positional_arguments_of_every_release():
    verification, digest = former("verify.verdict").Verification, ("lab", "green", *[()] * 8, "")
    assert verification(*digest, "a66da4b5").revision == "a66da4b5"
    assert verification(*digest, "", "", (), (), ("wiki",), "exit 1").pending == ("wiki",)
    assert verification(*digest, "3 namespaces").scope == "3 namespaces"
    assert verification(*digest, "", "", "a66da4b5", "", (), ()).revision == "a66da4b5"
    drills = former("inventory.drills").Drills
    assert drills((), None, 3) == drills((), None, drills().image, 3) == drills(per_night=3)


def test_the_former_defect_class_creates_a_finding_with_the_rule_for_its_reason():
    model = former("health.model")
    quote = model.Evidence("event Failed", "no such key")
    defect = model.Defect(model.Ref("Secret", "wiki", "db"), "KeyNotFound", "gone", (quote,), "Add it.")
    assert (isinstance(defect, model.Defect), isinstance(defect, Finding)) == (True, True)
    assert (defect.rule.reason, defect.remediation) == ("KeyNotFound", "Add it.")
    stated = defect.stated(suspect=True)
    assert (stated.object, stated.evidence, stated.suspect) == (
        "Secret wiki/db",
        ("event Failed: no such key",),
        True,
    )
    assert model.Defect.of(defect.rule, defect.object, "other words") == defect


@pytest.mark.parametrize(
    "duplicate", [copy.copy, copy.deepcopy, lambda value: pickle.loads(pickle.dumps(value))]
)
def test_refs_and_evidence_can_be_copied(duplicate):
    assert duplicate(WIKI).namespace == "wiki"
    assert duplicate(Evidence("log of web", "boom")).text == "boom"
    assert dataclasses.replace(WIKI, name="db") == "Deployment wiki/db"


@pytest.mark.parametrize("other", [{"message": "stale"}, {"warning": True}, {"evidence": ("a line",)}])
def test_user_findings_that_differ_in_any_field_are_distinct_in_a_set(other):
    made = former("probes.findings").Finding(str(WIKI), "IndexStale", "old")
    assert len({made, dataclasses.replace(made), dataclasses.replace(made, **other)}) == 2


def test_a_capacity_level_accepts_its_object_as_a_string():
    levels = former("probes.capacity.levels")
    level = levels.Level("Node a", "space", 99, 100, "DiskFull", "See `kubectl describe`.")
    (found,) = levels.running_out([level], {}, 0.0, 30)
    assert (found.reason, found.remediation) == ("DiskFull", "See `kubectl describe node/a`.")


def test_former_dataclasses_support_equality_and_dataclasses_replace():
    kind = former("diagnosis.candidate").Candidate
    read = kind.read(Cause(str(WIKI), "IndexStale", "old", accepted="until May"))
    assert dataclasses.replace(read, message="stale").written().accepted == "until May"
    assert isinstance(Finding(WIKI, "IndexStale"), kind)
    assert Finding(WIKI, "IndexStale", "old") == kind(WIKI, "IndexStale", "old") != kind(WIKI, "IndexStale")
    reading = former("discovery.reading").Reading("", "v1", "", {"nodes": ({"metadata": {"name": "a"}},)})
    assert dataclasses.replace(reading) == reading
    assert dataclasses.replace(reading, objects={}).snapshot.all("Node") == []
    assert "remediation" in [field.name for field in dataclasses.fields(former("health").Defect)]


@pytest.mark.parametrize(
    ("module", "wanted"),
    [
        ("health.rules.volumes", {"CLAIM_LOST"}),  # split
        ("health.model", {"Defect", "Evidence", "Certainty"}),  # moved, and has lost names
        ("health.workloads", {"analyze", "of_pods"}),  # a folder now
        ("tracing.walk", {"apart", "Failure"}),  # lists its names
        ("faults.kinds.base", {"Harm", "Change"}),
    ],
)
def test_a_star_import_includes_former_and_current_names(module, wanted):
    names = {}
    exec(f"from clusterspec.{module} import *", names)
    assert wanted <= names.keys()


def test_a_fault_subclass_can_override_methods_by_their_former_names():
    done = []

    class Mine(former("faults.kinds.base").Harm):
        def _look(self, _target, _at):
            return "as it was"

        def _harm(self, _target, _at, was):
            done.append(f"no longer {was}")

        def _undo(self, _target, _at, was):
            done.append(was)

        def _undone(self, _target, _at, was):
            return done[-1] == was

    kind = Mine()
    memo = kind.before(None)
    kind.break_(None, memo)
    assert not kind.mended(None, memo)
    kind.revert(None, memo)
    assert (done, kind.reverted(None, memo)) == (["no longer as it was", "as it was"], True)


def test_faults_and_known_issues_match_a_finding_by_its_former_reason():
    traced = Finding.of(TUNNEL_BROKEN, Ref("Tunnel", "", "vps"), "no answer")
    issue = next(iter(discover().values()))
    for reason, fits in {"NoRoute": True, "NoConnection": False}.items():
        assert dataclasses.replace(issue, reasons=(reason,)).can_be_behind(traced) is fits
        assert monitoring.found(reason, lambda _: ()).until([traced]) is fits


def red(*causes, **more):
    return run(scenario("a", Verdict.FAIL, diagnosis=causes), **more)


@pytest.mark.parametrize(("reason", "age"), [("NoRoute", "still there"), ("NoConnection", "new")])
def test_a_finding_matches_a_saved_run_that_has_its_former_reason(reason, age):
    then, cause = red(Cause("Tunnel vps", reason)), Cause("Tunnel vps", "TunnelBroken")
    comparison = Comparison.of_repetition(then)
    assert comparison.age(then.scenarios[0].id, cause) == age
    assert comparison.earlier.had(then.scenarios[0].id, cause) is (age == "still there")


BLAMED = Cause(str(WIKI), "IndexStale", blamed=True)


def news_of(then, now):
    found, verdicts = news.findings_of(judge(now)), {now.scenarios[0].id: Verdict.FAIL}
    night = Night("core", "conformance", Outcome.RED, 0, 1, findings=found, verdicts=verdicts)
    return news.since(news.findings_of(judge(then)), night)


@pytest.mark.parametrize(
    ("then", "now"),
    [([], [BLAMED]), ([Cause("Tunnel vps", "NoRoute")], [Cause("Tunnel vps", "TunnelBroken")])],
)
def test_an_old_failure_is_not_new_in_the_first_nightly_run_after_an_upgrade(then, now):
    found = news_of(red(*then), red(*now))
    assert (found.new, found.mended, len(found.still_there)) == ((), (), 1)


def test_a_failure_traced_to_another_depth_is_not_reported_as_fixed():
    traced, blamed = red(Cause("Secret wiki/db", "NotFound")), red(BLAMED)
    assert news_of(traced, blamed).mended == news_of(blamed, traced).mended == ()


def test_a_module_that_became_a_package_has_its_former_names_and_its_submodules():
    assert callable(former("health.workloads").analyze)
    assert former("health.workloads.jobs").__name__ == "clusterspec.health.workloads.jobs"
    assert former("health").walk is former("health.walk")


def test_an_unknown_attribute_or_module_raises_the_usual_error():
    with pytest.raises(AttributeError, match="nothing"):
        _ = former("health.rules.volumes").nothing
    with pytest.raises(ModuleNotFoundError):
        former("health.rules.nothing")


def test_every_former_name_in_the_table_resolves():
    for heirs in table.SPLIT.values():
        for heir in heirs:
            former(heir)
    for module, names in table.NAMES.items():
        if not module.startswith("steps.") or module.startswith("steps.vocabulary."):
            for path in names:
                found = former(module)
                for name in path.split("."):
                    found = getattr(found, name)
