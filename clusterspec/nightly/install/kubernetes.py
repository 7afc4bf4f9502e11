"""Installs the nightly CronJob in the cluster."""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

from clusterspec import text
from clusterspec.inventory.problem import Problem
from clusterspec.jsonobjects import part, parts
from clusterspec.nightly.install.cronjob import NAMESPACE, SECRET, CronJob, Object
from clusterspec.nightly.install.plan import NoHeartbeat
from clusterspec.probes.cluster.kubeapi import Api, parsed, refusal
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually

_APPLY = "?fieldManager=clusterspec&force=true"
_HOPELESS = frozenset(
    {"CreateContainerConfigError", "ErrImageNeverPull", "ImagePullBackOff", "InvalidImageName"}
)
_SECRET: Object = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": SECRET, "namespace": NAMESPACE}}


@dataclass(frozen=True, slots=True)
class _Trial:
    """The state of the pod that sends the first heartbeat. ``why`` says why it has not succeeded."""

    succeeded: bool = False
    ended: bool = False
    why: str = ""


def install(nights: CronJob, api: Api) -> Iterator[str]:
    """Apply the prerequisites, wait for a first heartbeat, and then apply the CronJob. Yield progress messages.

    Raises:
        Problem: nothing was changed.
        NoHeartbeat: the CronJob is unchanged.
        CannotObserve: the API server does not answer.

    """
    objects, values = nights.surroundings(), nights.contents.secrets()
    stored = api.get(f"the Secret {SECRET}", _path(_SECRET), optional=True)
    known = {*values, *part(stored or {}, "data")}
    lacking = [name for key, name in nights.contents.variables.items() if key not in known]
    if needed := [f"${each}" for each in lacking if each in nights.plan.variables(needed=True)]:
        raise Problem(f"the pods have no value for {', '.join(needed)}", "set these variables, and install again")
    for each in objects:
        # Keep an existing PVC: its access modes are immutable, and it holds the saved runs.
        if each["kind"] != "PersistentVolumeClaim" or not api.get("the volume", _path(each), optional=True):
            _apply(api, each)
    for each in nights.withdrawn():
        _remove(api, each)
    secret = {**_SECRET, "data": {key: b64encode(value).decode() for key, value in values.items()}}
    if stored is None:
        _create(api, secret)
    else:  # keep the keys whose variables are not set in this shell
        _send(api, "PATCH", _path(secret), secret, "application/merge-patch+json")
    yield f"applied {len(objects) + 1} objects: the namespace {NAMESPACE}, roles, the inventory and its credentials"
    yield from (f"${each} is not set: scenarios that need it are unknown" for each in lacking)
    yield "waiting for the first heartbeat of a pod"
    _first_heartbeat(nights, api)
    yield nights.plan.proof
    _apply(api, nights.schedule())
    yield (
        "applied the CronJob; to start a run now: "
        f"kubectl create job --namespace={NAMESPACE} --from=cronjob/clusterspec-nightly first-night"
    )


def _first_heartbeat(nights: CronJob, api: Api) -> None:
    job = _create(api, nights.trial())
    seen = [_Trial(why="the API server does not answer")]

    def observe() -> _Trial:
        seen.append(_trial(api, job["metadata"]["name"]))
        return seen[-1]

    timeouts = Timeouts(within=nights.plan.within, every=1.0)
    try:
        with suppress(NeverHappened, CannotObserve):
            eventually(observe, lambda now: now.ended, expected="the pod has ended", timeouts=timeouts)
    finally:
        with suppress(CannotObserve, NoHeartbeat):
            _remove(api, job)
    if not (last := seen[-1]).succeeded:
        late = "" if last.ended else f" within {text.duration(timeouts.within)}"
        why = text.clean(last.why).strip().splitlines()[-20:]
        raise NoHeartbeat(
            "\n  ".join([f"no heartbeat has arrived{late}:", *why]), "correct this, and install again"
        )


def _trial(api: Api, job: str) -> _Trial:
    chosen = f"batch.kubernetes.io/job-name={job}"
    pods = api.list("the pod of the heartbeat", f"/api/v1/namespaces/{NAMESPACE}/pods", labelSelector=chosen)
    if not pods:
        about = f"involvedObject.name={job},type=Warning"
        events = api.list("the Job's events", f"/api/v1/namespaces/{NAMESPACE}/events", fieldSelector=about)
        return _Trial(why=str(events[-1].get("message")) if events else "the Job has no pod")
    status = part(pods[0], "status")
    state = part(next(iter(parts(status, "containerStatuses")), Object()), "state")
    if ended := part(state, "terminated"):
        code = ended.get("exitCode")
        return _Trial(succeeded=code == 0, ended=True, why=str(ended.get("message") or f"exit status {code}"))
    if waiting := part(state, "waiting"):
        reason = waiting.get("reason")
        return _Trial(ended=reason in _HOPELESS, why=f"{reason}: {waiting.get('message', 'the pod waits')}")
    unmet = [str(each["message"]) for each in (status, *parts(status, "conditions")) if each.get("message")]
    return _Trial(
        ended=status.get("phase") == "Failed", why="; ".join(unmet) or f"the pod is {status.get('phase')}"
    )


def _apply(api: Api, made: Object) -> None:
    _send(api, "PATCH", _path(made) + _APPLY, made, "application/apply-patch+yaml")


def _create(api: Api, made: Object) -> Object:
    return _send(api, "POST", _collection(made), made, "application/json")


def _remove(api: Api, made: Object) -> None:
    if api.get(f"the {made['kind']}", _path(made), optional=True):
        _send(api, "DELETE", _path(made), {"propagationPolicy": "Background"}, "application/json")


def _send(api: Api, method: str, path: str, body: Mapping[str, Any], kind: str) -> Object:
    what = path.partition("?")[0]
    reply = api.request(method, path, what=what, body=body, kind=kind)
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(what, api.vantage.name, str(reply))
    if reply.status >= HTTPStatus.MULTIPLE_CHOICES:
        raise NoHeartbeat(
            f"{method} {what}: {refusal(reply)}", "correct this, and install again as an administrator"
        )
    return parsed(reply.data) or {}


def _collection(made: Object) -> str:
    version, namespace = made["apiVersion"], made["metadata"].get("namespace")
    within = f"/namespaces/{namespace}" if namespace else ""
    return f"/{'apis' if '/' in version else 'api'}/{version}{within}/{made['kind'].lower()}s"


def _path(made: Object) -> str:
    return f"{_collection(made)}/{made['metadata']['name']}"
