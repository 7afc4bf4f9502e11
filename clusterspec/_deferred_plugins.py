"""Registers the modules of fixtures and shared steps when a run first needs them, because importing all takes seconds.

A fixture's module is loaded when pytest looks the fixture up, and a step's module when a scenario with that step is
collected (`runner._on_demand`). The source text of a module tells which fixtures it defines, and hints at its steps. A
wrong hint only costs time: if no likely module defines a step, all modules are loaded.
"""
# pyright: reportPrivateUsage=false
# ruff: noqa: SLF001 - pytest has no hook for a missing fixture

from __future__ import annotations

import itertools
import re
import sys
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import pytest

NAME = "clusterspec-deferred-plugins"
_HOOK_OR_AUTOUSE = re.compile(r"\ndef pytest_|autouse=")
_FIXTURE = re.compile(r'\n@pytest\.fixture(?:\([^)]*?name="(\w+)")?.*?\ndef (\w+)', re.DOTALL)
_STEP = re.compile(r"\n@(?:given|when|then|step|library_step)\(")
_QUOTED = re.compile(r'"(?:[^"\\]|\\.)*"')
_BROWSER_STEPS = re.compile(r"\.library\._?browser_")
"""The browser step modules. They can be deferred despite their hooks, which only their own steps and fixtures need."""


def can_defer(name: str, source: str) -> bool:
    """Return whether a module has no effect until one of its fixtures or steps is used."""
    return bool(_BROWSER_STEPS.search(name)) or not _HOOK_OR_AUTOUSE.search(source)


def list_fixture_names(source: str) -> list[str]:
    """Return the names of the fixtures that a module's source defines."""
    return [explicit_name or function for explicit_name, function in _FIXTURE.findall(source)]


def _score_source(step_text: str, source: str) -> float:
    """Return the share of a step's word pairs that occur in a module. Words within quotes are arguments."""
    phrases: list[str] = []
    for part in _QUOTED.split(step_text):
        words = re.findall(r"[A-Za-z']+", part)
        phrases += [" ".join(pair) for pair in itertools.pairwise(words)] or words
    return sum(phrase in source for phrase in phrases) / max(1, len(phrases))


class DeferredPlugins:
    """The modules that are not registered yet. `sources` has the text of each, in registration order."""

    def __init__(self, sources: Mapping[str, str], register: Callable[[Iterable[str]], None]) -> None:
        self._pending, self._register = dict(sources), register
        self._modules_by_fixture: dict[str, list[str]] = {}
        for name, source in sources.items():
            for fixture in list_fixture_names(source):
                self._modules_by_fixture.setdefault(fixture, []).append(name)
        self._manager: Any = None

    @pytest.hookimpl(trylast=True)
    def pytest_sessionstart(self, session: pytest.Session) -> None:
        """Load a fixture's module whenever pytest looks the fixture up, also for an override."""
        self._manager = session._fixturemanager
        look_up = self._manager.getfixturedefs

        def load_and_look_up(argname: str, node: object) -> object:
            # Ignore pytest-bdd's search for steps: it looks up every fixture, also those we override, such as `cache`.
            if (
                argname in self._modules_by_fixture
                and sys._getframe(2).f_code.co_name != "find_fixturedefs_for_step"
            ):
                self._load(self._modules_by_fixture.pop(argname))
            return look_up(argname, node)

        self._manager.getfixturedefs = load_and_look_up

    @property
    def has_pending(self) -> bool:
        """Whether any module is not registered yet."""
        return bool(self._pending)

    def load_all(self) -> None:
        """Register every remaining module."""
        self._load(list(self._pending))

    def load_imported(self) -> None:
        """Register the modules that an earlier session of this process has imported."""
        self._load([name for name in self._pending if name in sys.modules])

    def load_step(self, sentence: str, is_defined: Callable[[], bool], min_score: float = 0.0) -> None:
        """Register the modules that most likely define a step, until `is_defined` returns true.

        With `min_score`, modules that contain a smaller share of the step's word pairs are not tried.
        """
        if not self._pending or is_defined():
            return
        scores = {
            name: _score_source(sentence, source)
            for name, source in self._pending.items()
            if _STEP.search(source)
        }
        for name in sorted(scores, key=lambda name: (-scores[name], not _is_for_any_application(name))):
            if scores[name] < min_score:
                return
            self._load([name])
            if is_defined():
                return
        if not min_score:
            self.load_all()

    def _load(self, names: Iterable[str]) -> None:
        """Register modules without letting them override the user's fixtures and steps.

        In pytest, a later registration wins. These modules are registered after the user's conftest.py, so pytest's
        fixture registry is reordered afterwards, as if they had been registered first.
        """
        if not (wanted := [name for name in names if self._pending.pop(name, None) is not None]):
            return
        registry: dict[str, dict[object, list[pytest.FixtureDef[Any]]]] = self._manager._arg2node2fixturedefs
        session = self._manager.session
        old_counts = {fixture: len(by_node.get(session, ())) for fixture, by_node in registry.items()}
        self._register(wanted)
        # Also register the browser modules that these have imported: their code relies on their hooks.
        imported = [name for name in self._pending if name in sys.modules and _BROWSER_STEPS.search(name)]
        self._register(name for name in imported if self._pending.pop(name))
        # The first definition of a fixture wins. Move the user's in front of ours, and leave pytest's own behind.
        for fixture, count in old_counts.items():
            definitions = registry[fixture].get(session, [])
            if 0 < count < len(definitions):
                from_user = [old for old in definitions[-count:] if not _is_from_pytest(old)]
                definitions[:] = [*from_user, *(other for other in definitions if other not in from_user)]
        # Steps with the same text are separate fixtures, of which the last wins, so move the older names to the end.
        registry.update({fixture: registry.pop(fixture) for fixture in old_counts})


def _is_from_pytest(definition: pytest.FixtureDef[Any]) -> bool:
    return definition.func.__module__.startswith("_pytest.")


def _is_for_any_application(name: str) -> bool:
    return ".library." in name or ".any_" in name
