"""Fixtures and hooks that provide the target.

The controller attaches to an existing cluster or builds the lab. If that fails, every scenario that needs the
target is reported as *not run*, with the failed unit and the cause. Disrupting any cluster but the lab requires the
user's consent (``--confirm-target``).
"""

from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

import pytest

from clusterspec.core.text import decode_utf8, first_line
from clusterspec.probes.waiting import Timeouts
from clusterspec.reports.evaluation.pins import PLANNED
from clusterspec.reports.record import store
from clusterspec.reports.record.attachments import TEXT_LIMIT
from clusterspec.runner import check_mode, harmless_choices, options, throwaway
from clusterspec.runner.building import RecordingProvider
from clusterspec.runner.collection import scenarios
from clusterspec.runner.collection.scenarios import MUTATING_PHASES
from clusterspec.runner.evidence import tracing
from clusterspec.runner.evidence.redactor import get_redactor
from clusterspec.runner.fixtures import evidence
from clusterspec.runner.scheduling.ordering import get_shared_state
from clusterspec.runner.scheduling.shared import SelectedScenario
from clusterspec.runner.verdicts import NotRun
from clusterspec.target import kubeconfig
from clusterspec.target.consent import require_consent
from clusterspec.target.inventory import needs
from clusterspec.target.inventory.parts import Tables
from clusterspec.target.inventory.problem import Refusal, UserError
from clusterspec.target.no_cluster import NO_CLUSTER, ClusterlessTarget
from clusterspec.target.target import Target

FIXTURE = "target"
_RECOVERY_TIMEOUT_NAME = "node_ready"
"""The inventory's time limit for a cluster, or a machine that was off, to become healthy."""
_DEFAULT_RECOVERY_TIMEOUTS = Timeouts(within=180.0, every=1.0, hold=2.0)
USES_TARGET = pytest.StashKey[bool]()
"""Whether a scenario's steps use the target; set at collection."""
CLUSTER_STEP = pytest.StashKey[str]()
"""For a user's scenario: its first step that needs a cluster, or "" if it has none; set at collection."""
ONLY_SHARED_STEPS = pytest.StashKey[bool]()
"""Whether clusterspec's reusable steps implement the whole scenario, so that none of the user's code runs."""
APPLICATION_FIXTURES = frozenset(
    {"_api_if_any", "canary", "credential", "internet", "sentence", "vps", "windows", "workstation"}
)
"""The fixtures that use the target, but also work if it has no cluster."""
_NOT_DESTROYED = "\n  note: it is not rebuilt, because nothing shows that it was destroyed"
_UNNAMED_CLUSTER = "the inventory does not name its cluster: run `clusterspec init`"


@dataclass(frozen=True, slots=True)
class CachedTarget:
    """The target that this process has cached. A rebuild changes ``generation``, which invalidates the cache."""

    target: Target
    generation: str


PROVIDER = pytest.StashKey[RecordingProvider]()
REFUSED = pytest.StashKey[bool]()
"""Whether the run was refused because consent is missing or the cluster's identity does not match."""
CACHED_TARGET = pytest.StashKey[CachedTarget]()


def provider_of(config: pytest.Config) -> RecordingProvider:
    """The provider of this run's target, which has not connected yet. Raises ``UserError``."""
    if PROVIDER not in config.stash:
        config.stash[PROVIDER] = RecordingProvider(config)
    return config.stash[PROVIDER]


def is_lab(config: pytest.Config) -> bool:
    """Whether the target is built for this run, and removed after it."""
    return options.get_inventory(config).cluster.provider == "lab" or throwaway.is_selected(config)


def _has_no_cluster(config: pytest.Config) -> bool:
    return options.get_inventory(config).cluster.provider == "none"


def find_clusterless_target(item: pytest.Item) -> ClusterlessTarget | None:
    """Return a target without a cluster for a user's scenario that needs none, or None to use the real target.

    It is used if the cluster is unavailable, or if the scenario writes although the inventory names no cluster.
    """
    config = item.config
    if item.stash.get(CLUSTER_STEP, None) != "" or is_lab(config):
        return None
    inventory = options.get_inventory(config)
    if scenarios.get_phase(item) in MUTATING_PHASES and not _has_no_cluster(config):
        return None  # Consent is tied to the cluster's identity.
    if reason := get_shared_state(config).broken():
        return ClusterlessTarget.of(inventory, first_line(reason))
    # A step in Python could reach the current context without any fixture, for example through kubectl.
    if (
        not inventory.names_cluster
        and "readonly" not in scenarios.get_tags(item)
        and item.stash[ONLY_SHARED_STEPS]
    ):
        return ClusterlessTarget.of(inventory, _UNNAMED_CLUSTER)
    return None


def check(config: pytest.Config, selected: tuple[SelectedScenario, ...]) -> str:
    """Check, before anything is built, whether the run can start; returns why there is no target, or ``""``.

    Raises ``pytest.UsageError``, which says what the user must change, if the run cannot start.
    """
    if _has_no_cluster(config):
        if phases := {entry.phase for entry in selected} & {*MUTATING_PHASES}:
            _check_consent(config, ClusterlessTarget.of(options.get_inventory(config)), phases)
        return NO_CLUSTER
    try:
        provider = provider_of(config)
        if is_lab(config):
            provider.check()
            return ""
    except UserError as problem:
        raise pytest.UsageError(str(problem)) from None
    if starts_with_build(config, selected):
        _check_rebuild_consent(config, provider)
        return ""
    try:
        target = provider.attach()
    except UserError as problem:
        config.stash[REFUSED] = isinstance(problem, Refusal)
        if isinstance(problem, Refusal):
            raise pytest.UsageError(str(problem)) from None
        # An unreachable cluster is a finding, not a usage error.
        return f"{problem}{_NOT_DESTROYED if options.get_settings(config).rebuild else ''}"
    disrupting_phases = {
        entry.phase for entry in selected if _is_disruptive(entry.phase, entry.scenario.tags, provider)
    }
    if disrupting_phases or options.get_settings(config).faults:
        _check_consent(config, target, disrupting_phases)
    if disrupting_phases and options.get_settings(config).rebuild:
        _check_rebuild_consent(config, provider)
    _cache_target(config, target)
    return ""


