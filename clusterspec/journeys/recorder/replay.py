"""Runs a plan once with the library's own steps, compares it with the recording, and repairs what differs."""

import importlib
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from clusterspec.journeys.recorder.plan import NO_CHECK, Plan, list_typed_texts
from clusterspec.journeys.recorder.sentences import CLICK, SEES, Reference, Step, Writer
from clusterspec.journeys.steps.browser_sessions import BrowserSessions
from clusterspec.journeys.steps.cleanup import DeferredStep
from clusterspec.journeys.steps.journey import Journey
from clusterspec.probes.browser import activity as browser_activity
from clusterspec.probes.browser import data_verdicts, elements, interactions
from clusterspec.probes.browser.errors import BrowserError
from clusterspec.probes.browser.matches import Match, find_matches
from clusterspec.probes.browser.page_text import has_words
from clusterspec.probes.browser.urls import format_url
from clusterspec.target.inventory.users import get_origin

_STEP_MODULES = ("browser_pages", "browser_actions", "browser_values")
_WAIT_SECONDS = 3.0
_MAX_HOVERS = 3
_OPTIONAL_CLICK = f"{CLICK} if it appears"


@dataclass(slots=True)
class ReplayResult:
    """What a replay has found. `step` is the text of the step at which it stopped, or "" if it has passed."""

    step: str = ""
    reason: str = ""
    repairs: list[str] = field(default_factory=list[str])
    leftover: str = ""
    """A sentence about data that the replay has left behind, or ""."""


class _StepFailed(Exception):
    """A step did not work. The text says why."""


