"""Change coverage: the strongest evidence that each changed object works, and its presentation."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any, Literal

from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.reports.record.model import Item, Verdict

Level = Literal["not-run", "ready", "answered", "exercised"]
LEVELS: tuple[Level, ...] = ("not-run", "ready", "answered", "exercised")
"""The levels of evidence, weakest first."""
NO_BASELINE = "the changed objects are unknown without a baseline"
_GROUPS_SHOWN = 10
_NAMES_SHOWN = 3


@dataclass(frozen=True, slots=True)
class ObjectCoverage:
    """The evidence for one changed object.

    Attributes:
        detail: The observation, such as "only became Ready".
        next_step: Advice on how to exercise the object; "" if it was exercised.
        scenarios: The ids of the scenarios that exercised the object.
        is_dormant: Whether no pod or Job has started with the new version.
        is_earlier: Whether only an earlier change has edited the object.
        is_blamed: Whether a reported problem is attributed to the object.
        is_derived: Whether a controller has changed the object by itself, as when it renews a certificate.
        is_accepted: Whether the user does without evidence for the object.

    """

    object: Ref
    level: Level
    detail: str
    next_step: str = ""
    scenarios: tuple[str, ...] = ()
    is_dormant: bool = False
    is_earlier: bool = False
    is_blamed: bool = False
    is_derived: bool = False
    is_accepted: bool = False

    @property
    def strength(self) -> int:
        """The position of the level in `LEVELS`."""
        return LEVELS.index(self.level)


@dataclass(frozen=True, slots=True)
class Coverage:
    """The evidence for a change.

    `objects` is sorted weakest evidence first. `unknown_reason` says why the changed objects are unknown, or is "".
    `advice` is the end of several objects' next steps, and says how to run the scenarios that were left out.
    `required` is the evidence that the user has asked for, and `remedy` says how to get it or to do without it.
    `accepts_unknown` is whether the user does without knowing the changed objects.
    `unread_secrets` says which Secrets the workloads need but could not be read, and what resolves that.
    """

    objects: tuple[ObjectCoverage, ...] = ()
    unknown_reason: str = ""
    advice: str = ""
    required: Level | None = None
    remedy: str = ""
    accepts_unknown: bool = False
    unread_secrets: str = ""

    @property
    def untested_count(self) -> int:
        """The number of changed objects that nothing exercised."""
        return sum(entry.level != "exercised" for entry in self.objects)

    @property
    def summary(self) -> str:
        """A phrase such as "2 of 5 changed objects were not exercised"; "" if nothing changed."""
        if not self.objects:
            return self.unknown_reason
        count = self.untested_count or len(self.objects)
        total = text.pluralize(len(self.objects), "changed object")
        outcome = "not exercised" if self.untested_count else "exercised"
        return f"{count:,} of {total} {'was' if count == 1 else 'were'} {outcome}"

    def meets(self, level: Level) -> bool:
        """Whether the changed objects are known, and each has at least this evidence."""
        return not self.unknown_reason and all(
            entry.strength >= LEVELS.index(level) for entry in self.objects
        )

    def of_command(self) -> Coverage:
        """Return the coverage of a wrapped command, whose baseline is only seconds old.

        The command has also caused what controllers changed. If it has changed nothing, it may be a retry, which must
        not turn green only because the first attempt has made the change.
        """
        is_retry = all(entry.is_earlier for entry in self.objects)
        objects = (
            replace(
                entry,
                is_derived=False,
                is_earlier=entry.is_earlier and not (is_retry and entry.level == "not-run"),
            )
            for entry in self.objects
        )
        return replace(self, objects=tuple(objects))

    def list_items(self) -> Iterator[Item]:
        """Yield each object that needs evidence, with its verdict.

        By default these are the objects of this change. An explicit requirement also applies to the earlier ones.
        """
        if self.unread_secrets:
            yield Item("the Secrets", Verdict.NOT_RUN, self.unread_secrets)
        # A user who does without Secrets has accepted that their changes are invisible.
        if self.unknown_reason == NO_BASELINE or (self.unknown_reason and self.required):
            verdict = Verdict.UNSUPPORTED if self.accepts_unknown else Verdict.NOT_RUN
            yield Item("the changed objects", verdict, self.unknown_reason, self.remedy)
        for entry in self.objects:
            if not self.required and (entry.is_earlier or entry.is_derived):
                continue
            verdict = Verdict.UNSUPPORTED if entry.is_accepted else Verdict.NOT_RUN
            if entry.strength >= LEVELS.index(self.required or "ready"):
                verdict = Verdict.PASS
            yield Item(entry.object, verdict, f"{entry.level}: {entry.detail}", entry.next_step)

    @property
    def untested(self) -> list[str]:
        """The names of the items that prevent a green verdict."""
        return [str(item.name) for item in self.list_items() if item.verdict.red]

    def to_json(self) -> dict[str, Any]:
        """Return the value of the JSON key ``coverage``."""
        return {
            "summary": self.summary or "no object changed",
            "complete": self.meets("exercised"),
            "changed": len(self.objects),
            "untested": self.untested_count,
            "objects": [
                {
                    "object": str(entry.object),
                    "evidence": entry.level,
                    "detail": f"from an earlier change; {entry.detail}" if entry.is_earlier else entry.detail,
                    **({"next": entry.next_step} if entry.next_step else {}),
                    **({"scenarios": list(entry.scenarios)} if entry.scenarios else {}),
                }
                for entry in self.objects
            ],
        }

    def format_lines(self) -> Iterator[str]:
        """Yield one line for each group of objects with the same evidence, except those with a problem.

        Advice that several lines share is stated once, after them.
        """
        groups: dict[tuple[str, str], list[str]] = {}
        earlier: list[str] = []
        for entry in (entry for entry in self.objects if not entry.is_blamed):
            if entry.is_earlier and entry.next_step and not entry.is_dormant:
                earlier.append(entry.object)
            else:
                detail = f"{entry.detail} (an earlier change)" if entry.is_earlier else entry.detail
                groups.setdefault((detail, entry.next_step), []).append(entry.object)
        shown = list(groups.items())[:_GROUPS_SHOWN]
        steps = dict.fromkeys(step for (_, step), _ in shown)
        shared = self.advice if sum(step.endswith(f" {self.advice}") for step in steps) > 1 else ""
        for step in steps:
            matching = [(names, detail) for (detail, other), names in shown if other == step]
            lines = [f"{text.join_with_and(names, _NAMES_SHOWN)}: {detail}." for names, detail in matching]
            advice = step.removesuffix(f" {shared}")
            if not step:
                yield from (f"exercised: {line}" for line in lines)
            elif len(lines) == 1:
                yield f"not exercised: {lines[0]} {advice}"
            else:
                yield from (f"not exercised: {line}" for line in lines)
                yield f"For these {sum(len(names) for names, _ in matching):,} objects: {advice}"
        if shared:
            yield shared
        if omitted_count := sum(map(len, list(groups.values())[_GROUPS_SHOWN:])):
            yield f"{text.pluralize(omitted_count, 'more changed object')}: use --output json to list them"
        if earlier:
            yield (
                f"not exercised since an earlier change: {text.join_with_and(earlier, 2 * _NAMES_SHOWN)}. "
                "Once you have checked these objects, pass --accept-changes."
            )
