"""Check that the metrics and log stores meet the required retention and have enough space.

A store cannot have data from before its installation. The installation time comes from its Service, not its oldest
data, so that a store that lost its data is not mistaken for a new one.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace

from clusterspec.core.durations import extract_seconds
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import get_mapping
from clusterspec.core.text import format_size
from clusterspec.probes.observability import prometheus
from clusterspec.probes.observability.logs import Loki, Question, Store, VictoriaLogs
from clusterspec.probes.observability.servers import Server, format_duration, sum_samples
lazy from clusterspec.probes.cluster.kubeapi import Api

RETENTION_SHORT = Rule(
    "RetentionShort",
    summary="A metrics or log store keeps its data for less time than the inventory requires.",
    remediation="Raise the store's retention, or lower the required retention in the inventory.",
    failing="Prometheus keeps 10 days, but 30 days are required.",
    harmless="The store has a size limit and no time limit.",
)
HISTORY_LOST = Rule(
    "HistoryLost",
    summary="A metrics or log store is missing data that is still within the required retention period.",
    remediation="Check that the store keeps its data on a persistent volume, and that no size limit deletes data "
    "early.",
    failing="Prometheus is a month old, and writes to an emptyDir.",
    harmless="Prometheus was installed a day ago.",
)
STORE_FULL = Rule(
    "StoreFull",
    summary="A store of metrics or logs accepts no more data.",
    remediation="Expand the store's volume, or collect less data.",
    failing="VictoriaLogs has turned read-only.",
    harmless="The store has reached its size limit, and deletes its oldest data.",
)
NO_ROOM = Rule(
    "NoRoom",
    summary="A metrics or log store has too little space for the required retention period.",
    remediation="Expand the store's volume, or collect less data.",
    failing="The store grows by 1 GiB a day on a 10 GiB volume, and 30 days are required.",
    harmless="The store grows by 1 GiB a day on a 10 GiB volume, and 5 days are required.",
)


HOUR, DAY = 3600.0, 86400.0
_SIZE = re.compile(r"([0-9.]+(?:e[0-9]+)?)(?:([kKMGTP])(i?))?B?")


@dataclass(frozen=True, slots=True)
class Usage:
    """A store's disk usage. All sizes are in bytes.

    Attributes:
        held: The current size of the data.
        growth: The growth in bytes per second.
        working: The space needed in addition to the retained data, for example for the write-ahead log.
        kept: The configured retention in seconds, or None if it is unlimited.
        limit: The size at which the store deletes its oldest data, if configured.
        volume: The total space available to the store, if known.
        refusing: Whether the store rejects new data.

    """

    object: Ref
    held: float
    growth: float
    working: float = 0.0
    kept: float | None = None
    limit: float | None = None
    volume: float | None = None
    refusing: bool = False

    def __str__(self) -> str:
        bounds = {"limit": self.limit, "volume": self.volume}
        limits = "".join(
            f", {name} {format_size(value)}" for name, value in bounds.items() if value is not None
        )
        return (
            f"{self.object} holds {format_size(self.held)}, and grows by {format_size(self.growth * DAY)} "
            f"a day{limits}"
        )


def expected_data_time(server: Server, age: float, now: float) -> float:
    """Return the Unix time `age` seconds ago, up to an hour later as a margin, and not in the store's first hour."""
    return min(now, max(now - age + min(HOUR, age / 2), server.created + HOUR))


def check_metrics_retention(server: Server, required_seconds: float, now: float) -> Iterator[Finding]:
    """Yield findings if Prometheus' retention or oldest sample falls short of `required_seconds` seconds."""
    yield from _check_retention(server, _metrics_retention(server), required_seconds)
    at = expected_data_time(server, required_seconds, now)
    if not prometheus.query(server, "count(count_over_time(up[1d]))", at):
        yield _report_lost_data(server, "sample", now - at, now)


def check_log_retention(store: Store, label: str, required_seconds: float, now: float) -> Iterator[Finding]:
    """Yield findings if log retention is too short, or if old or overnight lines are missing."""
    yield from _check_retention(store.server, store.retention(), required_seconds)
    for age in sorted({min(DAY / 2 + HOUR, required_seconds), required_seconds}):
        at = expected_data_time(store.server, age, now)
        if not store.lines(Question({label: None}, at - DAY, at, most=1)):
            yield _report_lost_data(store.server, "line", now - at, now)
            return


def _metrics_retention(server: Server) -> float | None:
    """Return the retention in seconds. Prometheus reports "1w", "15GiB" or "1w or 15GiB"."""
    setting = str(get_mapping(server.json("/api/v1/status/runtimeinfo"), "data").get("storageRetention", ""))
    return extract_seconds(" ".join(word for word in setting.split() if not word.endswith("B"))) or None


def _check_retention(
    server: Server, retention_seconds: float | None, required_seconds: float
) -> Iterator[Finding]:
    if retention_seconds is not None and retention_seconds < required_seconds:
        message = (
            f"retention is {format_duration(retention_seconds)}; the inventory requires "
            f"{format_duration(required_seconds)}"
        )
        yield Finding.of(RETENTION_SHORT, server.object, message)


def _report_lost_data(server: Server, what: str, age: float, now: float) -> Finding:
    return Finding.of(
        HISTORY_LOST,
        server.object,
        (
            f"this server has no {what}s from about {format_duration(age)} ago, although it was installed "
            f"{format_duration(now - server.created)} ago"
        ),
    )


