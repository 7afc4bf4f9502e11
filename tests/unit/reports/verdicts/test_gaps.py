"""A missing prerequisite is *not run* in the user's own scenario, unless the user has declared it."""

from types import SimpleNamespace

import pytest

from clusterspec.journeys.restores.model import CannotDrill
from clusterspec.runner import gaps, verdicts
from clusterspec.runner.collection import layout
from clusterspec.runner.gaps import Declared, NotRun, Unsupported
from clusterspec.target.inventory import LeftOut

PLANNED = "To do without this scenario, tag it `@planned`."


def raised(module, statement, **names):
    """Return the exception of a statement in a module of this name."""
    with pytest.raises(Exception) as caught:  # noqa: PT011 - the caller checks it
        exec(statement, {"__name__": module, **names})
    return caught.value


def apply(monkeypatch, error, suite):
    item = SimpleNamespace(config="config", path="path")
    monkeypatch.setattr(layout, "find_suite", lambda *where: suite if where == ("config", "path") else 1 / 0)
    return verdicts.apply_origin(item, error)


@pytest.mark.parametrize(
    ("error", "reason"),
    [
        (
            LeftOut("[extra.wiki]"),
            "the inventory has no [extra.wiki]. Add it, or tag the scenario `@needs:extra.wiki` if it is optional.",
        ),
        (LeftOut("second worker"), f"the inventory has no second worker. {PLANNED}"),
        (LeftOut("[nonsense]"), f"the inventory has no [nonsense]. {PLANNED}"),
        (Unsupported("dns\nmore"), f"dns. {PLANNED}"),
        (CannotDrill("Longhorn"), f"Longhorn. {PLANNED}"),
    ],
)
def test_a_gap_that_clusterspec_finds_is_not_run_only_in_the_users_own_scenario(monkeypatch, error, reason):
    error = raised("clusterspec.steps.nodes", "raise error", error=error)
    own = apply(monkeypatch, error, SimpleNamespace(own=True))
    assert (type(own), str(own)) == (NotRun, reason)
    assert apply(monkeypatch, error, SimpleNamespace(own=False)) is error
    assert apply(monkeypatch, error, None) is error


@pytest.mark.parametrize(
    ("module", "statement", "is_undeclared"),
    [
        ("conftest", "raise Unsupported('no printer')", False),
        ("conftest", "unsupported('no printer')", False),
        ("clusterspec.steps.nodes", "unsupported('no shell')", True),
        ("clusterspec.runner.collection.needs", "raise Declared('no [dns]')", False),
        ("clusterspec.steps.nodes", "raise KeyError('a bug')", False),
    ],
)
def test_a_gap_is_declared_by_a_tag_or_by_the_users_own_step(module, statement, is_undeclared):
    names = {"Unsupported": Unsupported, "Declared": Declared, "unsupported": gaps.raise_unsupported}
    assert gaps.is_undeclared(raised(module, statement, **names)) is is_undeclared
