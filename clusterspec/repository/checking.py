"""Load a checkout's settings, waivers and baseline, and run its checks. Shared by the CLI and pytest."""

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
"""Rules that used to be enabled by default. They stay enabled for a baseline that has entries for them."""


@dataclass(frozen=True, slots=True)
class Terms:
    """The configuration of an audit: all rules, enabled or not, and the accepted findings."""

    root: Path
    rules: tuple[Decision, ...]
    waivers: Waivers
    provided: tuple[str, ...] = ()

    @property
    def kinds(self) -> set[str]:
        """The kinds of files that the rules need."""
        return {kind for each in self.rules for kind in each.reads}

    def read(self, temporary: Path | None = None) -> Repository:
        """Parse the files that the rules need."""
        return read(self.root, temporary, self.kinds)

    def judge(self, repository: Repository) -> Audit:
        """Check the rules."""
        repository = replace(repository, provided=self.provided)
        return audit(repository, self.rules, self.waivers, datetime.now(UTC).date())


def terms(root: Path, of_waivers: Path, of_baseline: Path | None, enable: Iterable[str] = ()) -> Terms:
    """Load the settings, waivers and baseline, where they exist. Raises ``stored.BadFile``."""
    own = root / settings.NAME
    chosen = settings.load(own, discover()) if own.exists() else Settings()
    allowed = waivers.load(of_waivers, _shown(root, of_waivers)) if of_waivers.exists() else Waivers()
    enable = (*enable, *held_by(of_baseline))
    # A waiver for a rule implicitly enables that rule.
    chosen = replace(chosen, enable=(*chosen.enable, *enable, *(each.rule for each in allowed.waivers)))
    found = Terms(
        root, chosen.applied(discover().values()), replace(allowed, excluded=chosen.exclude), chosen.provided
    )
    return with_baseline(found, of_baseline) if of_baseline is not None and of_baseline.exists() else found


def held_by(of_baseline: Path | None) -> set[str]:
    """Return the optional rules that stay enabled because the baseline has entries for them."""
    try:
        entries = baseline.load(of_baseline, baseline.NAME) if of_baseline else ()
    except stored.BadFile:
        return set()
    return {entry.rule for entry in entries} & _HELD_BY_A_BASELINE


def with_baseline(found: Terms, file: Path) -> Terms:
    """Return a copy of the configuration with the baseline from ``file``. Raises ``stored.BadFile``."""
    return replace(
        found, waivers=replace(found.waivers, baseline=baseline.load(file, _shown(found.root, file)))
    )


def _shown(root: Path, file: Path) -> str:
    return (file.relative_to(root) if file.is_relative_to(root) else file).as_posix()


def decisions(checked: Audit) -> Iterator[model.Decision]:
    """Convert the audited rules to the report model."""
    for slug, each in checked.judgements.items():
        yield model.Decision(slug, *catalogue.described(slug), each.rule.incident)
