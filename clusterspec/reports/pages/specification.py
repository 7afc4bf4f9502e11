"""``specification.html``: the scenarios that apply to one cluster, with its values and their verdicts.

Generic phrases in the Gherkin text, such as "the API VIP", are replaced with the cluster's actual values.
"""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

from clusterspec.core.redaction.redactor import Redactor
from clusterspec.reports.evaluation.run_evaluation import RunEvaluation, ScenarioResult
from clusterspec.reports.exports.results import get_table
from clusterspec.reports.pages import phrases, templating
from clusterspec.reports.pages.phrases import PhraseFiller, TextSegments
from clusterspec.reports.record import chapters
from clusterspec.reports.record.model import CHECK, Run, Scenario, Step, Verdict
from clusterspec.reports.text import summary

PAGE = "specification.html"
_HIDDEN_VERDICTS = (Verdict.UNSUPPORTED, Verdict.PLANNED)
_INVENTORY_KEYS_BY_LABEL = {
    "Domain": "cluster.domain",
    "Kubernetes": "cluster.kubernetes_version",
    "API VIP": "vips.api",
    "Ingress VIP": "vips.ingress",
    "DNS VIP": "vips.dns",
    "VPS": "vantages.vps.address",
}


@dataclass(frozen=True, slots=True)
class SpecifiedStep:
    """A step with this cluster's values. ``limits`` are its timeouts, unless its text states them."""

    step: Step
    sentence: TextSegments
    limits: Sequence[str]


@dataclass(frozen=True, slots=True)
class Requirement:
    """A scenario with its result and this cluster's values."""

    result: ScenarioResult
    title: TextSegments
    lines: tuple[SpecifiedStep, ...]


@dataclass(frozen=True, slots=True)
class Feature:
    """A Gherkin feature. ``promises`` holds its scenarios that apply to this cluster."""

    title: TextSegments
    promises: tuple[Requirement, ...]


def render(run: Run, judged: RunEvaluation, folder: Path, redactor: Redactor) -> str:  # noqa: ARG001 - a `Renderer`
    """Render the page for a run and its evaluation (``judged``).

    No evidence files are read, so this is cheap enough to repeat while the run is in progress.
    """
    values = PhraseFiller(run.settings)
    applicable = sorted(
        (result for result in judged.results if result.verdict not in _HIDDEN_VERDICTS), key=_get_sort_key
    )
    return templating.load_template(PAGE).render(
        run=run,
        judged=judged,
        facts={
            name: run.settings[key] for name, key in _INVENTORY_KEYS_BY_LABEL.items() if key in run.settings
        },
        nodes=values.nodes,
        hosts=values.hosts,
        chapters={
            key: (chapters.title(key), tuple(_build_features(tuple(results), values)))
            for key, results in groupby(
                applicable, lambda result: chapters.normalize_name(result.scenario.chapter)
            )
        },
        still_red=summary.describe_still_red(
            () if judged.red or run.conclusion else get_table(run, judged).group_red()
        ),
        applying=len(applicable),
        left_out={
            verdict.value: judged.counts[verdict] for verdict in _HIDDEN_VERDICTS if judged.counts[verdict]
        },
        # Link to index.html only if it is arranged by scenario, unlike for `clusterspec check` or an unfinished run.
        linked=bool(run.finished) and run.kind != CHECK,
        style=templating.load_styles("shared", "specification"),
    )


def _get_sort_key(result: ScenarioResult) -> tuple[tuple[int, str], str, str, int, str]:
    """Return a key that sorts scenarios in file order. The record has them in execution order."""
    scenario = result.scenario
    return (
        chapters.get_sort_key(chapters.normalize_name(scenario.chapter)),
        scenario.feature_file,
        scenario.feature,
        scenario.line,
        scenario.id,
    )


def _build_features(results: Sequence[ScenarioResult], values: PhraseFiller) -> Iterator[Feature]:
    for _, feature_results in groupby(
        results, lambda result: (result.scenario.feature_file, result.scenario.feature)
    ):
        requirements = tuple(
            Requirement(result, values.title(result.scenario), tuple(_build_lines(result.scenario, values)))
            for result in feature_results
        )
        yield Feature(values.feature(requirements[0].result.scenario), requirements)


def _build_lines(scenario: Scenario, values: PhraseFiller) -> Iterator[SpecifiedStep]:
    # A timeout is a requirement only in a Then that follows a When. Other timeouts just tolerate slow responses.
    keyword, is_after_when = "", False
    for step in scenario.steps:
        keyword = step.keyword if step.keyword in {"Given", "When", "Then"} else keyword
        is_after_when = is_after_when or keyword == "When"
        if sentence := values.step(scenario, step):
            states_limit = any(" within " in f" {words.text}" for words in sentence)
            shows_limits = is_after_when and keyword == "Then" and not states_limit
            yield SpecifiedStep(step, sentence, phrases.list_timeouts(step) if shows_limits else ())
