"""Explain an image pull failure and choose the matching remediation."""

from __future__ import annotations

from dataclasses import replace

from clusterspec.findings.finding import Finding
from clusterspec.findings.ref import Ref
from clusterspec.findings.rule import Rule
from clusterspec.health.fields import of_event
from clusterspec.health.pods import pull_errors
from clusterspec.health.snapshot import Snapshot
from clusterspec.jsonobjects import part, parts

IMAGE_PULL_BACK_OFF = Rule(
    "ImagePullBackOff",
    summary="A node cannot pull the image of a container.",
    remediation="Read its status and Events: `kubectl describe`",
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
    harmless="An image with the policy Never is on the node.",
    check="workloads",
    needs=("Pod",),
    permanent=True,
    own_reasons=("ErrImageNeverPull",),
)


def explained(snapshot: Snapshot, pod: Ref, found: Finding, image: str, said: str) -> Finding:
    """Complete a "cannot pull" finding with the image and the cause in the kubelet's message."""
    failure, why = pull_errors.classify(said)
    is_new = snapshot.age(part(snapshot.get(pod), "status").get("startTime")) < IMAGE_PULL_BACK_OFF.grace
    found = replace(
        found,
        message=f"{found.message} {image}: {why}" if why else f"{found.message} {image}",
        remediation=failure.remediation or f"Read its Events: `{pod.kubectl('describe')}`",
        permanent=failure.permanent,
        young=failure.transient and is_new,
    )
    if failure in {pull_errors.UNREACHED, pull_errors.SERVER_ERROR}:
        return replace(found, because=(Ref("Host", "", image.partition("/")[0].partition(":")[0]),))
    return _with_logins(snapshot, pod, found) if failure is pull_errors.DENIED else found


def _with_logins(snapshot: Snapshot, pod: Ref, found: Finding) -> Finding:
    names = (login.get("name", "") for login in parts(snapshot.get(pod), "spec", "imagePullSecrets"))
    logins = tuple(Ref("Secret", pod.namespace, name) for name in names)
    # If Secrets were not read, rely on the kubelet's Event: Unable to retrieve some image pull secrets (login); …
    for event in snapshot.events(pod, "FailedToRetrieveImagePullSecret")[:1]:
        absent = str(event.get("message")).partition("(")[2].partition(")")[0].split(", ")
        for login in logins:
            if login.name in absent and login not in snapshot.objects:
                return replace(
                    found,
                    message=f"{found.message}; the kubelet cannot find its image pull {login}",
                    evidence=(*found.evidence, of_event(pod, event)),
                    remediation=f"Create {login}, or correct its name in imagePullSecrets.",
                    because=logins,
                )
    return replace(found, because=logins)
