"""Find Services without a ready pod. `load_balancers` checks addresses; `service_ports` checks ports.

A state that may be intended gets the check "other".
"""

import difflib
import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from clusterspec.check.health.fields import (
    PodIndex,
    get_desired_replicas,
    get_pod_template,
    is_alive,
    is_ready,
    to_single_line,
)
from clusterspec.check.health.logs.quotes import quote_log
from clusterspec.check.health.network import load_balancers
from clusterspec.check.health.network.service_ports import ServicePortChecker
from clusterspec.check.health.nodes import absent_pods
from clusterspec.check.health.references import messages
from clusterspec.check.health.references.index import ReferenceIndex
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.check.health.workloads import idle
from clusterspec.core.findings.finding import Evidence, Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import get_condition
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.status import parse_timestamp
from clusterspec.core.text import join_with_and

NO_READY_ENDPOINTS = Rule(
    "NoReadyEndpoints",
    summary="A Service has no ready pod. This is only a warning if the Service is unused and its workload is "
    "scaled to zero.",
    remediation="Get its pods ready.",
    failing="The only pod behind a Service crashes.",
    harmless="One of a Service's two pods is ready, and the other is starting.",
    check="services",
    needs=("Service", "Pod"),
)
NO_ENDPOINTS = Rule(
    "NoEndpoints",
    summary="A Service that is in use has neither a selector nor a ready endpoint.",
    remediation="Add a selector to the Service, or create an EndpointSlice for it.",
    failing="An Ingress routes to a Service without a selector, whose EndpointSlice is empty.",
    harmless="Its EndpointSlice has the address of a machine outside the cluster.",
    check="services",
    needs=("Service", "EndpointSlice"),
)
ENDPOINTS_STALE = Rule(
    "EndpointsStale",
    summary="A Service's pods are ready but are missing from its EndpointSlices.",
    remediation="Check kube-controller-manager.",
    failing="A pod has been ready for an hour, and the EndpointSlice is empty.",
    harmless="The pod has been ready for five seconds.",
    check="services",
    grace=60,
    needs=("Service", "Pod", "EndpointSlice"),
)
SELECTOR_MATCHES_NO_POD = Rule(
    "SelectorMatchesNoPod",
    summary="A Service's selector matches no pod. This is only a warning if the Service is unused, no pod has "
    "similar labels, and it did not lose its endpoints within the last hour.",
    remediation="Correct the Service's selector or the pod labels so that they match.",
    failing="A Service selects `version=v2`, and the pods have `version=v1`.",
    harmless="The selector uses a label that is not in the pod template but that an operator has added to a pod.",
    check="services",
    needs=("Service", "Pod"),
)

_API_SERVER = Ref("Service", "default", "kubernetes")
# Service discovery errors: "No instances available for orders", "no healthy upstream"
_NO_SERVER = re.compile(r"(?i)\bno (?:\w+ )?(?:instance|server|upstream|provider|host)s?\b")
# app, k8s-app, app.kubernetes.io/name, app.kubernetes.io/component
_APPLICATION_LABEL = re.compile(r"(?:.*[/.-])?(?:app|name|component|service)")
_MIN_SIMILARITY = 0.7
_LAST_CHANGE_KEY = "endpoints.kubernetes.io/last-change-trigger-time"
_LEFTOVER_SECONDS = 3600


def analyze(snapshot: Snapshot) -> Iterator[Finding]:
    """Yield the findings of all Services."""
    for ref, item in snapshot.of("Service").items():
        if (
            get_mapping(item, "spec").get("type") != "ExternalName"
            and "deletionTimestamp" not in item["metadata"]
        ):
            yield from Service(snapshot, ref).findings()


def _index_endpoint_slices(snapshot: Snapshot) -> Mapping[Ref, list[JsonObject]]:
    slices_by_service = defaultdict[Ref, list[JsonObject]](list)
    for ref, item in snapshot.of("EndpointSlice").items():
        slices_by_service[
            Ref("Service", ref.namespace, labels_of(item).get("kubernetes.io/service-name", ""))
        ].append(item)
    return slices_by_service


