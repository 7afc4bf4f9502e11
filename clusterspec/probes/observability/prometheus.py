"""Read and check Prometheus' targets, samples and configuration through its HTTP API.

A monitor is a Prometheus Operator resource that declares scrape targets, such as a ServiceMonitor. The temporary
namespaces of scenarios are ignored.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from urllib.parse import urlsplit

from clusterspec.core.durations import extract_seconds
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.probes.observability.servers import (
    TEST_NAMESPACE_PATTERN,
    Sample,
    Server,
    format_duration,
    list_custom_resources,
    parse_yaml_config,
)
lazy from clusterspec.probes.cluster.kubeapi import Api

TARGET_DOWN = Rule(
    "TargetDown",
    summary="Prometheus cannot scrape a target.",
    remediation="Make the target serve metrics at this address, or correct its ServiceMonitor or PodMonitor.",
    failing="An exporter refuses the connection.",
    harmless="The target is in a temporary test namespace.",
)
NO_TARGET = Rule(
    "NoTarget",
    summary="Prometheus has no targets, or a per-node job has no target on a node.",
    remediation="Check that the exporter's DaemonSet tolerates the node's taints, and the selector of its monitor.",
    failing="The exporter does not tolerate the taint of the control-plane nodes.",
    harmless="The target on a node is known only by the node's address.",
)
SELECTS_NOTHING = Rule(
    "SelectsNothing",
    summary="A scrape pool has no target.",
    remediation="Compare the monitor's selector, namespaces and port name with the Service or pod, and check that "
    "the pod is running.",
    failing="A ServiceMonitor names a port that its Service lacks.",
    harmless="The pool's only target is down.",
)
NOT_LOADED = Rule(
    "NotLoaded",
    summary="Prometheus has not loaded a monitor or a PrometheusRule.",
    remediation="Add the labels that Prometheus selects, and check the operator's log for a rejection.",
    failing="A ServiceMonitor lacks the label `release`.",
    harmless="A PrometheusRule has no rule.",
)
STALE_SAMPLES = Rule(
    "StaleSamples",
    summary="A job's newest sample is more than three scrape intervals old.",
    remediation="Read the Prometheus log: a full or read-only volume stops it from storing samples.",
    failing="Prometheus' volume is full, and it stores nothing.",
    harmless="A job is scraped once an hour.",
)
CONFIGURATION_REJECTED = Rule(
    "ConfigurationRejected",
    summary=(
        "Prometheus or Alertmanager failed to reload its configuration, and still uses the previous one."
    ),
    remediation="Correct the configuration error shown in the server's log.",
    failing="A rule file has a syntax error.",
    harmless="A later reload has succeeded.",
    former_reasons=("ReloadFailed",),
)


OPERATOR_API_VERSION = "monitoring.coreos.com/v1"
_MONITORS = {
    "serviceMonitor": "ServiceMonitor",
    "podMonitor": "PodMonitor",
    "probe": "Probe",
    "scrapeConfig": "ScrapeConfig",
}
"""The operator names a scrape pool "serviceMonitor/NAMESPACE/NAME/NUMBER"."""
_NODE_NAME_LABELS = (
    "node",
    "__meta_kubernetes_pod_node_name",
    "__meta_kubernetes_node_name",
    "__meta_kubernetes_endpoint_node_name",
    "__meta_kubernetes_endpointslice_endpoint_node_name",
)


@dataclass(frozen=True, slots=True)
class Target:
    """A scrape target.

    `health` is "up", "down" or "unknown". `node` and `pod` may be "". `interval` is in seconds.
    """

    pool: str
    job: str
    url: str
    health: str
    error: str
    node: str
    pod: str
    interval: float
    labels: Mapping[str, str] = field(default_factory=dict[str, str], compare=False)

    @property
    def identity(self) -> tuple[str, str]:
        """The target's `job` and `instance` labels."""
        return self.job, self.labels.get("instance", "")

    @property
    def monitor(self) -> Ref:
        """The monitor or scrape job that declares the target."""
        return parse_monitor(self.pool)

    def is_on(self, node: str, address: str) -> bool:
        """Return whether the target is on the node with this name and address."""
        return self.node == node or urlsplit(self.url).hostname == address

    @property
    def down(self) -> Finding:
        """The finding for a target that is not up."""
        return Finding.of(
            TARGET_DOWN,
            Ref("Target", "", f"{self.job}/{self.pod or self.node or urlsplit(self.url).netloc}"),
            f"{self.url}{self.node and f' on {self.node}'}: {self.error or 'not scraped yet'}",
            remediation=f"Make the target serve metrics at this address, or correct {parse_monitor(self.pool)}.",
        )


def query(server: Server, expression: str, at: float | None = None) -> list[Sample]:
    """Evaluate a PromQL instant vector query at the Unix time `at`, by default at the server's current time."""
    response = server.json("/api/v1/query", query=expression, **({} if at is None else {"time": at}))
    return [
        Sample(series["metric"], float(series["value"][1])) for series in get_list(response, "data", "result")
    ]


def get_config(server: Server) -> JsonObject:
    """Return the active configuration, in which Prometheus redacts secrets."""
    return parse_yaml_config(get_mapping(server.json("/api/v1/status/config"), "data").get("yaml", ""))


