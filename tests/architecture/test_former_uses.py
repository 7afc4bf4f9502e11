"""What programs did with former names still gives what it gave. `test_former_names` checks that each name exists."""

from __future__ import annotations

import copy
import dataclasses
import importlib
import json
import pickle

import pytest

from clusterspec.compat import table
from clusterspec.findings.finding import Evidence, Finding
from clusterspec.findings.ref import Ref

WIKI = Ref("Deployment", "wiki", "wiki")


def former(module):
    return importlib.import_module(f"clusterspec.{module}")


def test_a_finding_is_made_of_strings_and_read_as_strings():
    in_their_order = ("Deployment wiki/wiki", "IndexStale", "old", "Index it.", ("a line",), False, True)
    made = former("probes.findings").Finding(*in_their_order)
    assert (made.object, made.evidence, made.warning) == ("Deployment wiki/wiki", ("a line",), True)
    assert (made.object.namespace, made.evidence[0].text, made.level) == ("wiki", "a line", "warning")
    assert json.dumps([made.object, made.evidence]) == '["Deployment wiki/wiki", ["a line"]]'
    assert dataclasses.replace(made, object="Node a", warning=False).object.kind == "Node"
    assert not dataclasses.replace(made, warning=False).warning


def test_a_defect_is_a_finding_with_the_rule_of_its_reason():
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
def test_references_and_quotations_can_be_copied(duplicate):
    assert duplicate(WIKI).namespace == "wiki"
    assert duplicate(Evidence("log of web", "boom")).text == "boom"
    assert dataclasses.replace(WIKI, name="db") == "Deployment wiki/db"


def test_a_split_module_gives_its_names_to_a_star():
    names = {}
    exec("from clusterspec.health.rules.volumes import *", names)
    assert names["CLAIM_LOST"].reason == "ClaimLost"


def test_a_module_that_has_become_a_folder_has_both_its_names_and_its_modules():
    assert callable(former("health.workloads").analyze)
    assert former("health.workloads.jobs").__name__ == "clusterspec.health.workloads.jobs"
    assert former("health").walk is former("health.walk")


def test_a_name_that_never_existed_does_not():
    with pytest.raises(AttributeError, match="nothing"):
        _ = former("health.rules.volumes").nothing
    with pytest.raises(ModuleNotFoundError):
        former("health.rules.nothing")


def test_every_entry_of_the_table_leads_somewhere():
    for heirs in table.SPLIT.values():
        for heir in heirs:
            former(heir)
    for module, names in table.NAMES.items():
        if not module.startswith("steps.") or module.startswith("steps.vocabulary."):
            for path in names:
                found = former(module)
                for name in path.split("."):
                    found = getattr(found, name)
