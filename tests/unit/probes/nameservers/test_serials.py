import pytest

from clusterspec.probes.nameservers import serials
from clusterspec.probes.nameservers.dns import Answer
from clusterspec.probes.nameservers.serials import Ahead, Broken, InStep, Lag, Late, ReplicationState, Soa
from clusterspec.probes.outcomes import Refused

TOP = 2**32 - 1


@pytest.mark.parametrize(
    ("one", "other", "newer"),
    [(2, 1, True), (1, 2, False), (1, 1, False), (0, TOP, True), (TOP, 0, False), (2**31 - 1, 0, True)],
)
def test_serial_comparison_handles_wraparound(one: int, other: int, newer: bool) -> None:  # noqa: FBT001
    assert serials.is_newer(one, other) is newer


def standing(primary: int, secondary: int, age: float, latest: int | None = None) -> ReplicationState:
    return serials.compare_serials(
        primary, secondary, refresh=10.0, retry=5.0, first_seen=100.0, now=100.0 + age, latest=latest
    )


def test_a_secondary_with_the_same_serial_is_in_sync_regardless_of_elapsed_time() -> None:
    assert standing(7, 7, 1000.0) == InStep(7)
    assert standing(0, 0, 0.0) == InStep(0)


def test_a_secondary_that_stays_behind_is_classified_as_lagging_then_late_then_broken() -> None:
    assert standing(7, 6, 0.0) == Lag(7, 6)
    assert standing(7, 6, 9.9) == Lag(7, 6)
    assert standing(7, 6, 10.0) == Late(7, 6)
    assert standing(7, 6, 14.9) == Late(7, 6)
    assert standing(7, 6, 15.0) == Broken(7, 6)
    assert standing(0, TOP, 20.0) == Broken(0, TOP)


def test_a_secondary_is_ahead_only_if_it_exceeds_the_latest_primary_serial() -> None:
    assert standing(7, 8, 0.0) == Ahead(7, 8)
    # The primary has changed since.
    assert standing(7, 8, 0.0, latest=8) == InStep(8)
    assert standing(7, 9, 0.0, latest=8) == Ahead(8, 9)


def test_each_replication_state_has_a_readable_description() -> None:
    assert str(standing(7, 6, 4.0)) == "behind: 6 instead of 7; the refresh interval ends in 6 s"
    assert str(standing(7, 6, 20.0)) == "replication is broken: 6 instead of 7 for 20 s"
    assert "ahead of its primary" in str(standing(7, 8, 0.0))
    assert str(standing(7, 7, 0.0)) == "in step at serial 7"
    assert str(standing(7, 6, 11.0)).startswith("late: 6 instead of 7")


def test_the_soa_record_is_extracted_from_a_dns_response() -> None:
    answer = Answer("NOERROR", ("example. SOA ns1.example. hostmaster.example. 41 10800 3600 604800 60",))
    assert serials.extract_soa(answer) == Soa(
        "ns1.example.", "hostmaster.example.", 41, 10800, 3600, 604800, 60
    )
    assert str(serials.extract_soa(answer)) == (
        "serial 41, refresh 10800 s, retry 3600 s, expire 604800 s, minimum 60 s, from ns1.example."
    )
    assert serials.extract_soa(Answer("NXDOMAIN")) is None
    assert serials.extract_soa(Refused()) is None
