"""Installs the CronJob for nightly runs in the cluster.

Before the CronJob is applied, a one-off Job sends a "first heartbeat" to the configured monitoring service. This
shows that a pod can reach the cluster and report its results.
"""

from base64 import b64encode
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any

from clusterspec.core import text
from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.nightly.install import names
from clusterspec.nightly.install.cronjob import (
    CREDENTIALS_SECRET,
    NAMESPACE,
    NIGHTLY_NAME,
    OPEN_PAGES_COMMAND,
    PAGES_OPTION,
    CronJob,
    Manifest,
)
from clusterspec.nightly.install.plan import NoHeartbeat
from clusterspec.probes.cluster.kubeapi import Api, format_api_error, parse_json_object
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.probes.waiting import NeverHappened, Timeouts, eventually
from clusterspec.target.inventory.problem import UserError

_SERVER_SIDE_APPLY_QUERY = "?fieldManager=clusterspec&force=true"
_FATAL_WAITING_REASONS = frozenset(
    {"CreateContainerConfigError", "ErrImageNeverPull", "ImagePullBackOff", "InvalidImageName"}
)


@dataclass(frozen=True, slots=True)
class _HeartbeatPodState:
    """The state of the pod that sends the first heartbeat.

    `ended` is true if the pod has terminated or cannot start. `reason` explains why it has not succeeded.
    """

    succeeded: bool = False
    ended: bool = False
    reason: str = ""


def install(cronjob: CronJob, api: Api) -> Iterator[str]:
    """Apply the prerequisites, wait for a first heartbeat, and then apply the CronJob. Yield progress messages.

    Raises:
        UserError: nothing was changed.
        NoHeartbeat: the CronJob is unchanged.
        CannotObserve: the API server does not respond.

    """
    if cronjob.shares_volume:
        _require_served_nightly_run(api)
    objects, values = cronjob.build_prerequisites(), cronjob.contents.read_secrets()
    name = names.get_object_name(cronjob.plan, CREDENTIALS_SECRET)
    secret: Manifest = {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name, "namespace": NAMESPACE},
    }
    existing_secret = api.get(f"the Secret {name}", _get_object_path(secret), optional=True)
    available_keys = {*values, *get_mapping(existing_secret or {}, "data")}
    unset_variables = [name for key, name in cronjob.contents.variables.items() if key not in available_keys]
    if required_variables := [
        f"${variable}" for variable in unset_variables if variable in cronjob.plan.variables(needed=True)
    ]:
        raise UserError(
            f"the pods have no value for {', '.join(required_variables)}",
            "set these variables, and install again",
        )
    for manifest in objects:
        # Keep an existing PVC: its access modes are immutable, and it holds the saved runs.
        if manifest["kind"] != "PersistentVolumeClaim" or not api.get(
            "the volume", _get_object_path(manifest), optional=True
        ):
            _apply(api, manifest)
    for manifest in cronjob.list_obsolete_objects():
        _remove(api, manifest)
    secret["data"] = {key: b64encode(value).decode() for key, value in values.items()}
    if existing_secret is None:
        _create(api, secret)
    else:  # keep the keys whose variables are not set in this shell
        _send(api, "PATCH", _get_object_path(secret), secret, "application/merge-patch+json")
    yield f"applied {len(objects) + 1} objects: the namespace {NAMESPACE}, roles, the inventory and its credentials"
    yield from (
        f"${variable} is not set: scenarios that need it will have the verdict unknown"
        for variable in unset_variables
    )
    yield "waiting for a pod to send the first heartbeat"
    _wait_for_first_heartbeat(cronjob, api)
    yield cronjob.plan.proof
    for manifest in cronjob.build_server():
        _apply(api, manifest)
    if cronjob.serves_pages:
        yield f"after the first run, open http://localhost:8080/ while this command runs: {OPEN_PAGES_COMMAND}"
    manifest = cronjob.schedule()
    _apply(api, manifest)
    yield (
        "applied the CronJob; to start a run now: "
        f"kubectl create job --namespace={NAMESPACE} --from=cronjob/{manifest['metadata']['name']} "
        f"first-{cronjob.plan.schedule or 'night'}"
    )


def _require_served_nightly_run(api: Api) -> None:
    """Without the pod affinity that comes with the server, the nightly run could not mount the shared volume."""
    path = f"/apis/batch/v1/namespaces/{NAMESPACE}/cronjobs/{NIGHTLY_NAME}"
    nightly = api.get("the nightly run", path, optional=True) or {}
    containers = get_list(
        get_mapping(nightly, "spec", "jobTemplate", "spec", "template", "spec"), "containers"
    )
    if not any(PAGES_OPTION in container.get("args", ()) for container in containers):
        raise UserError(
            "with --serve-pages, a schedule shares the volume and the web server of the nightly run, which has none",
            "first install the nightly run with --serve-pages",
        )


