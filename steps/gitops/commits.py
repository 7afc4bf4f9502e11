"""Steps that check that Flux applies Git commits: updates, pruning, dependency order and push webhooks.

The scenarios push to a temporary branch, and create their own GitRepository and Kustomizations.
"""

from collections.abc import Mapping
from dataclasses import replace

import yaml
from pytest_bdd import given, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.gitops import COMMIT_NOT_APPLIED, DEPENDENCY_NOT_AWAITED, PUSH_NOT_REPORTED
from clusterspec.journeys.rules.shared import TEST_POD_NOT_READY
from clusterspec.journeys.shared.flux import (
    INTERVAL,
    Flux,
    ScratchFlux,
    build_reconcile_timeouts,
    pod_manifest,
)
from clusterspec.journeys.shared.names import TimeoutsByName
from clusterspec.journeys.wiring import GitBranch, StopAsUnsupported, Wait
from clusterspec.probes.gitops.applied import Applied
from clusterspec.target.inventory import Inventory

scenarios("gitops/commits.feature")

NAME, POD = "from-git", "slow"
OLD, NEW = "old", "new"
SLOW_SECONDS = 5


def _render_config_map(text: str, name: str = NAME) -> str:
    header = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}}
    return yaml.safe_dump({**header, "data": {"text": text}})


KEPT_CONFIG_MAP = _render_config_map(OLD, "kept")
"""A second ConfigMap that stays in Git when the first is removed, because Flux rejects a folder without manifests."""


def _render_slow_pod(image: str) -> str:
    return pod_manifest(
        POD, image, {"exec": {"command": ["true"]}, "initialDelaySeconds": SLOW_SECONDS, "periodSeconds": 1}
    )


def _get_kustomization_ref(own_flux: ScratchFlux, name: str) -> Ref:
    return Ref("Kustomization", own_flux.scratch.namespace, name)


@given("a branch with a ConfigMap that Flux has applied")
def applied_branch(own_flux: ScratchFlux, git_branch: GitBranch, eventually: Wait) -> None:
    _publish_branch(own_flux, git_branch, {"map.yaml": _render_config_map(OLD), "kept.yaml": KEPT_CONFIG_MAP})
    own_flux.kustomization(NAME, NAME)
    with blaming(COMMIT_NOT_APPLIED, _get_kustomization_ref(own_flux, NAME)):
        eventually(
            own_flux.objects,
            lambda objects: NAME in objects,
            expected="Flux has applied the ConfigMap",
            timeouts=build_reconcile_timeouts(INTERVAL),
        )


def _publish_branch(own_flux: ScratchFlux, git_branch: GitBranch, files: Mapping[str, str]) -> None:
    """Push the first commit of the branch, and let Flux fetch it."""
    git_branch.push(files)
    own_flux.source(NAME, git_branch.name)


@when("a commit changes the ConfigMap")
def change(git_branch: GitBranch) -> None:
    git_branch.push({"map.yaml": _render_config_map(NEW)})


@when("a commit removes the ConfigMap")
def remove(git_branch: GitBranch) -> None:
    git_branch.push({"kept.yaml": KEPT_CONFIG_MAP})


@then("Flux applies it within its interval")
def is_applied(own_flux: ScratchFlux, eventually: Wait) -> None:
    with blaming(COMMIT_NOT_APPLIED, _get_kustomization_ref(own_flux, NAME)):
        eventually(
            own_flux.objects,
            lambda objects: NAME in objects and objects[NAME].text == NEW,
            expected="the ConfigMap contains the committed change",
            timeouts=build_reconcile_timeouts(INTERVAL),
        )


@then("Flux deletes it within its interval")
def is_deleted(own_flux: ScratchFlux, eventually: Wait) -> None:
    with blaming(COMMIT_NOT_APPLIED, _get_kustomization_ref(own_flux, NAME)):
        eventually(
            own_flux.objects,
            lambda objects: objects.keys() == {"kept"},
            expected="the ConfigMap that was removed from Git is deleted, and the other ConfigMap still exists",
            timeouts=build_reconcile_timeouts(INTERVAL),
        )


@given("a Kustomization with a ConfigMap depends on a Kustomization with a slow-starting pod")
def dependent(own_flux: ScratchFlux, git_branch: GitBranch, pod_image: str) -> None:
    _publish_branch(
        own_flux,
        git_branch,
        {"later/map.yaml": _render_config_map(OLD), "first/pod.yaml": _render_slow_pod(pod_image)},
    )
    own_flux.kustomization(POD, NAME, "./first")
    own_flux.kustomization(NAME, NAME, "./later", needs=POD)


@when("that pod becomes ready")
def pod_becomes_ready(own_flux: ScratchFlux, eventually: Wait, timeouts: TimeoutsByName) -> None:
    with blaming(COMMIT_NOT_APPLIED, _get_kustomization_ref(own_flux, POD)):
        eventually(
            own_flux.objects,
            lambda objects: POD in objects,
            expected="Flux has applied the pod",
            timeouts=build_reconcile_timeouts(INTERVAL),
        )
    pod_timeouts = timeouts["pod_ready"]
    with blaming(TEST_POD_NOT_READY, Ref("Pod", own_flux.scratch.namespace, POD)):
        eventually(
            own_flux.objects,
            lambda objects: POD in objects and objects[POD].since is not None,
            expected="the pod is ready",
            timeouts=replace(pod_timeouts, within=pod_timeouts.within + SLOW_SECONDS),
        )


@then("the ConfigMap is created afterwards")
def waits(own_flux: ScratchFlux, eventually: Wait) -> None:
    # Flux notices the ready pod at its next health check, and retries the Kustomization after --requeue-dependency.
    with blaming(COMMIT_NOT_APPLIED, _get_kustomization_ref(own_flux, NAME)):
        objects = eventually(
            own_flux.objects,
            lambda objects: objects.keys() == {NAME, POD},
            expected="the ConfigMap and the pod exist",
            timeouts="pod_ready",
        )
    with blaming(DEPENDENCY_NOT_AWAITED, _get_kustomization_ref(own_flux, NAME)):
        assert _get_ready_time(objects, POD) <= _get_ready_time(objects, NAME), (
            f"the ConfigMap was created at {objects[NAME].since}, but the pod that it depends on became "
            f"ready at {objects[POD].since}"
        )


def _get_ready_time(objects: Mapping[str, Applied], name: str) -> float:
    """Return when an object was created or a pod became ready, or infinity for a pod that is not ready."""
    since = objects[name].since
    return since.timestamp() if since else float("inf")


@when("a branch is pushed", target_fixture="asked")
def push(flux: Flux, inventory: Inventory, unsupported: StopAsUnsupported, git_branch: GitBranch) -> str:
    """Push a branch, and return the last reconcile request that the GitRepository had handled before the push."""
    _ = inventory.gitops.webhook or unsupported("the Git server reports no push (gitops.webhook)")
    before = flux.source().asked
    return git_branch.push({}) and before


@then("Flux fetches the platform's source at once")
def is_asked(flux: Flux, eventually: Wait, asked: str) -> None:
    """Wait until the GitRepository has handled a different reconcile request than `asked`, the one before the push."""
    unchanged = "no reconcile request since the push"
    with blaming(PUSH_NOT_REPORTED, Ref("GitRepository", flux.planned.namespace, flux.planned.source)):
        eventually(
            lambda: unchanged if flux.source().asked == asked else "a new reconcile request",
            lambda observed: observed != unchanged,
            expected="the Flux source has handled a new reconcile request",
            timeouts="record_written",
        )
