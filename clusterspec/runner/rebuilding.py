"""Keeps the scenarios of a rebuild test away from a cluster that the run has not built.

After a failed phase, the later scenarios are *not run*. A user's cluster is only destroyed if the scenarios will have
the credentials and the browser that they need.
"""

import re
import shutil
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import NoReturn

import pytest

from clusterspec.reports.evaluation.throwaway import BLOCKED
from clusterspec.runner import options, target, throwaway
from clusterspec.runner.building import find_failed_phase, list_bootstraps
from clusterspec.runner.collection import bootstrap_profile, needs, scenarios
from clusterspec.runner.display.progress import print_progress
from clusterspec.runner.scheduling.shared import SelectedScenario
from clusterspec.runner.verdicts import NotRun
from clusterspec.target import credentials
from clusterspec.target.inventory.needs import explain_first_unmet
from clusterspec.target.inventory.problem import UserError

_SEALING_PAIR = ("sealing_certificate", "sealing_key")


def pytest_runtest_setup(item: pytest.Item) -> None:
    """Stop a scenario that would run after a failed rebuild, or against the cluster that was to be replaced."""
    config = item.config
    if (
        scenarios.template(item) is None
        or scenarios.get_phase(item) == "decision"
        or throwaway.is_selected(config)
    ):
        return
    if phase := find_failed_phase(config):
        raise NotRun(f"{BLOCKED} the phase “{phase}”")
    if not options.get_settings(config).rebuild or item.get_closest_marker(bootstrap_profile.DESTROYS):
        return
    if any(bootstrap.from_nothing for bootstrap in list_bootstraps(config)):
        return
    if rebuild := next(filter(_destroys, item.session.items), None):
        raise NotRun(f"{BLOCKED} “{scenarios.get_title(rebuild)}”, which has not replaced the old cluster")
    if bootstrap_profile.needs_new_cluster(item) and not needs.explain_unsupported_tags(item):
        raise NotRun("it needs a new cluster, but no selected scenario rebuilds the old one")


def _destroys(item: pytest.Item) -> bool:
    is_marked = item.get_closest_marker(bootstrap_profile.DESTROYS) and scenarios.template(item)
    return bool(is_marked and not needs.explain_unsupported_tags(item))


def list_prerequisites(item: pytest.Item) -> tuple[tuple[str, ...], str]:
    """Return the credentials from outside the cluster that a scenario needs, and what this machine lacks for it."""
    if not options.get_settings(item.config).rebuild or needs.explain_unsupported_tags(item):
        return (), ""
    inventory, required = options.get_inventory(item.config), needs.list_needs(item)
    # Library steps declare no needs, but name their users and credentials.
    words = {
        word
        for step in scenarios.render_scenario(item).steps
        for word in re.findall(r'[^\s"{}.]+', step.name)
    }
    users = (user for name, user in inventory.users.items() if name in words)
    named = {name for user in users for name in (user.password_credential, user.totp_credential)}
    named |= {*words, *(_SEALING_PAIR if item.get_closest_marker(bootstrap_profile.DESTROYS) else ())}

    def is_needed(name: str) -> bool:
        others = {key: value for key, value in inventory.credentials.items() if key != name}
        without = explain_first_unmet(replace(inventory, credentials=others), required)
        return name in named or without != explain_first_unmet(inventory, required)

    outside = (name for name, credential in inventory.credentials.items() if not credential.kubernetes_secret)
    names = tuple(name for name in outside if name != inventory.cluster.kubeconfig and is_needed(name))
    return names, needs.explain_required_browser(item)


def require_prerequisites(config: pytest.Config, selected: Sequence[SelectedScenario]) -> None:
    """Raise ``pytest.UsageError`` with everything that the scenarios of a rebuild would lack."""
    problems = [*dict.fromkeys(entry.lacks for entry in selected if entry.lacks)]
    problems += _check_credentials(config, sorted({name for entry in selected for name in entry.credentials}))
    if problems:
        raise pytest.UsageError(
            "\n".join(["the rebuild has not started, because its scenarios could not run:", *problems])
        )


def _check_credentials(config: pytest.Config, names: Sequence[str]) -> Iterator[str]:
    inventory = options.get_inventory(config)
    for name in names:
        try:
            credentials.load_secret_value(inventory, name, _read_no_secret)
        except UserError as problem:
            source = inventory.credentials[name]
            may_be_built = source.file is not None or bool(source.command and shutil.which(source.command[0]))
            if may_be_built and not options.has_old_cluster(config):
                print_progress(config, f"{problem.says}; the build must provide it")
            else:
                yield str(problem)


def _read_no_secret(namespace: str, name: str) -> NoReturn:
    raise LookupError(f"Secret {namespace}/{name} belongs to the old cluster")


def build_destroyed_cluster(config: pytest.Config) -> str:
    """Finish any interrupted destroy, and build the user's cluster. Return why there is none, or ``""``."""
    try:
        target.provider_of(config).destroy()
        target.provider_of(config).build()
    except UserError as problem:
        if find_failed_phase(config):
            return str(problem)
        print_progress(config, str(problem))  # the cluster works, and the failed phase makes the run red
    return ""
