"""Runs a CronJob once, as `kubectl create job --from` does.

The CronJob owns the Job, so its history limits remove the Job, even after a killed run. Until then, the Job's pods
and logs are available for root cause analysis.
"""

import math
import secrets
from dataclasses import dataclass, replace
from typing import Literal, cast
from urllib.parse import quote

from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.core.kube.status import is_condition_true
from clusterspec.probes import contacts
from clusterspec.probes.cluster.kubeapi import Api
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.waiting import NO_PROGRESS, NeverHappened, Progress, Timeouts, eventually
from clusterspec.target.resources import objects

_GENERATION = "clusterspec/cronjob-generation"
"""The annotation that marks a Job as started by clusterspec, with the generation of its CronJob."""
_MIN_TTL_SECONDS = 300
"""A finished Job must stay readable until the next poll."""
_MIN_DEADLINE_SECONDS = 3600


@dataclass(frozen=True, slots=True)
class JobResult:
    """The state of a Job. `detail` explains a state other than "Complete"."""

    job: Ref
    state: Literal["Complete", "Failed", "Unfinished"]
    detail: str = ""

    def __str__(self) -> str:
        verb = {"Complete": "completed", "Failed": "failed", "Unfinished": "has not finished"}[self.state]
        return f"{self.job} {verb}{self.detail and f' ({self.detail})'}"


def run_cron_job_once(
    api: Api,
    namespace: str,
    name: str,
    timeouts: Timeouts,
    *,
    allow_suspended: bool = False,
    progress: Progress = NO_PROGRESS,
) -> JobResult | None:
    """Create one Job from a CronJob and wait for it. Return None if the CronJob does not exist.

    Unless the CronJob allows concurrent Jobs, this first waits for its unfinished Jobs. Each wait takes at most
    `timeouts.within`. The Job is not interrupted at that timeout, but at its template's `activeDeadlineSeconds`, or
    else after an hour or twice the timeout, whichever is longer.

    Raises CannotObserve if the CronJob is suspended, another of its Jobs keeps running, or an API request fails.
    """
    ref, timeouts = Ref("CronJob", namespace, name), replace(timeouts, hold=0.0)
    cron_job = api.get(str(ref), _build_path(namespace, "cronjobs", name), optional=True)
    if cron_job is None:
        return None
    if get_mapping(cron_job, "spec").get("suspend") and not allow_suspended:
        raise CannotObserve(f"a run of {ref}", api.vantage.name, "the CronJob is suspended")
    _remove_outdated_jobs(api, cron_job)
    if get_mapping(cron_job, "spec").get("concurrencyPolicy", "Allow") != "Allow":
        try:
            eventually(
                lambda: [job["metadata"]["name"] for job in _list_unfinished_jobs(api, cron_job)],
                lambda job_names: not job_names,
                expected=f"{ref} has no unfinished Job",
                timeouts=timeouts,
                progress=progress,
            )
        except NeverHappened:
            reason = "another Job of the CronJob has not finished, and its concurrencyPolicy allows only one"
            raise CannotObserve(f"a run of {ref}", api.vantage.name, reason) from None
    deadline_seconds = max(_MIN_DEADLINE_SECONDS, math.ceil(2 * timeouts.within))
    job = Ref("Job", namespace, start_job(api, cron_job, deadline_seconds))
    try:
        return eventually(
            lambda: _parse_result(api.get(str(job), _build_path(namespace, "jobs", job.name)) or {}),
            lambda result: result.state != "Unfinished",
            expected=f"{job} finishes",
            timeouts=timeouts,
            progress=progress,
            abort_unseen=_explain_deleted_job,
        )
    except NeverHappened as timeout:
        return cast("JobResult", timeout.history[-1].value)


