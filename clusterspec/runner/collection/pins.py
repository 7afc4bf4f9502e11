"""The pin file beside an inventory: the expected verdict of every scenario on this cluster.

The expected result of one scenario is called a pin. Pins let a run detect that a scenario has silently stopped
running. The file has one section per profile (a group of scenarios), and one line per scenario id::

    schema = 1

    [conformance]
    axfr-complete[the VPS]: run
    login-starts[Harbor]: unsupported the inventory has no [relying_parties.harbor]
    node-address: known-failure worker-dual-ip

``clusterspec report pin`` writes the file and preserves the ``known-failure`` lines, which users add by hand.
"""

import re
from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from clusterspec.core import userfiles
from clusterspec.core.former_scenarios import renamed
from clusterspec.core.state import atomic
from clusterspec.core.state.formats import VERSION_KEY, Format, Unreadable
from clusterspec.journeys.features.loading import load_tags_by_id
from clusterspec.reports.evaluation.pins import KNOWN_FAILURE, NOT_RUN_YET, PLANNED, RUN, UNSUPPORTED
from clusterspec.reports.evaluation.run_evaluation import PROFILES, TIERS, evaluate_run, profiles_for_tags
from clusterspec.reports.evaluation.scenario_result import ScenarioResult
from clusterspec.reports.record import store
from clusterspec.reports.record.model import Pin, Run, Verdict
from clusterspec.runner import options, throwaway
from clusterspec.runner.collection import lab_subset, layout, needs, scenarios
from clusterspec.runner.fixtures import repository
from clusterspec.target.inventory.nightly import UNNAMED

SUFFIX = ".pins"
FORMAT = Format("file of pins")
PINS = needs.PINS
PIN_SUMMARY = pytest.StashKey[dict[str, Any]]()
"""The file that was written, and how many pins of each kind it has."""
_MAX_RUNS = 30
"""How many saved runs are searched for a scenario's latest result."""
_OBSERVED_PREFIX = "as seen in a run: "
"""The prefix of an "unsupported" reason that was taken from a run because tags could not predict it."""
_FILE_HEADER = (
    "# Expected verdicts on this cluster. `clusterspec report pin` writes them and keeps lines "
    "`known-failure`.\n"
)
_VERSION_LINE = re.compile(rf"{VERSION_KEY}\s*=\s*([0-9]{{1,9}})")
_PIN_LINE = re.compile(
    rf"(?P<id>[a-z0-9-]+(?:\[.*?\])?)\s*:\s*(?P<expected>{RUN}|{PLANNED}|{UNSUPPORTED}|{KNOWN_FAILURE})(?:\s+(?P<why>.+))?"
)


class Malformed(ValueError):
    """A line is not a pin. The message has its number and the reason."""


def parse(text: str) -> dict[str, Pin]:
    """Read pins, by scenario id. Raises ``Malformed``."""
    pins: dict[str, Pin] = {}
    profile = ""
    for number, raw_line in enumerate(text.removeprefix("\ufeff").splitlines(), 1):
        line = raw_line.strip()
        if not line or line.startswith("#"):
            continue
        if version := _VERSION_LINE.fullmatch(line):
            try:
                FORMAT.current({VERSION_KEY: int(version[1])})
            except Unreadable as error:
                raise Malformed(str(error)) from None
            continue
        if line.startswith("["):
            profile = line.strip("[] \t")
            if profile not in PROFILES:
                raise Malformed(f"line {number}: {line[:200]} is not one of {', '.join(PROFILES)}")
            continue
        match = _PIN_LINE.fullmatch(line)
        if match is None or not profile:
            raise Malformed(f"line {number}: “{line[:200]}” is not “id: {RUN}” in a [profile]")
        if (match["expected"] in {UNSUPPORTED, KNOWN_FAILURE}) is not bool(match["why"]):
            raise Malformed(f"line {number}: only {UNSUPPORTED} and {KNOWN_FAILURE} need a reason")
        if match["id"] in pins:
            raise Malformed(f"line {number}: {match['id']} is pinned twice")
        pins[match["id"]] = Pin(profile, match["expected"], match["why"] or "")
    return pins


def format_pins(pins: Mapping[str, Pin]) -> str:
    """The text of a pin file."""
    parts = [_FILE_HEADER, f"{VERSION_KEY} = {FORMAT.version}\n"]
    for profile in PROFILES:
        names = sorted(name for name, pin in pins.items() if pin.profile == profile)
        if names:
            parts += [f"\n[{profile}]\n", *(f"{name}: {_format_expectation(pins[name])}\n" for name in names)]
    return "".join(parts)


def _format_expectation(pin: Pin) -> str:
    return f"{pin.expected} {pin.why}".rstrip()


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare the options of ``clusterspec report pin``."""
    group = parser.getgroup("clusterspec")
    group.addoption("--pin", action="store_true", help="write the expected verdicts beside the inventory")
    group.addoption(
        "--pin-from-run",
        action="store_true",
        help="like --pin, and take the unsupported scenarios from the newest run",
    )
    group.addoption(
        "--pin-file", type=Path, metavar="FILE", help="the pins file (default: next to the inventory)"
    )


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Do not run scenarios if pins are to be written."""
    if is_write_requested(config):
        config.option.collectonly = True


