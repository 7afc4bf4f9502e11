"""The repository automates what is done by hand today."""

from __future__ import annotations

from pytest_bdd import given, parsers, scenarios, then

from clusterspec.findings.blame import blaming
from clusterspec.findings.ref import Ref
from clusterspec.probes import planned
from clusterspec.probes.kubernetes import Api
from clusterspec.repository import automation
from clusterspec.repository.repository import Repository
from clusterspec.steps.planned.rules import NOT_YET_BUILT
from clusterspec.steps.vocabulary.record import Recorder, existing

scenarios("planned/repository.feature")

FROM = "the repository"
REPOSITORY = Ref("Repository", "", "")


@given(parsers.parse("the folders of the repository that declare a {resource}"), target_fixture="folders")
def folders_that_declare(checkout: Repository, record: Recorder, resource: str) -> tuple[str, ...]:
    return existing(resource, record("the folders", automation.declaring(checkout, resource), FROM))


@then("a Terraform object of the cluster applies each of them, and is Ready")
def folders_are_applied(api: Api, record: Recorder, folders: tuple[str, ...]) -> None:
    applied = record("the folders of Terraform objects that are Ready", planned.applied_folders(api))
    unapplied = [folder for folder in folders if folder not in applied]
    with blaming(NOT_YET_BUILT, Ref("Folder", "", next(iter(unapplied), ""))):
        assert unapplied == []


@then("the repository has an Ingress that is written without TLS and rendered with it")
def tls_is_generated(checkout: Repository, record: Recorder) -> None:
    found = record("the Ingresses that get their TLS", automation.given_tls(checkout), FROM)
    with blaming(NOT_YET_BUILT, REPOSITORY):
        assert found, "no Ingress gets its TLS settings when it is rendered"


@then("a pre-commit hook of the repository checks ownership")
def ownership_is_checked(checkout: Repository, record: Recorder) -> None:
    found = record("the hooks that check ownership", automation.ownership_hooks(checkout), FROM)
    with blaming(NOT_YET_BUILT, REPOSITORY):
        assert found, "no hook is clusterspec-decisions, or has “owner” in its id or name"


@given("the Terraform blocks of the repository that create a key for the tailnet", target_fixture="keys")
def blocks_with_keys(checkout: Repository, record: Recorder) -> dict[str, bool]:
    found = record("whether each runs in every plan", automation.tailnet_keys(checkout), FROM)
    return existing("block that creates a key for the tailnet", found)


@then("each of them is a resource, or has a condition")
def keys_on_demand(keys: dict[str, bool]) -> None:
    always = [block for block, in_every_plan in keys.items() if in_every_plan]
    with blaming(NOT_YET_BUILT, Ref("Block", "", next(iter(always), ""))):
        assert always == []


@then("the repository's settings of TFLint do not disable these rules")
def rules_are_enabled(checkout: Repository, record: Recorder, datatable: list[list[str]]) -> None:
    disabled = record("the disabled rules", automation.disabled_lint_rules(checkout), FROM)
    with blaming(NOT_YET_BUILT, Ref("File", "", ".tflint.hcl")):
        assert disabled is not None, "the repository has no .tflint.hcl"
        assert [rule for (rule,) in datatable if rule in disabled] == []
