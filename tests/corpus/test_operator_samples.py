"""The first screen names the cause for the samples about operators and backups."""

from pathlib import Path

import pytest

from clusterspec.cli import main

CHECK_TEXTS = {
    "green-longhorn-disk-takes-no-replica": ["1 warning", "disk-a"],
    "red-ceph-has-inactive-placement-groups": ["1 problem", "12 pgs inactive"],
    "red-database-says-why-in-its-phase": ["Unknown plugin: 'archive.example.org'"],
    "red-helmrelease-was-rolled-back": ["UpgradeFailed", "field is immutable", "stopped retrying", "--reset"],
    "red-ingress-alone-in-its-class-without-an-address": ["Ingress media/wiki", "configuration-snippet"],
    "red-reason-in-the-middle-of-an-event": ["LimitExceeded. This account may have two balancers."],
}
BACKUP_RESULTS = {
    "green-longhorn-target-is-a-node": (0, "this cluster"),
    "notgreen-database-has-a-copy-and-the-file-no-schedules": (2, "a backup at 2030-03-10T10:00:00Z"),
    "red-kopia-mover-without-its-secret": (1, "Secret media/photos-repo"),
    "red-manual-trigger-silences-the-schedule": (1, "Remove spec.trigger.manual"),
    "red-volsync-never-ran-in-a-month": (1, "never succeeded"),
}


@pytest.mark.parametrize("name", CHECK_TEXTS)
def test_check_command_reports_the_expected_cause_for_each_sample(name, capsys):
    status = main(["check", f"--snapshot={Path(__file__).with_name('samples') / name}.yaml"])
    output = " ".join(capsys.readouterr().out.split())
    assert status == int(name.startswith("red")), output
    assert [text for text in CHECK_TEXTS[name] if text not in output] == [], output


@pytest.mark.parametrize("name", BACKUP_RESULTS)
def test_backups_command_reports_the_expected_cause_for_each_sample(name, capsys):
    status = main(["backups", f"--snapshot={Path(__file__).with_name('backup_samples') / name}.yaml"])
    output = " ".join(capsys.readouterr().out.split())
    expected_status, expected_text = BACKUP_RESULTS[name]
    assert status == expected_status, output
    assert expected_text in output
