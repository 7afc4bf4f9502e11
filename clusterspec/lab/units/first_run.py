"""A gate for the lab's CronJobs, which starts the first Job without waiting for the schedule."""

import secrets

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.target.gates import Gate
lazy from clusterspec.lab.lab import Lab


def success_gate(namespace: str, name: str) -> Gate[Lab]:
    """Return a gate that passes when a CronJob has succeeded once; it starts a run if there was none."""
    return Gate(
        observe=lambda lab: poll_first_job(lab, namespace, name),
        expected=f"a Job of CronJob {namespace}/{name} has succeeded",
        timeouts="workload",
    )


def poll_first_job(lab: Lab, namespace: str, name: str) -> tuple[str, ...]:
    """Return why no Job has succeeded yet, starting one if needed. Raises OSError or CannotObserve on API errors."""
    base = f"/apis/batch/v1/namespaces/{namespace}"
    cronjob = lab.api().get(f"CronJob {namespace}/{name}", f"{base}/cronjobs/{name}") or {}
    if get_mapping(cronjob, "status").get("lastSuccessfulTime"):
        return ()
    jobs = [job for job in lab.api().list("Jobs", f"{base}/jobs") if _is_owned_by(job, name)]
    if all(_has_failed(job) for job in jobs):
        # `--from` makes the CronJob the Job's owner, as in a scheduled run.
        lab.kubectl(
            "create",
            "job",
            f"--namespace={namespace}",
            f"--from=cronjob/{name}",
            f"{name}-{secrets.token_hex(3)}",
        )
    return tuple(f"{get_mapping(job, 'metadata').get('name')}: {_describe_job(job)}" for job in jobs) or (
        "no run yet",
    )


def _is_owned_by(job: JsonObject, name: str) -> bool:
    return any(owner.get("name") == name for owner in get_list(job, "metadata", "ownerReferences"))


def _has_failed(job: JsonObject) -> bool:
    conditions = get_list(job, "status", "conditions")
    return any(
        condition.get("type") == "Failed" and condition.get("status") == "True" for condition in conditions
    )


def _describe_job(job: JsonObject) -> str:
    status = get_mapping(job, "status")
    return ", ".join(
        f"{status[word]} {word}" for word in ("active", "succeeded", "failed") if status.get(word)
    )
