"""Suggests corrections for a step that has no definition."""

import difflib
import re
from collections.abc import Iterator, Sequence
from http import HTTPMethod

from pytest_bdd.parser import Step
from pytest_bdd.steps import StepFunctionContext

from clusterspec.journeys.steps.declaration import LibraryParser
from clusterspec.runner.linting.descriptions import normalize_text

_TO_STRAIGHT_QUOTES = str.maketrans("“”„‟«»‘’", '""""""\'\'')  # noqa: RUF001 - curly quotes
_QUOTED_OR_WORD = re.compile(r'"[^"]*"|(?P<word>[A-Za-z]{2,})')
_PARAMETER = re.compile(r"\(\?P<(\w+)>(?:[^()]|\([^()]*\))*\)|\{(\w+)(?::[^}]*)?\}")
"""Matches a parameter in a step pattern, such as "(?P<name>[^"]+)" or "{count:d}"."""
_UPPER_CASE_WORDS = frozenset({"URL", "JSON", *HTTPMethod})
_OPTIONAL = re.compile(r"\(\?:[^()]*\)\?")
_GROUP = re.compile(r"\(\?:([^()]*)\)")


def suggest_step(step: Step, defined: Sequence[StepFunctionContext]) -> str:
    """Return a hint for an undefined step: the most similar defined step, and how to list the built-in steps."""
    nearest = _correct_step(step, defined) or _nearest_pattern(step, defined)
    suggestion = f"did you mean “{nearest}”? " if nearest else ""
    quotes = "quotes must be straight; " if step.name.translate(_TO_STRAIGHT_QUOTES) != step.name else ""
    spaces = (
        "the step contains a double space or an unusual space character; "
        if normalize_text(step.name) != step.name
        else ""
    )
    return f"{quotes}{spaces}{suggestion}`clusterspec explain --steps` lists the shared steps"


def _correct_step(step: Step, defined: Sequence[StepFunctionContext]) -> str:
    """Return a slightly corrected step that has a definition, possibly under another keyword, or ""."""
    vocabulary = sorted(
        {word for context in defined for word in re.findall(r"[A-Za-z]{2,}", context.parser.name)}
    )
    same_keyword_first = sorted(defined, key=lambda context: context.type not in {None, step.type})
    for step_text in _generate_variants(normalize_text(step.name).translate(_TO_STRAIGHT_QUOTES), vocabulary):
        for context in same_keyword_first:
            if context.parser.is_matching(step_text):
                return f"{(context.type or step.type).capitalize()} {step_text}"
    return ""


def _generate_variants(step_text: str, vocabulary: Sequence[str]) -> Iterator[str]:
    yield step_text
    step_text = re.sub(r"(?<!\w)'([^']*)'(?!\w)", r'"\1"', step_text.rstrip("."))
    yield step_text
    for match in _QUOTED_OR_WORD.finditer(step_text):
        if word := match["word"]:
            spellings = [word.capitalize(), word.lower()]
            if word.upper() in _UPPER_CASE_WORDS:
                spellings.append(word.upper())
            spellings += difflib.get_close_matches(word, vocabulary)
            for other in dict.fromkeys(spellings):
                yield f"{step_text[: match.start()]}{other}{step_text[match.end() :]}"


def _nearest_pattern(step: Step, defined: Sequence[StepFunctionContext]) -> str:
    patterns = [
        pattern
        for context in defined
        if context.type in {None, step.type}
        for pattern in _list_forms(context)
    ]
    step_text = re.sub(r'"[^"]*"', '"<name>"', normalize_text(step.name).translate(_TO_STRAIGHT_QUOTES))
    near = difflib.get_close_matches(step_text, patterns, n=1)
    return f"{step.type.capitalize()} {near[0]}" if near else ""


def _list_forms(context: StepFunctionContext) -> list[str]:
    """Return a step's readable forms. A library step's pattern has too many alternatives, so use its examples."""
    if not isinstance(context.parser, LibraryParser):
        return [_simplify_pattern(context.parser.name)]
    texts = (example.splitlines()[0].partition(" ")[2] for example in context.parser.declaration.examples)
    return [re.sub(r'"(?:[^"\\]|\\.)*"', '"<name>"', text) for text in texts]


def _simplify_pattern(pattern: str) -> str:
    """Return a pattern with <name> for each parameter, and without its optional parts."""
    with_placeholders = _PARAMETER.sub(lambda match: f"<{match[1] or match[2]}>", pattern)
    return _GROUP.sub(r"\1", _OPTIONAL.sub("", with_placeholders))
