"""The output of `talosctl health` in the shapes that a test with the real one cannot cause at will."""

from unittest import mock

import pytest

from clusterspec.probes.nodes.talos_health import Health, parse, run_health_checks
from clusterspec.probes.vantage import Completed

NODES = {"cp1": "10.0.1.1", "cp10": "10.0.1.10", "cp2": "10.0.1.2"}
ETCD = "etcd to be healthy"


def test_a_multiline_error_is_kept_when_the_last_attempt_hits_the_deadline() -> None:
    found = parse(
        f"waiting for {ETCD}: ...\n"
        f"waiting for {ETCD}: 2 errors occurred:\n"
        "    * 10.0.1.10: service is not healthy: etcd\n"
        "    * 10.0.1.2: service is not healthy: etcd\n"
        f"waiting for {ETCD}: rpc error: code = DeadlineExceeded desc = context deadline exceeded\n"
        "context deadline exceeded\n"
    )
    assert [(one.object, one.reason) for one in found.findings(NODES)] == [
        ("Node cp10", "EtcdUnhealthy"),
        ("Node cp2", "EtcdUnhealthy"),
    ]


def test_a_check_that_eventually_passes_or_is_skipped_counts_as_passed() -> None:
    lines = (f"{ETCD}: not yet", f"{ETCD}: OK", "kube-proxy to report ready: SKIP")
    text = "".join(f"waiting for {line}\n" for line in lines)
    assert parse(text) == Health((ETCD, "kube-proxy to report ready"))


@pytest.mark.parametrize(
    ("because", "object_"), [("cp1 has too few", "Node cp1"), ("too few", "Talos cluster")]
)
def test_an_unrecognized_failing_talos_check_is_a_finding(because: str, object_: str) -> None:
    (found,) = parse(f"waiting for enough entropy: {because}\n").findings(NODES)
    assert (found.object, found.reason) == (object_, "TalosCheckFailed")


def test_health_is_given_exactly_one_node_as_talosctl_1_14_requires() -> None:
    workstation = mock.Mock(**{"run.return_value": Completed((), 0, "", f"waiting for {ETCD}: OK\n")})
    assert run_health_checks(workstation, list(NODES.values()), None, ["10.0.2.1"]) == Health((ETCD,))
    argv = workstation.run.call_args.args[0]
    assert argv[argv.index("--nodes") + 1] == NODES["cp1"]
    assert f"--control-plane-nodes={','.join(NODES.values())}" in argv
