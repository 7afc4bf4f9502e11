"""Implements the `afterwards` step, which defers another library step until the scenario has ended.

While the scenario runs, `defer_step` collects consecutive `afterwards` steps in a `CleanupBlock`, and adds that block
to `journey.cleanups`. Any other step closes the block. At pytest's teardown, or after Ctrl-C, `_run_cleanups` runs
the blocks, last one first. This is after the evidence of a failure is collected, and before the fixtures end.
"""

import contextlib
import inspect
import math
import sys
import time
from collections import defaultdict
from collections.abc import Callable, Generator, Sequence
from dataclasses import dataclass, field
from itertools import zip_longest
from typing import Any, NamedTuple, Protocol

import pytest
from pytest_bdd.parser import Step
from pytest_bdd.utils import get_required_args

from clusterspec.core.text import ensure_full_stop
from clusterspec.journeys.steps import placeholders
from clusterspec.journeys.steps.declaration import AFTERWARDS, LIBRARY, Effect, LibraryParser, library_step
from clusterspec.journeys.steps.http_requests import send_request
from clusterspec.journeys.steps.journey import JOURNEY, Journey, JourneyContext, NotSaved, get_item
from clusterspec.probes.browser import data_verdicts, refused_writes
from clusterspec.probes.outcomes import CleanupFailed

ON_PROGRESS = pytest.StashKey[Callable[[], None]]()
"""Updates the clean-up journal, for the next run if this one is killed. Called before each action, and at the end."""
_OTHER_WRITES = pytest.StashKey[list[tuple[float, str]]]()
_OPEN_BLOCK = pytest.StashKey["CleanupBlock | None"]()


class _NothingLeft(CleanupFailed):
    """A clean-up has failed, but the application has none of the scenario's data."""


class _StepRecord(Protocol):
    """The entry of an `afterwards` step in the scenario's report."""

    def begin(self) -> None: ...
    def end(self) -> None: ...
    def record_failure(self, reason: str, *, in_browser: bool) -> None: ...
    def skip(self) -> None: ...


class DeferredStep(NamedTuple):
    """A library step as it is written after `afterwards`."""

    text: str
    docstring: str
    datatable: Sequence[Sequence[str]]

    @property
    def parser(self) -> LibraryParser:
        """The parser that matches the step. Raises LookupError."""
        for parser in LIBRARY:
            if parser.is_matching(self.text):
                return parser
        raise LookupError(f"“{self.text}” is not a library step")

    @property
    def arguments(self) -> dict[str, str]:
        """The step's named groups."""
        return self.parser.parse_arguments(self.text) or {}

    @property
    def full_text(self) -> str:
        """The step with its doc string and its table rows."""
        return "\n".join((self.text, self.docstring, *map("=".join, self.datatable)))

    @property
    def fixture_names(self) -> set[str]:
        """The fixtures that the step's function needs."""
        return set(get_required_args(LIBRARY[self.parser])) - {*self.arguments, "docstring", "datatable"}

    @property
    def is_in_browser(self) -> bool:
        """Whether the step uses the scenario's browser."""
        return self.parser.declaration.area == "Browser"

    @property
    def is_repeatable(self) -> bool:
        """Whether running the step twice has the same effect as running it once."""
        only_reads = self.parser.declaration.effect is Effect.READS
        return only_reads or self.arguments.get("method") in {"DELETE", "GET"}

    def run(self, get_fixture: Callable[[str], object]) -> None:
        """Call the step's function."""
        function = LIBRARY[self.parser]
        available_arguments = {**self.arguments, "docstring": self.docstring, "datatable": self.datatable}
        arguments = {
            name: available_arguments[name]
            for name in inspect.signature(function).parameters
            if name in available_arguments
        }
        function(**arguments, **{name: get_fixture(name) for name in sorted(self.fixture_names)})