@pytest.hookimpl(trylast=True)
def pytest_sessionstart(session: pytest.Session) -> None:
    """Read the pins before a worker starts, if the specification is to run."""
    if options.is_specification_run(session.config):
        load_pins(session.config)


def is_write_requested(config: pytest.Config) -> bool:
    """Whether pins are to be written instead of a run."""
    return bool(config.getoption("pin") or config.getoption("pin_from_run"))


def get_pins_path(config: pytest.Config) -> Path:
    """The pin file of the inventory."""
    return config.getoption("pin_file", None) or options.get_settings(config).inventory.with_suffix(SUFFIX)


def load_pins(config: pytest.Config) -> dict[str, Pin]:
    """The pins of the inventory; empty if it has none. Raises ``pytest.UsageError``."""
    if PINS not in config.stash:
        file = get_pins_path(config)
        # The pins describe production, which has other capabilities than a throwaway cluster.
        applies = file.is_file() and not throwaway.is_selected(config)
        try:
            config.stash[PINS] = renamed(parse(userfiles.read_text(file))) if applies else {}
        except Malformed as error:
            raise pytest.UsageError(f"{file}: {error}") from None
        except (OSError, userfiles.Unreadable) as error:
            raise pytest.UsageError(f"{file} cannot be read: {getattr(error, 'strerror', error)}") from None
    return config.stash[PINS]


def get_expected_results(config: pytest.Config, tags: Mapping[str, Collection[str]]) -> dict[str, Pin]:
    """Return the expected results for a run. ``tags`` holds each scenario's tags by id.

    Repository checks are omitted if there is no repository. With ``--repository``, they must be present but may have
    any verdict.
    """
    pins = {
        name: _apply_tags(pin, tags.get(name))
        for name, pin in (load_pins(config) or lab_subset.derive_pins(config)).items()
        if name in tags or pin.expected in {RUN, KNOWN_FAILURE}
    }
    if repository.get_repository_source(config) is None:
        return {name: pin for name, pin in pins.items() if pin.profile != repository.PROFILE}
    if config.getoption("repository") is None:
        return pins
    return {
        name: replace(pin, expected="") if pin.profile == repository.PROFILE else pin
        for name, pin in pins.items()
    }


def _apply_tags(pin: Pin, tags: Collection[str] | None) -> Pin:
    """Update a pin's profile and tiers from the scenario's tags. A removed scenario counts for all tiers.

    A tier is a tagged subset of the conformance profile, such as the smoke scenarios.
    """
    if tags is None:
        return replace(pin, tiers=TIERS if pin.profile == "conformance" else ())
    profile = next(iter(profiles_for_tags(tags)), pin.profile)
    return replace(pin, profile=profile, tiers=tuple(tier for tier in TIERS if tier in tags))


def find_outdated(config: pytest.Config, names: Collection[str]) -> tuple[tuple[str, ...], tuple[str, ...]]:
    """Return the scenarios without a pin and the pins without a scenario, given all scenario ids."""
    if not (pins := load_pins(config)) or not names:
        return (), ()
    has_repository = repository.get_repository_source(config) is not None
    pinned = {name for name, pin in pins.items() if has_repository or pin.profile != repository.PROFILE}
    return tuple(sorted({*names} - pins.keys())), tuple(sorted(pinned - {*names}))


def find_postponed(config: pytest.Config) -> set[str]:
    """Return the scenarios added by an upgrade, which run only once pinned or requested by name.

    This way a nightly run does nothing that the operator has not reviewed and needs no new permissions. The user's
    own scenarios, new rows of a pinned outline and the checks before a node drain are never postponed.
    """
    is_explicit_selection = (
        config.getoption("scenario") or config.getoption("keyword") or not options.is_full_collection(config)
    )
    is_pre_drain_check = "next-node" in str(config.getoption("markexpr"))
    if is_explicit_selection or is_pre_drain_check or config.option.collectonly or not load_pins(config):
        return set()
    ids = {name.partition("[")[0] for name in load_pins(config)}
    return {
        name
        for suite in layout.list_active_suites(config)
        if not suite.own
        for name in load_tags_by_id(suite.features, lambda: options.get_inventory(config))
        if name.partition("[")[0] not in ids
    }


def write(config: pytest.Config, items: Iterable[pytest.Item], definitions: object = None) -> None:  # noqa: ARG001
    """Write the pin file; ``definitions`` is ignored. Raises ``pytest.UsageError``."""
    if throwaway.is_selected(config):
        raise pytest.UsageError("a throwaway cluster has no pins: leave out --target=throwaway")
    if not options.is_full_collection(config):
        raise pytest.UsageError(
            "pins need the whole specification: run the command without a scenario selection"
        )
    previous = load_pins(config)
    predicted = {str(scenarios.get_name(item)): _predict_pin(item) for item in items}
    inventory = options.get_inventory(config)
    # The full lab is built from its inventory, so the predictions are exact there. On any other cluster, saved runs
    # must confirm them.
    if inventory.cluster.provider != "lab" or not inventory.conventions:
        pins = _limit_to_observed(predicted, previous, _recent_runs(config))
    else:
        pins = {name: _merge_previous(pin, previous.get(name)) for name, pin in predicted.items()}
    if config.getoption("pin_from_run"):
        pins = merge_run_results(pins, _load_newest_run(config))
    atomic.save(get_pins_path(config), format_pins(pins).encode())
    counts = Counter(NOT_RUN_YET if pin.why == NOT_RUN_YET else pin.expected for pin in pins.values())
    config.stash[PIN_SUMMARY] = {"file": str(get_pins_path(config)), "counts": dict(counts)}


