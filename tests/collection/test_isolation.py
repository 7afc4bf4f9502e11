"""A run against the fake target sends nothing to the addresses of its inventory."""

import socket

import pytest

from clusterspec.probes.network import namespaces
from tests.collection.conftest import STEPS, Suite


def test_failure_diagnosis_opens_no_connection(suite: Suite, monkeypatch: pytest.MonkeyPatch) -> None:
    hosts = []
    # Every connection starts with this lookup. Without an address, even a regression sends nothing.
    monkeypatch.setattr(namespaces, "resolve_host", lambda _namespace, host, *_: hosts.append(host) or [])
    suite.add("water/kettle", steps=STEPS.replace("> 90", "> 900"))
    assert suite.run().ret == pytest.ExitCode.TESTS_FAILED
    assert hosts == []
    files = [file for file in (suite.root / "reports/out").rglob("*") if file.is_file()]
    assert any(b"the fake target has no network" in file.read_bytes() for file in files)


def test_steps_may_only_use_loopback(suite: Suite) -> None:
    # These calls only raise audit events, so nothing is sent if the guard is broken.
    checks = """\
    import pytest, sys
    sys.audit("socket.connect", None, ("127.0.0.1", 53))
    with pytest.raises(OSError, match="only use loopback"):
        sys.audit("socket.sendto", None, ("192.0.2.1", 53))
    with pytest.raises(OSError, match="only use loopback"):
        sys.audit("socket.getaddrinfo", "wiki.test", None, 0, 0, 0)
"""
    suite.add("water/kettle", steps=STEPS + checks)
    assert suite.run().ret == pytest.ExitCode.OK
    assert socket.getaddrinfo("192.0.2.1", None, flags=socket.AI_NUMERICHOST)
