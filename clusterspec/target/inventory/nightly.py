"""Inventory tables for nightly runs: their limits, and where results are sent."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Annotated, Literal

from pydantic import BeforeValidator, Field

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table

_SLUG_DESCRIPTION = 'an owner and a repository, for example "ops/cluster"'
RepositorySlug = Annotated[
    str, Field(strict=True, pattern=r"^[\w.-]+/[\w.-]+$", description=_SLUG_DESCRIPTION)
]
CHANNELS = ("heartbeat", "notifications", "issues", "metrics", "features")
"""The keys that configure a reporting channel for nightly runs."""
UNNAMED = "unnamed"
"""The placeholder cluster name if `cluster.name` is omitted, until the name is read from a kubeconfig."""
MAX_MAINTENANCE_WINDOW = timedelta(days=14)


def _parse_timestamp(raw: object) -> datetime:
    """Parse a timestamp. The UTC offset is required, as pods and workstations differ in time zone."""
    moment = datetime.fromisoformat(raw) if isinstance(raw, str) else raw
    if not isinstance(moment, datetime) or moment.tzinfo is None:
        raise ValueError
    return moment


_TIMESTAMP_DESCRIPTION = "a time with its offset from UTC, for example 2027-01-09T18:00:00+01:00"
Timestamp = Annotated[datetime, BeforeValidator(_parse_timestamp), Field(description=_TIMESTAMP_DESCRIPTION)]


@dataclass(frozen=True, slots=True)
class Budgets(Table):
    """The expected duration of each phase. An overrun fires a Prometheus alert but does not stop the run."""

    preflight: kinds.Duration | None = None
    """the preflight checks"""
    run: kinds.Duration | None = None
    """the scenarios; in the lab also its build"""
    fault: kinds.Duration | None = None
    """the extra pass with an injected fault"""


@dataclass(frozen=True, slots=True)
class Heartbeat(Table):
    """A dead man's switch: an endpoint that alerts if a nightly run does not report its result."""

    kind: Literal["healthchecks", "gatus", "uptime-kuma"]
    """`"healthchecks"`: the pinging API of Healthchecks; `"gatus"`: an external endpoint of Gatus; `"uptime-kuma"`:
    a push monitor of Uptime Kuma"""
    url: kinds.Url
    """Healthchecks: the ping endpoint without the check, such as `https://hc-ping.com`. Gatus:
    `https://status.example.org/api/v1/endpoints/GROUP_NAME/external`. Uptime Kuma: its address, without `/api`"""
    credential: kinds.Text
    """the name under `[credentials]` of the check's UUID or `ping-key/slug`, of the Gatus endpoint's token, or of
    Uptime Kuma's push token. For Healthchecks and Uptime Kuma, it may hold the whole push URL instead"""
    schedule: kinds.Label | None = None
    """only for a feature: the one schedule that reports to it, such as `"journeys"`; by default, every run does"""


@dataclass(frozen=True, slots=True)
class Issues(Table):
    """The Gitea or Forgejo repository in which a failed nightly run opens an issue."""

    url: kinds.Url
    """the address of Gitea, without `/api`"""
    repository: RepositorySlug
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
    """A maintenance window. Nightly runs that overlap it are recorded but send no notification."""

    start: Timestamp
    """the start of the window"""
    end: Timestamp
    """the end of the window: after `start`, and at most 14 days later"""
    reason: kinds.Text
    """the reason for the maintenance"""

    def touches(self, started: float, finished: float) -> bool:
        """Return whether the interval between two Unix timestamps overlaps the window."""
        return started < self.end.timestamp() and finished >= self.start.timestamp()

    def __str__(self) -> str:
        return f"maintenance until {self.end.isoformat(' ', 'minutes')} ({self.reason})"


@dataclass(frozen=True, slots=True)
class Nightly(Table):
    """Scheduled nightly runs (`docs/nightly.md`)."""

    deadline: kinds.Duration = 6 * 3600.0
    """the maximum duration of a nightly run; a longer run is stopped and its result is *unknown*"""
    workers: kinds.Count = 3
    """the number of processes that run scenarios"""
    plant_faults: kinds.Flag = False
    """allows each nightly run to inject a harmless fault, to verify that scenarios detect it; also requires
    `cluster.identity` and `--confirm-target`. Not needed in the lab"""
    metrics: kinds.Folder | None = None
    """node_exporter's textfile collector directory, which receives the metrics of the latest run"""
    pages: kinds.Folder | None = None
    """a directory that receives a copy of the reports and their evidence, such as a web root or a mounted share"""
    report_url: kinds.WebUrl | None = None
    """the address at which `pages` is served, or else the cluster's folder in `bucket`; notifications link to it"""
    bucket: Bucket | None = None
    """an S3 bucket that receives a copy of the report"""
    notifications: kinds.Text | None = None
    """the name under `[credentials]` of the Apprise URLs, one per line, to notify when the result changes"""
    heartbeat: Heartbeat | None = None
    """the endpoint that alerts if a nightly run does not report"""
    issues: Issues | None = None
    """the repository in which a failed run opens an issue; the next passing run closes it"""
    budgets: Budgets = field(default_factory=Budgets)
    """the expected duration of each phase"""
    maintenance: tuple[Window, ...] = ()
    """maintenance windows, during which runs are recorded but send no notification"""
    features: Mapping[str, Heartbeat] = field(default_factory=dict[str, Heartbeat])
    """the monitor of each feature, by its path, such as `"apps/wiki"`, or by a folder or a scenario id; with the keys
    of `[nightly.heartbeat]`"""
    failure_threshold: kinds.Count | None = None
    """the number of consecutive runs of a schedule that must fail before it notifies; by default, one"""

    @property
    def channels(self) -> tuple[str, ...]:
        """The configured reporting channels."""
        return tuple(key for key in CHANNELS if getattr(self, key))

    @property
    def credentials(self) -> dict[str, str]:
        """The credential names that this table refers to, by dotted key, such as `heartbeat.credential`."""
        names_by_key = {
            "notifications": self.notifications,
            "heartbeat.credential": self.heartbeat and self.heartbeat.credential,
            "issues.credential": self.issues and self.issues.credential,
            "bucket.access_key": self.bucket and self.bucket.access_key,
            "bucket.secret_key": self.bucket and self.bucket.secret_key,
            **{f"features.{name}.credential": monitor.credential for name, monitor in self.features.items()},
        }
        return {key: name for key, name in names_by_key.items() if name}