def list_targets(server: Server) -> tuple[Target, ...]:
    """Return the active targets outside the scenarios' namespaces."""
    active_targets = get_list(server.json("/api/v1/targets", state="active"), "data", "activeTargets")
    labelled = (
        (target, get_mapping(target, "discoveredLabels") | get_mapping(target, "labels"))
        for target in active_targets
    )
    return tuple(
        Target(
            target["scrapePool"],
            labels.get("job", ""),
            target["scrapeUrl"].partition("?")[0],
            target["health"],
            target.get("lastError", ""),
            next((labels[key] for key in _NODE_NAME_LABELS if labels.get(key)), ""),
            labels.get("__meta_kubernetes_pod_name", ""),
            extract_seconds(target.get("scrapeInterval", "1m")),
            get_mapping(target, "labels"),
        )
        for target, labels in labelled
        if not TEST_NAMESPACE_PATTERN.fullmatch(labels.get("__meta_kubernetes_namespace", ""))
    )


def find_down_targets(server: Server) -> Iterator[Finding]:
    """Yield a finding for each target that is down, or if there are no targets."""
    active_targets = list_targets(server)
    if not active_targets:
        yield _report_no_targets(server)
    yield from (target.down for target in active_targets if target.health != "up")


def check_node_targets(server: Server, nodes: Mapping[str, str], jobs: Iterable[str]) -> Iterator[Finding]:
    """Yield findings for nodes where a job's target is missing or down. `nodes` maps names to addresses."""
    active_targets = list_targets(server)
    for job in jobs:
        for node, address in nodes.items():
            node_targets = [
                target for target in active_targets if target.job == job and target.is_on(node, address)
            ]
            yield from (target.down for target in node_targets if target.health != "up")
            if not node_targets:
                yield Finding.of(
                    NO_TARGET, Ref("Node", "", node), f"the job {job} has no target on this node"
                )


def list_monitors(api: Api) -> tuple[Ref, ...]:
    """Return the ServiceMonitors and PodMonitors of the cluster."""
    return tuple(
        Ref(kind, monitor["metadata"]["namespace"], monitor["metadata"]["name"])
        for kind in ("ServiceMonitor", "PodMonitor")
        for monitor in list_custom_resources(api, OPERATOR_API_VERSION, f"{kind.lower()}s")
    )


def find_idle_monitors(server: Server, declared: Collection[Ref]) -> Iterator[Finding]:
    """Yield findings for empty scrape pools and for monitors that Prometheus has not loaded."""
    pools = [str(config["job_name"]) for config in get_list(get_config(server), "scrape_configs")]
    used = {target.pool for target in list_targets(server)}
    if not pools:
        yield _report_no_targets(server)
    for pool in pools:
        if pool not in used and not any(map(TEST_NAMESPACE_PATTERN.fullmatch, pool.split("/"))):
            yield Finding.of(SELECTS_NOTHING, parse_monitor(pool), f"the scrape pool {pool} has no target")
    for monitor in sorted(set(declared) - set(map(parse_monitor, pools)), key=str):
        yield Finding.of(NOT_LOADED, monitor, f"{server.object} has no scrape pool for this monitor")


def find_stale_jobs(server: Server) -> Iterator[Finding]:
    """Yield each job whose newest sample is overdue."""
    samples = query(server, "time() - max by (job) (timestamp(up))")
    ages = {sample.labels.get("job", ""): sample.value for sample in samples}
    intervals = {
        target.job: target.interval
        for target in sorted(list_targets(server), key=lambda target: target.interval)
    }
    if not intervals:
        yield _report_no_targets(server)
    # A query sees only so far back, so a job that is scraped less often is mostly absent.
    lookback = extract_seconds(
        get_mapping(server.json("/api/v1/status/flags"), "data").get("query.lookback-delta", "5m")
    )
    frequent_jobs = {job: interval for job, interval in intervals.items() if interval < lookback}
    for job, interval in sorted(frequent_jobs.items()):
        if job not in ages or ages[job] > stale_after_seconds(interval):
            age = (
                f"is {format_duration(ages[job])} old"
                if job in ages
                else f"is not from the last {format_duration(lookback)}"
            )
            message = (
                f"the newest sample of the job {job} {age}; it is scraped every {format_duration(interval)}"
            )
            yield Finding.of(STALE_SAMPLES, server.object, message)


def stale_after_seconds(interval: float) -> float:
    """Return the age in seconds at which a task with this interval counts as stalled."""
    return 3 * interval + 30


def check_reload(server: Server) -> Iterator[Finding]:
    """Yield a finding if the last reload of the configuration failed."""
    state = get_mapping(server.json("/api/v1/status/runtimeinfo"), "data")
    if state.get("reloadConfigSuccess") is not True:
        message = (
            f"Prometheus still runs the configuration loaded at {state.get('lastConfigTime')} and would "
            "fail to restart"
        )
        yield Finding.of(
            CONFIGURATION_REJECTED,
            server.object,
            message,
            remediation="Correct the file and line shown in the Prometheus log.",
        )


def _report_no_targets(server: Server) -> Finding:
    advice = (
        "Check the Prometheus scrape configuration, and that its ServiceAccount can list pods and endpoints."
    )
    return Finding.of(NO_TARGET, server.object, "Prometheus has no scrape targets", remediation=advice)


def parse_monitor(pool: str) -> Ref:
    """Return the monitor or scrape job that declares a scrape pool."""
    kind, *name_parts = pool.split("/")
    if kind not in _MONITORS or not name_parts:
        return Ref("ScrapeJob", "", pool)
    return (
        Ref(_MONITORS[kind], name_parts[0], name_parts[1])
        if name_parts[1:]
        else Ref(_MONITORS[kind], "", name_parts[0])
    )
