"""The name that a user gives to a disk, a pool or a component changes no finding, and exposes no secret."""

import json
from datetime import UTC, datetime

import pytest

from clusterspec.check import health
from clusterspec.check.health.snapshots import scrubbing

TOKEN = "x7Kq9ZpL2mVb8RtY4wNc"
NEUTRAL = "member-1"
SINCE = "2030-03-10T09:00:00Z"
NAMES = sorted(
    {
        *scrubbing._POSSIBLE_MEMBER_NAMES,
        *("httpGet", "secret", "auth", "token", "key", "value", "message", "error", "set", "headers"),
        *("history", "log", "events", "spec", "template", "inventory", "previous", "recent", "desired"),
    }
)


def condition(status):
    reason = "DiskFilesystemChanged" if status == "False" else ""
    return {"type": "Ready", "status": status, "reason": reason, "lastTransitionTime": SINCE}


# The collection, its member, and whether that is reported.
MEMBERS = {
    "failed condition": ("diskStatus", {"size": 10**12, "conditions": [condition("False")]}, True),
    "true condition": ("diskStatus", {"size": 10**12, "conditions": [condition("True")]}, False),
    "failed phase": ("components", {"phase": "Failed", "message": "no space left on device"}, True),
    "running phase": ("components", {"phase": "Running"}, False),
    "nested failure": ("pools", {"size": 3, "replicas": [{"state": "Error", "reason": "Lost"}]}, True),
    "finished task": ("backups", {"phase": "Failed", "finishedAt": SINCE}, False),
    "another object": ("children", {"kind": "Pod", "name": "web", "phase": "Failed"}, False),
}


def snapshot_with(status):
    metadata = {"name": "one", "namespace": "shop", "creationTimestamp": SINCE}
    item = {"apiVersion": "example.org/v1", "kind": "Store", "metadata": metadata, "status": status}
    return health.snapshot_from_objects([item], taken=datetime(2030, 3, 10, 12, tzinfo=UTC))


def findings_with(status):
    findings = health.list_confirmed_findings(snapshot_with(status))
    return [(finding.level, finding.reason, finding.message) for finding in findings]


@pytest.mark.parametrize("case", MEMBERS)
def test_renaming_a_member_changes_no_finding(case):
    collection, member, is_reported = MEMBERS[case]
    expected = findings_with({collection: {NEUTRAL: member}})
    assert bool(expected) == is_reported
    for name in NAMES:
        renamed = [(level, reason, text.replace(NEUTRAL, name)) for level, reason, text in expected]
        assert findings_with({collection: {name: member}}) == renamed, name


@pytest.mark.parametrize(
    "status",
    [
        {"previous": {"conditions": [condition("False")]}},
        {"backupStatus": {"previous": {"phase": "Failed"}, "current": {"phase": "Running"}}},
        {"members": [{"name": "a", "lastState": {"phase": "Failed"}}]},
    ],
)
def test_a_past_state_is_still_not_reported(status):
    assert findings_with(status) == []


def test_a_state_is_kept_although_its_key_resembles_that_of_a_secret():
    assert [reason for _, reason, _ in findings_with({"authStatus": "Failed"})] == ["Failed"]
    assert TOKEN not in json.dumps([*snapshot_with({"authState": TOKEN}).objects.values()])


@pytest.mark.parametrize("name", ["data", "config", "env", "values", "annotations"])
def test_the_settings_beside_a_state_are_removed(name):
    settings = {"login": "plumtree", "pin": 12345678, "list": ["plumtree"], "more": {"x": TOKEN}}
    snapshot = snapshot_with({name: {**settings, "inner": {"phase": "Failed", **settings}}})
    text = json.dumps([*snapshot.objects.values()])
    assert "Failed" in text
    assert [secret for secret in ("plumtree", "12345678", TOKEN) if secret in text] == []
