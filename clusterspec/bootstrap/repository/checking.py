"""Load a checkout's settings, waivers and baseline, and run its checks. Shared by the CLI and pytest."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from clusterspec.bootstrap.repository import baseline, catalogue, settings, stored, waivers
from clusterspec.bootstrap.repository.audit import Audit, audit_repository
from clusterspec.bootstrap.repository.decision import Decision, discover
from clusterspec.bootstrap.repository.read import read
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.bootstrap.repository.settings import Settings
from clusterspec.bootstrap.repository.waivers import Waivers
from clusterspec.reports.record import model

STAGING_LABEL = catalogue.STAGING_LABEL
"""The label of the temporary directories to which a repository is copied for rendering."""
_FORMER_DEFAULT_RULES = {"jobs-run-once", "timeouts-nest", "tls-is-verified", "wait-or-health-checks"}
"""Rules that used to be enabled by default. They stay enabled for a baseline that has entries for them."""


@dataclass(frozen=True, slots=True)
class AuditConfig:
    """The configuration of an audit.

    ``rules`` includes disabled rules, and ``waivers`` includes excluded paths and the baseline. ``provided`` lists
    the objects that are created outside the repository.
    """

    root: Path
    rules: tuple[Decision, ...]
    waivers: Waivers
    provided: tuple[str, ...] = ()

    @property
    def kinds(self) -> set[str]:
        """The kinds of files that the rules need."""
        return {kind for rule in self.rules for kind in rule.reads}

    def read(self, temporary: Path | None = None) -> Repository:
        """Parse the files that the rules need."""
        return read(self.root, temporary, self.kinds)

    def run_audit(self, repository: Repository) -> Audit:
        """Check the rules."""
        repository = replace(repository, provided=self.provided)
        return audit_repository(repository, self.rules, self.waivers, datetime.now(UTC).date())


def load_audit_config(
    root: Path, waivers_file: Path, baseline_file: Path | None, enable: Iterable[str] = ()
) -> AuditConfig:
    """Load the settings, waivers and baseline, where they exist. Raises ``stored.BadFile``."""
    settings_file = root / settings.FILE_NAME
    repo_settings = settings.load(settings_file, discover()) if settings_file.exists() else Settings()
    loaded_waivers = (
        waivers.load(waivers_file, _display_path(root, waivers_file)) if waivers_file.exists() else Waivers()
    )
    enable = (*enable, *rules_enabled_by_baseline(baseline_file))
    # A waiver for a rule implicitly enables that rule.
    repo_settings = replace(
        repo_settings,
        enable=(*repo_settings.enable, *enable, *(waiver.rule for waiver in loaded_waivers.waivers)),
    )
    config = AuditConfig(
        root,
        repo_settings.configure_rules(discover().values()),
        replace(loaded_waivers, excluded=repo_settings.exclude),
        repo_settings.provided,
    )
    return (
        with_baseline(config, baseline_file)
        if baseline_file is not None and baseline_file.exists()
        else config
    )


def list_platform_rules() -> list[str]:
    """Return the rules that are off by default, and on for the reference platform (`cluster.conventions`)."""
    return [slug for slug, rule in discover().items() if rule.optional]


def rules_enabled_by_baseline(baseline_file: Path | None) -> set[str]:
    """Return the optional rules that stay enabled because the baseline has entries for them."""
    try:
        entries = baseline.load(baseline_file, baseline.FILE_NAME) if baseline_file else ()
    except stored.BadFile:
        return set()
    return {entry.rule for entry in entries} & _FORMER_DEFAULT_RULES


def with_baseline(config: AuditConfig, file: Path) -> AuditConfig:
    """Return a copy of the configuration with the baseline from ``file``. Raises ``stored.BadFile``."""
    return replace(
        config,
        waivers=replace(config.waivers, baseline=baseline.load(file, _display_path(config.root, file))),
    )


def _display_path(root: Path, file: Path) -> str:
    return (file.relative_to(root) if file.is_relative_to(root) else file).as_posix()


def to_report_results(checked: Audit) -> Iterator[model.Decision]:
    """Convert the audited rules to the report model."""
    for slug, rule_result in checked.judgements.items():
        yield model.Decision(slug, *catalogue.describe_rule(slug), rule_result.rule.incident)
