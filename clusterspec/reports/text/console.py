"""Formats a command's results as text: coloured and wrapped on a terminal, plain in a pipe."""

import os
import re
import shutil
import textwrap
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from typing import TextIO

from clusterspec.core import text
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.slugs import format_reason
from clusterspec.reports.evaluation import folding
from clusterspec.reports.evaluation.digest import Digest, DigestEntry, NextStep
from clusterspec.reports.evaluation.findings import CHANGED_REASON
from clusterspec.reports.record.causes import finding_to_cause
from clusterspec.reports.record.model import Cause, NotJudged
from clusterspec.reports.text.log_lines import list_notes, split_message
from clusterspec.reports.text.page_failure import describe_page_failure

_STYLES = {
    "red": "1;31",
    "green": "1;32",
    "yellow": "1;33",
    "unknown": "1;33",
    "bold": "1",
    "dim": "2",
    "cyan": "36",
}
_MARKS = {"problem": "✖", "unobserved": "?", "warning": "▲"}
_ASCII_MARKS = {"problem": "x", "unobserved": "?", "warning": "!"}
_ENTRIES_SHOWN = 20
_GAPS_SHOWN = 8
_NAMES_SHOWN = 3
_MESSAGE_LENGTH = 280
_MIN_WIDTH = 40
_WIDEST_PROSE = 100
_VERDICT_WIDTH = 100
_MIN_PLACE_LENGTH = 20
# time="2026-01-02T03:04:05Z", [2026/01/02 03:04:05], E0102 03:04:05.123456 1 scraper.go:147]
_LOG_TIMESTAMP = re.compile(
    r"(?:(?<=: )|\b(?:time|ts)=)[\[\"]?\d{4}[-/]\d\d[-/]\d\d[T ][\d:.,]+(?:Z| UTC)?[\]\"]? "
    r"|\b[EWIF]\d{4} [\d:.]+ \d+ \S+\] "
)


@dataclass(frozen=True, slots=True)
class Style:
    """Output settings for a stream. ``width`` 0 disables wrapping; ``verbose`` shows full text and evidence."""

    colours: bool = False
    width: int = 0
    unicode: bool = True
    verbose: bool = False
    printed: frozenset[str] = frozenset()
    """The ids of the scenarios whose failure in the browser is already on the screen in full."""

    @classmethod
    def for_stream(cls, stream: TextIO, *, verbose: bool = False) -> Style:
        """Detect the settings for a stream, respecting https://no-color.org."""
        is_terminal = stream.isatty() and os.environ.get("TERM") != "dumb"
        return cls(
            colours=is_terminal and not os.environ.get("NO_COLOR"),
            width=max(shutil.get_terminal_size().columns, _MIN_WIDTH) if is_terminal else 0,
            unicode=(stream.encoding or "utf-8").lower().startswith("utf"),
            verbose=verbose,
        )

    def colorize(self, words: str, style: str) -> str:
        """Colour a text, after removing control characters so that cluster data cannot control the terminal."""
        words = text.sanitize_text(words)
        return f"\x1b[{_STYLES[style]}m{words}\x1b[0m" if self.colours and style and words else words

    def paragraph(self, words: str, style: str = "", first: str = "  ", further: str = "  ") -> Iterator[str]:
        """Yield the wrapped lines of one paragraph, without breaking names or addresses.

        ``first`` is the prefix of the first line, and ``further`` is the prefix of all other lines.
        """
        words = text.collapse_lines(text.sanitize_text(words))
        if not self.width:
            yield self.colorize(f"{first}{words}", style)
            return
        wrapper = textwrap.TextWrapper(
            self.width, first, further, break_long_words=False, break_on_hyphens=False
        )
        yield from (self.colorize(line, style) for line in wrapper.wrap(words))

    def fields(self, texts: Mapping[str, str]) -> Iterator[str]:
        """Yield each non-empty text after its label. These are prose, so they are wrapped even in a pipe."""
        prose = replace(self, width=min(self.width or _WIDEST_PROSE, _WIDEST_PROSE))
        indent = max(map(len, texts), default=0) + 2
        for label, words in texts.items():
            if words:
                yield from prose.paragraph(words, "", f"{label}:".ljust(indent), " " * indent)

    def side_by_side(self, parts: Sequence[str], gap: str) -> Iterator[str]:
        """Join already coloured texts with the separator ``gap``, starting a new line when one is full."""
        line = parts[0]
        for part in filter(None, parts[1:]):
            if self.width and len(text.sanitize_text(f"{line}{gap}{part}")) > self.width:
                yield line
                line = f"  {part}"
            else:
                line += f"{gap}{part}"
        yield line

    def headline(self, place: str, words: str, colour: str) -> Iterator[str]:
        """Yield the first line of a command's output, wrapped if necessary.

        ``place`` names what was checked, such as the cluster, and ``words`` is the result.
        """
        first, *further = self.paragraph(words, "", f"{text.sanitize_text(place)}: ")
        yield f"{self.colorize(place, 'bold')}: {self.colorize(first[len(text.sanitize_text(place)) + 2 :], colour)}"
        yield from (self.colorize(line, colour) for line in further)

    def next_step(self, step: NextStep, indent: str = "  ") -> Iterator[str]:
        """Yield the lines of advice. A command is never wrapped, so that it can be copied."""
        if step.words:
            yield from self.paragraph(f"Next: {step.words}{':' if step.command else ''}", "", indent)
        if step.command:
            yield f"{indent}{'  ' if step.words else 'Next: '}{self.colorize(step.command, 'cyan')}"

    def notes(self, notes: Iterable[str]) -> Iterator[str]:
        """Yield the notes at the end of a command's output."""
        for note in notes:
            yield from self.paragraph(f"note: {note}", "", "")

    def accepted(self, causes: Iterable[Cause]) -> Iterator[str]:
        """Yield a line for each accepted finding."""
        for cause in causes:
            yield from self.paragraph(
                f"accepted: {cause.object}: {format_reason(cause.reason)} ({cause.accepted})", "dim", ""
            )


