"""Builds the view models that the templates of the HTML report display.

Reading evidence from the run's folder is the only I/O here. A ``story`` is a scenario's history over earlier runs,
and a ``strip`` is a bar chart of past verdicts.
"""

import base64
import hashlib
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from pathlib import Path
from urllib.parse import quote

from clusterspec.core import text
from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, ScenarioResult
from clusterspec.reports.pages import pictures as screenshots
from clusterspec.reports.pages.charts import VerdictStrip
from clusterspec.reports.pages.failure_rows import FollowUp
from clusterspec.reports.pages.scenario_history import ScenarioHistory
from clusterspec.reports.record import attachments
from clusterspec.reports.record import chapters as names
from clusterspec.reports.record.model import RED, Attachment, Observation, Run, Scenario, Step, Verdict

KNOWN = "known"
STATES = ("pass", "fail", "unknown", "not-run", KNOWN, "planned", "unsupported")
"""The states by which a page counts scenarios, in display order: the verdicts, and known failures."""
_NOT_COVERED = "Not covered:"
_IMAGES = frozenset({"image/png", "image/jpeg", "image/gif", "image/webp", "image/svg+xml"})
_PAGE_BUDGET = 3 * 1024 * 1024
"""Bytes of evidence that one page embeds; the rest stays in the run's folder, and the page says so."""
_BYTES_PER_FAILURE = 8 * 1024
"""Bytes of that budget reserved for the steps of each failed scenario."""
_MAX_TEXT_LENGTH = 6000
"""Maximum characters of one text on the page."""
_MAX_VALUE_LENGTH = 400
"""Maximum characters of one observation."""
_OPEN_UP_TO = 150
"""All features start expanded if the run has at most this many scenarios."""
_RED_OPEN_UP_TO = 12
"""Failed scenarios start expanded if there are at most this many."""


@dataclass(frozen=True, slots=True)
class AttachmentView:
    """An attachment: text, or an image as a data URI; neither if only its name, which ``link`` leads from, is shown."""

    name: str
    size: str
    note: str
    text: str = ""
    image: str = ""
    lines: int = 0
    link: str = ""


@dataclass(frozen=True, slots=True)
class ObservationView:
    """An observation; ``offset`` is its time after the start of the scenario, ``waited`` how long it was waited for."""

    offset: str
    what: str
    value: str
    vantage: str
    waited: str


@dataclass(frozen=True, slots=True)
class StepView:
    """A step, formatted for the page. ``picture`` is the screenshot after its action, as a data URI."""

    keyword: str
    text: str
    verdict: Verdict
    vantage: str
    took: str
    error: str
    table: tuple[tuple[str, ...], ...]
    docstring: str
    observations: tuple[ObservationView, ...]
    evidence: tuple[AttachmentView, ...]
    picture: str = ""


@dataclass(frozen=True, slots=True)
class ScenarioView:
    """A scenario and its anchor. Only a red one has a ``follow_up``."""

    anchor: str
    result: ScenarioResult
    story: ScenarioHistory | None
    took: str
    steps: tuple[StepView, ...]
    observations: tuple[ObservationView, ...]
    evidence: tuple[AttachmentView, ...]
    open: bool
    follow_up: FollowUp | None = None

    @property
    def filter(self) -> str:
        """The value by which the page's filter selects this scenario."""
        return "attention" if self.result.planned_passes else get_state(self.result)

    @property
    def reason(self) -> str:
        """The scenario's failure reason, unless it only repeats what was expected or observed."""
        result = self.result
        words = result.reason.rstrip(".…").removeprefix("expected: ").removeprefix("Expected: ") or "-"
        return "" if result.observed.startswith(words) or result.expected.startswith(words) else result.reason


@dataclass(frozen=True, slots=True)
class FeatureView:
    """A feature; ``open`` if it is expanded at first."""

    anchor: str
    name: str
    file: str
    paragraphs: tuple[str, ...]
    not_covered: str
    scenarios: tuple[ScenarioView, ...]
    counts: Mapping[str, int]
    open: bool


