"""Names of things, and which existing ones an ended run left."""

import re

from clusterspec.target.resources.run import RunIdentity
from tests.unit.target.resources.notes import ALIVE, DEAD, EVERYBODY_S, OLD, OWN, RUN, YOUNG


def test_generated_name_is_a_unique_dns_label() -> None:
    one, other = RUN.new_name(), RUN.new_name()
    assert one != other
    assert re.fullmatch(r"clusterspec-[0-9a-f]{8}-abc123-gw1x\d+", one)
    assert len(RunIdentity("20251210T210411Z-abc123", "gw999").new_name()) <= 40
    assert re.fullmatch(r"clusterspec-[0-9a-f]{8}-bench-gwx1", RunIdentity("bench").new_name())


def test_only_names_of_ended_or_old_runs_are_leftovers() -> None:
    assert [name for name in EVERYBODY_S if RUN.is_left(name)] == [DEAD, OLD]
    assert RUN.is_left(f"kube-system/{DEAD}")


def test_name_from_an_unknown_run_is_a_leftover_only_by_its_age() -> None:
    alone = RunIdentity("20251210T210411Z-abc123")
    assert [name for name in (ALIVE, DEAD, OLD, YOUNG, OWN) if alone.is_left(name)] == [ALIVE, OLD]


def test_name_from_a_remote_run_is_not_a_leftover_while_its_lease_is_renewed() -> None:
    elsewhere = RunIdentity("20251210T210411Z-abc123", is_renewed=lambda nonce: nonce == "elsewh")
    assert [name for name in (ALIVE, DEAD, OLD, YOUNG, OWN) if elsewhere.is_left(name)] == [ALIVE]


def test_name_from_the_current_run_is_never_a_leftover() -> None:
    assert not RunIdentity("any-dead01", is_over=lambda _: True).is_left(DEAD)
    assert not RUN.is_left(RUN.new_name())
