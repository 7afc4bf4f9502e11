"""Classify Flux reconciliation failures, whose conditions have generic reasons and long messages."""

import re

UNREACHABLE = "the server does not answer"
AUTH_FAILED = "the server refuses the login"
HOST_KEY_MISMATCH = "the server has another host key"
NO_AUTH_SECRET = "the Secret with the login does not exist"  # noqa: S105 - not a secret
NO_BRANCH = "the branch does not exist"
NO_ARTIFACT = "the source has no artifact"
NO_PATH = "the path does not exist"
NO_DEPENDENCY = "a dependency does not exist"
DEPENDENCY_NOT_READY = "a dependency is not ready"
BUILD_FAILED = "the manifests cannot be built"
APPLY_FAILED = "the API server refuses an object"
PRUNE_FAILED = "an object cannot be deleted"
UNHEALTHY = "an object is not ready in time"
NO_CHART = "the chart does not exist"
RELEASE_FAILED = "Helm fails"
OTHER = "another reason"

_BY_MESSAGE = (
    (NO_AUTH_SECRET, r"secrets? \S+ not found"),
    (HOST_KEY_MISMATCH, r"knownhosts: key (is unknown|mismatch)|host key mismatch"),
    (
        AUTH_FAILED,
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
    (DEPENDENCY_NOT_READY, r"DependencyNotReady", r""),
    (BUILD_FAILED, r"BuildFailed", r""),
    (PRUNE_FAILED, r"PruneFailed", r""),
    (UNHEALTHY, r"HealthCheckFailed", r""),
    (NO_CHART, r"ChartPullError|InvalidChartReference", r""),
    (RELEASE_FAILED, r"(Install|Upgrade|Rollback|Uninstall|Test)Failed|RetriesExceeded|Stalled", r""),
    (APPLY_FAILED, r"ReconciliationFailed", r""),
)


def classify_failure(reason: str, message: str) -> str:
    """Return the failure category for a Ready condition that is not True, or "" if reconciliation is in progress."""
    if reason in {"Progressing", "ProgressingWithRetry", "never reconciled"}:
        return ""
    if _FETCH_FAILURE_REASONS.fullmatch(reason):
        for category, message_pattern in _BY_MESSAGE:
            if re.search(message_pattern, message):
                return category
        return OTHER
    for category, reason_pattern, message_pattern in _BY_REASON:
        if re.fullmatch(reason_pattern, reason) and re.search(message_pattern, message):
            return category
    return OTHER
