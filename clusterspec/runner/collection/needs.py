"""Marks scenarios *unsupported* from their ``@needs:…`` and ``@requires:…`` tags, before they run.

``@needs:`` names an inventory key that must be set. ``@requires:`` names a capability, such as power control,
that the cluster under test must offer.

If a step reads a missing inventory key that no tag declares, it raises ``LeftOut``. A built-in scenario is then
also unsupported, but that result cannot be predicted, so it enters the file of expected results (the pins file) only
after a run. The user's own scenario is *not run* (`runner.gaps`), as is any scenario that lacks only a browser.

``--needs=FILE`` runs nothing and writes JSON with each scenario's category, tags, inventory keys, required
capabilities and fixtures.
"""

import json
import shutil
from pathlib import Path
from typing import Any

import pytest

from clusterspec.core.state import atomic
from clusterspec.reports.evaluation.pins import KNOWN_FAILURE, RUN
from clusterspec.reports.record.model import Pin
from clusterspec.runner import check_mode, options, target
from clusterspec.runner.collection import scenarios
from clusterspec.runner.collection.definitions import StepDefinitions
from clusterspec.runner.gaps import Declared, NotRun, Unsupported
from clusterspec.target.inventory import needs

PINS = pytest.StashKey[dict[str, Pin]]()
"""The expected results by scenario id, once `clusterspec/runner/collection/pins.py` has read them."""
_READ_ONLY_TAGS = frozenset({"readonly", "health", "decision"})
_OPTIONAL_BROWSER = f"{needs.TAG_PREFIX}{needs.PROGRAM}=chromium"


def pytest_addoption(parser: pytest.Parser) -> None:
    """Declare ``--needs`` and ``--implicit-context``."""
    group = parser.getgroup("clusterspec")
    group.addoption(
        "--needs",
        type=Path,
        metavar="PATH",
        help="--needs=PATH: write each scenario's prerequisites to PATH without running it",
    )
    group.addoption(
        "--implicit-context",
        action="store_true",
        help="the user did not choose --context, so run only read-only scenarios",
    )


@pytest.hookimpl(tryfirst=True)
def pytest_configure(config: pytest.Config) -> None:
    """Only collect the scenarios, without running them, if ``--needs`` is given."""
    if config.getoption("needs"):
        config.option.collectonly = True


def pytest_collection_finish(session: pytest.Session) -> None:
    """Write the JSON file for ``--needs``."""
    if file := session.config.getoption("needs"):
        definitions = StepDefinitions(session)
        needs_by_id = {
            str(scenarios.get_name(item)): _describe_needs(item, definitions)
            for item in scenarios.filter_scenarios(session.items)
        }
        atomic.save(file, json.dumps(needs_by_id).encode())


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Stop a scenario that cannot run. This hook runs after recording has started and before any fixture is set up."""
    if scenarios.template(item) is None:
        return
    if reason := _explain_unmet_tags(item):
        raise Declared(reason)
    if reason := _explain_unnamed_cluster(item):
        raise Unsupported(reason)
    if reason := explain_required_browser(item):
        raise NotRun(reason)
    if reason := _explain_missing_browser(item):
        raise Declared(reason)


def explain_required_browser(item: pytest.Item) -> str:
    """Return what to do if this machine lacks a browser that is not optional for the scenario, or ""."""
    reason = _explain_missing_browser(item)
    if not reason or check_mode.is_check(item.config) or _OPTIONAL_BROWSER in scenarios.get_tags(item):
        return ""
    return (
        f'{reason}. Install it, or add `programs = ["chromium"]` to `[out_of_reach]` to do without a browser.'
    )


def _explain_missing_browser(item: pytest.Item) -> str:
    """Return which program a `@browser` scenario lacks on this machine, or "". A lab brings its own."""
    if scenarios.BROWSER not in scenarios.get_tags(item) or target.is_lab(item.config):
        return ""
    if not (shutil.which("chromium-headless-shell") or shutil.which("chromium")):
        return "chromium is not installed"
    inventory = options.get_inventory(item.config)
    if (inventory.cluster.ca_file or inventory.public_roots) and not shutil.which("certutil"):
        return "certutil is not installed (libnss3-tools); Chromium needs it to trust a private CA"
    return ""


def explain_unsupported_tags(item: pytest.Item) -> str:
    """Return the reason why the scenario is unsupported, or "" if its tags give none."""
    return _explain_unmet_tags(item) or _explain_unnamed_cluster(item)


def _explain_unmet_tags(item: pytest.Item) -> str:
    provider = target.provider_of(item.config)
    required = [need for need in list_needs(item) if need != needs.CONVENTIONS or not _is_pinned_to_run(item)]
    return needs.explain_missing_capability(
        provider.capabilities, list_required_capabilities(item)
    ) or needs.explain_first_unmet(provider.inventory, required)


def _explain_unnamed_cluster(item: pytest.Item) -> str:
    if options.may_write(item.config) or not _READ_ONLY_TAGS.isdisjoint(scenarios.get_tags(item)):
        return ""
    if not item.config.getoption("implicit_context") and target.find_clusterless_target(item):
        return ""
    return "only @readonly scenarios run until the inventory names its cluster: run `clusterspec init`"


def _is_pinned_to_run(item: pytest.Item) -> bool:
    """Return whether the pins file enables a platform-specific check. ``cluster.conventions`` overrides it."""
    if target.provider_of(item.config).inventory.cluster.conventions is not None:
        return False
    pin = item.config.stash.get(PINS, {}).get(str(scenarios.get_name(item)))
    return pin is not None and pin.expected in {RUN, KNOWN_FAILURE}


def list_needs(item: pytest.Item) -> tuple[str, ...]:
    """Return the inventory keys that a scenario needs. Raises ``UnknownNeed``."""
    return needs.parse_needs(scenarios.get_tags(item), scenarios.get_example_row(item))


def list_required_capabilities(item: pytest.Item) -> list[str]:
    """The capabilities that a scenario requires of the target."""
    return sorted(
        tag.removeprefix("requires:") for tag in scenarios.get_tags(item) if tag.startswith("requires:")
    )


def _describe_needs(item: pytest.Item, definitions: StepDefinitions) -> dict[str, Any]:
    return {
        "chapter": item.path.parent.name,
        "tags": sorted(scenarios.get_tags(item)),
        "needs": list_needs(item),
        "requires": list_required_capabilities(item),
        "uses": sorted(definitions.needs(item, scenarios.render_scenario(item).steps)),
    }
