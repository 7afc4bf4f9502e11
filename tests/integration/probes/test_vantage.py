"""Tests that start programs; the related unit tests are in tests/unit/probes/test_vantage.py."""

import time
from pathlib import Path

import pytest

from clusterspec.probes import vantage
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import ExecVantage, Limited, LocalVantage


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
def test_failing_exec_prefix_is_unknown(prefix: tuple[str, ...], because: str, tmp_path: Path) -> None:
    (tmp_path / "sh").symlink_to("/bin/dash")
    prefix = tuple(word.replace("BARE", str(tmp_path)) for word in prefix)
    place = ExecVantage("a pod", prefix)
    with pytest.raises(CannotObserve, match=because):
        place.dial("127.0.0.1", 1, timeout=1)
    with pytest.raises(CannotObserve, match=because.replace("nc is not installed", "not found")):
        place.run(("nc",))


def test_a_program_gets_its_input_and_the_timeout_covers_its_children(here: LocalVantage) -> None:
    assert here.run(("cat",), stdin=b"abc").stdout == "abc"
    began = time.monotonic()
    with pytest.raises(CannotObserve, match=r"it timed out after 0\.3 s"):
        here.run(("sh", "-c", "sleep 60 & sleep 60"), timeout=0.3)
    with pytest.raises(CannotObserve, match="No such file"):
        here.run(("/no/such/program",))
    assert time.monotonic() - began < 5


@pytest.mark.parametrize(("limit", "asked"), [(0.2, 60.0), (60.0, 0.2)])
def test_the_shorter_of_two_timeouts_applies(here: LocalVantage, limit: float, asked: float) -> None:
    with pytest.raises(CannotObserve, match=r"timed out after 0\.2 s"):
        Limited(here, limit).run(("sleep", "60"), timeout=asked)


def test_arguments_for_ssh_are_joined_and_quoted() -> None:
    through_shell = ExecVantage("the VPS", ("sh", "-c"), joined=True)
    assert through_shell.run(("echo", "a  b", "$HOME")).stdout == "a  b $HOME\n"


def test_a_program_is_stopped_when_its_output_exceeds_the_limit() -> None:
    assert vantage.run("here", ["printf", "12345"], timeout=60, max_bytes=5).stdout == "12345"
    for argv in (["printf", "123456"], ["sh", "-c", "printf 123456; sleep 600"]):
        with pytest.raises(CannotObserve, match="its output is larger than the limit"):
            vantage.run("here", argv, timeout=60, max_bytes=5)