def start_job(api: Api, cron_job: JsonObject, deadline_seconds: int | None = None) -> str:
    """Create a Job from a CronJob with a single request, and return its name. Raises CannotObserve.

    `deadline_seconds` applies if the template has no `activeDeadlineSeconds`.
    """
    cron_job_metadata, template = cron_job["metadata"], get_mapping(cron_job, "spec", "jobTemplate")
    name = f"{cron_job_metadata['name']}-{secrets.token_hex(3)}"
    spec: JsonObject = {"activeDeadlineSeconds": deadline_seconds, **get_mapping(template, "spec")}
    if "ttlSecondsAfterFinished" in spec:
        spec["ttlSecondsAfterFinished"] = max(spec["ttlSecondsAfterFinished"], _MIN_TTL_SECONDS)
    history_limits = (
        get_mapping(cron_job, "spec").get(f"{state}JobsHistoryLimit") for state in ("successful", "failed")
    )
    keeps_history = 0 not in history_limits
    if not keeps_history:
        # The CronJob would delete a finished Job at once if it controlled it.
        spec.setdefault("ttlSecondsAfterFinished", _MIN_TTL_SECONDS)
    owner = {
        "apiVersion": "batch/v1",
        "kind": "CronJob",
        "name": cron_job_metadata["name"],
        "uid": cron_job_metadata["uid"],
    }
    metadata = {
        "name": name,
        "labels": get_mapping(template, "metadata", "labels"),
        "annotations": {
            **get_mapping(template, "metadata", "annotations"),
            "cronjob.kubernetes.io/instantiate": "manual",
            _GENERATION: str(cron_job_metadata.get("generation")),
        },
        "ownerReferences": [{**owner, "controller": keeps_history}],
    }
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}
    objects.send(api, "POST", _build_path(cron_job_metadata["namespace"], "jobs"), f"the Job {name}", job)
    contacts.record_object(Ref("CronJob", cron_job_metadata["namespace"], cron_job_metadata["name"]))
    return name


def _explain_deleted_job(error: CannotObserve) -> str | None:
    return "the Job was deleted" if error.because.startswith("not found") else None


def _remove_outdated_jobs(api: Api, cron_job: JsonObject) -> None:
    """Delete the stuck Jobs that clusterspec created from an earlier version of the CronJob.

    A Job with a wrong image would otherwise block the run that tests the corrected CronJob.
    """
    generation = str(cron_job["metadata"].get("generation"))
    for job in _list_unfinished_jobs(api, cron_job):
        is_outdated = get_mapping(job, "metadata", "annotations").get(_GENERATION, generation) != generation
        if is_outdated and not get_mapping(job, "status").get("ready"):
            ref = _parse_result(job).job
            objects.delete(api, _build_path(ref.namespace, "jobs", ref.name), f"the removal of {ref}")


def _list_unfinished_jobs(api: Api, cron_job: JsonObject) -> list[JsonObject]:
    """List Jobs by owner, because the CronJob's `status.active` omits manually created Jobs."""
    namespace, uid = cron_job["metadata"]["namespace"], cron_job["metadata"]["uid"]
    return [
        job
        for job in api.list(f"the Jobs of {namespace}", _build_path(namespace, "jobs"))
        if any(owner.get("uid") == uid for owner in get_list(job, "metadata", "ownerReferences"))
        and _parse_result(job).state == "Unfinished"
    ]


def _parse_result(job: JsonObject) -> JobResult:
    ref, status = Ref("Job", *namespace_and_name(job)), get_mapping(job, "status")
    if (failure := get_condition(job, "Failed")).get("status") == "True":
        detail = ": ".join(filter(None, (failure.get("reason"), failure.get("message"))))
        return JobResult(ref, "Failed", detail)
    if is_condition_true(job, "Complete"):
        return JobResult(ref, "Complete")
    counts = (f"{status.get(state, 0)} {state}" for state in ("active", "ready", "failed"))
    return JobResult(ref, "Unfinished", f"pods: {', '.join(counts)}")


def _build_path(*segments: str) -> str:
    return "/apis/batch/v1/namespaces/" + "/".join(quote(segment, safe="") for segment in segments)
