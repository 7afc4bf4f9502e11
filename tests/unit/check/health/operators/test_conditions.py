"""The polarity of conditions of kinds that are not known."""

from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from tests.apiserver.objects import condition
from tests.apiserver.site import Site, ago


def reasons(*items):
    return [
        one.reason
        for one in health.list_confirmed_findings(
            health.snapshot_from_objects(items, taken=datetime.now(UTC))
        )
    ]


def widget(*conditions, since=3600, **status):
    listed = [{**condition(*one.split()), "lastTransitionTime": ago(since)} for one in conditions]
    return Site("shop").add("Widget", "one", {"conditions": listed, **status})


@pytest.mark.parametrize(
    ("conditions", "found"),
    [
        (["Ready True"], []),
        (["Ready False"], ["NotReady"]),
        (["Ready Unknown"], ["NotReady"]),
        (["Available False NoQuorum"], ["NoQuorum"]),
        (["Synced False ReconcileError", "Ready True"], ["ReconcileError"]),
        (["Ready True", "Degraded True OneDown"], ["OneDown"]),
        (["Ready True", "Degraded False", "Stalled False", "Progressing False", "Reconciling False"], []),
        (["Ready True", "NoErrors True", "NotReady False"], []),
        (["NoErrors False"], ["NoErrors"]),
        (["NotReady True Broken"], ["Broken"]),
        (["Ready True", "ExtraReady False", "Active False", "Paused False", "Fallback False NoFailure"], []),
        (["Ready True", "Issuing False Failed"], ["Failed"]),
        (["Ready True", "LastBackupSucceeded False Timeout"], ["Timeout"]),
        (["Ready False Completed"], []),
        (["ScalingActive False ScalingDisabled"], []),
        (["Conflicted False NoConflicts", "Accepted True"], []),
        (["Ready False Broken", "Ready True"], []),
    ],
)
def test_the_type_of_a_condition_decides_which_status_is_healthy(conditions, found):
    assert reasons(widget(*conditions)) == found


@pytest.mark.parametrize(("reason", "found"), [("Reconciling", []), ("ReconcileFailed", ["ReconcileFailed"])])
def test_only_an_in_progress_reason_gets_a_grace_period(reason, found):
    assert reasons(widget(f"Ready False {reason}", since=5)) == found


@pytest.mark.parametrize(
    ("status", "found"),
    [
        ({"phase": "Running"}, []),
        ({"phase": "PartiallyFailed"}, ["PartiallyFailed"]),
        ({"health": {"status": "Degraded"}}, ["Degraded"]),
        ({"error": {"message": "cannot take it"}}, ["Error"]),
    ],
)
def test_a_failed_phase_is_reported_for_an_object_without_conditions(status, found):
    assert reasons(widget(**status)) == found


def test_a_failed_run_is_ignored_after_a_later_success():
    def backup(day, phase):
        metadata = {
            "name": f"daily-2030010{day}",
            "namespace": "shop",
            "creationTimestamp": ago(86400 * (9 - day)),
        }
        return {
            "apiVersion": "velero.io/v1",
            "kind": "Backup",
            "metadata": metadata,
            "status": {"phase": phase},
        }

    assert reasons(backup(1, "Failed"), backup(2, "Completed")) == []
    assert reasons(backup(1, "Completed"), backup(2, "Failed")) == ["Failed"]


def test_a_custom_kind_named_like_a_core_kind_is_qualified_by_its_group():
    node = {**widget("Ready False ManagerDown"), "apiVersion": "longhorn.io/v1beta2", "kind": "Node"}
    (found,) = health.list_confirmed_findings(health.snapshot_from_objects([node]))
    assert str(found.object) == "Node.longhorn.io shop/one"


ODD = [None, 1, "text", [], ["text"], [["text"]], {"name": 1}, [{"name": ["x"], "type": {}}], {"status": []}]
FIELDS = [
    "conditions",
    "parents",
    "health",
    "rules",
    "routes",
    "hostnames",
    "template",
    "secretRef",
    "dependsOn",
    "env",
]
FIELDS += [
    "args",
    "annotations",
    "replicas",
    "observedGeneration",
    "inventory",
    "history",
    "target",
    "timeout",
    "claimRef",
]


@pytest.mark.parametrize("odd", ODD, ids=str)
def test_a_custom_resource_of_any_shape_does_not_crash_the_analysis(odd):
    site = Site("shop")
    for number, body in enumerate((odd, dict.fromkeys(FIELDS, odd))):
        site.add("Widget", f"odd-{number}", spec=body)["status"] = body
    snapshot = health.snapshot_from_objects(site.items)
    health.find_root_causes(snapshot)
    assert health.trace_root_cause(snapshot, "Widget shop/odd-1").start.name == "odd-1"


@pytest.mark.parametrize(("warned", "found"), [(False, []), (True, ["its state is pending: no solver fits"])])
def test_a_pending_object_is_reported_only_with_a_warning_event(warned, found):
    site = Site("shop")
    site.add("Widget", "one", {"state": "pending"})
    if warned:
        site.warn("Solver", "no solver fits", "Widget", "one")
    assert [
        one.message for one in health.list_confirmed_findings(health.snapshot_from_objects(site.items))
    ] == found
