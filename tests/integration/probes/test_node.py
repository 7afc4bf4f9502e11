"""Tests that start programs; the related unit tests are in tests/unit/probes/test_node.py."""

import stat
from pathlib import Path
from typing import Any, cast

import pytest

from clusterspec.probes.nodes import node
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import LocalVantage

KUBECTL = """\
#!/bin/sh
# Stands in for kubectl exec: tells how it was called, and runs the command here.
echo "$@" > "{log}"
while [ "$1" != -- ]; do shift; done; shift
exec "$@"
"""


@pytest.fixture
def kubectl(tmp_path: Path) -> Path:
    file = tmp_path / "my kubectl"
    file.write_text(KUBECTL.format(log=tmp_path / "called"))
    file.chmod(stat.S_IRWXU)
    return file


def test_pod_host_runs_commands_through_kubectl_exec(
    here: LocalVantage, kubectl: Path, tmp_path: Path
) -> None:
    host = node.pod_host(
        here, Path("/a b/kubeconfig"), "probes", "probe-x", kubectl=str(kubectl), container="c"
    )
    assert node.list_interfaces(host)
    called = (tmp_path / "called").read_text()
    assert called.startswith("--kubeconfig=/a b/kubeconfig -n probes -c c exec probe-x -- /bin/sh -c ")
    assert (
        cast("Any", host).file("/proc/sys/kernel/ostype").content_string == "Linux\n"
    )  # testinfra's own modules work


@pytest.mark.parametrize(
    ("script", "because", "timeout"),
    [
        ("echo 'Error from server (NotFound): pods \"probe-x\" not found' >&2; exit 1", "NotFound", 10),
        ("echo Linux; exit 0", "its output was lost", 10),
        ("exec sleep 30", r"it timed out after 0\.3 s", 0.3),
    ],
    ids=["no pod", "cut off", "hangs"],
)
def test_failed_kubectl_exec_is_unknown(
    here: LocalVantage, tmp_path: Path, script: str, because: str, timeout: float
) -> None:
    file = tmp_path / "kubectl"
    file.write_text(f"#!/bin/sh\n{script}\n")
    file.chmod(stat.S_IRWXU)
    host = node.pod_host(here, Path("/kubeconfig"), "probes", "probe-x", kubectl=str(file), timeout=timeout)
    with pytest.raises(CannotObserve, match=because):
        node.list_interfaces(host)


def test_unreachable_kubelet_error_omits_the_encoded_script(here, tmp_path):
    program, url = tmp_path / "kubectl", f"https://node:10250/exec/a/b/c?command={'x%2F' * 200}&error=1"
    program.write_text(f"#!/bin/sh\necho 'Post \"{url}\": connection refused' >&2; exit 1")
    program.chmod(0o755)
    with pytest.raises(CannotObserve) as raised:
        node.list_interfaces(node.pod_host(here, tmp_path / "config", "a", "b", kubectl=str(program)))
    assert raised.value.because == 'Post "https://node:10250/exec/a/b/c": connection refused'
