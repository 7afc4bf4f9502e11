"""The verdict on an upgrade, with a row for each application, and its summary in Markdown."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from typing import NamedTuple

from clusterspec import text
from clusterspec.nightly.messages import wrap_in_code_fence
from clusterspec.reports import console
from clusterspec.verify.verdict import Verification

NOTHING_TO_TEST = "yellow"
"""The colour of a change that affects no application that can run."""
_ENTRIES_SHOWN = 10


class Row(NamedTuple):
    """One application or shared object. `result` is a colour, "removed" or "not tested", and `detail` says why."""

    name: str
    before: str
    after: str
    result: str
    detail: str = ""

    @property
    def outcome(self) -> str:
        """The result with its reason."""
        return f"{self.result} ({self.detail})" if self.detail else self.result

    def __str__(self) -> str:
        versions = " → ".join(dict.fromkeys(filter(None, (self.before, self.after))))
        return f"{self.name}{versions and f', {versions}'}: {self.outcome}"


@dataclass(frozen=True)
class Result(Verification):
    """A verification whose `why`, if set, is the reason why no upgrade has taken place."""

    rows: tuple[Row, ...] = ()
    why: str = ""

    @property
    def headline(self) -> str:
        """The verdict in a few words."""
        return self.why or super().headline

    def remarks(self) -> Iterator[str]:
        """Yield the remarks of `verify`, and then the rows."""
        yield from super().remarks()
        yield from map(str, self.rows)

    def format_markdown(self) -> str:
        """Return the summary for a pull request's check."""
        verdict = self.headline if self.colour == NOTHING_TO_TEST else f"{self.colour}: {self.headline}"
        lines = [f"### {_escape(verdict)}", "", _escape(self.place), ""]
        if self.rows:
            lines += ["| application | before | after | result |", "|---|---|---|---|"]
            cells = ((row.name, row.before, row.after, row.outcome) for row in self.rows)
            lines += [*(f"| {' | '.join(map(_escape, row))} |" for row in cells), ""]
        for entry in (*self.problems, *self.unobserved)[:_ENTRIES_SHOWN]:
            lines += [wrap_in_code_fence(text.sanitize_text("\n".join(console.format_problem(entry)))), ""]
        remarks = (
            *self.flaws,
            *self.pending,
            *(f"warning: {entry.cause.statement}" for entry in self.warnings),
            *(f"not checked: {gap}" for gap in self.gaps if gap not in self.constant_gaps),
        )
        return "\n".join((*lines, *(f"* {_escape(remark)}" for remark in remarks[: 2 * _ENTRIES_SHOWN]), ""))


def _escape(words: str) -> str:
    return re.sub(
        r"[\\`*_\[\]<>|&~@$]",
        lambda match: f"&#{ord(match[0])};",
        text.first_line(text.sanitize_text(words), 400),
    )
