"""Steps that deliberately misconfigure Flux objects, and check that Flux reports each error.

The "website" is a test pod that receives Flux alerts.
"""

from collections.abc import Callable, Mapping
from datetime import timedelta

from pytest_bdd import given, parsers, scenarios, then, when

from clusterspec.core.findings.blame import blaming
from clusterspec.core.findings.ref import Ref
from clusterspec.journeys.rules.gitops import FLUX_ALERT_NOT_SENT, MISTAKE_NOT_REPORTED
from clusterspec.journeys.rules.shared import TEST_POD_NOT_READY
from clusterspec.journeys.shared.flux import (
    INTERVAL,
    UNKNOWN_LOGIN,
    ScratchFlux,
    build_reconcile_timeouts,
    pod_manifest,
)
from clusterspec.journeys.wiring import GitBranch, Scratch, Wait
from clusterspec.probes.gitops import applied, flux

scenarios("gitops/mistakes.feature")

NAME, WEBSITE = "mistaken", "website"
UNREACHABLE_GIT_URL = "https://git.invalid/nothing"
_INVALID_MANIFEST_FILES = {"map.yaml": "apiVersion: v1\nkind: ConfigMap\nmetadata: [not, an, object]\n"}
MISTAKES: Mapping[str, Callable[[ScratchFlux], None]] = {
    "an unknown server": lambda own_flux: own_flux.source(NAME, url=UNREACHABLE_GIT_URL),
    "an unknown deploy key": lambda own_flux: own_flux.source(NAME, login=UNKNOWN_LOGIN),
    "an unknown path": lambda own_flux: _create_kustomization(own_flux, path="./clusterspec/unknown"),
    "an endless dependency": lambda own_flux: _create_kustomization(own_flux, needs=NAME),
}
"""Functions that create a misconfigured Flux object without a Git commit, keyed by the wording in the step."""


def _create_kustomization(
    own_flux: ScratchFlux, branch: str = "", path: str = "./", needs: str = "", retry: timedelta = INTERVAL
) -> None:
    own_flux.source(NAME, branch)
    own_flux.kustomization(NAME, NAME, path, needs, timeout=timedelta(seconds=5), retry=retry)


@given(parsers.re(rf"a (?P<kind>\w+) with (?P<mistake>{'|'.join(MISTAKES)})"), target_fixture="kind")
def mistake_of_an_object(own_flux: ScratchFlux, kind: str, mistake: str) -> str:
    MISTAKES[mistake](own_flux)
    return kind


@given("a Kustomization with an invalid manifest", target_fixture="kind")
def invalid_manifest(own_flux: ScratchFlux, git_branch: GitBranch) -> str:
    git_branch.push(_INVALID_MANIFEST_FILES)
    _create_kustomization(own_flux, git_branch.name)
    return "Kustomization"


@given("a Kustomization with a failing pod", target_fixture="kind")
def failing_pod(own_flux: ScratchFlux, git_branch: GitBranch, pod_image: str) -> str:
    git_branch.push({"pod.yaml": pod_manifest(NAME, pod_image, {"exec": {"command": ["false"]}})})
    # Flux waits at least 30 s for the pod, and shows the failure only until it tries again.
    _create_kustomization(own_flux, git_branch.name, retry=timedelta(minutes=1))
    return "Kustomization"


@then(parsers.parse("it is not Ready, because {reason}"))
def is_reported(own_flux: ScratchFlux, eventually: Wait, kind: str, reason: str) -> None:
    with blaming(MISTAKE_NOT_REPORTED, Ref("Flux", "", "")):
        eventually(
            lambda: own_flux.troubles(kind, NAME),
            lambda reasons: reasons == (reason,),
            expected=f"the {kind} is not Ready, because {reason}",
            timeouts=build_reconcile_timeouts(INTERVAL),
        )


@given("a Flux Alert that notifies a test webhook")
def alert(own_flux: ScratchFlux, pod_image: str, eventually: Wait) -> None:
    _start_website(own_flux, pod_image)
    with blaming(TEST_POD_NOT_READY, Ref("Pod", own_flux.scratch.namespace, WEBSITE)):
        eventually(
            own_flux.objects,
            lambda objects: WEBSITE in objects and objects[WEBSITE].since is not None,
            expected="the website is ready",
            timeouts="pod_ready",
        )


def _start_website(own_flux: ScratchFlux, image: str) -> None:
    version = flux.get_api_version(own_flux.platform.api, "notification", "alerts")
    template_values = {"version": version, "namespace": own_flux.scratch.namespace, "image": image}
    own_flux.scratch.apply("flux_alert.yaml", name=WEBSITE, port=applied.PORT, **template_values)


@when("a Kustomization with an unknown path fails")
def fail(own_flux: ScratchFlux) -> None:
    MISTAKES["an unknown path"](own_flux)


@then("the webhook receives a notification with the reason for the failure")
def is_received(own_flux: ScratchFlux, scratch: Scratch, eventually: Wait) -> None:
    with blaming(FLUX_ALERT_NOT_SENT, Ref("Alert", scratch.namespace, WEBSITE)):
        eventually(
            lambda: applied.read_notifications(own_flux.platform.api, scratch.namespace, WEBSITE),
            lambda messages: any(message.reason == "ArtifactFailed" for message in messages),
            expected="the test webhook has received a Flux notification with the reason ArtifactFailed",
            timeouts=build_reconcile_timeouts(INTERVAL),
        )
