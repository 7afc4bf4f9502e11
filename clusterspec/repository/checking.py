"""A checkout, judged by its own settings, waivers and baseline: what the command and pytest share."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.reports import model
from clusterspec.repository import baseline, catalogue, settings, stored, waivers
from clusterspec.repository.audit import Audit, audit
from clusterspec.repository.decision import Decision, discover
from clusterspec.repository.read import read
from clusterspec.repository.repository import Repository
from clusterspec.repository.settings import Settings
from clusterspec.repository.waivers import Waivers

STAGED = "staged"
"""The kind of the temporary folders in which a repository is rendered."""
_HELD_BY_A_BASELINE = {"jobs-run-once", "timeouts-nest", "tls-is-verified", "wait-or-health-checks"}
"""They were on by default when such a baseline was written, which means that further findings fail."""


@dataclass(frozen=True, slots=True)
class Terms:
    """What a repository is held against: every rule, switched on or not, and what is permitted."""

    root: Path
    rules: tuple[Decision, ...]
    waivers: Waivers
    provided: tuple[str, ...] = ()

    @property
    def kinds(self) -> set[str]:
        """The kinds of files that the rules need."""
        return {kind for each in self.rules for kind in each.reads}

    def read(self, temporary: Path | None = None) -> Repository:
        """Read what the rules need."""
        return read(self.root, temporary, self.kinds)

    def judge(self, repository: Repository) -> Audit:
        """Check the rules."""
        repository = replace(repository, provided=self.provided)
        return audit(repository, self.rules, self.waivers, datetime.now(UTC).date())


def terms(root: Path, of_waivers: Path, of_baseline: Path | None, enable: Iterable[str] = ()) -> Terms:
    """Read the settings, and the other two files if they exist. Raises ``stored.BadFile``."""
    own = root / settings.NAME
    chosen = settings.load(own, discover()) if own.exists() else Settings()
    allowed = waivers.load(of_waivers, _shown(root, of_waivers)) if of_waivers.exists() else Waivers()
    enable = (*enable, *held_by(of_baseline))
    # Who waives a violation of a rule holds the rule.
    chosen = replace(chosen, enable=(*chosen.enable, *enable, *(each.rule for each in allowed.waivers)))
    found = Terms(
        root, chosen.applied(discover().values()), replace(allowed, excluded=chosen.exclude), chosen.provided
    )
    return with_baseline(found, of_baseline) if of_baseline is not None and of_baseline.exists() else found


def held_by(of_baseline: Path | None) -> set[str]:
    """The rules that are off by default, and stay on for a baseline that has accepted findings of theirs."""
    try:
        entries = baseline.load(of_baseline, baseline.NAME) if of_baseline else ()
    except stored.BadFile:
        return set()
    return {entry.rule for entry in entries} & _HELD_BY_A_BASELINE


def with_baseline(found: Terms, file: Path) -> Terms:
    """The same with this baseline. Raises ``stored.BadFile``."""
    return replace(
        found, waivers=replace(found.waivers, baseline=baseline.load(file, _shown(found.root, file)))
    )


def _shown(root: Path, file: Path) -> str:
    return (file.relative_to(root) if file.is_relative_to(root) else file).as_posix()


def decisions(checked: Audit) -> Iterator[model.Decision]:
    """The rules as reports have them."""
    for slug, each in checked.judgements.items():
        yield model.Decision(slug, *catalogue.described(slug), each.rule.incident)
