"""The control transfers of axfr-without-icmp must show a path MTU black hole."""

import runpy
from types import SimpleNamespace

import pytest
import pytest_bdd

from clusterspec.core import paths
from clusterspec.probes.nameservers.transfer import CutAfterOpening, RefusedTransfer, Stalled, Transferred
from clusterspec.probes.outcomes import CannotObserve, Refused

COMPLETE = Transferred(frozenset(), serial=1)


@pytest.fixture
def check_control(monkeypatch):
    monkeypatch.setattr(pytest_bdd, "scenarios", lambda *_: None)
    step = runpy.run_path(str(paths.STEPS / "dns/zone_replication.py"))["check_black_hole"]

    def check(to_vps, to_workstation):
        transfers = [SimpleNamespace(outcome=outcome, vantage="") for outcome in (to_vps, to_workstation)]
        step(transfers, SimpleNamespace(primary="192.0.2.1"), lambda _what, value, _vantage: value)

    return check


@pytest.mark.parametrize("stall", [CutAfterOpening("silent"), Stalled("silent")])
def test_a_stalled_transfer_counts_only_if_the_control_transfer_to_the_workstation_succeeds(
    check_control, stall
):
    check_control(stall, COMPLETE)
    with pytest.raises(AssertionError, match="AXFR to the workstation failed"):
        check_control(stall, stall)


@pytest.mark.parametrize("to_vps", [COMPLETE, RefusedTransfer("REFUSED"), Refused()])
def test_the_result_is_unknown_if_the_transfer_to_the_vps_does_not_stall(check_control, to_vps):
    with pytest.raises(CannotObserve, match="expected to stall"):
        check_control(to_vps, COMPLETE)
