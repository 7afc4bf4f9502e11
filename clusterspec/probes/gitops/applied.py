"""Observe the test objects that Flux applied for a scenario, and the notifications that Flux sent about them.

The notifications go to a test web server in a pod, which records them.
"""

from dataclasses import dataclass, field
from datetime import datetime

from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import JsonObject, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
lazy from clusterspec.probes.cluster.kubeapi import Api

_OK = 200
PORT = 8080
"""The port of the web server."""


@dataclass(frozen=True, slots=True)
class Applied:
    """A ConfigMap or pod that Flux applied.

    Attributes:
        text: The value of a ConfigMap's `text` key.
        since: When the ConfigMap was created or the pod became ready, in UTC. None if the pod is not ready.

    """

    kind: str
    name: str
    text: str = ""
    since: datetime | None = field(default=None)

    def __str__(self) -> str:
        when = f" since {self.since:%T}" if self.since else ", not ready"
        return f"{self.kind} {self.name}{f' with {self.text!r}' if self.text else ''}{when}"


@dataclass(frozen=True, slots=True)
class Message:
    """A notification from Flux's notification-controller.

    `about` is the involved object as "KIND NAMESPACE/NAME", and `reason` comes from that object's status condition.
    """

    about: str
    severity: str
    reason: str
    text: str = field(default="", compare=False)

    def __str__(self) -> str:
        return f"{self.severity} {self.reason} for {self.about}" + (f": {self.text}" if self.text else "")


def read_applied_objects(api: Api, namespace: str) -> dict[str, Applied]:
    """Return a namespace's ConfigMaps and pods by name, except those that Kubernetes creates."""
    path = f"/api/v1/namespaces/{namespace}"
    config_maps = [
        Applied(
            "ConfigMap",
            config_map["metadata"]["name"],
            str(get_mapping(config_map, "data").get("text", "")),
            parse_timestamp(config_map["metadata"]["creationTimestamp"]),
        )
        for config_map in api.list(f"the ConfigMaps of {namespace}", f"{path}/configmaps")
        if config_map["metadata"]["name"] != "kube-root-ca.crt"
    ]
    pods = [
        Applied("Pod", pod["metadata"]["name"], since=_get_ready_time(pod))
        for pod in api.list(f"the pods of {namespace}", f"{path}/pods")
    ]
    return {resource.name: resource for resource in (*config_maps, *pods)}


def read_notifications(api: Api, namespace: str, pod: str) -> tuple[Message, ...]:
    """Return the notifications that a pod's web server received, read through the API server proxy."""
    path = f"/api/v1/namespaces/{namespace}/pods/{pod}:{PORT}/proxy/received"
    reply = api.request("GET", path, what="the messages of Flux")
    if isinstance(reply, NetworkFailure) or reply.status != _OK:
        reason = str(reply) if isinstance(reply, NetworkFailure) else f"HTTP {reply.status}"
        raise CannotObserve("the messages of Flux", api.vantage.name, reason)
    try:
        return tuple(_parse_message(load_json(line)) for line in reply.data.splitlines() if line)
    except (ValueError, KeyError, TypeError) as error:
        reason = f"not a Flux notification: {reply.data[:100]!r}"
        raise CannotObserve("the messages of Flux", api.vantage.name, reason) from error


def _parse_message(event: dict[str, str | dict[str, str]]) -> Message:
    involved = event["involvedObject"]
    if not isinstance(involved, dict):
        raise TypeError("involvedObject is not an object")
    object_ref = f"{involved['kind']} {involved['namespace']}/{involved['name']}"
    return Message(object_ref, str(event["severity"]), str(event["reason"]), str(event.get("message", "")))


def _get_ready_time(pod: JsonObject) -> datetime | None:
    ready = get_condition(pod, "Ready")
    return parse_timestamp(ready["lastTransitionTime"]) if ready.get("status") == "True" else None
