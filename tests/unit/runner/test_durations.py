"""Which scenarios begin first, and how long is left."""

from itertools import count

from clusterspec.runner.scheduling.durations import Forecast, Task, plan_schedule

NOTHING: frozenset[str] = frozenset()


def looks(name: str, seconds: float) -> Task:
    return Task(name, "conformance", NOTHING, seconds)


def breaks(name: str, seconds: float, *touches: str) -> Task:
    return Task(name, "disruptive", frozenset(touches) or None, seconds)


def order(*tasks: Task, workers: int = 2) -> str:
    return " ".join(task.id for task in plan_schedule(tasks, workers)[0])


def lasts(*tasks: Task, workers: int = 2) -> float:
    return plan_schedule(tasks, workers)[1]


def test_longest_scenario_starts_first() -> None:
    tasks = looks("short", 1), looks("long", 9), looks("middling", 4)
    assert order(*tasks) == "long middling short"
    assert lasts(*tasks) == 9
    assert lasts(*tasks, workers=1) == 14


def test_equally_long_scenarios_keep_their_order() -> None:
    assert order(*(looks(name, 3) for name in "badc")) == "b a d c"


def test_phases_run_in_sequence() -> None:
    tasks = breaks("c", 5, "etcd"), looks("b", 1), Task("a", "bootstrap", None, 2), breaks("d", 5, "vault")
    assert order(*tasks) == "a b c d"
    assert lasts(*tasks) == 8


def test_scenarios_that_disrupt_the_same_component_run_sequentially() -> None:
    tasks = breaks("v1", 4, "vault"), breaks("v2", 4, "vault", "etcd"), breaks("r", 5, "registry")
    assert lasts(*tasks, workers=9) == 8
    assert order(*tasks) == "v1 r v2", "what is only in the way of others is not begun before its turn"


def test_disruptive_scenario_without_a_declared_scope_runs_alone_and_last() -> None:
    tasks = breaks("all", 9), breaks("r", 5, "registry"), breaks("v", 4, "vault"), breaks("too", 1)
    assert order(*tasks) == "r v all too"
    assert order(*reversed(tasks)) == "r v too all", "in their own order"
    assert lasts(*tasks) == 15


def test_forecast_shows_finished_scenarios_and_remaining_time() -> None:
    clock = count(0.0, 60.0)
    tasks = [looks("a", 150), looks("b", 150), looks("c", 90)]
    forecast = Forecast({task.id: task for task in tasks}, 2, build=200.0, clock=lambda: next(clock))
    assert str(forecast) == "0 of 3 scenarios finished, about 7 min left"
    forecast.build = 0.0
    forecast.begins("a")
    assert forecast.left() == 180, "b and c follow one another; of a there is less left"
    forecast.ends("b")
    forecast.ends("a")
    assert str(forecast) == "2 of 3 scenarios finished, about 2 min left"
    forecast.ends("c")
    assert str(forecast) == "3 of 3 scenarios finished, less than a minute left"


def test_overrunning_scenario_has_zero_remaining_time() -> None:
    clock = count(0.0, 1000.0)
    forecast = Forecast({"a": looks("a", 150)}, 2, clock=lambda: next(clock))
    forecast.begins("a")
    assert forecast.left() == 0
