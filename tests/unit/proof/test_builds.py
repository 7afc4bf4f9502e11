"""`make proof-changed` runs `make proof-builds` when a change can affect it."""

import pytest

from tests.proof import changed
from tests.proof.builds import affects_builds
from tests.proof.diff import Change
from tests.proof.placing import Selected


@pytest.mark.parametrize(
    ("path", "expected"),
    [
        ("tests/root/test_seed.py", True),
        ("tests/rebuild/rebuild.toml", True),
        ("provisioning/rebuild/journal.py", True),
        ("clusterspec/probes/leftovers.py", True),
        ("provisioning/lab/variants/cilium/release.py", False),
        ("clusterspec/health/pods/containers.py", False),
        ("provisioning/README.md", False),
    ],
)
def test_changes_to_build_tests_or_the_code_they_use_select_the_build_tests(path, expected):
    assert affects_builds(Change(path, "limit = 1", "limit = 2")) is expected


def test_a_comment_change_does_not_select_the_build_tests():
    assert not affects_builds(Change("provisioning/graph.py", "limit = 1", "limit = 1  # why"))


def test_a_change_that_selects_all_tests_also_selects_the_build_tests():
    assert changed.Selection({"setup.sh": [Selected("all", "", "why")]}, []).runs_builds


@pytest.mark.parametrize(("options", "targets"), [([], ["proof-builds"]), (["--dry-run"], [])])
def test_failed_builds_fail_the_command(options, targets, monkeypatch, capsys):
    calls = []
    monkeypatch.setattr("sys.argv", ["changed", *options])
    monkeypatch.setattr(changed, "changes", lambda *_: [Change("tests/root/test_seed.py", "", "new = 1")])
    monkeypatch.setattr(changed.Placing, "__call__", lambda *_: [])
    monkeypatch.setattr("subprocess.call", lambda command, **_: calls.append(command[-1]) or 2)
    assert (changed.main(), calls) == (len(targets), targets)
    assert capsys.readouterr().out.endswith("selected: make proof-builds\n")
