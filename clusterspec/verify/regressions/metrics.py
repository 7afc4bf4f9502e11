"""Detect scrape targets, alerting rules, alert input metrics and Alertmanagers that a Prometheus has lost.

Each is one signal. After waiting for a configuration reload, all signals are read repeatedly while one that the change
affects is still broken or unknown. A signal of the earlier run that is missing now is reported only if its source (the
monitor, rule file or exporter) still exists: as "suspect" if the loss may be intended, and otherwise as "broken".

A signal's memory names its Prometheus ("server"). A scrape job adds its "pool", the scraped "workload" and its "job"
label, and an alerting rule adds "alert". These keys also tell the earlier run's signals apart.
"""

import re
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property

from clusterspec.check.health.fields import PodIndex, get_containers, is_ready, is_scratch
from clusterspec.core import text
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.conditions import get_condition
from clusterspec.probes.observability import firing, prometheus, rules, series
from clusterspec.probes.observability.promql import Selector
from clusterspec.probes.observability.servers import TEST_NAMESPACE_PATTERN, Server, list_custom_resources
from clusterspec.verify.regressions.context import SignalContext
from clusterspec.verify.regressions.rules import SIGNAL_LOST
from clusterspec.verify.regressions.signals import Signal, Signals, SignalState, poll_until

_SCRAPE_WAIT_SECONDS = 36
_RELOAD_WAIT_SECONDS = 90
"""The kubelet takes up to 90 s to update a mounted ConfigMap."""
_CONFIGURATION_KINDS = frozenset(
    {"ConfigMap", "PrometheusRule", "ServiceMonitor", "PodMonitor", "ScrapeConfig"}
)
_EVENT_METRIC = re.compile(r".*_(?:total|count|sum|bucket)|ALERTS.*")
"""Metrics that may exist only after the first event since a restart."""
_CONFIGURING_FIELD = re.compile(r"^data|\.(?:args|command|env|image|volumeMounts)|[rR]elabel|groups|jobLabel")
_DECLARED_ALERT = re.compile(r"""(?m)^[^#\n]*?\balert["']?: *["']?([\w:.-]+)""")
_URL_SECRETS = re.compile(r"(?<=//)[^/\s]*@|\?[^\s\"]*")


def observe_metrics(context: SignalContext, before: Signals) -> Iterator[Signal]:
    """Query each Prometheus. After a change, wait for it to reload and to scrape the affected targets."""
    images = (image for pod in context.snapshot.of("Pod") for image in context.list_images(pod))
    if context.snapshot.namespace or not any(image.endswith("prometheus") for image in images):
        return
    for server in firing.find_prometheus_servers(context.api):
        yield from PrometheusSignals(context, server, before).observe()


