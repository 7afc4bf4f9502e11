"""Finds mistyped steps and scenarios that Gherkin parses as description text, and that would therefore never run.

Gherkin reads every line between a heading and the first well-formed step as prose.
"""

import re
import unicodedata
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass

from gherkin.dialect import Dialect
from pytest_bdd.gherkin_parser import Background, ExamplesTable, Feature, GherkinDocument, Rule, Scenario

_Section = Feature | Rule | Background | Scenario | ExamplesTable
_FIRST_WORD = re.compile(r"(?P<word>[^\W\d_]+)(?P<gap>[\s:;,.]*)(?P<rest>.*)")
_BULLET = re.compile(r"([-*+•]|\d+[.)])\s*")
_HEADING = re.compile(r"(?P<name>[^\W\d_]+([ -]?[^\W\d_]+)?) ?:")
"""As in "scenario: It is hot" and "Scenario outline : It is hot"."""
_END_OF_SENTENCE = re.compile(r"[.!?:][)\"'”’`*]*$")  # noqa: RUF001 - curly quotes
_ORDINARY_WORDS = frozenset(
    "add an ant any bit bot bug bus buy cut end give gives nut out put ten than the them they thin whenever".split()  # noqa: SIM905
)
"""Words that are one letter away from a keyword, or begin with one."""
_SHORTEST_PREFIX = 4
"""Minimum length of a keyword recognised without a following space. Many words begin with "and" or "but"."""


@dataclass(frozen=True, slots=True)
class IgnoredLine:
    """A description line that looks like a step or a heading.

    `keyword` is the Gherkin keyword that the author probably intended, or "". `outside` is true if the line is outside
    any Scenario or Background, where steps are not allowed.
    """

    line: int
    text: str
    keyword: str
    outside: bool

    def __str__(self) -> str:
        problem = f"“{self.text}” is read as a description, so it would never run"
        if self.keyword.endswith(":"):
            return f"{problem}: write “{self.keyword}”"
        if self.outside:
            return f"{problem}: a step belongs below “Scenario:” or “Background:”; end prose with a full stop"
        begin = f"“{self.keyword}” and an ordinary space" if self.keyword else "Given, When or Then"
        return f"{problem}: begin it with {begin}; if it is prose, begin it with another word"


def normalize_text(text: str) -> str:
    """Return a text with single ordinary spaces, and without invisible characters."""
    visible = "".join(char for char in text if unicodedata.category(char) != "Cf" or char == "\u200b")
    return " ".join(unicodedata.normalize("NFKC", visible.replace("\u200b", " ")).split())


def find_dropped_lines(
    document: GherkinDocument, source: str, is_step: Callable[[str], bool]
) -> Iterator[IgnoredLine]:
    """Yield the description lines that look like steps or headings.

    ``source`` is the text of the file. ``is_step`` tells whether a text has a step definition.
    """
    dialect = Dialect.for_name(document.feature.language)
    if dialect is None:
        return
    keywords, lines = _Keywords.of(dialect), source.split("\n")
    for section in _iter_sections(document.feature):
        description_lines = _read_description(section, lines)
        texts, line_number = [normalize_text(line) for line in description_lines], section.location.line
        takes_steps = isinstance(section, Background | Scenario)
        for index, text in enumerate(texts):
            if not text:
                continue
            # Gherkin keeps no line numbers of a description, and leaves out its comments.
            later_lines = range(line_number + 1, len(lines) + 1)
            matching = (number for number in later_lines if normalize_text(lines[number - 1]) == text)
            line_number = next(matching, line_number)
            intended = keywords.heading(text) or _guess_step_keyword(
                texts, index, keywords, takes_steps=takes_steps
            )
            if intended or any(map(is_step, _iter_step_candidates(text))):
                yield IgnoredLine(line_number, text, intended, outside=not takes_steps)


def guess_keyword(text: str) -> str:
    """Return the English keyword that an unparsable line probably misspells, or ""."""
    dialect = Dialect.for_name("en")
    if dialect is None:
        return ""
    keywords, line = _Keywords.of(dialect), normalize_text(text)
    other_headings = tuple(
        f"{name}:" for name in (*dialect.examples_keywords[:1], *dialect.feature_keywords[:1], "Rule")
    )
    intended = keywords.heading(line, other_headings) or keywords.step(line) or keywords.mistyped_step(line)
    # If the keyword is already spelled correctly, the line has another error.
    return "" if text.strip().startswith(intended if intended.endswith(":") else f"{intended} ") else intended


