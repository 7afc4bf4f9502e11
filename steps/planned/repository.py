"""Steps that check the automation in the user's infrastructure repository.

Git hooks must reject a commit in which two Flux Kustomizations own the same object. Repeating a Terraform plan must
not create another auth key for the Tailscale network (tailnet). TFLint must have the required rules enabled and
report no issues.
"""

from pathlib import Path
from typing import cast

import pytest
from pytest_bdd import given, scenarios, then, when

from clusterspec.bootstrap.repository import automation, hooks
from clusterspec.bootstrap.repository.hooks import Commit, ScratchCheckout
from clusterspec.bootstrap.repository.operator import TFLINT_CONFIG, CheckoutTools
from clusterspec.bootstrap.repository.read import read
from clusterspec.bootstrap.repository.reading.flux import FluxKustomization
from clusterspec.bootstrap.repository.repository import Repository
from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.core.text import join_with_and
from clusterspec.journeys.messages import format_value
from clusterspec.journeys.rules.planned import KEY_MADE_AGAIN, LINT_ISSUE, LINT_RULE_OFF, TWO_OWNERS_ACCEPTED
from clusterspec.journeys.shared.record import Recorder, require_any
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import Vantage
from clusterspec.target.inventory import Inventory, services

scenarios("planned/repository.feature")

# The source that the report shows for these observations.
REPOSITORY_VANTAGE = "the repository"
REPOSITORY = Ref("Repository", "", "")
Blocks = dict[str, tuple[str, ...]]
"""The type and name of each Terraform block, keyed by its address or location."""


@pytest.fixture
def operator(workstation: Vantage, inventory: Inventory) -> CheckoutTools:
    """A runner for the commands in the inventory's `[repository]` table, such as the Terraform plan."""
    return CheckoutTools(workstation, cast("services.Repository", inventory.repository))


@pytest.fixture
def written(operator: CheckoutTools, empty_folder: Path) -> Repository:
    """The parsed YAML, rendered manifests and HCL of the checkout, without its documentation."""
    return read(operator.repository.path.absolute(), empty_folder.parent, kinds=("yaml", "rendered", "hcl"))


@given("a copy of the repository with its hooks", target_fixture="copy")
def copy_with_hooks(operator: CheckoutTools, written: Repository, empty_folder: Path) -> ScratchCheckout:
    kustomization = require_any(
        "Flux Kustomization whose path is a folder in the repository",
        hooks.find_template_kustomization(written),
        REPOSITORY,
    )
    (copy := ScratchCheckout(operator, empty_folder, cast("FluxKustomization", kustomization))).make(written)
    return copy


@given("the hooks accept a commit of two Kustomizations, each with a ConfigMap of its own")
def harmless_commit(copy: ScratchCheckout, record: Recorder) -> None:
    _require_accepted(record("the harmless commit", copy.add_two(), REPOSITORY_VANTAGE))


@given("the hooks accept a commit that moves one of the ConfigMaps into a Helm chart")
def harmless_chart(copy: ScratchCheckout, record: Recorder) -> None:
    _require_accepted(record("the commit of the chart", copy.move_into_chart(), REPOSITORY_VANTAGE))


def _require_accepted(commit: Commit) -> None:
    if not commit.accepted:
        raise CannotObserve(
            "which commits the Git hooks reject", REPOSITORY_VANTAGE, f"even a harmless commit is {commit}"
        )


@when("a commit gives both ConfigMaps the same name", target_fixture="commit")
def commit_with_two_owners(copy: ScratchCheckout, record: Recorder) -> Commit:
    return record("the commit", copy.share_a_name(), REPOSITORY_VANTAGE)


@then("the hooks refuse it")
def commit_is_refused(commit: Commit) -> None:
    with blaming(TWO_OWNERS_ACCEPTED, REPOSITORY):
        assert not commit.accepted, (
            f"the Git hooks accepted a commit that gives the ConfigMap {hooks.FIRST} two owners"
        )


@given("the Terraform blocks of the repository that create a key for the tailnet", target_fixture="makers")
def blocks_with_keys(written: Repository, record: Recorder) -> Blocks:
    blocks = record(
        "the blocks that create a key", automation.find_auth_key_blocks(written), REPOSITORY_VANTAGE
    )
    return require_any("Terraform block that creates a tailnet key", blocks, REPOSITORY)


@given("the tailnet has keys", target_fixture="keys_before")
def tailnet_has_keys(operator: CheckoutTools, record: Recorder) -> int:
    return require_any(
        "key for the tailnet", record("the lines in the list of keys", operator.keys()), REPOSITORY
    )


@when("the operator runs the Terraform plan again", target_fixture="made")
def operator_plans(operator: CheckoutTools, record: Recorder) -> Blocks:
    return record("what the plan would create or read", operator.plan())


@then("the tailnet has no new key")
def no_further_key(operator: CheckoutTools, record: Recorder, keys_before: int) -> None:
    key_count = record("the lines in the list of keys after the plan", operator.keys())
    with blaming(KEY_MADE_AGAIN, REPOSITORY):
        assert key_count <= keys_before, "running the Terraform plan created a tailnet key"


@then("applying the plan would create no key")
def keys_on_demand(makers: Blocks, made: Blocks) -> None:
    """Assert that no block that the plan would create or read (`made`) is a key-creating block (`makers`)."""
    keys = [address for address, block in made.items() if block in makers.values()]
    with blaming(KEY_MADE_AGAIN, Ref("Block", "", next(iter(keys), ""))):
        assert not keys, f"a Terraform apply would create {join_with_and(keys)}"


@then("with the repository's settings, TFLint finds a module's violations of these rules")
def rules_are_enabled(
    operator: CheckoutTools, empty_folder: Path, record: Recorder, datatable: list[list[str]]
) -> None:
    reported_rules = {
        issue.rule for issue in record("the issues of the module", operator.issues_of_sample(empty_folder))
    }
    inactive_rules = [rule for (rule,) in datatable if rule not in reported_rules]
    with blaming(LINT_RULE_OFF, Ref("File", "", TFLINT_CONFIG)):
        assert not inactive_rules, f"TFLint reports no violation of {join_with_and(inactive_rules)}"


@then("it finds nothing in the repository")
def repository_is_clean(operator: CheckoutTools, record: Recorder) -> None:
    issues = record("the issues of the repository", operator.issues())
    with blaming(LINT_ISSUE, Ref("File", "", issues[0].file if issues else "")):
        assert list(map(str, issues)) == [], f"TFLint reports issues: {format_value(issues)}"