@dataclass(frozen=True, slots=True)
class CategoryView:
    """A category of the specification. ``strip`` is its history, or None in the first run."""

    anchor: str
    title: str
    strip: VerdictStrip | None
    features: tuple[FeatureView, ...]
    counts: Mapping[str, int]

    @property
    def total(self) -> int:
        """Scenarios in the category."""
        return sum(self.counts.values())

    @property
    def red(self) -> int:
        """Red scenarios in the category."""
        return sum(self.counts.get(verdict.value, 0) for verdict in RED)


class AttachmentReader:
    """Reads attachments for the page, omitting duplicates and truncating texts to stay within the size limit.

    ``reds`` is the number of failed scenarios. Space is reserved for the steps of each. ``pictures`` has the
    embedded screenshots of browser actions, by path.
    """

    def __init__(
        self, folder: Path, redactor: Redactor, reds: int, pictures: Mapping[str, str] | None = None
    ) -> None:
        self.pictures = pictures or {}
        self._folder = folder
        self._redactor = redactor
        self._remaining_bytes = max(_PAGE_BUDGET - reds * _BYTES_PER_FAILURE, _PAGE_BUDGET // 8)
        self._references_by_hash: dict[bytes, str] = {}

    def show(self, attachment: Attachment) -> AttachmentView:
        """Read an attachment and return its view, charging its size to the page's budget."""
        content = attachments.read_content(self._folder, attachment)
        size = text.format_size(attachment.size) if attachment.size else ""
        if content is None:
            why = attachment.note or ("The file no longer exists." if attachment.path else "It is empty.")
            return AttachmentView(attachment.name, size, why)
        view = self._show_content(attachment, content, size)
        return (
            replace(view, link=f"./{quote(attachment.path)}")
            if attachments.is_inert(attachment.path)
            else view
        )

    def _show_content(self, attachment: Attachment, content: bytes, size: str) -> AttachmentView:
        name, note = attachment.name, attachment.note
        digest = hashlib.sha256(content).digest()
        if earlier_reference := self._references_by_hash.get(digest):
            return AttachmentView(name, size, f"{note} The same as {earlier_reference}.".strip())
        text_only = attachments.is_text(attachment.media_type) and attachment.media_type not in _IMAGES
        # Base64 needs a third more.
        needed = min(len(content), _MAX_TEXT_LENGTH) if text_only else len(content) * 4 // 3
        is_large_json = "json" in attachment.media_type and len(content) > _MAX_TEXT_LENGTH
        if needed > self._remaining_bytes or is_large_json or screenshots.shows_action(attachment):
            return AttachmentView(name, size, note if attachment.path else "It is in the run's run.json.")
        self._remaining_bytes -= needed
        if len(content) > _MAX_VALUE_LENGTH:
            self._references_by_hash[digest] = f"“{name}” above"
        return self._embed(attachment, content, size)

    def _embed(self, attachment: Attachment, content: bytes, size: str) -> AttachmentView:
        name, note = attachment.name, attachment.note
        if attachment.media_type in _IMAGES:
            if attachments.is_text(attachment.media_type):
                content = self._redactor.text(text.decode_utf8(content)[0]).encode()
            encoded = base64.b64encode(content).decode("ascii")
            return AttachmentView(name, size, note, image=f"data:{attachment.media_type};base64,{encoded}")
        if not attachments.is_text(attachment.media_type):
            return AttachmentView(name, size, note)
        display_text = attachments.pretty_print(
            attachment.media_type, self._redactor.text(text.decode_utf8(content)[0])
        )
        lines = len(display_text.splitlines())
        if len(display_text) > _MAX_TEXT_LENGTH:
            display_text, truncation_note = text.truncate_middle(display_text, _MAX_TEXT_LENGTH)
            note = f"{note} {truncation_note}".strip()
        return AttachmentView(name, size, note, text=display_text, lines=lines)


def build_category_views(
    judged: RunEvaluation,
    folder: Path,
    redactor: Redactor,
    strips: Mapping[str, VerdictStrip],
    stories: Mapping[str, ScenarioHistory],
    follow_ups: Mapping[str, FollowUp],
) -> tuple[CategoryView, ...]:
    """Group all scenarios by category and feature, in the roadmap's order, with their histories."""
    reds = sum(result.red for result in judged.results)
    reader = AttachmentReader(
        folder, redactor, reds, screenshots.embed_action_screenshots(judged.results, folder)
    )
    expand_all = len(judged.results) <= _OPEN_UP_TO and reds <= _RED_OPEN_UP_TO
    by_category: dict[str, dict[tuple[str, str], list[ScenarioResult]]] = {}
    for result in judged.results:
        features = by_category.setdefault(names.normalize_name(result.scenario.chapter), {})
        features.setdefault((result.scenario.feature_file, result.scenario.feature), []).append(result)

    def build_scenario_view(result: ScenarioResult) -> ScenarioView:
        name = result.scenario.id
        shown = _build_scenario_view(
            result, reader, stories.get(name), expand_failures=reds <= _RED_OPEN_UP_TO
        )
        return replace(shown, follow_up=follow_ups.get(name))

    categories: list[CategoryView] = []
    for key in sorted(by_category, key=names.get_sort_key):
        groups = by_category[key].values()
        feature_views = tuple(
            _build_feature_view(key, results, build_scenario_view, expand_all=expand_all)
            for results in groups
        )
        counts = count_states(result for results in groups for result in results)
        categories.append(
            CategoryView(get_category_anchor(key), names.title(key), strips.get(key), feature_views, counts)
        )
    return tuple(categories)


def get_category_title(scenario: Scenario) -> str:
    """Return the title of a scenario's category."""
    return names.title(names.normalize_name(scenario.chapter))


def anchor_of(scenario: Scenario | str) -> str:
    """The anchor of a scenario or its id; the same in every run."""
    return f"s-{text.make_slug(scenario if isinstance(scenario, str) else scenario.id)}"


def get_state(result: ScenarioResult) -> str:
    """Return the member of `STATES` that a result is counted under."""
    return KNOWN if result.known else result.verdict.value


def count_states(results: Iterable[ScenarioResult]) -> dict[str, int]:
    """Return the number of results in each state that occurs."""
    totals = Counter(map(get_state, results))
    return {state: totals[state] for state in STATES if totals[state]}


def get_category_anchor(key: str) -> str:
    """The anchor of a category."""
    return f"chapter-{text.make_slug(key)}"


def build_view_without_evidence(result: ScenarioResult) -> ScenarioView:
    """A scenario with its steps and observations, for which no file is read."""
    steps = tuple(replace(step, attachments=()) for step in result.scenario.steps)
    bare = replace(result, scenario=replace(result.scenario, steps=steps, attachments=()))
    return _build_scenario_view(bare, AttachmentReader(Path(), Redactor(), 0), None, expand_failures=False)


def format_facts(run: Run) -> list[tuple[str, str]]:
    """Facts as names and values in readable units."""
    return [_format_fact(name, value) for name, value in run.facts.items()]


def list_not_covered(shown: Sequence[CategoryView]) -> list[tuple[FeatureView, str]]:
    """The “Not covered:” part of each feature's description."""
    return [
        (feature, feature.not_covered)
        for category in shown
        for feature in category.features
        if feature.not_covered
    ]


def _build_feature_view(
    category: str,
    results: Sequence[ScenarioResult],
    build_scenario_view: Callable[[ScenarioResult], ScenarioView],
    *,
    expand_all: bool,
) -> FeatureView:
    first = results[0].scenario
    paragraphs, uncovered = _split_description(first.feature_description)
    counts = count_states(results)
    return FeatureView(
        anchor=f"f-{text.make_slug(f'{category} {first.feature_file} {first.feature}')}",
        name=first.feature,
        file=first.feature_file,
        paragraphs=paragraphs,
        not_covered=uncovered,
        scenarios=tuple(map(build_scenario_view, results)),
        counts=counts,
        open=expand_all
        or any(result.red for result in results)
        or any(result.planned_passes for result in results),
    )


def _build_scenario_view(
    result: ScenarioResult,
    reader: AttachmentReader,
    history: ScenarioHistory | None,
    *,
    expand_failures: bool,
) -> ScenarioView:
    scenario = result.scenario
    # A scenario that was not run has only a reason, shown above.
    is_expanded = expand_failures and result.verdict in {Verdict.FAIL, Verdict.UNKNOWN}
    return ScenarioView(
        anchor=anchor_of(scenario),
        result=result,
        story=history,
        took=text.format_duration(scenario.seconds) if scenario.seconds else "",
        steps=tuple(
            _omit_repeated_vantages(
                _build_step_view(step, result, reader) for step in _sort_as_run(scenario.steps)
            )
        ),
        observations=tuple(
            _build_observation_view(observation, scenario.started, "")
            for observation in scenario.observations
        ),
        evidence=tuple(map(reader.show, scenario.attachments)),
        open=is_expanded or result.planned_passes,
    )


def _omit_repeated_vantages(steps: Iterable[StepView]) -> Iterator[StepView]:
    """Name a vantage point only where it changes."""
    current = ""
    for step in steps:
        yield replace(step, vantage="") if step.vantage == current else step
        current = step.vantage or current


def _sort_as_run(steps: tuple[Step, ...]) -> list[Step]:
    """Move the groups of `afterwards` steps to the end, the last group first, which is how they run."""
    groups = [
        (is_late, [*group])
        for is_late, group in groupby(steps, lambda step: step.text.startswith("afterwards"))
    ]
    ordered = (
        *(group for is_late, group in groups if not is_late),
        *(group for is_late, group in groups[::-1] if is_late),
    )
    return [step for group in ordered for step in group]


def _build_step_view(step: Step, result: ScenarioResult, reader: AttachmentReader) -> StepView:
    pictures = reader.pictures
    screenshots = [pictures[file.path] for file in step.attachments if file.path in pictures]
    repeats_observed = result.observed and step.error.startswith(result.observed)
    return StepView(
        keyword=step.keyword.strip(),
        text=step.text,
        verdict=step.verdict,
        vantage=step.vantage,
        took=text.format_duration(step.seconds) if step.seconds >= 0.01 else "",  # noqa: PLR2004 - shorter ones are noise
        error="" if repeats_observed else text.truncate_middle(step.error.strip("\n"), _MAX_TEXT_LENGTH)[0],
        table=step.table,
        docstring=step.docstring,
        observations=tuple(
            _build_observation_view(observation, result.scenario.started, step.vantage)
            for observation in step.observations
        ),
        evidence=tuple(reader.show(file) for file in step.attachments if file.path not in pictures),
        picture=screenshots[-1] if screenshots else "",
    )


def _build_observation_view(observation: Observation, started: str, vantage: str) -> ObservationView:
    begin, at = text.parse_utc_time(started), text.parse_utc_time(observation.at)
    offset = f"+{text.format_duration(max(0.0, (at - begin).total_seconds()))}" if begin and at else ""
    value = text.truncate_middle(observation.value, _MAX_VALUE_LENGTH)[0]
    has_waited = observation.waited or observation.within
    waited = f"after {text.format_duration(observation.waited)}" if has_waited else ""
    limit = f" of {text.format_duration(observation.within)}" if observation.within else ""
    other_vantage = observation.vantage if observation.vantage != vantage else ""
    return ObservationView(offset, observation.what, value, other_vantage, waited + limit)


def _split_description(description: str) -> tuple[tuple[str, ...], str]:
    """The paragraphs of a description, and the text after “Not covered:”."""
    paragraphs: list[list[str]] = [[]]
    uncovered: list[str] = []
    current = paragraphs[-1]
    for line in (raw_line.strip() for raw_line in description.splitlines()):
        if line.startswith(_NOT_COVERED):
            current = uncovered
        elif not line:
            paragraphs.append([])
            current = paragraphs[-1]
        if content := line.removeprefix(_NOT_COVERED).strip():
            current.append(content)
    return tuple(" ".join(paragraph) for paragraph in paragraphs if paragraph), " ".join(uncovered)


def _format_fact(name: str, value: str | float) -> tuple[str, str]:
    formatted = str(value) if isinstance(value, str | int) else f"{value:,.4g}"
    for ending, formatter in (("_bytes", text.format_size), ("_seconds", text.format_duration)):
        if name.endswith(ending) and not isinstance(value, str):
            name, formatted = name.removesuffix(ending), formatter(float(value))
    name = name.replace("_", " ")
    return name[:1].upper() + name[1:], formatted