class Replay:
    """Replays a plan in the current window, and changes the plan as it repairs it."""

    def __init__(
        self, plan: Plan, writer: Writer, get_fixture: Callable[[str], Any], announce: Callable[[str], None]
    ) -> None:
        for name in _STEP_MODULES:
            importlib.import_module(f"clusterspec.journeys.steps.{name}")
        self._plan, self._writer, self._get_fixture, self._announce = plan, writer, get_fixture, announce
        self._journey: Journey = get_fixture("journey")
        self._sessions: BrowserSessions = get_fixture("browser_sessions")
        self._window = self._sessions.get_session(None).window
        self._unique = str(self._journey.get_value("unique"))
        self._result = ReplayResult()

    def run(self) -> ReplayResult:
        """Replay the journey, and its clean-up even if the journey stops."""
        plan, journey = self._plan, self._journey
        self._announce(f"Replaying in a new session; {{unique}} is {self._unique}.")
        self._lend_credentials()
        has_passed = self._run_steps(plan.main) and self._check_writes()
        if has_passed:
            self._prove_storage()
        journey.final_checks.clear()
        journey.has_failed, journey.record.is_cleaning_up = not has_passed, True
        has_cleanup = any(step.template for step in plan.cleanup)
        # Absence proves nothing on a page that would not list the data anyway.
        routes = [route for route in plan.routes if has_passed and self._find_shown(route, [plan.word])]
        is_clean = has_cleanup and self._run_steps(plan.cleanup)
        if is_clean and plan.word:
            is_clean = self._choose_check(routes) if has_passed else self._run_steps(plan.check)
        if not is_clean and data_verdicts.may_have_leftovers(journey.record, is_named=bool(plan.word)):
            self._result.leftover = f"The replay's data may be left behind; {{unique}} was {self._unique}."
        return self._result

    def _lend_credentials(self) -> None:
        """Let the steps use the secrets that were typed in the recording, at the sites that got them then."""
        steps = self._plan.list_steps()
        origins = sorted({get_origin(step.trace.url) for step in steps if step.trace.url.startswith("http")})
        self._writer.format_steps(steps)
        for value, name in self._writer.new_credentials.items():
            self._journey.lend_credential(name, value, origins)

    def _run_steps(self, steps: list[Step]) -> bool:
        """Repair and run each step, until one fails. Return whether all have passed."""
        index = 0
        while index < len(steps):
            previous = next((step for step in reversed(steps[:index]) if step.template), None)
            try:
                steps[index : index + 1] = repaired = self._repair(steps[index], previous)
                index += len(repaired) - 1
                if steps[index].template:
                    self._announce(f"  {self._format(steps[index])}")
                    self._run_step(steps[index])
            except _StepFailed as error:
                self._stop(steps, index, str(error))
                return False
            index += 1
        return True

    def _run_step(self, step: Step) -> None:
        text = self._writer.format_step(step)[1]
        try:
            DeferredStep(text, "", ()).run(self._get_fixture)
        except Exception as error:  # noqa: BLE001 - the user is told, and the clean-up must still run
            raise _StepFailed(self._explain(error, step)) from None

    def _explain(self, error: Exception, step: Step) -> str:
        activity = self._window.activity
        first, *rest = (str(error) or type(error).__name__).splitlines()
        reported = browser_activity.summarize_events(activity.select_relevant(activity.collect_events()))
        lines = [first, reported and f"the application reported: {reported}", *rest[:1]]
        recorded_url = format_url(self._expand(step.trace.url))
        if step.trace.url and not step.trace.is_opening and recorded_url != format_url(self._window.page.url):
            lines.append(f"the recording was at {recorded_url}")
        return "\n".join(filter(None, lines))

    def _stop(self, steps: list[Step], index: int, reason: str) -> None:
        if not self._result.step:
            self._result.step, self._result.reason = self._format(steps[index]), reason
            steps.insert(index, Step("", note="the replay stopped at the next step"))

    def _check_writes(self) -> bool:
        """Require that no write has failed, and that the unique text was sent, if it was in the recording."""
        main = self._plan.main
        actions = [index for index, step in enumerate(main) if step.template]
        saving = [index for index in actions if main[index].trace.has_sent_own_data]
        try:
            self._sessions.require_writes()
        except AssertionError as error:
            self._stop(main, (saving or actions)[-1], self._explain(error, Step("")))
            return False
        record = self._journey.record
        fates = {
            data_verdicts.get_fate(record, typed) for typed in record.typed if self._unique in typed.text
        }
        if saving and fates == {data_verdicts.Fate.NOT_SENT}:
            self._stop(
                main, saving[0], "in the recording this step sent the unique text, but now no request did"
            )
            return False
        return True

    def _prove_storage(self) -> None:
        """Expect a typed text again on a newly loaded page, which an optimistic page cannot satisfy."""
        plan = self._plan
        texts = [
            text
            for step in plan.main
            if step.template == SEES and isinstance(expected := step.arguments[0], str)
            for typed in list_typed_texts(plan.main)
            if (has_words(expected, typed) or has_words(typed, expected)) and self._writer.can_name(typed)
            for text in (expected, typed)
        ]
        last_action = next((step for step in reversed(plan.main) if step.keyword == "When"), Step(""))
        if not texts or (last_action.trace.is_opening and plan.main[-1].template == SEES):
            return
        for route in ([Step("reloads the page")], *plan.routes):
            if text := self._find_shown(route, texts[::-1]):
                plan.main += (added := [*route, Step(SEES, (text,), "Then")])
                self._report(added, "to prove that the text was stored")
                return
        plan.main.append(
            Step("", note="the typed text is gone after a reload, so nothing proves that it was stored")
        )

    def _find_shown(self, route: Sequence[Step], texts: Sequence[str]) -> str:
        """Follow a route, and return the first of the texts that its page shows, or ""."""

        def find() -> str:
            return next(
                (text for text in texts if elements.shows_text(self._window.page, self._expand(text))), ""
            )

        with suppress(_StepFailed, BrowserError):
            for step in filter(lambda step: step.template, route):
                self._run_step(step)
            return find() if interactions.wait_briefly(self._window, find, _WAIT_SECONDS) else ""
        return ""

    def _choose_check(self, routes: Sequence[list[Step]]) -> bool:
        """End the clean-up on a page that listed the data and no longer does. A history may list it for ever."""
        plan, planned = self._plan, self._plan.check
        route = next((route for route in routes if not self._find_shown(route, [plan.word])), None)
        if not routes:
            plan.check = [Step("", note=NO_CHECK)]
            self._result.repairs.append(
                "removed the final check of the clean-up: its page does not list the data"
            )
            return False
        plan.check = plan.build_check(route or routes[0])
        if plan.check != planned:
            self._report(plan.check, "in place of a final check on a page that cannot confirm the clean-up")
        return self._run_steps(plan.check)

    def _repair(self, step: Step, previous: Step | None) -> list[Step]:
        """Return the steps that reach the recorded element. All but the last have already run."""
        reference = next((argument for argument in step.arguments if isinstance(argument, Reference)), None)
        if reference is None or self._wait_for(reference, _WAIT_SECONDS):
            return [step]
        matches = self._find(reference)
        if len(matches) == 1 and matches[0].is_dialog_blocking and self._writer.can_name(matches[0].dialog):
            dismissal = Step("dismisses the dialog {} if it appears", (matches[0].dialog,))
            if self._helps(dismissal, reference):
                self._report([dismissal], "because that dialog was not in the recording")
                return [dismissal, step]
        is_other_element = len(matches) > 1 or (
            bool(matches) and not _has_recorded_tag(matches[0], reference)
        )
        if is_other_element:
            return [self._rename(step, reference, matches)]
        # A dialog that the previous action has opened is a part of the journey.
        is_unprovoked = (
            previous is None
            or previous.trace.is_opening
            or previous.template == _OPTIONAL_CLICK
            or previous.trace.url != step.trace.url
        )
        is_dismissal = (
            step.template == CLICK and step.trace.is_in_overlay and not step.trace.has_sent_own_data
        )
        if not matches and is_dismissal and is_unprovoked and not self._is_own(reference):
            self._report(
                [step := replace(step, template=_OPTIONAL_CLICK)], "because its dialog did not appear again"
            )
            return [step]
        # Hovering over another row would reveal the control of another item.
        for text in [reference.near] if reference.near else reference.neighbours[:_MAX_HOVERS]:
            hover = Step("hovers over {}", (row := Reference(text, kind="element"),))
            if self._wait_for(row, 0) and self._helps(hover, reference):
                self._report([hover], "because the next element is only there under the pointer")
                return [hover, step]
        return [step]

    def _rename(self, step: Step, reference: Reference, matches: Sequence[Match]) -> Step:
        """Return the step with a reference that finds only the recorded element."""
        for other in self._list_alternatives(reference):
            if self._wait_for(other, 0):
                step = replace(
                    step, arguments=tuple(other if each is reference else each for each in step.arguments)
                )
                self._report([step], "because the recorded name now finds another element")
                return step
        if len(matches) == 1:
            raise _StepFailed(f"the name finds {matches[0].tag}, but the recording used a <{reference.tag}>")
        return step

    def _list_alternatives(self, reference: Reference) -> Iterator[Reference]:
        """Yield narrower references. None of them gives up the scenario's own data or the recorded row."""
        if not reference.near:
            yield from (replace(reference, near=text) for text in reference.neighbours)
        if not self._writer.is_unique(reference.name + reference.selector):
            yield from (replace(reference, name="", selector=selector) for selector in reference.selectors)

    def _helps(self, step: Step, reference: Reference) -> bool:
        with suppress(_StepFailed):
            self._run_step(step)
            return self._wait_for(reference, 1)
        return False

    def _wait_for(self, reference: Reference, seconds: float) -> bool:
        """Return whether a reference finds one usable element, of the recorded type."""
        search = interactions.ElementSearch(
            self._window,
            *self._get_query(reference),
            is_selector=bool(reference.selector),
            may_be_covered=False,
        )
        return interactions.wait_briefly(
            self._window, lambda: search.is_complete() and _has_recorded_tag(search.match, reference), seconds
        )

    def _find(self, reference: Reference) -> list[Match]:
        return find_matches(
            self._window.page, *self._get_query(reference), is_selector=bool(reference.selector)
        )

    def _get_query(self, reference: Reference) -> tuple[elements.Kind, str, str]:
        return (
            reference.kind,
            self._expand(reference.selector or reference.name),
            self._expand(reference.near),
        )

    def _is_own(self, reference: Reference) -> bool:
        return any(map(self._writer.is_unique, (reference.name, reference.near, reference.selector)))

    def _expand(self, text: str) -> str:
        return self._writer.replace_unique(text, "{unique}").replace("{unique}", self._unique)

    def _format(self, step: Step) -> str:
        return self._writer.format_step(replace(step, is_cleanup=self._journey.is_cleaning_up))[1]

    def _report(self, steps: Sequence[Step], reason: str) -> None:
        self._result.repairs.append(
            f"wrote {', '.join(f'`{self._format(step)}`' for step in steps)} {reason}"
        )


def _has_recorded_tag(match: Match, reference: Reference) -> bool:
    return reference.tag in {"", match.tag.partition("#")[0].partition(".")[0]}