def _wait_for_first_heartbeat(cronjob: CronJob, api: Api) -> None:
    job = _create(api, cronjob.trial())
    states = [_HeartbeatPodState(reason="the API server does not answer")]

    def observe() -> _HeartbeatPodState:
        states.append(_read_pod_state(api, job["metadata"]["name"]))
        return states[-1]

    timeouts = Timeouts(within=cronjob.plan.within, every=1.0)
    try:
        with suppress(NeverHappened, CannotObserve):
            eventually(observe, lambda state: state.ended, expected="the pod has ended", timeouts=timeouts)
    finally:
        with suppress(CannotObserve, NoHeartbeat):
            _remove(api, job)
    if not (last := states[-1]).succeeded:
        timeout_note = "" if last.ended else f" within {text.format_duration(timeouts.within)}"
        error_lines = text.sanitize_text(last.reason).strip().splitlines()[-20:]
        raise NoHeartbeat(
            "\n  ".join([f"no heartbeat has arrived{timeout_note}:", *error_lines]),
            "fix this error, and run `clusterspec nightly install` again",
        )


def _read_pod_state(api: Api, job: str) -> _HeartbeatPodState:
    label_selector = f"batch.kubernetes.io/job-name={job}"
    pods = api.list("the heartbeat pod", f"/api/v1/namespaces/{NAMESPACE}/pods", labelSelector=label_selector)
    if not pods:
        field_selector = f"involvedObject.name={job},type=Warning"
        events = api.list(
            "the Job's events", f"/api/v1/namespaces/{NAMESPACE}/events", fieldSelector=field_selector
        )
        return _HeartbeatPodState(reason=str(events[-1].get("message")) if events else "the Job has no pod")
    status = get_mapping(pods[0], "status")
    state = get_mapping(next(iter(get_list(status, "containerStatuses")), Manifest()), "state")
    if terminated := get_mapping(state, "terminated"):
        code = terminated.get("exitCode")
        return _HeartbeatPodState(
            succeeded=code == 0, ended=True, reason=str(terminated.get("message") or f"exit status {code}")
        )
    if waiting := get_mapping(state, "waiting"):
        reason = waiting.get("reason")
        return _HeartbeatPodState(
            ended=reason in _FATAL_WAITING_REASONS,
            reason=f"{reason}: {waiting.get('message', 'the pod waits')}",
        )
    messages = [
        str(condition["message"])
        for condition in (status, *get_list(status, "conditions"))
        if condition.get("message")
    ]
    return _HeartbeatPodState(
        ended=status.get("phase") == "Failed",
        reason="; ".join(messages) or f"the pod is {status.get('phase')}",
    )


def _apply(api: Api, manifest: Manifest) -> None:
    _send(
        api,
        "PATCH",
        _get_object_path(manifest) + _SERVER_SIDE_APPLY_QUERY,
        manifest,
        "application/apply-patch+yaml",
    )


def _create(api: Api, manifest: Manifest) -> Manifest:
    return _send(api, "POST", _get_collection_path(manifest), manifest, "application/json")


def _remove(api: Api, manifest: Manifest) -> None:
    if api.get(f"the {manifest['kind']}", _get_object_path(manifest), optional=True):
        _send(
            api, "DELETE", _get_object_path(manifest), {"propagationPolicy": "Background"}, "application/json"
        )


def _send(api: Api, method: str, path: str, body: Mapping[str, Any], content_type: str) -> Manifest:
    resource_path = path.partition("?")[0]
    reply = api.request(method, path, what=resource_path, body=body, kind=content_type)
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(resource_path, api.vantage.name, str(reply))
    if reply.status >= HTTPStatus.MULTIPLE_CHOICES:
        raise NoHeartbeat(
            f"{method} {resource_path}: {format_api_error(reply)}",
            "fix this error, and run `clusterspec nightly install` again as an administrator",
        )
    return parse_json_object(reply.data) or {}


def _get_collection_path(manifest: Manifest) -> str:
    version, namespace = manifest["apiVersion"], manifest["metadata"].get("namespace")
    namespace_path = f"/namespaces/{namespace}" if namespace else ""
    resource = "networkpolicies" if manifest["kind"] == "NetworkPolicy" else f"{manifest['kind'].lower()}s"
    return f"/{'apis' if '/' in version else 'api'}/{version}{namespace_path}/{resource}"


def _get_object_path(manifest: Manifest) -> str:
    return f"{_get_collection_path(manifest)}/{manifest['metadata']['name']}"