def format_digest(
    run_digest: Digest, style: Style, now: datetime | None = None, *, scenarios: bool = False, lead: str = ""
) -> list[str]:
    """Format a digest. ``now`` is the reference time; ``scenarios`` lists each cause's failed scenarios.

    ``lead`` is a sentence to print below the verdict.
    """
    writer = _Writer(style, now or datetime.now(UTC), scenarios=scenarios or style.verbose)
    blocks = [
        [
            *_format_headline(run_digest, style),
            *writer.counts(run_digest.problems, "problem", "red"),
            *writer.counts(run_digest.warnings, "warning", "yellow"),
            *(style.paragraph(lead) if lead else ()),
        ],
        *writer.entries(run_digest.problems, "problem", "red"),
        *writer.entries(run_digest.unobserved, "unobserved", "yellow"),
        [
            line
            for flaw in run_digest.flaws
            for line in style.paragraph(flaw, "red", f"{writer.marks['problem']} ")
        ],
        *writer.entries(run_digest.warnings, "warning", "yellow"),
        [*writer.remarks(run_digest)],
        [*_format_passes(run_digest, style)],
    ]
    return join_blocks(blocks)


def _format_headline(run_digest: Digest, style: Style) -> Iterator[str]:
    """Yield the first line, "CLUSTER: RESULT". Unless the output is verbose, shorten the line until it fits.

    First the advice (`to_pin`) moves to the next line. Then the counts (`unproved`) are omitted, because the last
    line repeats them. Finally the result is truncated at its end, and the cluster's name in the middle.
    """
    place, words, shown = run_digest.place, run_digest.headline, run_digest
    if not style.verbose:
        if len(f"{place}: {shown.headline}") > _VERDICT_WIDTH:
            shown = replace(shown, to_pin="")
        if len(f"{place}: {shown.headline}") > _VERDICT_WIDTH:
            shown = replace(shown, unproved="")
        words = text.first_line(shown.headline, _VERDICT_WIDTH - len(f"{place[:_MIN_PLACE_LENGTH]}: "))
        room = _VERDICT_WIDTH - len(f": {words}")
        if len(place) > room:
            head = (room - 1) // 2
            place = f"{place[:head]}…{place[head + 1 - room :]}"
    yield from style.headline(place, words, _choose_colour(run_digest))
    if run_digest.to_pin and run_digest.to_pin in run_digest.headline and not shown.to_pin:
        yield from style.paragraph(run_digest.to_pin, "yellow")


