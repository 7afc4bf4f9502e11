"""Estimates when a commit became visible to Argo CD.

Some Application statuses, such as a comparison error, name no revision. ``clusterspec verify`` compares their
timestamps with these estimates to decide whether they reflect the commit.
"""

import re
from collections.abc import Iterable
from datetime import UTC, datetime, timedelta

from clusterspec.core.kube import argocd
from clusterspec.verify.gitops.change import Change

COMMON_DEFAULT_BRANCHES = ("main", "master")
_PUSH = re.compile(r"(?m)^(?P<commit>\w+) \S+?/(?P<branch>\S+)@\{(?P<time>\d+)\} update by push$")
_WEBHOOK_LEAD = timedelta(seconds=2)
"""A webhook may reach Argo CD this long before `git push` returns."""
_REVISION_CACHE_TTL = timedelta(minutes=3)
"""How long the repo server caches the last revision that it resolved."""


def get_earliest_arrival(change: Change, branch: str) -> datetime | None:
    """Return the earliest time at which a status could reflect the change, or None if unknown."""
    if pushed := _get_push_time(change, branch):
        return max(filter(None, (pushed - _WEBHOOK_LEAD, get_commit_time(change))))
    return max(filter(None, (get_commit_time(change), change.earlier)), default=change.asked)


def get_latest_arrival(change: Change, branch: str) -> datetime | None:
    """Return the time after which every Argo CD refresh must have seen the change, or None if unknown."""
    pushed = _get_push_time(change, branch) or change.asked
    return pushed + _REVISION_CACHE_TTL if pushed else None


def get_commit_time(change: Change, files: Iterable[str] = ()) -> datetime | None:
    """Return the time of the change's last commit, or of its last commit that touched these files."""
    paths = (f":(top,literal){file}" for file in sorted(files))
    options = ("--max-count=1", "--no-show-signature", "--format=%ct", change.commit, "--", *paths)
    seconds = change.history.git_output("log", *options) if change.history and change.commit else ""
    return datetime.fromtimestamp(int(seconds), UTC) if seconds.isdigit() else None


def _get_push_time(change: Change, branch: str) -> datetime | None:
    """Return the push time from the reflog, which only the checkout that pushed has."""
    options = ("--walk-reflogs", "--remotes", "--max-count=200", "--date=unix", "--format=%H %gd %gs")
    log = change.history.git_output("log", "--no-show-signature", *options) if change.history else ""
    branches = COMMON_DEFAULT_BRANCHES if branch == argocd.DEFAULT_BRANCH else (branch,)
    pushes = (match for match in _PUSH.finditer(log) if match["branch"] in branches)
    times = (int(match["time"]) for match in pushes if match["commit"] == change.commit)
    return datetime.fromtimestamp(seconds, UTC) if (seconds := max(times, default=0)) else None
