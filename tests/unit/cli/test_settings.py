"""What the owner has written, and can never match, is refused or named by every command that reads it."""

import json
import random
import re
from datetime import date
from pathlib import Path

import pytest
import tomli_w

from clusterspec.check.diagnosis import website_rules
from clusterspec.check.health.settings.acceptance import find_matching_entries
from clusterspec.cli import main
from clusterspec.core.findings.catalogue import all_rules
from clusterspec.target.inventory.cluster import Accepted

MADE = "2020-01-01T10:00:00Z"
ENTRY = {
    "name": "Mine",
    "group": "example.org",
    "kinds": ["Mirror"],
    "when": {"status.lamp": "blue"},
    "means": "problem",
    "why": "it has lost its upstream",
}


def item(version, kind, place, **more):
    namespace, _, name = place.rpartition("/")
    metadata = {"name": name, "namespace": namespace, "creationTimestamp": MADE, "labels": {"tier": "gold"}}
    return {"apiVersion": version, "kind": kind, "metadata": metadata, **more}


READY = {"type": "Ready", "status": "True", "lastHeartbeatTime": "2020-01-20T10:00:00Z"}
NODE = item("v1", "Node", "n1", status={"conditions": [READY]})
MIRROR = item(
    "example.org/v1",
    "Mirror",
    "tools/debian",
    spec={"upstream": "the far one"},
    status={"lamp": "blue", "disk": {"free": 1}, "conditions": [READY]},
)
CLAIM = item("v1", "PersistentVolumeClaim", "media/photos", spec={}, status={"phase": "Bound"})
CRON_JOB = item("batch/v1", "CronJob", "media/tidy", spec={"schedule": "0 0 1 1 *", "suspend": True})
GAME = item("apps/v1", "Deployment", "games/minecraft", spec={"replicas": 0, "template": {}}, status={})


