"""The verdict on an upgrade, with a row for each application, and its summary in Markdown."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import NamedTuple

from clusterspec.core import text
from clusterspec.core.text import wrap_in_code_fence
from clusterspec.reports.record.model import Item, Verdict
from clusterspec.reports.text import console
from clusterspec.verify.verdicts.verdict import Verification

QUESTION = "upgrade-causes-no-problem"
NOTHING_CHANGED = "no deployed object has changed, so no cluster was created"
_ENTRIES_SHOWN = 10
_TESTED = frozenset({"green", "removed"})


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
    untested: tuple[Item, ...] = ()

    def require_evidence(self) -> Result:
        """Make a green result unknown if a changed application has no evidence, and the user has not accepted that."""
        if self.colour != "green" or not (gaps := [item for item in self.untested if item.verdict.red]):
            return self
        flaws = (f"{item.name} is not tested: {item.evidence}. {item.next_step}" for item in gaps)
        return replace(self, colour="unknown", flaws=(*self.flaws, *flaws), lacks_coverage=True)

    def list_items(self) -> Iterator[Item]:
        """Yield the evidence for each application. Its problems are items of their own."""
        yield from (Item(row.name, Verdict.PASS, row.outcome) for row in self.rows if row.result in _TESTED)
        yield from self.untested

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
        verdict = f"{self.colour}: {self.headline}"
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
