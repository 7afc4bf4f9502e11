"""Several places at once."""

from __future__ import annotations

from threading import Barrier

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently


def test_all_are_looked_at_at_the_same_time() -> None:
    meeting = Barrier(3, timeout=5.0)

    def look(place: str) -> str:
        meeting.wait()
        return place.upper()

    assert list(map_concurrently(look, ("c", "a", "b")).items()) == [("c", "C"), ("a", "A"), ("b", "B")]


def test_nowhere_is_nothing() -> None:
    assert map_concurrently(str, ()) == {}


def test_what_cannot_be_observed_is_told() -> None:
    def look(place: str) -> str:
        raise CannotObserve(place, "here", "it is dark")

    with pytest.raises(CannotObserve, match="first"):
        map_concurrently(look, ("first", "second"))
