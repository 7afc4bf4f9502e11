"""Commands in pods, through a stub for kubectl that loses parts of the result."""

import shlex
from dataclasses import replace

import pytest

from clusterspec.probes.nodes import hosts
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Completed, ExecVantage
from clusterspec.target.resources.workload_actions import run_command

FAILING = ("sh", "-c", "printf answer; printf note >&2; exit 3")
LOSSES = {
    "everything": '"$@" >/dev/null 2>&1',
    "stdout": '"$@" >/dev/null',
    "stderr": '"$@" 2>/dev/null',
    "start of stdout": '"$@" | tail -c +3',
    "end of stdout": '"$@" | head -c -2',
    "end of stderr": '{ "$@" 2>&1 >&3 | head -c -2 >&2; } 3>&1',
}


def create_pod(folder, script='exec "$@"'):
    """The stub appends its options to the file `calls`, and exits with 0 unless `script` exits."""
    kubectl = folder / "kubectl"
    kubectl.write_text(
        '#!/bin/sh\noptions=; while [ "$1" != -- ]; do options="$options $1"; shift; done; shift\n'
        f'echo $options >>"${{0%/*}}/calls"\n{script}\nexit 0\n'
    )
    kubectl.chmod(0o755)
    return ExecVantage("the pod", (str(kubectl), "exec", "-i", "web", "--"))


def run_with_testinfra(pod, argv):
    result = hosts.shell_host(pod).run(shlex.join(argv))
    return Completed(argv, result.rc, result.stdout, result.stderr)


every_caller = pytest.mark.parametrize(
    "run",
    [ExecVantage.run, lambda pod, argv: run_command(pod, argv, 60), run_with_testinfra],
    ids=["probe", "step", "testinfra"],
)


@every_caller
@pytest.mark.parametrize(
    "script",
    ['"$@"', '"$@"; echo >&2 command terminated with exit code 3; exit 3', 'echo >&2 Defaulted; "$@"'],
)
def test_exit_status_and_output_of_the_command_exclude_those_of_kubectl(tmp_path, run, script):
    process = run(create_pod(tmp_path, script), FAILING)
    assert (process.returncode, process.stdout, process.stderr) == (3, "answer", "note")


@every_caller
@pytest.mark.parametrize("loss", LOSSES)
def test_an_incomplete_result_is_unknown_and_not_repeated(tmp_path, run, loss):
    with pytest.raises(CannotObserve, match="lost") as raised:
        run(create_pod(tmp_path, LOSSES[loss]), FAILING)
    assert "answer" not in raised.value.because
    assert len(str(raised.value).splitlines()) == 1
    assert len((tmp_path / "calls").read_text().splitlines()) == 1


def test_stdin_is_attached_only_for_input(tmp_path):
    pod = create_pod(tmp_path)
    outputs = [pod.run(("cat",), stdin=stdin).stdout for stdin in (None, b"", b"text")]
    run_command(pod, ("true",), 60)
    assert outputs == ["", "", "text"]
    assert (tmp_path / "calls").read_text().splitlines() == [
        "exec web",
        "exec web",
        "exec -i web",
        "exec web",
    ]


def test_output_that_resembles_a_marker_is_kept(tmp_path):
    text = "--ended-0123456789abcdef-0--\n\n--ended-- 0\n"
    process = create_pod(tmp_path).run(("sh", "-c", 'printf %s "$0"; printf %s "$0" >&2; exit 1', text))
    assert (process.returncode, process.stdout, process.stderr) == (1, text, text)


def test_a_missing_program_is_distinguished_from_a_command_that_exits_with_127(tmp_path):
    assert run_command(create_pod(tmp_path), ("sh", "-c", "exit 127"), 60).returncode == 127
    with pytest.raises(CannotObserve, match="not found"):
        run_command(create_pod(tmp_path), ("no-such-program",), 60)


def test_a_command_in_an_image_without_a_shell_runs_only_through_direct_exec(tmp_path):
    pod = create_pod(tmp_path, """echo >&2 'exec: "sh": executable file not found in $PATH'; exit 1""")
    process = Completed(("app",), 0, "answer", "")
    assert run_command(replace(pod, direct=lambda *_: process), ("app",), 60) == process
    with pytest.raises(CannotObserve, match=r"was not run.*permission to get pods/exec"):
        run_command(replace(pod, direct=lambda *_: None), ("app",), 60)