@dataclass(frozen=True)
class Service:
    """Looks up and checks the pods, workloads and endpoints of one Service in a cluster snapshot."""

    snapshot: Snapshot
    ref: Ref

    @property
    def spec(self) -> JsonObject:
        """The Service's spec."""
        return get_mapping(self.snapshot.get(self.ref), "spec")

    def pods(self) -> dict[Ref, JsonObject]:
        """Return the selected pods that have neither terminated nor been deleted."""
        selected = self.snapshot.derived(PodIndex).labelled(
            self.ref.namespace, get_mapping(self.spec, "selector")
        )
        return {ref: pod for ref in selected if ref.kind == "Pod" and is_alive(pod := self.snapshot.get(ref))}

    def workloads(self) -> list[Ref]:
        """Return the workloads whose pods or pod templates match the selector."""
        pods = self.snapshot.derived(PodIndex)
        selected = pods.labelled(self.ref.namespace, get_mapping(self.spec, "selector"))
        active_refs = (ref for ref in selected if ref.kind != "Pod" or is_alive(self.snapshot.get(ref)))
        return list(dict.fromkeys(map(pods.top, active_refs)))

    def slices(self) -> list[JsonObject]:
        """Return the Service's EndpointSlices."""
        return self.snapshot.derived(_index_endpoint_slices).get(self.ref, [])

    def _users(self, port: JsonObject | None = None) -> tuple[Ref, ...]:
        """Return the objects that refer to the Service or to `port`, excluding its own workloads."""
        port_aliases = {0, port["port"], port.get("name")} if port else None
        own_workloads = {*self.workloads()}
        return tuple(
            dict.fromkeys(
                user
                for user, reference in self.snapshot.derived(ReferenceIndex).to.get(self.ref, ())
                if user not in own_workloads and (port_aliases is None or reference.port in port_aliases)
            )
        )

    def _is_used(self) -> bool:
        return bool(self._users()) or self.spec.get("type") in {"LoadBalancer", "NodePort"}

    def _has_ready_endpoint(self) -> bool:
        endpoints = (
            endpoint for endpoint_slice in self.slices() for endpoint in get_list(endpoint_slice, "endpoints")
        )
        return any(get_mapping(endpoint, "conditions").get("ready") is not False for endpoint in endpoints)

    def findings(self) -> Iterator[Finding]:
        """Yield all findings for the Service."""
        pods = self.pods()
        yield from load_balancers.check_external_address(self.snapshot, self.ref, pods)
        if not self.spec.get("selector"):
            yield from self._check_manual_endpoints()
            return
        if pods:
            yield from ServicePortChecker(self.snapshot, self.ref, pods, self._users).findings()
        ready = [pod for pod in pods.values() if is_ready(pod) or self.spec.get("publishNotReadyAddresses")]
        if ready:
            yield from self._check_stale_endpoints(ready)
        elif self._is_on_absent_nodes():
            return
        elif pods:
            yield from self._report_unready_pods(pods)
        elif self.snapshot.knows("Pod", self.ref.namespace) and not idle.is_intentionally_idle(
            self.snapshot, self.ref
        ):
            yield from self._report_missing_pods()

    def _is_on_absent_nodes(self) -> bool:
        """Whether all of the Service's workloads are down only because optional nodes are offline."""
        workloads = self.workloads()
        return bool(workloads) and all(
            absent_pods.is_offline_with_nodes(self.snapshot, workload) for workload in workloads
        )

    def _check_manual_endpoints(self) -> Iterator[Finding]:
        can_check = self.snapshot.knows("EndpointSlice", self.ref.namespace) and self.ref != _API_SERVER
        if (
            can_check
            and not self._has_ready_endpoint()
            and not idle.is_intentionally_idle(self.snapshot, self.ref)
        ):
            check = None if self._is_used() else "other"
            yield Finding.of(NO_ENDPOINTS, self.ref, "it has no selector and no ready endpoint", check=check)

    def _check_stale_endpoints(self, ready: list[JsonObject]) -> Iterator[Finding]:
        if not self.slices() or self._has_ready_endpoint():
            return
        ages = (self.snapshot.age(get_condition(pod, "Ready").get("lastTransitionTime")) for pod in ready)
        yield Finding.of(
            ENDPOINTS_STALE,
            self.ref,
            "its pods are ready but are missing from its EndpointSlices",
            because=self.snapshot.derived(PodIndex).labelled(
                "kube-system", {"component": "kube-controller-manager"}
            ),
            young=max(ages) < ENDPOINTS_STALE.grace,
        )

    def _report_unready_pods(self, pods: Mapping[Ref, JsonObject]) -> Iterator[Finding]:
        workloads = self.workloads()
        unneeded = self._has_no_replicas(workloads) and not self._is_used()
        yield Finding.of(
            NO_READY_ENDPOINTS,
            self.ref,
            f"none of its {len(pods)} pods is ready",
            check="other" if unneeded else None,
            related=workloads,
            because=workloads,
        )

    def _has_no_replicas(self, workloads: Iterable[Ref]) -> bool:
        return all(
            workload.kind in {"Job", "CronJob"}
            or not get_desired_replicas(workload, self.snapshot.get(workload))
            for workload in workloads
        )

    def _report_missing_pods(self) -> Iterator[Finding]:
        workloads, pods = self.workloads(), self.snapshot.derived(PodIndex)
        outdated = [pod for workload in workloads for pod, _ in pods.alive(workload)]
        if not workloads:
            yield self._report_unmatched_selector()
        elif outdated:
            yield self._report_outdated_labels(outdated[0])
        elif self._has_no_replicas(workloads):
            yield from self._report_scaled_to_zero(workloads)
        else:
            message = f"{join_with_and([*map(str, workloads)])} has no pod"
            yield Finding.of(NO_READY_ENDPOINTS, self.ref, message, related=workloads, because=workloads)

    def _report_scaled_to_zero(self, workloads: list[Ref]) -> Iterator[Finding]:
        """Report a Service whose workloads are scaled to zero.

        Clients may use service discovery, so the Service can be needed although no object refers to it.
        """
        if any(idle.is_zero_intended(self.snapshot, workload) for workload in workloads):
            return
        scaled = [workload for workload in workloads if workload.kind in {"Deployment", "StatefulSet"}]
        autoscalers = [ref for workload in scaled for ref in idle.autoscalers_of(self.snapshot, workload)]
        service_errors, connection_errors = self._find_connection_errors() if scaled else ([], [])
        needed = self._is_used() or bool(service_errors)
        message, advice = f"{join_with_and([*map(str, workloads)])} has no pod", None
        if scaled:
            message += ", since it is scaled to zero"
            advice = f"If this is unintended, scale up the workload: `{scaled[0].kubectl('scale', '--replicas=1')}`"
        yield Finding.of(
            NO_READY_ENDPOINTS,
            self.ref,
            message,
            *(service_errors or connection_errors)[-1:],
            remediation=advice,
            check=None if needed or scaled else "other",
            level="problem" if needed else "warning",
            related=workloads,
            because=(*autoscalers, *workloads),
            suspect=bool(connection_errors) and not needed,
            since=self._get_empty_since(),
        )

    def _find_connection_errors(self) -> tuple[list[Evidence], list[Evidence]]:
        """Return the namespace's logged connection errors: those that name this Service, and all of them."""
        name = re.compile(rf"(?<![\w.-]){re.escape(self.ref.name)}(?![\w-])")
        errors = [
            quote_log(log.pod, log.container, to_single_line(error))
            for log in self.snapshot.logs
            if log.pod.namespace == self.ref.namespace
            for error in log.errors.splitlines()
        ]
        connection_errors = [
            error
            for error in errors
            if messages.NO_CONNECTION.search(error.text) or _NO_SERVER.search(error.text)
        ]
        return [error for error in connection_errors if name.search(error.text)], connection_errors

    def _report_outdated_labels(self, pod: Ref) -> Finding:
        workload = self.snapshot.derived(PodIndex).top(pod)
        selector, pod_labels = get_mapping(self.spec, "selector"), labels_of(self.snapshot.get(pod))
        differing = (
            f"{key}={pod_labels[key]} instead of {value}" if key in pod_labels else f"no label {key}"
            for key, value in selector.items()
            if pod_labels.get(key) != value
        )
        return Finding.of(
            SELECTOR_MATCHES_NO_POD,
            self.ref,
            f"it selects the template of {workload}, but the running pod {pod.name} has {join_with_and([*differing])}",
            remediation=f"`{workload.kubectl('describe')}`",
            related=(workload, pod),
            because=(workload,),
        )

    def _find_closest_pod(self) -> Ref | None:
        """Return a pod of the workload named like the Service, or else the best partial match of the selector."""
        pods = self.snapshot.derived(PodIndex)
        matching_label_counts = Counter(
            ref
            for key, value in get_mapping(self.spec, "selector").items()
            for ref in pods.labelled(self.ref.namespace, {key: value})
            if ref.kind == "Pod"
        )
        same_name_pods = (pods.of[workload][0] for workload in self._find_same_name_workloads())
        candidates = sorted(matching_label_counts, key=lambda ref: (-matching_label_counts[ref], ref))
        return next(same_name_pods, None) or next(filter(self._is_likely_target, candidates), None)

    def _is_likely_target(self, pod: Ref) -> bool:
        """Whether the selector was probably intended for this pod.

        All components of a release share some labels, so only application and component labels tell them apart.
        If the pod and the selector share no such key, the pod qualifies unless a Service already selects it.
        """
        selector, pod_labels = get_mapping(self.spec, "selector"), labels_of(self.snapshot.get(pod))
        similarities = [
            difflib.SequenceMatcher(None, selector[key], pod_labels[key]).ratio() >= _MIN_SIMILARITY
            for key in selector.keys() & pod_labels.keys()
            if _APPLICATION_LABEL.fullmatch(key)
        ]
        if similarities:
            return all(similarities)
        services = self.snapshot.of("Service", pod.namespace).values()
        selectors = (get_mapping(service, "spec", "selector") for service in services)
        return not any(other and other.items() <= pod_labels.items() for other in selectors)

    def _get_empty_since(self) -> str:
        """Return when the Service lost its last endpoint or was created without one; "" if unknown."""
        changes: list[str] = []
        for endpoint_slice in self.slices():
            annotations = get_mapping(endpoint_slice, "metadata", "annotations")
            writes = (
                write.get("time", "") for write in get_list(endpoint_slice, "metadata", "managedFields")
            )
            changes.append(annotations.get(_LAST_CHANGE_KEY) or max(writes, default=""))
        return max(filter(parse_timestamp, changes), default="")

    def _find_same_name_workloads(self) -> list[Ref]:
        workloads = self.snapshot.derived(PodIndex).of
        return [ref for ref in workloads if (ref.namespace, ref.name) == (self.ref.namespace, self.ref.name)]

    def _report_unmatched_selector(self) -> Finding:
        """Report a selector that matches nothing, and name the closest pod. A long-unused Service is only a warning."""
        snapshot, selector = self.snapshot, get_mapping(self.spec, "selector")
        message = f"no pod has the labels {_format_labels(selector)}"
        related: list[Ref] = []
        selects_by_role = False
        if nearest := self._find_closest_pod():
            pod_labels, workload = labels_of(snapshot.get(nearest)), snapshot.derived(PodIndex).top(nearest)
            differing = [key for key in selector if pod_labels.get(key) != selector[key]]
            conflicting = {key: pod_labels[key] for key in differing if key in pod_labels}
            shown = conflicting or {key: value for key, value in pod_labels.items() if "hash" not in key}
            message += f"; the pods of {workload} have {_format_labels(shown)}"
            related = [workload]
            # An operator gives these labels to a primary or a standby, and there may be no standby.
            template_labels = labels_of(get_pod_template(snapshot.get(workload)))
            selects_by_role = all(key in pod_labels and key not in template_labels for key in differing)
        owners = get_list(snapshot.get(self.ref), "metadata", "ownerReferences")
        may_be_intended = (
            selects_by_role
            or owners
            or (self.spec.get("clusterIP") == "None" and not self._find_same_name_workloads())
        )
        since = self._get_empty_since()
        client_errors, _ = self._find_connection_errors()
        is_wanted = related or client_errors or self._is_used()
        is_leftover = not is_wanted and snapshot.age(since) > _LEFTOVER_SECONDS
        leftover_advice = (
            "Delete the Service if it is no longer needed; no object refers to it."
            if since
            else "Check whether its application was removed on purpose."
        )
        return Finding.of(
            SELECTOR_MATCHES_NO_POD,
            self.ref,
            message,
            *client_errors[-1:],
            remediation=leftover_advice if is_leftover else None,
            check="other" if may_be_intended and not self._is_used() else None,
            level="warning" if is_leftover else None,
            since=since,
            related=related,
            because=related if selects_by_role else (),
        )


def _format_labels(label_values: Mapping[str, str]) -> str:
    return ", ".join(f"{key}={value}" for key, value in label_values.items()) or "no labels"