@dataclass(frozen=True, slots=True)
class _Keywords:
    """A Gherkin dialect's step keywords (first word only) and section headings (with their colon)."""

    steps: tuple[str, ...]
    headings: tuple[str, ...]

    @classmethod
    def of(cls, dialect: Dialect) -> _Keywords:
        steps = (
            *dialect.given_keywords,
            *dialect.when_keywords,
            *dialect.then_keywords,
            *dialect.and_keywords,
            *dialect.but_keywords,
        )
        # "Example" is a word for a scenario too, but prose has it more often.
        headings = (
            *dialect.scenario_keywords[-1:],
            *dialect.scenario_outline_keywords,
            *dialect.background_keywords,
        )
        return cls(
            tuple(dict.fromkeys(keyword.split()[0] for keyword in steps if keyword.strip() != "*")),
            tuple(f"{name}:" for name in headings),
        )

    def heading(self, text: str, others: Sequence[str] = ()) -> str:
        """Return the heading keyword that the text starts with, allowing one typo, or ""."""
        if (match := _HEADING.match(text)) is None:
            return ""
        name = f"{match['name'].casefold()}:"
        similar_headings = (
            heading
            for heading in (*self.headings, *others)
            if _differs_by_at_most_one_typo(name, heading.casefold())
        )
        return next((heading for heading in similar_headings if name != f"{heading[:-1].casefold()}s:"), "")

    def step(self, text: str) -> str:
        """Return the step keyword that the text starts with, ignoring case, or ""."""
        word = _first_word(text)
        return next((keyword for keyword in self.steps if keyword.casefold() == word), "")

    def mistyped_step(self, text: str) -> str:
        """Return the step keyword that the first word misspells or begins with, or ""."""
        word = _first_word(text)
        if word in _ORDINARY_WORDS:
            return ""
        prefix_keywords = (
            name for name in self.steps if len(name) >= _SHORTEST_PREFIX and word.startswith(name.casefold())
        )
        similar_keywords = [
            keyword for keyword in self.steps if _differs_by_at_most_one_typo(word, keyword.casefold())
        ]
        return next(prefix_keywords, "") or min(
            similar_keywords, key=lambda keyword: keyword[0].casefold() != word[0], default=""
        )


def _guess_step_keyword(texts: Sequence[str], index: int, keywords: _Keywords, *, takes_steps: bool) -> str:
    """Return the keyword of the step that a line of a description is meant to be; "" if it is prose.

    Under a Scenario or Background (`takes_steps`), "given a pod" is a step unless it continues a sentence, and
    "Givn a pod" unless it ends as one. Elsewhere, a full stop, a comma or a continued sentence marks prose.
    """
    text, previous_line = texts[index], texts[index - 1] if index else ""
    is_sentence = _ends_as_sentence(texts, index, keywords)
    continues_previous_line = (
        bool(previous_line) and not _END_OF_SENTENCE.search(previous_line) and text[0].islower()
    )
    keyword = keywords.step(text)
    if not takes_steps:
        # As in "When this fails, nobody can sign in".
        is_prose = (
            is_sentence or "," in text or (continues_previous_line and not keywords.step(previous_line))
        )
        return "" if is_prose else keyword or keywords.mistyped_step(text)
    if keyword:
        return "" if continues_previous_line and is_sentence and not keywords.step(previous_line) else keyword
    return "" if is_sentence else keywords.mistyped_step(text)


def _ends_as_sentence(texts: Sequence[str], index: int, keywords: _Keywords) -> bool:
    """Whether a line ends with a full stop, or goes on in lines that do."""
    for offset, text in enumerate(texts[index:]):
        if not text or (offset and keywords.step(text) and not text[0].islower()):
            return False
        if _END_OF_SENTENCE.search(text):
            return True
    return False


def _iter_step_candidates(text: str) -> Iterator[str]:
    """Yield candidate step texts: the line without its bullet, then also without its first word."""
    bullet = _BULLET.match(text)
    line = text[bullet.end() :] if bullet else text
    yield line
    if match := _FIRST_WORD.fullmatch(line):
        yield match["rest"]


def _first_word(text: str) -> str:
    match = _FIRST_WORD.fullmatch(text)
    return match["word"].casefold() if match else ""


def _differs_by_at_most_one_typo(word: str, keyword: str) -> bool:
    """Return whether two words differ by at most one insertion, deletion, substitution or transposition."""
    left, right = word, keyword
    while left and left[:1] == right[:1]:
        left, right = left[1:], right[1:]
    if not (left and right):
        return abs(len(word) - len(keyword)) <= 1
    swapped = left[:2] == right[:2][::-1] and left[2:] == right[2:]
    return swapped or left[1:] == right[1:] or left[1:] == right or left == right[1:]


def _read_description(section: _Section, lines: Sequence[str]) -> list[str]:
    if not isinstance(section, ExamplesTable):
        return (section.description or "").split("\n")
    # pytest-bdd does not keep the description of an Examples table.
    end = section.table_header.location.line - 1 if section.table_header else section.location.line
    return [line for line in lines[section.location.line : end] if not line.lstrip().startswith("#")]


def _iter_sections(parent: Feature | Rule) -> Iterator[_Section]:
    yield parent
    for child in parent.children:
        if child.rule:
            yield from _iter_sections(child.rule)
        if child.background:
            yield child.background
        if child.scenario:
            yield child.scenario
            yield from child.scenario.examples