def starts_with_build(config: pytest.Config, selected: Collection[SelectedScenario]) -> bool:
    """Return whether the run has to build the user's cluster before its first scenario, because there is none."""
    return not options.has_old_cluster(config) and any(entry.needs_new_cluster for entry in selected)


def _check_rebuild_consent(config: pytest.Config, provider: RecordingProvider) -> None:
    """Abort the run and show the rebuild plans, unless the user has confirmed those plans."""
    try:
        provider.check()
    except UserError as problem:
        config.stash[REFUSED] = isinstance(problem, Refusal)
        raise pytest.UsageError(str(problem)) from None


def build(config: pytest.Config, *, anew: bool) -> str:
    """Build the lab, from scratch if ``anew``. Return the failure reason, or ``""`` on success."""
    try:
        if anew:
            provider_of(config).remove()
        _cache_target(config, provider_of(config).build())
    except UserError as problem:
        return f"{problem}{_save_unit_log(config, getattr(problem, 'log', None))}"
    except Exception as error:  # noqa: BLE001 - an error of our own code: no scenario can run
        return f"provisioning broke: {type(error).__name__}: {error}"
    return ""


def _save_unit_log(config: pytest.Config, log: Path | None) -> str:
    """Save the end of a failed unit's log, since the lab is removed with all its files."""
    if log is None or not log.is_file():
        return ""
    tail, _ = decode_utf8(log.read_bytes()[-TEXT_LIMIT:])
    saved_log = (
        options.get_settings(config).folder
        / "evidence"
        / "provisioning"
        / f"{log.parent.name}-{log.name}.log"
    )
    run_redactor = get_redactor(config)
    try:
        store.write(saved_log, run_redactor.text(tail), run_redactor, lambda: ["provisioning"])
    except store.SecretFound as leak:
        return f"\n{leak}"
    return f"\nlog: {saved_log}"


def get_target(config: pytest.Config) -> Target:
    """The current target. Raises ``NotRun`` if there is none."""
    if reason := get_shared_state(config).broken():
        raise NotRun(reason)
    generation = provider_of(config).generation()
    cached = config.stash.get(CACHED_TARGET, None)
    if cached is not None and cached.generation == generation:
        return cached.target
    try:
        return _cache_target(config, provider_of(config).attach())
    except UserError as problem:
        raise NotRun(f"the target cluster is unavailable: {first_line(str(problem))}") from problem


def _cache_target(config: pytest.Config, target: Target) -> Target:
    with suppress(UserError):  # an invalid kubeconfig is reported on first use
        kubeconfig.register_secrets(target.kubeconfig)
    # A step that uses a missing vantage point ends as unsupported, as with a missing inventory key.
    target = replace(target, vantages=Tables("vantages", target.vantages))
    config.stash[CACHED_TARGET] = CachedTarget(target, provider_of(config).generation())
    if not check_mode.is_check(config):
        config.stash[evidence.COLLECTORS] = evidence.Collectors(lambda: get_target(config))
        config.stash[tracing.TARGET] = lambda: get_target(config)
    return target


def _check_consent(config: pytest.Config, target: Target, phases: Collection[str]) -> None:
    try:
        require_consent(target, options.get_settings(config).confirmed)
    except UserError as problem:
        config.stash[REFUSED] = True
        raise pytest.UsageError(harmless_choices.describe_refusal(config, problem, phases)) from None


def _is_disruptive(phase: str, tags: Collection[str], provider: RecordingProvider) -> bool:
    """Return whether a scenario will disrupt the target. An unsupported one never starts."""
    required = {tag.removeprefix("requires:") for tag in tags if tag.startswith("requires:")}
    return (
        phase in MUTATING_PHASES
        and required <= provider.capabilities
        and not _is_planned_and_unconfigured(tags, provider)
    )


def _is_planned_and_unconfigured(tags: Collection[str], provider: RecordingProvider) -> bool:
    """Return whether a planned scenario lacks inventory keys. It will not run, so it needs no consent."""
    if PLANNED not in tags:
        return False
    # The pins file can still enable a platform-specific check.
    required = (need for need in needs.parse_needs(tags) if need != needs.CONVENTIONS)
    return bool(needs.explain_first_unmet(provider.inventory, required))


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Mark a scenario as *not run* if it has no target, or would disrupt the target without consent."""
    if scenarios.template(item) is None:
        return
    if not item.stash.get(USES_TARGET, True):
        return
    if _has_no_cluster(item.config) and (step := item.stash.get(CLUSTER_STEP, None)) != "":
        raise NotRun(f"{f'the step “{step}”' if step else 'this scenario'} needs a cluster, but {NO_CLUSTER}")
    target = find_clusterless_target(item) or get_target(item.config)
    if _is_disruptive(scenarios.get_phase(item), scenarios.get_tags(item), provider_of(item.config)):
        try:
            require_consent(target, options.get_settings(item.config).confirmed)
        except UserError as problem:
            raise NotRun(first_line(str(problem))) from problem


def get_recovery_timeouts(target: Target) -> Timeouts:
    """The time limit for recovery after a fault, from the inventory or a default."""
    return target.inventory.timeouts.get(_RECOVERY_TIMEOUT_NAME, _DEFAULT_RECOVERY_TIMEOUTS)
