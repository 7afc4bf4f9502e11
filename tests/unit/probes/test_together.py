"""Several places at once."""

from threading import Barrier

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently


def test_map_concurrently_runs_all_calls_at_once_and_keeps_their_order() -> None:
    meeting = Barrier(3, timeout=5.0)

    def look(place: str) -> str:
        meeting.wait()
        return place.upper()

    assert list(map_concurrently(look, ("c", "a", "b")).items()) == [("c", "C"), ("a", "A"), ("b", "B")]


def test_map_concurrently_returns_nothing_for_empty_input() -> None:
    assert map_concurrently(str, ()) == {}


def test_map_concurrently_raises_the_error_of_the_first_item() -> None:
    def look(place: str) -> str:
        raise CannotObserve(place, "here", "it is dark")

    with pytest.raises(CannotObserve, match="first"):
        map_concurrently(look, ("first", "second"))