def _format_passes(run_digest: Digest, style: Style) -> Iterator[str]:
    line = f"{run_digest.colour}: {run_digest.passes}"
    if len(line) > _VERDICT_WIDTH and run_digest.unproved and line.endswith(f"; {run_digest.unproved}"):
        line = line.removesuffix(f"; {run_digest.unproved}")
        yield from style.paragraph(f"other scenarios: {run_digest.unproved}", "", "")
    yield from style.paragraph(line, run_digest.colour, "")


def join_blocks(blocks: Iterable[Iterable[str]]) -> list[str]:
    """Join the non-empty blocks of lines, with a blank line between them."""
    return [line for block in map(list, blocks) if block for line in ("", *block)][1:]


def format_findings(
    problems: Iterable[Finding], warnings: Iterable[Finding], style: Style, now: datetime | None = None
) -> list[str]:
    """Format all findings in full, for a command that has no ``-v``."""
    writer = _Writer(style, now or datetime.now(UTC), scenarios=False, uncut=True)
    return join_blocks(
        writer.entry(DigestEntry(finding_to_cause(finding), ()), kind, colour)
        for findings, kind, colour in ((problems, "problem", "red"), (warnings, "warning", "yellow"))
        for finding in findings
    )


def format_problem(entry: DigestEntry) -> list[str]:
    """Return the plain lines of one problem."""
    return next(_Writer(Style(), datetime.now(UTC), scenarios=False).entries([entry], "problem", "red"))


def _choose_colour(run_digest: Digest) -> str:
    return "yellow" if run_digest.colour == "green" and run_digest.warnings else run_digest.colour


def format_since(stamp: str, now: datetime) -> str:
    """Return "since 14:02" in local time, with the date if that was not within a day; "" without a time."""
    began = text.parse_utc_time(stamp)
    if began is None or began.year < 2000:  # noqa: PLR2004 - controllers write the year 1970 for "never"
        return ""
    recent = timedelta(0) <= now - began < timedelta(days=1)
    return f"since {began.astimezone():{'%H:%M' if recent else '%Y-%m-%d %H:%M'}}"


def shorten_message(message: str, limit: int = _MESSAGE_LENGTH) -> str:
    """Shorten a message for the first screen, keeping the reason for the failure."""
    message = text.collapse_lines(message)
    if len(message) > limit:
        message = _LOG_TIMESTAMP.sub("", message)
    return text.shorten_error(message, limit)


def _has_confirmed_cause(entry: DigestEntry) -> bool:
    return bool(entry.cause.object) and not entry.cause.suspect


def _list_page_failures(entry: DigestEntry) -> dict[str, dict[str, str]]:
    """Return the failures of an entry's scenarios by id, if all of them have failed in the browser."""
    results = entry.root.results if entry.root else ()
    failures = {result.scenario.id: describe_page_failure(result.scenario) for result in results}
    return failures if all(failures.values()) else {}


