"""Tests that start programs; the related unit tests are in tests/unit/probes/test_vantage.py."""

from __future__ import annotations

import time
from pathlib import Path

import pytest

from clusterspec.probes.outcomes import (
    CannotObserve,
)
from clusterspec.probes.vantage import (
    ExecVantage,
    Limited,
    LocalVantage,
    run_read_only,
)
from clusterspec.probes.volumes import pools


@pytest.mark.parametrize(
    ("prefix", "because"),
    [
        (("/no/such/kubectl", "exec"), "No such file"),
        (("sh", "-c", "echo 'pods \"probe\" not found' >&2; exit 1"), "not found"),
        (
            ("sh", "-c", "echo 'ssh: connect to host vps port 22: Connection refused' >&2; exit 255"),
            "port 22",
        ),
        (("env", "PATH=BARE"), "nc is not installed"),
    ],
    ids=["no kubectl", "no pod", "no way to the host", "no nc"],
)
def test_a_prefix_that_does_not_get_there_cannot_observe(
    prefix: tuple[str, ...], because: str, tmp_path: Path
) -> None:
    (tmp_path / "sh").symlink_to("/bin/dash")
    prefix = tuple(word.replace("BARE", str(tmp_path)) for word in prefix)
    place = ExecVantage("a pod", prefix)
    with pytest.raises(CannotObserve, match=because):
        place.dial("127.0.0.1", 1, timeout=1)
    with pytest.raises(CannotObserve, match=because.replace("nc is not installed", "not found")):
        place.run(("nc",))


def test_a_program_gets_its_input_and_a_deadline_holds_for_its_children_too(here: LocalVantage) -> None:
    assert here.run(("cat",), stdin=b"abc").stdout == "abc"
    began = time.monotonic()
    with pytest.raises(CannotObserve, match=r"it timed out after 0\.3 s"):
        here.run(("sh", "-c", "sleep 60 & sleep 60"), timeout=0.3)
    with pytest.raises(CannotObserve, match="No such file"):
        here.run(("/no/such/program",))
    assert time.monotonic() - began < 5


@pytest.mark.parametrize(("limit", "asked"), [(0.2, 60.0), (60.0, 0.2)])
def test_the_shorter_of_two_limits_ends_a_program(here: LocalVantage, limit: float, asked: float) -> None:
    with pytest.raises(CannotObserve, match=r"timed out after 0\.2 s"):
        Limited(here, limit).run(("sleep", "60"), timeout=asked)


def test_ssh_gets_one_quoted_word() -> None:
    through_shell = ExecVantage("the VPS", ("sh", "-c"), joined=True)
    assert through_shell.run(("echo", "a  b", "$HOME")).stdout == "a  b $HOME\n"


def create_lossy_node(calls, losses, status=0):
    """Return a node whose first `losses` commands exit without output. Each command adds a line to `calls`."""
    script = f'echo >>"$0"; [ "$(wc -l <"$0")" -gt {losses} ] || exit {status}; exec "$@"'
    return ExecVantage("the node a", ("sh", "-c", script, str(calls)))


def test_a_read_is_repeated_if_its_output_was_lost(tmp_path):
    node = create_lossy_node(tmp_path / "calls", losses=2)
    assert run_read_only(node, ("echo", "read")).stdout == "read\n"


def test_output_that_is_always_lost_is_reported_on_one_line(tmp_path):
    with pytest.raises(CannotObserve, match=r"from the node a: .* its output was lost") as error:
        pools.measure_thin_pools(create_lossy_node(tmp_path / "calls", losses=99), "a")
    assert len(str(error.value).splitlines()) == 1
    assert (tmp_path / "calls").read_text() == "\n" * 3


def test_other_commands_and_other_failures_are_not_repeated(tmp_path):
    with pytest.raises(CannotObserve, match="its output was lost"):
        create_lossy_node(tmp_path / "write", losses=1).run(("true",))
    with pytest.raises(CannotObserve, match="exit code 1, without output"):
        run_read_only(create_lossy_node(tmp_path / "read", losses=1, status=1), ("true",))
