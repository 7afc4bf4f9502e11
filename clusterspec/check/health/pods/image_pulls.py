"""Explain an image pull failure and choose the matching remediation."""

from dataclasses import replace

from clusterspec.check.health.fields import quote_event
from clusterspec.check.health.pods import pull_errors
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_list, get_mapping

IMAGE_PULL_BACK_OFF = Rule(
    "ImagePullBackOff",
    summary="A node cannot pull the image of a container.",
    remediation="`kubectl describe`",
    failing="The registry has no such tag.",
    harmless="A pull failed once, and the container runs now.",
    check="workloads",
    grace=45,
    needs=("Pod",),
    repeats=True,
)
INVALID_IMAGE_NAME = Rule(
    "InvalidImageName",
    summary="The kubelet does not try to pull an image: its name is malformed, or its pull policy is Never.",
    remediation="Correct the image or its imagePullPolicy.",
    failing="The name of an image has capital letters.",
    harmless="A container has `imagePullPolicy: Never`, and its image is already on the node.",
    check="workloads",
    needs=("Pod",),
    permanent=True,
    own_reasons=("ErrImageNeverPull",),
)


def explain_pull_failure(
    snapshot: Snapshot, pod: Ref, finding: Finding, image: str, kubelet_message: str
) -> Finding:
    """Complete a "cannot pull" finding with the image and the cause in the kubelet's message."""
    failure, explanation = pull_errors.classify(kubelet_message)
    is_new = (
        snapshot.age(get_mapping(snapshot.get(pod), "status").get("startTime")) < IMAGE_PULL_BACK_OFF.grace
    )
    finding = replace(
        finding,
        message=f"{finding.message} {image}: {explanation}" if explanation else f"{finding.message} {image}",
        remediation=failure.remediation or f"`{pod.kubectl('describe')}`",
        permanent=failure.permanent,
        young=failure.transient and is_new,
    )
    if failure in {pull_errors.REGISTRY_UNREACHABLE, pull_errors.SERVER_ERROR}:
        return replace(finding, because=(Ref("Host", "", image.partition("/")[0].partition(":")[0]),))
    return _add_pull_secrets(snapshot, pod, finding) if failure is pull_errors.DENIED else finding


def _add_pull_secrets(snapshot: Snapshot, pod: Ref, finding: Finding) -> Finding:
    names = (
        pull_secret.get("name", "") for pull_secret in get_list(snapshot.get(pod), "spec", "imagePullSecrets")
    )
    pull_secrets = tuple(Ref("Secret", pod.namespace, name) for name in names)
    # If Secrets were not read, rely on the kubelet's Event: Unable to retrieve some image pull secrets (login); …
    for event in snapshot.events(pod, "FailedToRetrieveImagePullSecret")[:1]:
        absent = str(event.get("message")).partition("(")[2].partition(")")[0].split(", ")
        for pull_secret in pull_secrets:
            if pull_secret.name in absent and pull_secret not in snapshot.objects:
                return replace(
                    finding,
                    message=f"{finding.message}; the kubelet cannot find its image pull {pull_secret}",
                    evidence=(*finding.evidence, quote_event(pod, event)),
                    remediation=f"Create {pull_secret}, or correct its name in imagePullSecrets.",
                    because=pull_secrets,
                )
    return replace(finding, because=pull_secrets)