class _Writer:
    """Formats digest entries. `scenarios` lists each entry's scenarios; `uncut` disables truncation.

    An entry has a heading such as "✖ Deployment photos/immich  CrashLoopBackOff  (since 14:02)", and a body with the
    message, its effects, the preceding change and the next step. `kind` selects the mark before the heading.
    """

    def __init__(self, style: Style, now: datetime, *, scenarios: bool, uncut: bool = False) -> None:
        self.style = style
        self.now = now
        self.uncut = uncut or style.verbose
        self.scenarios = scenarios
        self.marks = _MARKS if style.unicode else _ASCII_MARKS

    def counts(self, entries: Sequence[DigestEntry], kind: str, colour: str) -> Iterator[str]:
        counts = [f"{count:,} {reason}" for reason, count in folding.count_by_reason(entries).items()]
        if counts:
            yield from self.style.paragraph(", ".join(counts), colour, f"{self.marks[kind]} ")

    def entries(self, entries: Sequence[DigestEntry], kind: str, colour: str) -> Iterator[list[str]]:
        groups = [[entry] for entry in entries] if self.style.verbose else folding.group_similar(entries)
        duplicates = {id(first): others for first, *others in groups}
        limit = len(groups) if self.style.verbose else _ENTRIES_SHOWN
        visible = folding.sample_by_reason([first for first, *_ in groups], limit)
        for entry in visible:
            yield [*self.entry(entry, kind, colour), *self._format_duplicates(duplicates[id(entry)])]
        if rest := len(entries) - sum(1 + len(duplicates[id(entry)]) for entry in visible):
            yield [self.style.colorize(f"{self.marks[kind]} and {rest:,} more (use -v to list them)", colour)]

    def entry(self, entry: DigestEntry, kind: str, colour: str) -> list[str]:
        # Without a confirmed cause, the failed steps come first.
        observations = () if _has_confirmed_cause(entry) else self._format_observations(entry, "")
        return [*observations, *self._format_heading(entry, kind, colour), *self._format_body(entry)]

    def _format_observations(self, entry: DigestEntry, indent: str) -> Iterator[str]:
        if failures := _list_page_failures(entry):
            yield from self._format_page_failures(failures, indent)
            return
        observations = entry.observations
        # An unconfirmed cause may be unrelated to the failures listed under it, so show all of them.
        limit = len(observations) if self.uncut or entry.cause.suspect else _NAMES_SHOWN
        for observation in observations[:limit]:
            yield from self.style.paragraph(
                f"Failed: {observation if self.uncut else shorten_message(observation)}",
                first=indent,
                further=f"{indent}  ",
            )
        if len(observations) > limit:
            yield f"{indent}Failed: {len(observations) - limit:,} more (use -v to list them)"

    def _format_page_failures(self, failures: Mapping[str, Mapping[str, str]], indent: str) -> Iterator[str]:
        ids = [name for name in failures if name not in self.style.printed]
        limit = len(ids) if self.uncut else _NAMES_SHOWN
        for name in ids[:limit]:
            yield from self.style.paragraph(f"Failed: {name}", first=indent)
            for label, words in failures[name].items():
                yield from self.style.paragraph(f"{label}: {words}", "", f"{indent}  ", f"{indent}    ")
        if ids[limit:]:
            yield f"{indent}Failed: {len(ids) - limit:,} more (use -v to list them)"

    def _format_duplicates(self, others: Sequence[DigestEntry]) -> Iterator[str]:
        if not others:
            return
        objects = text.join_with_and([entry.cause.object for entry in others], _NAMES_SHOWN + 1)
        yield from self.style.paragraph(f"Same for {len(others):,} more: {objects}", "bold")
        if hosts := [*dict.fromkeys(host for entry in others for host in entry.cause.affects)]:
            yield from self.style.paragraph(
                f"Also down: {text.join_with_and(hosts, _NAMES_SHOWN + 1)}", "red"
            )

    def _format_heading(self, entry: DigestEntry, kind: str, colour: str) -> Iterator[str]:
        style, cause, mark = self.style, entry.cause, f"{self.marks[kind]} "
        when = format_since(cause.since, self.now)
        if not cause.object:
            title = entry.root.results[0].scenario.name if entry.root and len(entry.scenarios) == 1 else ""
            yield from style.paragraph(
                title or text.pluralize(len(entry.scenarios), "scenario"), colour, mark
            )
            return
        qualifiers = {
            f"rule {entry.rule_name}": entry.rule_name,
            "new": entry.is_new,
            "warning": kind == "warning" or cause.warning,
            "suspect": cause.suspect,
            "no harm yet": cause.latent and not cause.affects,
            when: when and not entry.outage,
        }
        remark = ", ".join(label for label, applies in qualifiers.items() if applies)
        if entry.outage:
            yield from style.paragraph(", ".join(filter(None, (entry.outage, when))), colour, mark)
            subject = style.colorize(f"  {cause.object}", "")
        else:
            subject = style.colorize(mark + cause.object, colour)
        reason = style.colorize(entry.reason, "bold")
        yield from style.side_by_side(
            (subject, reason, style.colorize(remark and f"({remark})", "dim")), "  "
        )

    def _format_body(self, entry: DigestEntry) -> Iterator[str]:
        style, cause = self.style, entry.cause
        if locations := entry.places:
            yield from self._format_locations(locations)
        elif cause.message and not ((cause.blamed or not cause.object) and _list_page_failures(entry)):
            yield from self._format_message(cause)
        if style.verbose and not locations:
            yield from self._format_evidence(entry)
        elif cause.effects:
            max_effects = len(cause.effects) if self.uncut else _NAMES_SHOWN + 1
            yield from style.paragraph(
                f"It causes: {text.join_with_and(list(cause.effects), max_effects)}", "dim"
            )
        if _has_confirmed_cause(entry):
            yield from self._format_observations(entry, "  ")
        if entry.rule_name and not cause.object:
            yield from style.paragraph(f"Rule: {entry.rule_name}", "dim")
        if cause.change:
            yield from style.paragraph(f"Preceding change: {cause.change}", "" if cause.revert else "dim")
        if cause.revert:
            yield f"  To revert it: {style.colorize(cause.revert, 'cyan')}"
        if self.scenarios and entry.scenarios:
            limit = len(entry.scenarios) if style.verbose else _NAMES_SHOWN + 1
            yield from style.paragraph(
                f"Scenarios: {text.join_with_and(list(entry.scenarios), limit)}", "dim"
            )
        yield from self._format_substitutes(entry)
        yield from style.next_step(entry.step)

    def _format_substitutes(self, entry: DigestEntry) -> Iterator[str]:
        for sentence in entry.substitutes[: None if self.uncut else _NAMES_SHOWN]:
            yield from self.style.paragraph(sentence, "dim")

    def _format_message(self, cause: Cause) -> Iterator[str]:
        style = self.style
        is_whole = self.uncut or cause.reason == CHANGED_REASON
        shorten = str if is_whole else shorten_message
        message, log_lines = split_message(cause, shorten)
        yield from style.paragraph(cause.message if style.verbose else message)
        if not style.verbose:  # the evidence has both
            for line in log_lines:
                yield from style.paragraph(line, first="  | ", further="  |   ")
            for note in list_notes(cause, shorten):
                yield from style.paragraph(note)

    def _format_locations(self, locations: Sequence[str]) -> Iterator[str]:
        visible = locations if self.style.verbose else locations[:_ENTRIES_SHOWN]
        for location in visible:
            yield from self.style.paragraph(location, further="    ")
        if len(locations) > len(visible):
            yield f"  and {len(locations) - len(visible):,} more (use -v to list them)"

    def _format_evidence(self, entry: DigestEntry) -> Iterator[str]:
        style, cause = self.style, entry.cause
        if len(cause.path) > 1:
            hops = (f"{hop.name} [{hop.state}]" if hop.state != "ok" else hop.name for hop in cause.path)
            yield from style.paragraph(f"Path: {' > '.join(hops)}", "dim", further="    ")
        for quote in cause.evidence:
            for number, line in enumerate(quote.splitlines()):
                yield from style.paragraph(line, "dim", "    " if number else "  ", "      ")

    def remarks(self, run_digest: Digest) -> Iterator[str]:
        style = self.style
        gaps = run_digest.not_judged if style.verbose else run_digest.not_judged[:_GAPS_SHOWN]
        for gap in gaps:
            yield from style.paragraph(f"not checked: {self._format_gap(gap)}", "", "")
        if rest := run_digest.not_judged[len(gaps) :]:
            yield f"not checked: {sum(gap.count for gap in rest):,} more (use -v to list them)"
        accepted = run_digest.accepted if style.verbose else run_digest.accepted[:_ENTRIES_SHOWN]
        yield from style.accepted(accepted)
        if len(run_digest.accepted) > len(accepted):
            yield f"accepted: {len(run_digest.accepted) - len(accepted):,} more (use -v to list them)"
        yield from style.notes(note for note in run_digest.notes if note != run_digest.left_out)
        if run_digest.left_out:
            yield from style.paragraph(run_digest.left_out, "dim", "")

    def _format_gap(self, gap: NotJudged) -> str:
        names = [name for name in gap.names if name not in gap.why]
        if names and (self.style.verbose or (gap.count <= _NAMES_SHOWN and gap.is_about_objects)):
            return f"{gap} ({text.join_with_and(names, len(names))})"
        return str(gap)
