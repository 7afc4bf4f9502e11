"""Runs that a timer starts: their limits, and where their outcome is sent."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Annotated, Literal

from pydantic import BeforeValidator, Field

from clusterspec.inventory import kinds
from clusterspec.inventory.cluster import Table

_SLUG = 'an owner and a repository, for example "ops/cluster"'
Slug = Annotated[str, Field(strict=True, pattern=r"^[\w.-]+/[\w.-]+$", description=_SLUG)]
CHANNELS = ("heartbeat", "notifications", "issues", "metrics")
"""The keys by which somebody hears of a night."""
UNNAMED = "unnamed"
"""The name of the cluster in a file without `cluster.name`, until a kubeconfig gives it one."""
LONGEST_WINDOW = timedelta(days=14)


def _moment(raw: object) -> datetime:
    """Without an offset, a pod and a workstation would read different times."""
    moment = datetime.fromisoformat(raw) if isinstance(raw, str) else raw
    if not isinstance(moment, datetime) or moment.tzinfo is None:
        raise ValueError
    return moment


_MOMENT = "a time with its offset from UTC, for example 2027-01-09T18:00:00+01:00"
Moment = Annotated[datetime, BeforeValidator(_moment), Field(description=_MOMENT)]


@dataclass(frozen=True, slots=True)
class Budgets(Table):
    """The planned duration of each phase of a night. A longer one raises an alert in Prometheus and ends nothing."""

    preflight: kinds.Duration | None = None
    """to try what the run needs"""
    run: kinds.Duration | None = None
    """the scenarios; in the lab also its build"""
    fault: kinds.Duration | None = None
    """the extra pass with a planted fault"""


@dataclass(frozen=True, slots=True)
class Heartbeat(Table):
    """The endpoint that receives each night's outcome, and raises an alarm if it receives none."""

    kind: Literal["healthchecks", "gatus"]
    """`"healthchecks"`: the pinging API of Healthchecks; `"gatus"`: an external endpoint of Gatus"""
    url: kinds.Url
    """Healthchecks: the ping endpoint without the check, such as `https://hc-ping.com`. Gatus:
    `https://status.example.org/api/v1/endpoints/GROUP_NAME/external`"""
    credential: kinds.Text
    """the name under `[credentials]` of the check's UUID or `ping-key/slug`; for Gatus, of the endpoint's token"""


@dataclass(frozen=True, slots=True)
class Issues(Table):
    """The repository in Gitea or Forgejo in which a red night opens an issue."""

    url: kinds.Url
    """the address of Gitea, without `/api`"""
    repository: Slug
    """the repository"""
    credential: kinds.Text
    """the name under `[credentials]` of a token that may write issues there"""


@dataclass(frozen=True, slots=True)
class Bucket(Table):
    """The bucket of an S3 server that receives a copy of each report."""

    url: kinds.Url
    """the address of the server, without the bucket"""
    name: kinds.Text
    """the bucket, which must exist"""
    access_key: kinds.Text
    """the name under `[credentials]` of the access key"""
    secret_key: kinds.Text
    """the name under `[credentials]` of the secret key"""
    region: kinds.Text = "us-east-1"
    """the region; Amazon and Garage, whose default is `"garage"`, refuse any but their own"""


@dataclass(frozen=True, slots=True)
class Window(Table):
    """A time of planned maintenance. A night that touches it is recorded, and not announced."""

    start: Moment
    """when it begins"""
    end: Moment
    """when it ends: after `start`, and at most 14 days later"""
    reason: kinds.Text
    """what is being done"""

    def touches(self, started: float, finished: float) -> bool:
        """Whether any time between these two, in seconds since 1970, is in the window."""
        return started < self.end.timestamp() and finished >= self.start.timestamp()

    def __str__(self) -> str:
        return f"maintenance until {self.end.isoformat(' ', 'minutes')} ({self.reason})"


@dataclass(frozen=True, slots=True)
class Nightly(Table):
    """Runs that a timer starts (`docs/nightly.md`)."""

    deadline: kinds.Duration = 6 * 3600.0
    """the maximum duration of a night; then the run is ended, and the night is *unknown*"""
    workers: kinds.Count = 3
    """the number of processes that run scenarios"""
    plant_faults: kinds.Flag = False
    """consent to plant a harmless fault in this cluster each night, to prove that its scenarios turn red; needs
    `cluster.identity` and `--confirm-target` too. The lab needs no consent"""
    metrics: kinds.Folder | None = None
    """the folder of node_exporter's textfile collector, which receives the figures of the last night"""
    pages: kinds.Folder | None = None
    """a folder that receives a copy of the report, such as that of a web server or a mounted share"""
    bucket: Bucket | None = None
    """a bucket that receives the same copy"""
    notifications: kinds.Text | None = None
    """the name under `[credentials]` of apprise's addresses, one a line, which are notified when the outcome changes"""
    heartbeat: Heartbeat | None = None
    """the endpoint that raises an alarm if a night sends nothing"""
    issues: Issues | None = None
    """the repository in which a red night opens an issue, which the next green night closes"""
    budgets: Budgets = field(default_factory=Budgets)
    """the planned duration of each phase"""
    maintenance: tuple[Window, ...] = ()
    """the times of planned maintenance, in which nights are recorded and not announced"""

    @property
    def channels(self) -> tuple[str, ...]:
        """Those of `CHANNELS` that it has."""
        return tuple(key for key in CHANNELS if getattr(self, key))

    @property
    def credentials(self) -> dict[str, str]:
        """The names of the credentials by the keys that refer to them."""
        named = {
            "notifications": self.notifications,
            "heartbeat.credential": self.heartbeat and self.heartbeat.credential,
            "issues.credential": self.issues and self.issues.credential,
            "bucket.access_key": self.bucket and self.bucket.access_key,
            "bucket.secret_key": self.bucket and self.bucket.secret_key,
        }
        return {key: name for key, name in named.items() if name}
