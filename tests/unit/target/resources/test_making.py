"""Everything that was created is removed after any error, and nothing else."""

import pytest

from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import Timeouts
from clusterspec.target.resources import base
from clusterspec.target.resources.base import NamedResourceFactory
from clusterspec.target.resources.objects import Denied
from tests.unit.target.resources.notes import DEAD, EVERYBODY_S, OLD, RUN


class Things(NamedResourceFactory[str]):
    """Things in a set; the removal of each fails a given number of times."""

    gone = "our own things have gone"

    def __init__(self) -> None:
        super().__init__(RUN)
        self.there = set[str]()
        self.stays: dict[str, int] = {}
        self.asked: list[str] = []
        self.begun: list[list[str]] = []

    def make(self, *, fails: bool = False) -> str:
        name = self._note(self.run.new_name())
        self.there.add(name)
        if fails:
            raise CannotObserve("a thing", "here", "it is only half made")
        return name

    def _begin(self, names: list[str]) -> None:
        self.begun.append(list(names))

    def _found(self) -> list[str]:
        return sorted(self.there)

    def _take_away(self, name: str) -> None:
        self.asked.append(name)
        if self.stays.get(name, 0):
            self.stays[name] -= 1
            raise CannotObserve(f"{name} removed", "here", "not now")
        self.there.discard(name)


@pytest.fixture
def things(monkeypatch: pytest.MonkeyPatch) -> Things:
    monkeypatch.setattr(base, "REMOVED", Timeouts(within=5.0, every=0.001))
    return Things()


def test_cleanup_removes_partly_created_resources_too(things: Things) -> None:
    things.make()
    with pytest.raises(CannotObserve):
        things.make(fails=True)
    things.remove()
    assert things.there == set()
    asked = list(things.asked)
    things.remove()
    assert things.asked == asked, "the second time there is nothing to do"


def test_only_failed_removals_are_retried(things: Things) -> None:
    one, other = things.make(), things.make()
    things.stays[one] = 2
    things.remove()
    assert things.asked == [one, other, one, one]
    assert things.begun == [[one, other]]


def test_resources_that_cannot_be_removed_are_reported_with_the_reason(
    monkeypatch: pytest.MonkeyPatch, things: Things
) -> None:
    monkeypatch.setattr(base, "REMOVED", Timeouts(within=0.0))
    one, other, third = things.make(), things.make(), things.make()
    things.stays = {one: 9, third: 9}
    with pytest.raises(CannotObserve) as error:
        things.remove()
    assert (error.value.what, error.value.because) == (f"{one}, {third} removed", "not now")
    assert things.made == [one, third]
    assert other not in things.there


def test_sweep_removes_only_leftovers_of_dead_runs_and_continues_after_a_failure(things: Things) -> None:
    things.there = {*EVERYBODY_S}
    things.stays[DEAD] = 1
    swept = things.sweep()
    gone = list[str]()
    with pytest.raises(CannotObserve, match=f"{DEAD} removed"):
        gone.extend(swept)
    assert things.there == {*EVERYBODY_S} - {OLD}
    assert list(things.sweep()) == [DEAD]
    assert things.there == {*EVERYBODY_S} - {DEAD, OLD}


def test_cleanup_retry_raises_the_last_error_at_the_timeout() -> None:
    def never() -> None:
        raise CannotObserve("it", "here", "still not")

    with pytest.raises(CannotObserve, match="still not"):
        base.retry_cleanup(never, "it is so", timeouts=Timeouts(within=0.0))


def test_a_denied_removal_is_not_repeated() -> None:
    asked: list[None] = []

    def denied() -> None:
        asked.append(None)
        raise Denied("the removal", "the workstation", "forbidden (403)")

    with pytest.raises(Denied):
        base.retry_cleanup(denied, "it is gone", timeouts=Timeouts(within=60.0))
    assert len(asked) == 1