def _limit_to_observed(
    predicted: Mapping[str, Pin], previous: Mapping[str, Pin], runs: Iterable[Run]
) -> dict[str, Pin]:
    """Expect a scenario to run only if it was already expected to, or if its latest result shows that it ran."""
    pins = {name: _merge_previous(pin, previous.get(name)) for name, pin in predicted.items()}
    already_expected = {name for name, pin in previous.items() if pin.expected in {RUN, KNOWN_FAILURE}}
    unconfirmed_ids = {name for name, pin in predicted.items() if pin.expected == RUN} - already_expected
    for run in runs:
        for result in evaluate_run(run).results:
            name = result.scenario.id
            if name in unconfirmed_ids and (observed := _pin_result(result, pins[name].profile)):
                pins[name] = observed
                unconfirmed_ids.remove(name)
    return pins | {
        name: Pin(pins[name].profile, UNSUPPORTED, NOT_RUN_YET)
        for name in unconfirmed_ids
        if pins[name].expected == RUN
    }


def _pin_result(result: ScenarioResult, profile: str) -> Pin | None:
    """Return the pin that a result justifies, if any."""
    if result.verdict is Verdict.UNSUPPORTED:
        return Pin(profile, UNSUPPORTED, f"{_OBSERVED_PREFIX}{' '.join(result.reason.split()).rstrip('.')}")
    return Pin(profile, RUN) if result.verdict in {Verdict.PASS, Verdict.FAIL} else None


def pytest_sessionfinish(session: pytest.Session) -> None:
    """Exit with status 0 after writing pins, although no test ran."""
    if PIN_SUMMARY in session.config.stash and session.exitstatus == pytest.ExitCode.NO_TESTS_COLLECTED:
        session.exitstatus = pytest.ExitCode.OK


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """Print the number of pins of each kind."""
    if written := config.stash.get(PIN_SUMMARY, None):
        totals = ", ".join(f"{number} {expected}" for expected, number in sorted(written["counts"].items()))
        terminalreporter.write_line(f"{written['file']}: {totals}")
        if NOT_RUN_YET in written["counts"]:
            terminalreporter.write_line(
                "Scenarios that have not run yet are not required. "
                "After they have run, run `clusterspec report pin` again."
            )


def _predict_pin(item: pytest.Item) -> Pin:
    profile = scenarios.get_profile(item)
    if scenarios.is_planned(item):
        return Pin(profile, PLANNED)
    reason = needs.explain_unsupported_tags(item)
    return Pin(profile, UNSUPPORTED, reason) if reason else Pin(profile, RUN)


def _merge_previous(pin: Pin, previous: Pin | None) -> Pin:
    """Keep what cannot be predicted from the previous pin: a known failure, or a reason seen in a run."""
    if previous is None or pin.expected not in {RUN, UNSUPPORTED}:
        return pin
    if previous.expected == KNOWN_FAILURE:
        return replace(previous, profile=pin.profile)
    was_observed = previous.expected == UNSUPPORTED and previous.why.startswith(_OBSERVED_PREFIX)
    return replace(previous, profile=pin.profile) if was_observed and pin.expected == RUN else pin


def merge_run_results(pins: Mapping[str, Pin], run: Run) -> dict[str, Pin]:
    """The pins, updated with the results of a run for scenarios that were pinned to run or as unsupported."""
    updated = dict(pins)
    for result in evaluate_run(run).results:
        pin = updated.get(result.scenario.id)
        if pin is None or pin.expected not in {RUN, UNSUPPORTED}:
            continue
        observed = _pin_result(result, pin.profile)
        if observed and observed.expected != pin.expected:
            updated[result.scenario.id] = observed
    return updated


def _recent_runs(config: pytest.Config) -> Iterator[Run]:
    """Yield the latest saved runs of this inventory on this cluster, newest first."""
    settings, cluster = options.get_settings(config), options.get_inventory(config).cluster
    remaining = _MAX_RUNS
    for run in store.iter_tested_runs(settings.out):
        # An inventory without a cluster name follows the current context.
        if run.target == settings.inventory.stem and cluster.name in {run.cluster, UNNAMED}:
            yield run
            if not (remaining := remaining - 1):
                return


def _load_newest_run(config: pytest.Config) -> Run:
    """The newest run of this inventory."""
    if run := next(_recent_runs(config), None):
        return run
    settings = options.get_settings(config)
    raise pytest.UsageError(f"there is no run of {settings.inventory.stem} in {settings.out}")
