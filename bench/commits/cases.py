"""Load the benchmark's commits from ``cases/``, and select and order them for a run."""

import random
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path

import yaml

from clusterspec.target.inventory.problem import UserError

HERE = Path(__file__).parent
HARMFUL, NOT_APPLIED, HARMLESS = "harmful", "not applied", "harmless"
PLATFORM, SHOP, DEPOT = "platform", "shop", "depot"
REPOSITORIES = (DEPOT, SHOP, PLATFORM)
"""In the order of a run: the quickest first."""


@dataclass(frozen=True, slots=True)
class Edit:
    """A file edit that replaces a unique string.

    With only `by`, the edit writes the whole file. With neither field, it deletes the file.
    """

    file: str
    replace: str | None = None
    by: str | None = None

    def apply(self, folder: Path) -> None:
        """Apply the edit to a checkout. Raises UserError unless the string occurs exactly once."""
        path = folder / self.file
        if self.replace is not None:
            text = path.read_text(encoding="utf-8") if path.is_file() else ""
            if (times := text.count(self.replace)) != 1:
                raise UserError(
                    f"{self.file} has {self.replace!r} {times} times", "adapt the edit to the file"
                )
            path.write_text(text.replace(self.replace, self.by or ""), encoding="utf-8")
        elif self.by is not None:
            path.write_text(self.by, encoding="utf-8")
        else:
            path.unlink()


@dataclass(frozen=True, slots=True)
class Case:
    """One commit."""

    repository: str
    kind: str
    name: str
    edits: tuple[Edit, ...]
    witness: str = ""
    """A command of journeys.sh. A harmful commit makes it fail; after any other it succeeds."""
    source: str = ""
    """The public incident report that this case reproduces."""
    ready: bool = True
    """Whether all pods stay Ready after the commit."""
    scenarios: bool = False
    """Whether the commit is also verified with an inventory. Harmful commits always are."""
    also_told: str = ""
    """An additional GitRepository to reconcile after the push."""
    objects: tuple[str, ...] = ()
    """The objects that an unseen commit changes, such as "Deployment gitea/gitea"."""
    application: str = ""
    """The application that an unseen harmless commit changes."""
    timed: bool = False
    """Whether another checkout also verifies this unseen commit, to compare the times."""
    is_unseen: bool = False

    @property
    def pushes(self) -> dict[str, str]:
        """The kind of each scored push, by name. Depot cases and unseen cases have no scored revert."""
        return {self.name: self.kind} | (
            {} if self.repository == DEPOT or self.is_unseen else {f"revert {self.name}": HARMLESS}
        )


def load(*, unseen: bool = False) -> list[Case]:
    """Return the cases on which `verify` was developed, or the unseen ones."""
    files = {PLATFORM: "unseen"} if unseen else {repository: repository for repository in REPOSITORIES}
    return [
        Case(
            repository,
            kind,
            edits=tuple(Edit(**edit) for edit in entry.pop("edits")),
            objects=tuple(entry.pop("objects", ())),
            is_unseen=unseen,
            **entry,
        )
        for repository, name in files.items()
        for kind, entries in yaml.safe_load((HERE / f"cases/{name}.yaml").read_text("utf-8")).items()
        for entry in entries
    ]


def select(cases: Sequence[Case], words: Iterable[str], harmless: int | None, seed: int) -> list[Case]:
    """Return the selected cases in run order. Raises UserError for a word that matches no case.

    words: name substrings, kinds or repositories; empty for all cases.
    harmless: replaces the selected harmless cases with up to this many for each harmful case.
    """
    chosen = set[Case]() if words else set(cases)
    for word in words:
        matches = {case for case in cases if word in case.name or word in {case.kind, case.repository}}
        if not matches:
            raise UserError(f"no commit has '{word}' in its name", "see them with --list")
        chosen |= matches
    ordered: list[Case] = []
    for repository in REPOSITORIES:
        # All are shuffled, so that a selection keeps the order of the whole run.
        repository_cases = [case for case in cases if case.repository == repository]
        random.Random(seed).shuffle(repository_cases)  # noqa: S311 - no secret
        included = {case for case in repository_cases if case in chosen}
        if harmless is not None:
            included = {case for case in included if case.kind != HARMLESS}
            count = harmless * sum(case.kind == HARMFUL for case in included)
            included |= set([case for case in repository_cases if case.kind == HARMLESS][:count])
        ordered += [case for case in repository_cases if case in included]
    return ordered
