"""What the command of a CronJob says about restic."""

import subprocess

import pytest

from clusterspec.journeys.restores import scripts


def shell(script):
    return ["/bin/sh", "-c", script]


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        (["restic", "backup", "--host=$(APP)", "/data"], ("${APP}", (), ("/data",))),
        (
            shell("restic -q backup \\\n --tag a,b -e '*.tmp' /data 2>&1 | tee log"),
            ("", ("a", "b"), ("/data",)),
        ),
        (shell("cd /data && nice /usr/bin/restic backup -H web . # all"), ("web", (), (".",))),
        (shell("N=wiki; pg_dump | restic backup --stdin --stdin-filename $N.sql"), ("", (), ("/wiki.sql",))),
        (shell("restic backup --stdin-from-command -- mariadb-dump -r x"), ("", (), ("/stdin",))),
        (shell('if restic backup "/my data" --tag "$(date +%F)"; then :; fi'), ("", ("\0",), ("/my data",))),
    ],
)
def test_restic_host_tags_and_paths_are_parsed_from_the_command(command, expected):
    assert [(call.host, call.tags, call.paths) for call in scripts.find_restic_calls(command)] == [expected]


@pytest.mark.parametrize(
    "script", ["restic forget --tag backup", "# restic backup /data", "borg create backup"]
)
def test_other_commands_are_not_parsed_as_restic_backups(script):
    assert scripts.find_restic_calls(shell(script)) == []


def test_arguments_are_parsed_if_restic_is_the_entry_point():
    (call,) = scripts.find_restic_calls(["-r", "/repo", "backup", "/data"], is_restic=True)
    assert (call.connection, call.paths) == (("-r", "/repo"), ("/data",))


def test_quoted_argument_expands_variables_and_files_but_runs_no_command(tmp_path):
    (tmp_path / "password").write_text("it's secret\n")
    script = 'export P="$(cat /proc/self/cwd/password)" Q=$(touch x); restic -r "s3:${B:-b}/$A; \'x\'" backup /data'
    (call,) = scripts.find_restic_calls(shell(script))
    words = " ".join(map(scripts.quote_for_shell, (call.variables["P"], call.connection[1])))
    assert (
        subprocess.check_output(["sh", "-c", f"A=a; printf '%s|' {words}"], cwd=tmp_path, text=True)
        == "it's secret|s3:b/a; 'x'|"
    )
    assert call.variables["Q"] == scripts.UNKNOWN_VALUE