class PrometheusSignals:
    """Observes one Prometheus. Methods raise `Failed` or CannotObserve if it does not respond."""

    def __init__(self, context: SignalContext, server: Server, before: Signals) -> None:
        self._context, self._server = context, server
        self._workload = context.snapshot.derived(PodIndex).top(server.object)
        self._before = {
            name: signal for name, signal in before.items() if signal.memory.get("server") == self._workload
        }

    def observe(self) -> list[Signal]:
        """Return the current signals."""
        if self._before:
            self._wait_for_reload()
        return poll_until(lambda: [*self._read_signals()], self._is_settled, _SCRAPE_WAIT_SECONDS)

    def _get_data(self, path: str, **query: str) -> JsonObject:
        return mapping_or_empty(self._server.json(path, **query), "data")

    def _wait_for_reload(self) -> None:
        write_times = [
            written
            for change in self._context.scope.find_changes(self._workload)
            if change.object.kind in _CONFIGURATION_KINDS and (written := text.parse_utc_time(change.at))
            if change.object.kind != "ConfigMap" or change.object.name in self._mounted_config_maps
        ]

        def has_reloaded() -> bool:
            status = self._get_data("/api/v1/status/runtimeinfo")
            loaded = text.parse_utc_time(str(status.get("lastConfigTime", "")))
            return loaded is None or loaded >= max(write_times) or not status.get("reloadConfigSuccess")

        has_sidecar = len(get_containers(self._context.snapshot.get(self._server.object))) > 1
        if write_times and has_sidecar:
            poll_until(has_reloaded, bool, _RELOAD_WAIT_SECONDS)

    @cached_property
    def _mounted_config_maps(self) -> set[str]:
        volumes = filter_mappings(
            mapping_or_empty(self._context.snapshot.get(self._server.object), "spec").get("volumes")
        )
        projected = [
            source
            for volume in volumes
            for source in filter_mappings(mapping_or_empty(volume, "projected").get("sources"))
        ]
        return {str(mapping_or_empty(source, "configMap").get("name")) for source in (*volumes, *projected)}

    def _is_settled(self, signals: list[Signal]) -> bool:
        """Whether polling can stop: the change affects no earlier signal that is still broken or unknown."""
        objects = {
            ref
            for signal in signals
            if signal.state in {"broken", "unknown"} and signal.name in self._before
            for ref in signal.objects
        }
        return not self._context.scope.find_changes(*objects)

    def _build_signal(
        self, subject: str, sources: tuple[Ref, ...], state: SignalState, detail: str, **memory: str
    ) -> Signal:
        name, objects = f"{subject} in {self._workload}", tuple(dict.fromkeys((*sources, self._workload)))
        return Signal(
            name, objects, state, detail, {"server": str(self._workload), **memory}, rule=SIGNAL_LOST
        )

    def _read_signals(self) -> Iterator[Signal]:
        targets = [*self._read_targets()]
        yield from targets
        yield from self._find_lost_targets(targets)
        yield from self._read_sample_counts(targets)
        yield from self._read_rules()
        yield from self._read_alert_inputs(targets)
        yield from self._read_alert_delivery()

    def _read_alert_delivery(self) -> Iterator[Signal]:
        pods = self._context.snapshot.derived(PodIndex).of
        alertmanagers = tuple(
            ref
            for ref in pods
            if "alertmanager" in self._context.list_images(ref) and self._context.is_running(ref)
        )
        if alertmanagers:
            active = filter_mappings(self._get_data("/api/v1/alertmanagers").get("activeAlertmanagers"))
            detail = f"Prometheus knows {text.pluralize(len(active), 'Alertmanager')}"
            yield self._build_signal("alert delivery", alertmanagers, "works" if active else "broken", detail)

    def _read_targets(self) -> Iterator[Signal]:
        """Yield one signal per scrape pool and workload, because pods and their addresses come and go."""
        snapshot, groups = self._context.snapshot, defaultdict[tuple[str, Ref], list[JsonObject]](list)
        for target in filter_mappings(self._get_data("/api/v1/targets", state="active").get("activeTargets")):
            pod, pool = _get_pod(target), str(target.get("scrapePool"))
            if not pod.name and not TEST_NAMESPACE_PATTERN.fullmatch(pod.namespace):
                groups[pool, self._workload].append(target)
            elif is_ready(snapshot.get(pod) or {"metadata": {}}) and not is_scratch(snapshot, pod):
                groups[pool, snapshot.derived(PodIndex).top(pod)].append(target)
        for (pool, workload), targets in groups.items():
            labels, monitor = mapping_or_empty(targets[0], "discoveredLabels"), prometheus.parse_monitor(pool)
            service = Ref(
                "Service", _get_pod(targets[0]).namespace, labels.get("__meta_kubernetes_service_name", "")
            )
            yield self._build_signal(
                f"the scrape job {pool}" + (f" for {workload}" if workload != self._workload else ""),
                tuple(ref for ref in (workload, service, monitor) if ref in snapshot.objects),
                *self._classify_targets(targets),
                pool=pool,
                workload=str(workload),
                job=str(mapping_or_empty(targets[0], "labels").get("job", "")),
            )

    def _classify_targets(self, targets: list[JsonObject]) -> tuple[SignalState, str]:
        if any(target.get("health") == "up" for target in targets):
            return "works", "a target is up"
        for target in targets:
            pod = self._context.snapshot.get(_get_pod(target))
            scraped = text.parse_utc_time(str(target.get("lastScrape", "")))
            ready = text.parse_utc_time(str(get_condition(pod, "Ready").get("lastTransitionTime", "")))
            # A scrape during the rollout proves nothing.
            if scraped is None or (scraped - (ready or self._context.snapshot.taken)).total_seconds() < 1:
                return "unknown", "a target has not been scraped since the rollout"
        error = _URL_SECRETS.sub("", text.first_line(str(targets[0].get("lastError"))))
        return "broken", f"every target is down ({error})"

    def _find_lost_targets(self, targets: list[Signal]) -> Iterator[Signal]:
        """Yield the earlier scrape jobs that have no target, although they are declared and their workload runs."""
        context, names = self._context, {target.name for target in targets}
        missing = [
            signal for name, signal in self._before.items() if "pool" in signal.memory and name not in names
        ]
        if not missing:
            return
        pools = {
            job.get("job_name")
            for job in filter_mappings(prometheus.get_config(self._server).get("scrape_configs"))
        }
        loaded_monitors = {prometheus.parse_monitor(str(pool)) for pool in pools}
        scraped = {target.memory["workload"] for target in targets if target.state == "works"}
        for signal in missing:
            workload, pool = Ref.read(signal.memory["workload"]), signal.memory["pool"]
            monitor = prometheus.parse_monitor(pool)
            is_declared = pool in pools or (
                monitor in context.snapshot.objects and monitor not in loaded_monitors
            )
            if not (is_declared and context.is_running(workload)):
                continue
            changes = context.scope.find_changes(*signal.objects)
            # Perhaps intended: another job scrapes the workload, the targets were not pods, the scrape annotation
            # changed, or one of the objects was deleted.
            may_be_intended = (
                workload in {*scraped, self._workload}
                or any("prometheus.io/scrape" in field.path for change in changes for field in change.fields)
                or any(map(context.snapshot.lacks, signal.objects))
            )
            advice = f"Compare the selector and port of {monitor} with the pods and their Service."
            # A Prometheus that has just started has not discovered any target yet.
            state = "suspect" if may_be_intended and targets else "broken"
            yield Signal(
                signal.name, signal.objects, state, "it has no target", rule=SIGNAL_LOST, advice=advice
            )

    def _read_sample_counts(self, targets: list[Signal]) -> Iterator[Signal]:
        """A target is also up if its response is empty, or if relabelling drops every sample."""
        samples = prometheus.query(
            self._server, "max by (job) (scrape_samples_post_metric_relabeling and up == 1)"
        )
        for sample in samples:
            job = sample.labels.get("job", "")
            sources = tuple(
                ref for target in targets if target.memory["job"] == job for ref in target.objects
            )
            if not sources:
                continue
            detail = f"a scrape stores {text.pluralize(int(sample.value), 'sample')}"
            signal = self._build_signal(f"the samples of the job {job}", sources, "works", detail)
            if sample.value:
                yield signal
            elif previous := self._before.get(signal.name):
                # A program that has merely restarted may have nothing to report yet.
                is_lost = previous.lost or self._is_reconfigured(*signal.objects)
                yield replace(signal, state="broken" if is_lost else "unknown")

    def _is_reconfigured(self, *refs: Ref) -> bool:
        return any(
            not change.fields or any(_CONFIGURING_FIELD.search(field.path) for field in change.fields)
            for change in self._context.scope.find_changes(*refs)
        )

    def _read_rules(self) -> Iterator[Signal]:
        errors = dict[str, str]()
        for group in rules.list_rule_groups(self._server):
            for rule in filter_mappings(group.get("rules")):
                if rule.get("type") == "alerting" and not errors.get(rule["name"]):
                    errors[rule["name"]] = text.first_line(rule.get("lastError") or "")
        for alert, error in errors.items():
            state = "broken" if error else "works"
            detail = f"its evaluation fails: {error}" if error else "it is loaded"
            yield self._build_signal(f"the alerting rule {alert}", (), state, detail, alert=alert)
        for signal in self._before.values():
            alert = signal.memory.get("alert")
            if alert and alert not in errors and (source := self._alert_sources.get(alert)):
                detail = f"{source} still declares the rule, but Prometheus has not loaded it"
                lost = self._build_signal(f"the alerting rule {alert}", (source,), "broken", detail)
                yield replace(lost, advice="Check the ruleSelector or rule_files of Prometheus.")

    @cached_property
    def _alert_sources(self) -> dict[str, Ref]:
        """The object that declares each alerting rule. A snapshot does not keep the rules' names."""
        api, namespace, sources = self._context.api, self._workload.namespace, dict[str, Ref]()
        for item in api.list("the ConfigMaps", f"/api/v1/namespaces/{namespace}/configmaps"):
            if item["metadata"]["name"] in self._mounted_config_maps:
                alerts = _DECLARED_ALERT.findall("\n".join(mapping_or_empty(item, "data").values()))
                sources.update(dict.fromkeys(alerts, Ref("ConfigMap", namespace, item["metadata"]["name"])))
        if self._context.snapshot.of("PrometheusRule"):
            for item in list_custom_resources(api, prometheus.OPERATOR_API_VERSION, "prometheusrules"):
                ref = Ref("PrometheusRule", item["metadata"]["namespace"], item["metadata"]["name"])
                for group in filter_mappings(mapping_or_empty(item, "spec").get("groups")):
                    for rule in filter_mappings(group.get("rules")):
                        sources[str(rule.get("alert"))] = ref
        return sources

    def _read_alert_inputs(self, targets: list[Signal]) -> Iterator[Signal]:
        """Yield a signal for each metric that an alerting rule reads."""
        alerts_by_selector = {
            selector: alerts
            for selector, alerts in series.map_selectors_to_alerts(self._server).items()
            if not _EVENT_METRIC.fullmatch(selector.metric)
        }
        jobs_by_metric = defaultdict[str, set[str]](set)
        metrics = {selector.metric for selector in alerts_by_selector}
        for labels in series.list_stored_series(self._server, metrics, ("job",)):
            jobs_by_metric[labels["__name__"]].add(labels.get("job", ""))
        for selector, alerts in alerts_by_selector.items():
            jobs = {job for job in jobs_by_metric[selector.metric] if selector.job in {"", job}}
            exporters = tuple(
                Ref.read(target.memory["workload"]) for target in targets if target.memory["job"] in jobs
            )
            subject = f"the metric {selector.metric}"
            if selector.job:
                subject += f" of the job {selector.job}"
            signal = self._build_signal(subject, exporters, "works", "it has series")
            if jobs:
                yield signal
                continue
            previous = self._before.get(signal.name)
            if previous and (state := self._classify_absence(selector, previous, targets)):
                detail = f"the metric has no series, but is read by {text.join_with_and(sorted(alerts), 3)}"
                advice = "Restore the metric and its job label, or update the alerting rules."
                yield Signal(signal.name, previous.objects, state, detail, rule=SIGNAL_LOST, advice=advice)

    def _classify_absence(
        self, selector: Selector, previous: Signal, targets: list[Signal]
    ) -> SignalState | None:
        """Rate a metric that has lost its series. None means that it is merely empty, or its exporter is gone."""
        exporters = {*previous.objects} - {self._workload}
        states = {
            target.state for target in targets if target.memory["workload"] in (exporters or previous.objects)
        }
        if states != {"works"}:
            return "unknown" if states else None  # an exporter is down, or all are gone
        exposing_targets = series.list_exposing_targets(self._server, selector.metric)
        if any(selector.job in {"", job} for job, _ in exposing_targets):
            return None  # a target still declares the metric
        # After a mere restart, a gauge may be missing until it is first set.
        if previous.lost or (exporters and self._is_reconfigured(*previous.objects)):
            return "broken"
        return "suspect" if self._context.scope.find_changes(*previous.objects) else None


def _get_pod(target: JsonObject) -> Ref:
    labels = mapping_or_empty(target, "discoveredLabels")
    return Ref(
        "Pod", labels.get("__meta_kubernetes_namespace", ""), labels.get("__meta_kubernetes_pod_name", "")
    )
