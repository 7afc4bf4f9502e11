"""The output of `talosctl health` in the shapes that a test with the real one cannot cause at will."""

from __future__ import annotations

import pytest

from clusterspec.probes.nodes.talos_health import Health, parse

NODES = {"cp1": "10.0.1.1", "cp10": "10.0.1.10", "cp2": "10.0.1.2"}
ETCD = "etcd to be healthy"


def test_an_error_of_several_lines_outlasts_the_attempt_that_the_deadline_cuts_short() -> None:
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


def test_a_check_that_passes_at_last_or_is_skipped_has_passed() -> None:
    lines = (f"{ETCD}: not yet", f"{ETCD}: OK", "kube-proxy to report ready: SKIP")
    text = "".join(f"waiting for {line}\n" for line in lines)
    assert parse(text) == Health((ETCD, "kube-proxy to report ready"))


@pytest.mark.parametrize(
    ("because", "object_"), [("cp1 has too few", "Node cp1"), ("too few", "Talos cluster")]
)
def test_a_check_of_a_later_version_is_a_finding_too(because: str, object_: str) -> None:
    (found,) = parse(f"waiting for enough entropy: {because}\n").findings(NODES)
    assert (found.object, found.reason) == (object_, "TalosCheckFailed")
