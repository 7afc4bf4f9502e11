"""Classify Flux reconciliation failures, whose conditions have generic reasons and long messages."""

from __future__ import annotations

import re

UNREACHABLE = "the server does not answer"
REFUSED = "the server refuses the login"
HOST_KEY = "the server has another host key"
NO_LOGIN = "the Secret with the login does not exist"
NO_BRANCH = "the branch does not exist"
NO_ARTIFACT = "the source has no artifact"
NO_PATH = "the path does not exist"
NO_DEPENDENCY = "a dependency does not exist"
DEPENDENCY = "a dependency is not ready"
BUILD = "the manifests cannot be built"
APPLY = "the API server refuses an object"
PRUNE = "an object cannot be deleted"
UNHEALTHY = "an object is not ready in time"
CHART = "the chart does not exist"
RELEASE = "Helm fails"
OTHER = "another reason"

_BY_MESSAGE = (
    (NO_LOGIN, r"secrets? \S+ not found"),
    (HOST_KEY, r"knownhosts: key (is unknown|mismatch)|host key mismatch"),
    (
        REFUSED,
        r"unable to authenticate|authentication (required|failed)|authorization failed|invalid credentials",
    ),
    (NO_BRANCH, r"couldn't find remote ref|reference not found|unable to resolve ref"),
    (
        UNREACHABLE,
        r"dial tcp|no such host|connection (refused|reset)|no route to host|i/o timeout|deadline exceeded|handshake",
    ),
)
"""Patterns for reasons such as GitOperationFailed, whose message ends with a network or Git error."""
_FETCH_FAILURE_REASONS = re.compile(
    r"GitOperationFailed|FetchFailed|AuthenticationFailed|IndexationFailed|OCI\w*Failed|BucketOp\w+"
)
_BY_REASON = (
    (NO_PATH, r"ArtifactFailed", r"path not found"),
    (NO_ARTIFACT, r"ArtifactFailed", r""),
    (NO_DEPENDENCY, r"DependencyNotReady", r"not found"),
    (DEPENDENCY, r"DependencyNotReady", r""),
    (BUILD, r"BuildFailed", r""),
    (PRUNE, r"PruneFailed", r""),
    (UNHEALTHY, r"HealthCheckFailed", r""),
    (CHART, r"ChartPullError|InvalidChartReference", r""),
    (RELEASE, r"(Install|Upgrade|Rollback|Uninstall|Test)Failed|RetriesExceeded|Stalled", r""),
    (APPLY, r"ReconciliationFailed", r""),
)


def trouble(reason: str, message: str) -> str:
    """Return the failure category for a Ready condition that is not True, or "" if reconciliation is in progress."""
    if reason in {"Progressing", "ProgressingWithRetry", "never reconciled"}:
        return ""
    if _FETCH_FAILURE_REASONS.fullmatch(reason):
        return next(
            (category for category, message_pattern in _BY_MESSAGE if re.search(message_pattern, message)),
            OTHER,
        )
    return next(
        (
            category
            for category, reason_pattern, message_pattern in _BY_REASON
            if re.fullmatch(reason_pattern, reason) and re.search(message_pattern, message)
        ),
        OTHER,
    )
