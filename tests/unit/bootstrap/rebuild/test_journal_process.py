"""The rebuild journal tells whether the command of a killed rebuild still runs."""

from clusterspec.target import watched_commands
from clusterspec.target.rebuild_journal import Journal


def test_a_process_group_recorded_before_a_reboot_does_not_count_as_running(tmp_path, monkeypatch):
    monkeypatch.setattr(watched_commands, "read_boot_id", lambda: "first boot")
    monkeypatch.setattr(watched_commands, "is_group_running", lambda group: group == 4321)
    journal = Journal(tmp_path)
    journal.write("process", group=4321)
    assert journal.working == 4321

    monkeypatch.setattr(watched_commands, "read_boot_id", lambda: "second boot")
    assert journal.working == 0
