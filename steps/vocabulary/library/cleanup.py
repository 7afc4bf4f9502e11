"""Runs a scenario's clean-up after the evidence of a failure is collected, and before its fixtures end."""

from __future__ import annotations

import contextlib
import inspect
import sys
from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass, field

import pytest
from pytest_bdd.parser import Step
from pytest_bdd.utils import get_required_args

from clusterspec.steps.vocabulary.library.declaration import (
    AFTERWARDS,
    LIBRARY,
    Effect,
    LibraryParser,
    library_step,
)
from clusterspec.steps.vocabulary.library.http_requests import send_request
from clusterspec.steps.vocabulary.library.journey import JOURNEY, Journey, NotSaved, get_item

_OPEN_BLOCK = pytest.StashKey["_Block | None"]()


@dataclass(slots=True)
class _Block:
    """Consecutive `afterwards` steps, with the user, base URL and headers that applied where they were written."""

    request: pytest.FixtureRequest
    restore_context: Callable[[], None]
    steps: list[tuple[str, dict[str, object]]] = field(default_factory=list[tuple[str, dict[str, object]]])

    def run(self) -> None:
        self.restore_context()
        # Requests are independent of each other, but a click or a check relies on the step before it.
        are_independent = all(_find_step(text)[1] is send_request for text, _ in self.steps)
        failures: list[str] = []
        for text, attachments in self.steps:
            try:
                _run_step(self.request, text, attachments)
                continue
            except NotSaved as error:
                self.request.getfixturevalue("record")(f"skipped clean-up: {text}", str(error))
            except Exception as error:  # noqa: BLE001 - reported after the remaining steps
                failures.append(f"{text}: {error}")
            if not are_independent:
                break
        if failures:
            raise AssertionError("\n".join(failures))


def _find_step(text: str) -> tuple[LibraryParser, Callable[..., object]]:
    return next((parser, function) for parser, function in LIBRARY.items() if parser.is_matching(text))


def _run_step(request: pytest.FixtureRequest, text: str, attachments: dict[str, object]) -> None:
    parser, function = _find_step(text)
    offered = {**(parser.parse_arguments(text) or {}), **attachments}
    arguments = {name: offered[name] for name in inspect.signature(function).parameters if name in offered}
    fixtures = {
        name: request.getfixturevalue(name) for name in get_required_args(function) if name not in offered
    }
    function(**arguments, **fixtures)


@library_step(
    rf"{AFTERWARDS}(?P<deferred_step>.+)",
    area="Clean-up",
    effect=Effect.READS,  # The deferred step has its own effect.
    examples=['Given afterwards, "alice" sends DELETE to "/api/v1/repos/alice/test-{unique}"'],
)
def defer_step(
    request: pytest.FixtureRequest,
    journey: Journey,
    deferred_step: str,
    docstring: str = "",
    datatable: Sequence[Sequence[str]] = (),
) -> None:
    """Run a step from the sections above when the scenario ends, even after a failure or Ctrl-C.

    Write it before the step that creates the data: a clean-up that the scenario never reaches does not run. It may
    use a value that is saved later, and is skipped if that value is missing. Consecutive `afterwards` steps run in
    the written order, and the last such group runs first. A request fails on an error status other than 404 or 410.
    A failed clean-up turns a pass into *unknown*.
    """
    stash = get_item(request).stash
    if (block := stash.get(_OPEN_BLOCK, None)) is None:
        block = _Block(request, journey.capture_context())
        stash[_OPEN_BLOCK] = block
        journey.add_cleanup("afterwards", block.run)
    attachments = (("docstring", docstring), ("datatable", datatable))
    block.steps.append((deferred_step, {name: content for name, content in attachments if content}))


def pytest_bdd_before_step(request: pytest.FixtureRequest, step: Step) -> None:
    """End a group of `afterwards` steps at the first other step."""
    if not step.name.startswith("afterwards"):
        get_item(request).stash[_OPEN_BLOCK] = None


def pytest_bdd_after_scenario(request: pytest.FixtureRequest) -> None:
    """Clean up after an interruption, for which pytest does not call its teardown hook."""
    if isinstance(sys.exception(), KeyboardInterrupt):
        with contextlib.suppress(AssertionError):
            _run_cleanups(get_item(request))


@pytest.hookimpl(wrapper=True, trylast=True)
def pytest_runtest_teardown(item: pytest.Item) -> Generator[None]:
    """Clean up while the scenario's fixtures, such as the browser, still exist."""
    try:
        _run_cleanups(item)
    finally:
        yield


def _run_cleanups(item: pytest.Item) -> None:
    journey = item.stash.get(JOURNEY, None)
    failures: list[str] = []
    while journey and journey.cleanups:
        journey.is_cleaning_up = True
        description, action = journey.cleanups.pop()
        try:
            action()
        except Exception as error:  # noqa: BLE001 - the remaining actions must still run
            failures.append(f"{description}: {'; '.join(str(error).splitlines())}")
    if failures:
        raise AssertionError("\n".join(failures))
