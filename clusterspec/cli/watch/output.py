"""Formats the results of a rerun for the terminal."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TextIO

from clusterspec.core import text
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record.model import Scenario, Verdict
from clusterspec.reports.text.console import Style

_MAX_ERROR_LINES = 12
_FRAME = re.compile(r"^\S.*:\d+: in ", re.MULTILINE)


class Printer:
    """Writes lines to the terminal, bypassing pytest's capturing."""

    def __init__(self, stream: TextIO) -> None:
        self._stream, self._style = stream, Style.for_stream(stream)

    def print_lines(self, lines: Iterable[str], colour: str = "") -> None:
        """Print lines without control characters; the first one in a colour of `Style`."""
        with suppress(BrokenPipeError):  # the clean-up must still run
            for number, line in enumerate(lines):
                print(self._style.colorize(line, "" if number else colour), file=self._stream, flush=True)


def describe_failure(scenario: Scenario, verdict: Verdict, reason: str, evidence: Path) -> Iterator[str]:
    """Yield the failed step with its error and evidence, or `reason` if no step failed."""
    yield f"{verdict.value.upper()} {scenario.name} [{scenario.id}]"
    step = next((step for step in reversed(scenario.steps) if step.error), None)
    if step is None:
        yield from indent_lines(reason)
        return
    yield f"  Step: {step.keyword} {step.text} ({scenario.feature_file}:{step.line})"
    yield from indent_lines(step.error)
    for attachment in step.attachments:
        if attachment.path:
            label = (
                "Screenshot" if attachment.media_type.startswith("image/") else attachment.name.capitalize()
            )
            yield f"  {label}: {evidence / attachment.path}"


def shorten_traceback(report: str) -> str:
    """Return pytest's report from its innermost frame on; the outer frames are pytest's own."""
    return report[max((frame.start() for frame in _FRAME.finditer(report)), default=0) :]


def indent_lines(words: str) -> list[str]:
    """Return the first lines of a text, indented."""
    return [f"  {line}" for line in words.strip().splitlines()[:_MAX_ERROR_LINES]]


def summarize_results(results: Sequence[ScenarioResult], seconds: float) -> str:
    """Return a line such as "1 pass, 1 fail in 1.2 s"."""
    counts = Counter(result.verdict for result in results)
    listed = ", ".join(f"{count} {verdict.value}" for verdict, count in counts.items())
    return f"{listed or 'no scenario ran'} in {text.format_duration(seconds)}"
