"""Arranges recorded steps as a scenario whose clean-up comes first and can only change the scenario's own data.

A clean-up stops at its first step that fails. A step is therefore bound to the scenario's data if it names the unique
word, or if it continues from such a step on a page that is still about that data.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby
from urllib.parse import unquote

from clusterspec.journeys.recorder.sentences import CLICK, SEES, Reference, Step, Value, Writer

_IDENTIFIER = re.compile(r"[\w-]*\d[\w-]*")
_MAX_ROUTES = 4
NO_CHECK = "end the clean-up with a check that the data is gone; no visited page was seen to list it"


@dataclass(slots=True)
class Plan:
    """The parts of a scenario.

    Attributes:
        routes: Ways to a page that may list the scenario's data, the most likely first.
        check: The steps that confirm that the data is gone.
        word: The word with the unique value, as the user typed it; "" if she did not.

    """

    main: list[Step]
    cleanup: list[Step] = field(default_factory=list[Step])
    routes: list[list[Step]] = field(default_factory=list[list[Step]])
    check: list[Step] = field(default_factory=list[Step])
    word: str = ""

    def list_steps(self) -> list[Step]:
        """Return all steps in the order in which they are written."""
        return [*(replace(step, is_cleanup=True) for step in (*self.cleanup, *self.check)), *self.main]

    def build_check(self, route: Sequence[Step]) -> list[Step]:
        """Return the steps that follow a route, and require that the data is not there."""
        return [*route, Step("does not see {}", (self.word,))]


class Planner:
    """Builds the plan for the steps of a recording that began at `start_url`."""

    def __init__(self, steps: Sequence[Step], writer: Writer, start_url: str, base_url: str) -> None:
        self._steps, self._writer, self._start_url, self._base_url = steps, writer, start_url, base_url
        main = [step for step in steps if not step.is_cleanup]
        words = (word for text in list_typed_texts(main) for word in re.findall(r"[^\W_]+", text))
        self._plan = Plan(main, word=next(filter(writer.is_unique, words), ""))
        first_write = next((index for index, step in enumerate(main) if step.trace.has_written), len(main))
        earlier_urls = (start_url, *(step.trace.url for step in main[: first_write + 1]))
        self._known_identifiers = {name for url in earlier_urls for name in self._list_identifiers(url)}
        self._saved_count = 0

    def build(self) -> Plan:
        """Return the plan."""
        plan = self._plan
        plan.main = [
            replace(step, note="this URL has a number that may be different in the next run")
            if step.trace.is_opening and step.template and self._has_new_identifier(step.trace.url)
            else step
            for step in plan.main
        ]
        for section in (list(group) for _, group in groupby(self._steps, lambda step: step.is_cleanup)):
            if section[0].is_cleanup and not all(step.trace.is_opening for step in section):
                plan.cleanup += self._bind(section)
        if plan.cleanup and plan.word:
            visited = sorted(self._steps, key=lambda step: step.trace.shows_own_data)[::-1]
            urls = (*(step.trace.url for step in visited), self._start_url)
            routes = (*plan.routes, *([self._open(url)] for url in urls if url and not self._is_own_url(url)))
            distinct = dict.fromkeys(tuple(route) for route in routes if route[0].template)
            plan.routes = [list(route) for route in distinct][:_MAX_ROUTES]
            plan.check = plan.build_check(plan.routes[0]) if plan.routes else [Step("", note=NO_CHECK)]
        elif not plan.cleanup and any(step.trace.has_written for step in plan.main) and plan.word:
            plan.cleanup = [Step("", note="each run leaves its data behind; record a clean-up with F4")]
        return plan

    def _bind(self, section: list[Step]) -> Iterator[Step]:
        """Yield a known page and the steps, with a comment in place of each one that could change other data."""
        if not section[0].trace.is_opening:
            section.insert(0, self._open(section[0].trace.url))
        start, *steps = (replace(step, is_cleanup=False) for step in section)
        previous, route = start, [start]
        is_bound, has_route = self._is_own_url(start.trace.url), False
        yield from self._reopen(start)
        last = next((step for step in reversed(steps) if _is_action(step)), None)
        for step in steps:
            trace = step.trace
            if self._names_own_data(step):
                if not (has_route or self._is_own_url(start.trace.url)):
                    self._plan.routes.append(route)
                is_bound = has_route = True
            elif previous.trace.is_opening and trace.shows_own_data and (is_bound or trace.is_about_own_data):
                # The application may redirect the URL of a missing item to a page with other items.
                yield Step(SEES, (self._plan.word,), "Then")
                is_bound = True
            else:
                is_bound = is_bound and self._continues(previous, step)
            if not is_bound and _is_action(step) and (trace.has_written or step is last):
                text = self._writer.format_step(step)[1]
                note = (
                    f"this step is left out, because it could change data that is not the scenario's: {text}"
                )
                yield Step("", note=note)
            else:
                yield step
                route = [*route, step]
            previous = step if step.template else previous

    def _continues(self, previous: Step, step: Step) -> bool:
        """Return whether a step still concerns the data that the previous step concerned."""
        trace = step.trace
        if trace.is_opening:
            return False
        if trace.is_in_overlay or not _is_action(step):
            return True
        if any(isinstance(argument, Reference) and argument.near for argument in step.arguments):
            return False  # the row of another item
        if previous.trace.has_written and not trace.shows_own_data:
            return False  # the data is gone already
        if trace.is_about_own_data or self._writer.is_unique(trace.url):
            return True
        has_moved = trace.url != previous.trace.url and not self._names_own_data(previous)
        return not has_moved or (trace.shows_own_data and self._has_new_identifier(trace.url))

    def _names_own_data(self, step: Step) -> bool:
        """Return whether a step fails, or leads nowhere, without the scenario's data. Typing succeeds anywhere."""
        texts = (
            f"{argument.name} {argument.near} {argument.selector}"
            if isinstance(argument, Reference)
            else argument
            for argument in step.arguments
            if not isinstance(argument, Value)
        )
        return any(map(self._writer.is_unique, texts))

    def _reopen(self, opening: Step) -> list[Step]:
        """Return the steps that reach the same page in any run: by its URL, by the item's link, or by a saved URL."""
        url, main = opening.trace.url, self._plan.main
        if opening.template and not self._has_new_identifier(url):
            return [opening]
        for link, next_url in zip(main, (*(step.trace.url for step in main[1:]), url), strict=False):
            is_link = link.template == CLICK and self._names_own_data(link) and not link.trace.has_written
            if is_link and next_url == url and not self._has_new_identifier(link.trace.url):
                return [self._open(link.trace.url), link]
        self._saved_count += 1
        name = f"page{self._saved_count if self._saved_count > 1 else ''}"
        parts = _IDENTIFIER.split(_remove_origin(url))
        pattern = ".*" + r"[\w-]+".join(map(re.escape, parts)) + "$"
        index = next(
            (index for index, step in enumerate(main) if step.trace.url == url and not step.trace.is_opening),
            len(main),
        )
        keyword = main[index - 1].keyword if index else "When"
        main.insert(index, Step("the page URL matching {} is saved as {}", (pattern, name), keyword))
        return [Step(f'opens "{{{{{name}}}}}"', trace=opening.trace)]

    def _open(self, url: str) -> Step:
        return self._writer.make_open_step(url, self._base_url)

    def _is_own_url(self, url: str) -> bool:
        return self._writer.is_unique(url) or self._has_new_identifier(url)

    def _has_new_identifier(self, url: str) -> bool:
        return not self._known_identifiers.issuperset(self._list_identifiers(url))

    def _list_identifiers(self, url: str) -> list[str]:
        return _IDENTIFIER.findall(self._writer.replace_unique(unquote(_remove_origin(url)), " "))


def list_typed_texts(steps: Sequence[Step]) -> list[str]:
    """Return the texts that the steps type, without secrets."""
    values = (argument for step in steps for argument in step.arguments if isinstance(argument, Value))
    return [value.text for value in values if value.text.strip() and not value.is_secret]


def _is_action(step: Step) -> bool:
    return bool(step.template) and step.keyword == "When" and not step.trace.is_opening


def _remove_origin(url: str) -> str:
    return re.sub(r"^\w+://[^/]*", "", url)
