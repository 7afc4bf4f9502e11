"""Infers from naming conventions whether a status condition reports a failure.

Conditions differ in polarity: a "good" type such as Ready should be True, and a "bad" type such as Degraded should be
False.
"""

import re

from clusterspec.check.health.operators.failure_words import has_failure_keyword
from clusterspec.check.health.operators.status_parts import (
    SUMMARY_CONDITIONS,
    get_condition_status,
    get_condition_type,
)
from clusterspec.core.jsonobjects import JsonObject

# Types: Ready, DeploymentsAvailable, LastBackupSucceeded
_GOOD_TYPE = re.compile(
    r"(?:Ready|Available|Healthy|Synced|Reconciled|Succeeded|Successful|Success)$|^(?:Established|Accepted|"
    r"NamesAccepted|Programmed|ResolvedRefs|Valid|Admitted|AbleToScale|ScalingActive)$"
)
# Types: Degraded, DiskPressure, ComparisonError, FailedScale, InvalidSpec, ReadonlyFilesystem
_BAD_TYPE = re.compile(
    r"(?:Stalled|Failing|Failure|Errored|Pressure|Unavailable|Unhealthy|Problem|Denied|Deadlock|Conflicted|"
    r"Dangling|Orphan|Orphaned)$|^(?:Readonly|Corrupt|Frequent)|(?:Failed|Errors?|Degraded|Invalid)(?![a-z])"
)
# Types: NoErrors, NotReady
_NEGATED = re.compile(r"(?:^No|Not)(?=[A-Z])")
_FAILING_WHEN_UNKNOWN = frozenset({*SUMMARY_CONDITIONS, "Accepted", "Programmed"})
"""Types for which Unknown counts as not ready. Gateway API uses Unknown until a controller acts."""
_INDEPENDENT_OF_READY = re.compile(r"^(?:Synced|Accepted|Programmed|ResolvedRefs)$")
_BACKUP_TYPE = re.compile(r"Backup|Archive|Archiving")
# Reasons: ScalingDisabled, Hibernated, NotRequired, Completed, KubeVirt's VMINotExists for a stopped machine
_INTENDED_REASON = re.compile(
    r"(?i)disabled|not(?:required|requested|configured|enabled|needed|applicable)|suspended|paused|hibernat|"
    r"^stopped|^completed?$|^succeeded$|^cancel|scaled(?:down|tozero)|VMINotExists"
)
# Reasons: ProgressDeadlineExceeded, BackoffLimitExceeded, RolloutAborted
_GAVE_UP_REASON = re.compile(r"(?:Deadline|BackoffLimit)Exceeded|Aborted$")
# Reasons: Progressing, Reconciling, BackupStarted, DependencyNotReady
_IN_PROGRESS_REASON = re.compile(
    r"(?i)progress|pending|reconcil|creating|provisioning|issuing|initiali[sz]|starting|started|updating|"
    r"upgrading|installing|deploying|scaling|rolling|waiting|running|DoesNotExist|DependencyNotReady|SourceNotReady|"
    r"SomePodsNotReady|ClusterIsNotReady|NewGeneration"
)
# the HPA was unable to compute the replica count: did not receive metrics for targeted pods
NO_METRICS_YET = re.compile(r"did not receive metrics|no metrics returned")


def is_good_type(condition: JsonObject) -> bool:
    """Whether a condition type describes a healthy state, such as Ready."""
    return bool(_GOOD_TYPE.search(get_condition_type(condition)))


def is_bad_type(condition: JsonObject) -> bool:
    """Whether a condition is named after a failure."""
    return bool(_BAD_TYPE.search(get_condition_type(condition))) and not is_good_type(condition)


def is_of_a_backup(condition: JsonObject) -> bool:
    """Whether a condition is about backups, which are independent of the object's other conditions."""
    return bool(_BACKUP_TYPE.search(get_condition_type(condition)))


def is_intended(condition: JsonObject) -> bool:
    """Whether a condition's reason describes an intended state, such as Suspended."""
    reason = str(condition.get("reason") or "")
    return bool(_INTENDED_REASON.search(reason)) and not has_failure_keyword(reason)


def has_failed_reason(condition: JsonObject) -> bool:
    """Whether a condition's reason or one-word message names a failure."""
    reason, message = str(condition.get("reason") or ""), str(condition.get("message") or "")
    return (
        has_failure_keyword(reason)
        or bool(_GAVE_UP_REASON.search(reason))
        or (message.isalpha() and has_failure_keyword(message))
    )


def is_out_of_capacity(condition: JsonObject) -> bool:
    """Whether something, such as a Longhorn disk, still works but is too full to accept more."""
    return (
        get_condition_type(condition) == "Schedulable"
        and get_condition_status(condition) == "False"
        and str(condition.get("reason")).endswith("Pressure")
    )


def is_failing(condition: JsonObject) -> bool:
    """Whether a condition says that something is wrong, or not yet right."""
    name, status = get_condition_type(condition), get_condition_status(condition)
    # Knative and Cluster API mark the conditions that do not bear on readiness.
    if is_intended(condition) or (condition.get("severity") == "Info" and name not in SUMMARY_CONDITIONS):
        return False
    negated = bool(_NEGATED.search(name))
    if is_bad_type(condition):
        return status == ("False" if negated else "True")
    if is_good_type(condition) and (negated or name.startswith("Partially")):
        return status == "True"
    if is_good_type(condition):
        return status == "False" or (status == "Unknown" and name in _FAILING_WHEN_UNKNOWN)
    # Progressing=False with ProgressDeadlineExceeded, or Complete=True with JobFailed
    return is_out_of_capacity(condition) or (
        bool(name) and "status" in condition and status in {"True", "False"} and has_failed_reason(condition)
    )


def matters_despite_ready(condition: JsonObject) -> bool:
    """Whether a failing condition matters although its object says that it is Ready."""
    return (
        is_bad_type(condition)
        or is_of_a_backup(condition)
        or is_out_of_capacity(condition)
        or has_failed_reason(condition)
        or bool(_INDEPENDENT_OF_READY.search(get_condition_type(condition)))
    )


def is_under_way(condition: JsonObject) -> bool:
    """Whether a failing condition says only that its controller has not finished."""
    if NO_METRICS_YET.search(str(condition.get("message"))):
        return True
    busy = get_condition_status(condition) == "Unknown" or bool(
        _IN_PROGRESS_REASON.search(str(condition.get("reason") or ""))
    )
    return busy and not has_failed_reason(condition)