def measure_metrics_store(server: Server, now: float) -> Usage:
    """Return Prometheus' disk usage. Until it has a few blocks, assume the minimum of one byte per sample."""
    server_metrics = server.metrics()

    def tsdb(name: str) -> float:
        return sum_samples(server_metrics.get(f"prometheus_tsdb_{name}"))

    block_bytes = tsdb("storage_blocks_bytes")
    block_span_seconds = tsdb("head_min_time_seconds") - tsdb("lowest_timestamp_seconds")
    uptime_seconds = max(now - sum_samples(server_metrics.get("process_start_time_seconds")), 60.0)
    if block_span_seconds >= DAY / 4:
        growth = block_bytes / block_span_seconds
    else:
        growth = tsdb("head_samples_appended_total") / uptime_seconds
    working = tsdb("wal_storage_size_bytes") + tsdb("head_chunks_storage_size_bytes")
    limit = tsdb("retention_limit_bytes") or None
    return Usage(server.object, block_bytes + working, growth, working, _metrics_retention(server), limit)


def measure_log_store(store: Store, metrics: Server | None, now: float) -> Usage | None:
    """Return a log store's disk usage; None if neither the store nor Prometheus reports it."""
    server = store.server
    retention_seconds = store.deletes_after() if isinstance(store, Loki) else store.retention()
    # Average over at least a day, because startup logs are not representative.
    age = max(min(now - server.created, retention_seconds or now), DAY)
    if isinstance(store, VictoriaLogs):
        server_metrics = server.metrics()
        data_bytes = sum_samples(server_metrics.get("vl_data_size_bytes"))
        return Usage(
            server.object,
            data_bytes,
            data_bytes / age,
            kept=retention_seconds,
            limit=_parse_bytes(store.flags().get("retention.maxDiskSpaceUsageBytes", "")) or None,
            volume=data_bytes + sum_samples(server_metrics.get("vl_free_disk_space_bytes")),
            refusing=bool(sum_samples(server_metrics.get("vl_storage_is_read_only"))),
        )
    used = _query_volume_bytes(metrics, server, "used")
    return None if used is None else Usage(server.object, used, used / age, kept=retention_seconds)


def add_volume_size(usage: Usage, api: Api, server: Server, metrics: Server | None) -> Usage:
    """Add the volume size to `usage`, from kubelet metrics or else from the PVCs' capacity."""
    free = _query_volume_bytes(metrics, server, "available")
    if free is not None:
        return replace(usage, volume=usage.held + free)
    if usage.volume is not None or not server.claims:
        return usage
    path = f"/api/v1/namespaces/{server.namespace}/persistentvolumeclaims"
    pvcs = [pvc for pvc in api.list("the PVCs", path) if pvc["metadata"]["name"] in server.claims]
    return replace(
        usage,
        volume=sum(_parse_bytes(get_mapping(pvc, "status", "capacity").get("storage", "")) for pvc in pvcs),
    )


def check_space(usage: Usage, required_seconds: float) -> Iterator[Finding]:
    """Yield a finding if a store is full or will fill up before it reaches its retention.

    A store that never deletes needs space for the required period in addition to its current data.
    """
    # `required_bytes` must fit the size limit. The volume must hold `final_bytes`: the size at which the store's own
    # retention (`grows_to`) or its size limit stops the growth.
    required_bytes = usage.working + usage.growth * required_seconds
    if usage.kept is None:
        grows_to = usage.held + usage.growth * required_seconds
    else:
        grows_to = usage.working + usage.growth * max(required_seconds, usage.kept)
    final_bytes = min(grows_to, usage.limit or grows_to)
    never_deletes = usage.kept is None and usage.limit is None
    if usage.refusing or (usage.volume is not None and usage.held >= usage.volume):
        yield Finding.of(
            STORE_FULL, usage.object, f"the store accepts no more data, at {format_size(usage.held)}"
        )
    elif usage.limit is not None and required_bytes > usage.limit:
        message = (
            f"a retention of {format_duration(required_seconds)} needs {format_size(required_bytes)}, "
            "but the store's size limit is "
            f"{format_size(usage.limit)}"
        )
        yield Finding.of(
            NO_ROOM, usage.object, message, remediation="Raise the store's size limit, or collect less data."
        )
    elif usage.volume is not None and never_deletes and grows_to > usage.volume:
        left = format_duration((usage.volume - usage.held) / usage.growth)
        message = (
            f"the store deletes nothing, holds {format_size(usage.held)} of {format_size(usage.volume)}, "
            f"and is full in {left}"
        )
        yield Finding.of(NO_ROOM, usage.object, message)
    elif usage.volume is not None and final_bytes > usage.volume:
        message = (
            f"the store will grow to {format_size(final_bytes)}, but has room for only "
            f"{format_size(usage.volume)}"
        )
        yield Finding.of(NO_ROOM, usage.object, message)


def _query_volume_bytes(metrics: Server | None, server: Server, statistic: str) -> float | None:
    """Return the "used" or "available" bytes of a server's PVCs from kubelet metrics, or None if unknown."""
    if metrics is None or not server.claims:
        return None
    selector = f'namespace="{server.namespace}",persistentvolumeclaim=~"{"|".join(server.claims)}"'
    samples = prometheus.query(
        metrics, f"max by (persistentvolumeclaim) (kubelet_volume_stats_{statistic}_bytes{{{selector}}})"
    )
    return sum_samples(samples) if samples else None


def _parse_bytes(text: str) -> float:
    """Parse a Kubernetes quantity ("20Gi") or a VictoriaLogs size ("20GiB"); return 0 for anything else."""
    if (match := _SIZE.fullmatch(text)) is None:
        return 0.0
    return float(match[1]) * (1024 if match[3] else 1000) ** " KMGTP".index((match[2] or " ").upper())