@dataclass(slots=True)
class CleanupBlock:
    """Consecutive `afterwards` steps, with the user, base URL and headers that applied where they were written."""

    get_fixture: Callable[[str], Any]
    context: JourneyContext
    steps: list[DeferredStep] = field(default_factory=list[DeferredStep])
    records: list[_StepRecord] = field(default_factory=list[_StepRecord])
    """One per step, or none if the steps come from the journal of another run."""

    def list_senders(self) -> set[str]:
        """Return the users as whom the steps send HTTP requests."""
        user, senders = self.context.user, set[str]()
        for arguments in (step.arguments for step in self.steps):
            if "header" not in arguments:  # Setting a user's header does not make that user the current one.
                user = arguments.get("user") or user
            if "body_format" in arguments:  # Only the step that sends a request has this group.
                senders.add(user)
        return senders

    def __call__(self) -> None:
        """Run the steps; dependent ones stop at the first that fails or is skipped. Raises CleanupFailed."""
        journey: Journey = self.get_fixture("journey")
        journey.restore_context(self.context)
        journey.record.deletes, started_at = None, time.time()
        uses_browser = any(step.is_in_browser for step in self.steps)
        if uses_browser:
            self.get_fixture("browser_sessions").forget_selections()
        # Requests are independent of each other, but a click or a check relies on the step before it.
        are_independent = all(LIBRARY[step.parser] is send_request for step in self.steps)
        failures: list[CleanupFailed] = []
        has_stopped = False
        for index, (step, record) in enumerate(zip_longest(self.steps, self.records)):
            if not has_stopped:
                has_stopped = not self._run_step(index, started_at, failures) and not are_independent
            elif record and (failures or step.is_in_browser):
                record.skip()
        if uses_browser and not failures:
            refusals = refused_writes.list_refused_deletions(journey.record)
            refusals = [refusal for refusal in refusals if refusal.write.started_at >= started_at]
            if refusals and self._may_have_left_data(math.inf):
                failures.append(CleanupFailed(f"the deletion was refused with {refusals[-1]}"))
        if failures:
            is_harmless = all(isinstance(failure, _NothingLeft) for failure in failures)
            raise (_NothingLeft if is_harmless else CleanupFailed)("\n".join(map(str, failures)))

    def _may_have_left_data(self, deletions_before: float) -> bool:
        self.get_fixture("browser_sessions").observe_leftovers()
        is_named = any("unique" in placeholders.list_names(step.full_text) for step in self.steps)
        record = self.get_fixture("journey").record
        return data_verdicts.may_have_leftovers(record, is_named=is_named, deletions_before=deletions_before)

    def _run_step(self, index: int, started_at: float, failures: list[CleanupFailed]) -> bool:
        """Run one step, and return whether it has succeeded. Append an error to `failures`, unless it does no harm.

        A step that needs a value that was never saved has nothing to remove, and neither has a step in the browser
        if the scenario's record shows that nothing is stored.
        """
        step, record = self.steps[index], self.records[index] if self.records else None
        journey: Journey = self.get_fixture("journey")
        # A deletion is incomplete while a step that may confirm it has not run.
        is_complete = all(later.parser.declaration.effect is Effect.READS for later in self.steps[index:])
        deletions_before = math.inf if is_complete else started_at
        if record:
            record.begin()
        try:
            step.run(self.get_fixture)
        except NotSaved as error:
            if step.is_in_browser and journey.has_failed and self._may_have_left_data(deletions_before):
                failures.append(CleanupFailed(f"{step.text} was skipped, because {error}."))
            self.get_fixture("record")(f"skipped clean-up: {step.text}", str(error))
            if record:
                record.end()
            return False
        except Exception as error:  # noqa: BLE001 - reported after the remaining steps
            values = journey.sentence.values  # has no secrets
            text = placeholders.expand_text(step.text, lambda name: values.get(name, f"{{{name}}}"))
            has_left_data = not step.is_in_browser or self._may_have_left_data(deletions_before)
            if not has_left_data and (journey.has_failed or data_verdicts.has_removed_data(journey.record)):
                self.get_fixture("record")(
                    f"skipped clean-up: {step.text}", "the application has nothing to remove"
                )
                if record:
                    record.skip()
                return False
            if record:
                record.record_failure(f"{text}: {error}", in_browser=step.is_in_browser)
            # The details stay at the step. In the summary, they would hide why the scenario has failed.
            is_brief = step.is_in_browser and journey.has_failed
            message = (
                f"{text} did not work after the scenario had failed." if is_brief else f"{text}: {error}"
            )
            failures.append((CleanupFailed if has_left_data else _NothingLeft)(message))
            return False
        if record:
            record.end()
        return True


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
    the written order, and the last such group runs first. A request fails on an error status other than 404 or 410,
    on the redirects 301, 307 and 308, and on a redirect to a login page.
    A group that writes without using `{unique}` or a saved value gets a warning. In the browser, a step that deletes
    runs only on [the scenario's own item](browser.md#clean-up).
    A failed clean-up is red at its step, and turns a pass into *unknown*. If the run is killed,
    [the next run](your-scenarios.md#clean-up-after-a-killed-run) takes over.
    """
    stash = get_item(request).stash
    if (block := stash.get(_OPEN_BLOCK, None)) is None:
        block = CleanupBlock(request.getfixturevalue, journey.capture_context())
        stash[_OPEN_BLOCK] = block
        journey.add_cleanup("afterwards", block)
    block.steps.append(DeferredStep(deferred_step, docstring, datatable))
    block.records.append(request.getfixturevalue("_create_step_record")())


def pytest_bdd_step_error(request: pytest.FixtureRequest) -> None:
    """Record the failure, so that the clean-up tolerates data that was never created."""
    if journey := get_item(request).stash.get(JOURNEY, None):
        journey.has_failed = True


def pytest_bdd_before_step(request: pytest.FixtureRequest, step: Step) -> None:
    """End a group of `afterwards` steps at the first other step, and note a write outside the browser."""
    if step.name.startswith("afterwards"):
        return
    stash = get_item(request).stash
    stash[_OPEN_BLOCK] = None
    if _may_write_outside_browser(step):
        stash.setdefault(_OTHER_WRITES, []).append((time.time(), f"{step.name}\n{step.docstring or ''}"))


def _may_write_outside_browser(step: Step) -> bool:
    """A step in Python may do anything."""
    parser = next((parser for parser in LIBRARY if parser.is_matching(step.name)), None)
    if parser is None:
        return True
    effect, arguments = parser.declaration.effect, parser.parse_arguments(step.name) or {}
    if callable(effect):
        effect = effect(defaultdict(str, {name: text or "" for name, text in arguments.items()}))
    return effect is not Effect.READS and parser.declaration.area != "Browser"


def pytest_bdd_after_scenario(request: pytest.FixtureRequest) -> None:
    """Clean up after an interruption, for which pytest does not call its teardown hook."""
    if isinstance(sys.exception(), KeyboardInterrupt):
        with contextlib.suppress(CleanupFailed):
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
    has_left_data = False
    report_progress = item.stash.get(ON_PROGRESS, lambda: None)
    while journey and journey.cleanups:
        journey.record.is_cleaning_up, journey.record.other_writes = True, item.stash.get(_OTHER_WRITES, [])
        report_progress()
        description, action = journey.cleanups.pop()
        try:
            action()
        except Exception as error:  # noqa: BLE001 - the remaining actions must still run
            has_left_data |= not isinstance(error, _NothingLeft)
            failures.append(ensure_full_stop(f"{description}: {'; '.join(str(error).splitlines())}"))
    report_progress()
    if journey and failures:
        if has_left_data:
            failures.append(f"Data may be left behind; {{unique}} was {journey.get_value('unique')}.")
        raise CleanupFailed("\n".join(failures))