@pytest.fixture
def run(tmp_path, capsys, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def run(command, items, **files):
        Path("dump.json").write_text(
            json.dumps({"apiVersion": "v1", "kind": "List", "items": [NODE, *items]})
        )
        for name, content in files.items():
            Path(f"{name}.toml").write_text(tomli_w.dumps(content))
        status = main([*command.split(), *(["--snapshot=dump.json"] if items else [])])
        return status, " ".join("".join(capsys.readouterr()).split())

    return run


def with_entry(run, **changed):
    return run("check --operators=mine.toml", [MIRROR], mine={"operator": [ENTRY | changed]})


@pytest.mark.parametrize(("lamp", "status"), [("blue", 1), ("pink", 0)])
def test_matching_operator_entry_gets_no_warning(run, lamp, status):
    found, said = with_entry(run, when={"status.lamp": lamp, "spec.upstream": "?*"}, labels={"tier": "gold"})
    assert (found, "matches nothing" in said) == (status, False)


@pytest.mark.parametrize(
    ("changed", "said"),
    [
        ({"group": "example.org/v1"}, 'did you mean "example.org"?'),
        ({"group": "Example.org"}, 'did you mean "example.org"?'),
        ({"group": "v1"}, 'did you mean ""?'),
        ({"group": "core"}, 'did you mean ""?'),
        ({"kinds": ["mirrors.example.org"]}, "can never match"),
        ({"kinds": "Mirror, Cache"}, "can never match"),
        ({"when": {"status.parts[0].state": "bad"}}, "a list stands for all its members"),
        ({"when": {"status.parts[*].state": "bad"}}, "a list stands for all its members"),
        ({"quote": ["status.conditions[type=Ready].message"]}, "as in conditions[Ready]"),
        *(({f"{key}x": "a"}, f"did you mean {key}?") for key in ENTRY),
    ],
)
def test_operator_entry_that_can_never_match_is_rejected(run, changed, said):
    status, error = with_entry(run, **changed)
    assert status == 4
    assert said in error


@pytest.mark.parametrize(
    ("changed", "said"),
    [
        (
            {"group": "mirrors.example.org"},
            "no object has the group “mirrors.example.org”; did you mean “example.org”?",
        ),
        ({"kinds": ["Mirrors"]}, "has the kind Mirrors; did you mean “Mirror”?"),
        ({"kinds": ["mirror"]}, "has the kind mirror; did you mean “Mirror”?"),
        ({"kinds": ["Mirror", "Cache"]}, "has the kind Cache."),
        ({"when": {"status.lamps": "blue"}}, "has status.lamps; did you mean “status.lamp”?"),
        (
            {"when": {"status.conditions[ready].status": "False"}},
            "did you mean “status.conditions[Ready].status”?",
        ),
        ({"when": {"status.lamp": "Blue"}}, "status.lamp is never “Blue”; did you mean “blue”?"),
        ({"when": {"status.conditions[Ready].status": True}}, "is never “true”; did you mean “True”?"),
        ({"when": {"status.disk": "full"}}, "status.disk is a table"),
        ({"when": {"spec.upstream": "the far one"}}, "a snapshot drops the text of spec.upstream"),
        ({"labels": {"teir": "gold"}}, "the label teir; did you mean “tier”?"),
        ({"annotations": {"a": "?*"}}, "the annotation a."),
        ({"quote": ["status.note"]}, "has status.note"),
    ],
)
def test_operator_entry_without_a_match_in_this_cluster_is_reported(run, changed, said):
    text = with_entry(run, **changed)[1]
    assert "operator entry “Mine” matches nothing: " in text
    assert said in text


@pytest.mark.parametrize("command", ["check", "backups", "next-node", "verify", "drift", "run", "nightly"])
def test_every_command_rejects_misplaced_promised_backups_before_connecting(run, command, monkeypatch):
    monkeypatch.setenv("KUBECONFIG", "absent")
    promises = [{"data": "media/*", "max_age": "26h"}]
    inventory = {"cluster": {"name": "home", "context": "absent"}, "promised_backups": promises}
    status, said = run(
        f"{command} --inventory=inventory.toml" if command == "nightly" else command, [], inventory=inventory
    )
    assert status == 4
    assert 'did you mean "cluster.promised_backups"?' in said


def promising(data):
    return {"cluster": {"promised_backups": [{"data": data, "max_age": "26h"}]}}


@pytest.mark.parametrize(
    ("command", "data"),
    [
        ("check", "medium/photos"),
        ("backups", "medium/photos"),
        ("check -n media", "media/fotos"),
        ("check", "etcd"),
    ],
)
def test_backup_requirement_that_matches_no_pvc_is_reported(run, command, data):
    said = run(command, [CLAIM, CRON_JOB], inventory=promising(data))[1]
    assert f"“{data}” matches nothing" in said or "no PVC or database has that name" in said


def test_backup_requirement_for_another_namespace_is_not_reported(run):
    assert "promise" not in run("check -n media", [CLAIM, CRON_JOB], inventory=promising("shop/*"))[1]


def test_backup_status_is_unknown_if_the_dump_has_no_backup_resources(run):
    status, said = run("backups", [CLAIM], inventory=promising("media/*"))
    assert (status, said.startswith("dump.json: 1 unknown; 0 problems")) == (2, True)
    assert (
        "“media/*” cannot be checked: the file contains no CronJobs and no resources"
        in run("check", [CLAIM])[1]
    )
    status, said = run("backups", [CLAIM, CRON_JOB])
    assert (status, said.startswith("dump.json: 1 of 1 volume has no backup; 1 problem")) == (1, True)


@pytest.mark.parametrize(
    ("key", "right", "wrong", "said"),
    [
        ("idle_workloads", "games/minecraft", "game/minecraft", "did you mean “games/minecraft”?"),
        ("optional_nodes", "label:tier", "label:teir", "no such node"),
        ("disabled_rules", "CrashLoopBackOff", "CrashloopBackoff", "did you mean “CrashLoopBackOff”?"),
    ],
)
def test_unmatched_idle_workloads_optional_nodes_and_disabled_rules_are_reported(
    run, key, right, wrong, said
):
    assert "matches nothing" not in run("check", [GAME], inventory={"cluster": {key: [right]}})[1]
    assert said in run("check", [GAME], inventory={"cluster": {key: [wrong]}})[1]


def test_disabled_website_rule_is_not_reported_as_unmatched(run):
    reasons = [rule.reason for rule in all_rules().values() if rule in vars(website_rules).values()]
    assert (
        "matches nothing" not in run("check", [GAME], inventory={"cluster": {"disabled_rules": reasons}})[1]
    )


def is_accepted(pattern, name):
    return bool(find_matching_entries(name, "Down", [Accepted(pattern, "*", "why", date.max)]))


def test_pattern_with_many_wildcards_is_matched_without_backtracking():
    assert not is_accepted(f"Pod {'a*' * 31}b", f"Pod {'a' * 200}")
    assert is_accepted(f"Pod {'a*' * 31}", f"Pod {'a' * 200}")


def test_wildcard_matches_any_text():
    chance = random.Random(1)
    for _ in range(3000):
        pattern, name = (
            "".join(chance.choices(letters, k=chance.randint(0, 6))) for letters in ("ab*", "ab")
        )
        assert is_accepted(pattern, name) == bool(re.fullmatch(pattern.replace("*", ".*"), name)), (
            pattern,
            name,
        )


@pytest.mark.parametrize(
    ("phase", "status"),
    [("WaitForFirstConsumer", 0), ("PendingPopulation", 0), ("UploadReady", 0), ("Pending", 1)],
)
def test_data_volume_that_waits_by_design_is_not_a_problem(run, phase, status):
    conditions = [{"type": "Ready", "status": "False", "lastTransitionTime": MADE}]
    disk = item(
        "cdi.kubevirt.io/v1beta1", "DataVolume", "vms/root", status={"phase": phase, "conditions": conditions}
    )
    assert run("check", [disk])[0] == status
