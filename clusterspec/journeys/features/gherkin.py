"""Extends pytest-bdd's parser with `*` as the first step, and recognises the language of a feature file."""

import re
from dataclasses import replace

from gherkin.dialect import DIALECTS
from pytest_bdd import gherkin_parser, parser

ASTERISK = "*"
_LANGUAGE_LINE = re.compile(r"\A(?:\s*(?:#.*)?\n)*?\s*#\s*language\s*:\s*([\w-]+)")
_HEADINGS = ("feature", "rule", "background", "scenario", "scenarioOutline", "examples")
_STEPS = ("given", "when", "then", "and", "but")


class FeatureParser(parser.FeatureParser):
    """Reads a leading `*` as Given. `asterisk_steps` corrects that once the step definitions are known."""

    def parse_steps(self, steps_data: list[gherkin_parser.Step]) -> list[parser.Step]:
        """Parse the steps of a scenario or background."""
        if steps_data and steps_data[0].keyword == ASTERISK:
            steps_data = [replace(steps_data[0], keyword_type="Context"), *steps_data[1:]]
        return super().parse_steps(steps_data)


def suggest_language(source: str) -> str:
    """Return advice if another language's keywords fit the file better than those in effect; otherwise ""."""
    lines = [line.strip() for line in source.splitlines()]
    scores = {code: _count_keyword_lines(lines, code) for code in DIALECTS}
    declared = match[1] if (match := _LANGUAGE_LINE.match(source)) else "en"
    best = max(scores, key=lambda code: (scores[code], code == "en"))
    if scores[best] <= scores.get(declared, 0):
        return ""
    return f"its keywords belong to another language: make “# language: {best}” the first line"


def _count_keyword_lines(lines: list[str], code: str) -> int:
    """Count the lines that begin with a language's keywords. Prose can begin like a step, so require a heading."""
    dialect = DIALECTS[code]
    headings = tuple(f"{keyword}:" for kind in _HEADINGS for keyword in dialect[kind])
    steps = tuple(keyword for kind in _STEPS for keyword in dialect[kind] if keyword.strip() != ASTERISK)
    heading_count = sum(line.startswith(headings) for line in lines)
    return heading_count and heading_count + sum(line.startswith(steps) for line in lines)
