"""Find Service ports whose targetPort does not exist on the selected pods.

Containers need not declare the ports they listen on. An undeclared port number is therefore a problem only if the
port that the container does declare gets no traffic from any Service.

A mismatch that may be harmless is a `suspect` with the check "other".
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from clusterspec.check.health.fields import PodIndex, get_containers, is_ready
from clusterspec.check.health.logs.listen_ports import find_announcement
from clusterspec.check.health.network.addresses import extract_listen_ports
from clusterspec.check.health.network.rules import SELECTOR_TOO_WIDE
from clusterspec.check.health.references.pods import list_pod_references
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.objects import ref_of
from clusterspec.core.text import join_with_and

TARGET_PORT_NOT_FOUND = Rule(
    "TargetPortNotFound",
    summary="A Service's targetPort does not exist on its pods.",
    remediation="Correct its targetPort.",
    failing="The targetPort is 8080, and the container declares only 9090.",
    harmless="The container declares no port, and its probe uses a different port.",
    check="services",
    needs=("Service", "Pod"),
    permanent=True,
)
PROTOCOL_MISMATCH = Rule(
    "ProtocolMismatch",
    summary="A Service port uses UDP while the container port uses TCP, or the reverse.",
    remediation="Set the Service port and the container port to the protocol that the application uses.",
    failing="The only port of a website's Service has `protocol: UDP`.",
    harmless="A DNS server's Service exposes port 53 for TCP and UDP, and its container declares only TCP.",
    check="services",
    needs=("Service", "Pod"),
    permanent=True,
)
SCRAPE_PORT_NOT_FOUND = Rule(
    "ScrapePortNotFound",
    summary="The `prometheus.io/port` annotation is set to the Service port, but Prometheus scrapes the pods directly.",
    remediation="Set the prometheus.io/port annotation to the container port.",
    failing="`prometheus.io/port` is 80, and the pods listen on 9090.",
    harmless="The annotation is 9090.",
    check="services",
    level="warning",
    needs=("Service", "Pod"),
)

Port = tuple[int | str, str]
"""A number or a name, and a protocol."""
# Names of ports: metrics, http-metrics, healthz, pprof
_AUXILIARY = re.compile(r"metrics|prom|health|probe|pprof|debug")


class _Target(NamedTuple):
    number_or_name: int | str
    protocol: str


def _get_target_port(port: JsonObject) -> _Target:
    return _Target(port.get("targetPort") or port["port"], port.get("protocol", "TCP"))


def _get_port_aliases(declared: JsonObject) -> set[Port]:
    return {
        (declared[key], declared.get("protocol", "TCP"))
        for key in ("containerPort", "name")
        if key in declared
    }


def _get_declared_ports(pod: JsonObject) -> set[Port]:
    return {
        port
        for container in get_containers(pod)
        for declared in get_list(container, "ports")
        for port in _get_port_aliases(declared)
    }


def _get_probed_ports(pod: JsonObject) -> set[Port]:
    probe_ports = (
        get_mapping(container, probe, handler).get("port")
        for container in get_containers(pod)
        for probe in ("readinessProbe", "livenessProbe", "startupProbe")
        for handler in ("httpGet", "tcpSocket", "grpc")
    )
    return {(number, "TCP") for number in probe_ports if isinstance(number, int)}


def _list_main_ports(pod: JsonObject) -> list[JsonObject]:
    """Return the first container's ports, excluding metrics, health and debug ports."""
    declared = [port for container in get_containers(pod)[:1] for port in get_list(container, "ports")]
    return [port for port in declared if not _AUXILIARY.search(port.get("name", ""))]


def _list_config_maps(snapshot: Snapshot, namespace: str, pod: JsonObject) -> set[Ref]:
    references = list_pod_references(snapshot, namespace, pod)
    return {reference.target for reference in references if reference.target.kind == "ConfigMap"}


def _is_in_settings(snapshot: Snapshot, namespace: str, pod: JsonObject, number: int) -> bool:
    settings: list[str] = []
    for container in get_containers(pod):
        settings += (*(container.get("command") or ()), *(container.get("args") or ()))
        settings += (variable.get("value", "") for variable in get_list(container, "env"))
    for config_map in _list_config_maps(snapshot, namespace, pod):
        settings += get_mapping(snapshot.get(config_map), "data").values()
    return any(
        str(number) == text.rpartition("=")[2] or number in extract_listen_ports(text) for text in settings
    )


def index_undeclared_target_ports(snapshot: Snapshot) -> Mapping[Ref, set[int]]:
    """Return, for each pod that declares ports, the other port numbers that Services send traffic to."""
    ports_by_pod = defaultdict[Ref, set[int]](set)
    for service, item in snapshot.of("Service").items():
        targets: set[Port] = {_get_target_port(port) for port in get_list(item, "spec", "ports")}
        selector = get_mapping(item, "spec", "selector")
        for ref in snapshot.derived(PodIndex).labelled(service.namespace, selector):
            pod = snapshot.get(ref)
            if (
                ref.kind == "Pod"
                and (undeclared := targets - _get_declared_ports(pod))
                and _list_main_ports(pod)
            ):
                unprobed = undeclared - _get_probed_ports(pod)
                ports_by_pod[ref].update(number for number, _ in unprobed if isinstance(number, int))
    return ports_by_pod


def _is_announced_in_log(snapshot: Snapshot, pod: JsonObject, number: int) -> bool:
    """Whether the log of the pod, or of one of its replicas, says that it listens on the port."""
    pods = snapshot.derived(PodIndex)
    workload = pods.top(ref_of(pod))
    return any(
        find_announcement(log.text, number)
        for log in snapshot.logs
        if not log.previous and pods.top(log.pod) == workload
    )


class ServicePortChecker:
    """Compares a Service's ports with its pods' ports.

    `users` is a function that returns the objects that use a given Service port.
    """

    def __init__(
        self,
        snapshot: Snapshot,
        ref: Ref,
        pods: Mapping[Ref, JsonObject],
        users: Callable[[JsonObject], tuple[Ref, ...]],
    ) -> None:
        self._snapshot, self._ref, self._users = snapshot, ref, users
        self._spec = get_mapping(snapshot.get(ref), "spec")
        self._ports = get_list(self._spec, "ports")
        # Keep one representative pod per workload and set of declared ports.
        representative_pods = {
            (snapshot.derived(PodIndex).top(name), frozenset(_get_declared_ports(pod))): pod
            for name, pod in pods.items()
        }
        self._pods = [(workload, pod) for (workload, _), pod in representative_pods.items()]

    def _has_port(self, pod: JsonObject, target: _Target) -> bool | None:
        """Whether a pod has a port; None if unknown. A probe can confirm a port but never rule one out.

        An undeclared number also counts if the pod's settings or log mention it. It is ruled out if the pod declares it
        for another protocol, or declares another main port and all its ConfigMaps could be searched.
        """
        snapshot, namespace = self._snapshot, self._ref.namespace
        number, declared = target.number_or_name, _get_declared_ports(pod)
        if target in declared or target in _get_probed_ports(pod):
            return True
        if isinstance(number, str) or any(number == other for other, _ in declared):
            return False
        if _is_in_settings(snapshot, namespace, pod, number) or _is_announced_in_log(snapshot, pod, number):
            return True
        unread = any(
            config_map not in snapshot.objects and not snapshot.lacks(config_map)
            for config_map in _list_config_maps(snapshot, namespace, pod)
        )
        return False if _list_main_ports(pod) and not unread else None

    def findings(self) -> Iterator[Finding]:
        """Yield the findings for every Service port."""
        for port in self._ports:
            yield from self._check_port(port)
            yield from self._check_scrape_annotation(port)

    def _check_port(self, port: JsonObject) -> Iterator[Finding]:
        """Report a selector that matches pods with and without the port, else a wrong protocol or a missing port."""
        target = _get_target_port(port)
        results = [(workload, pod, self._has_port(pod, target)) for workload, pod in self._pods]
        with_port = {workload for workload, _, has_port in results if has_port}
        # Kubernetes omits pods that lack a named targetPort from the endpoints.
        if with_port and isinstance(target.number_or_name, str):
            return
        others = [
            (workload, pod, has_port) for workload, pod, has_port in results if workload not in with_port
        ]
        if not others:
            return
        certainly_without = [
            (workload, pod, has_port) for workload, pod, has_port in others if has_port is False
        ]
        workload, pod, _ = (certainly_without or others)[0]
        certain, declared = bool(certainly_without), _get_declared_ports(pod)
        if with_port:
            yield self._build_wide_selector_finding(port, workload, pod, certain=certain)
        elif (target.number_or_name, "TCP" if target.protocol == "UDP" else "UDP") in declared:
            yield from self._check_protocol(port, workload, pod)
        elif certain or declared or _get_probed_ports(pod):
            yield self._build_missing_port_finding(port, workload, pod, certain=certain)

    def _describe_mismatch(self, port: JsonObject, workload: Ref, pod: JsonObject) -> str:
        names = {
            (declared.get("containerPort"), declared.get("protocol", "TCP")): declared.get("name")
            for container in get_containers(pod)
            for declared in get_list(container, "ports")
        }
        ports: list[str] = []
        for number, protocol in {*names, *_get_probed_ports(pod)}:
            text = str(number) if protocol == "TCP" else f"{number}/{protocol}"
            name = names.get((number, protocol))
            ports.append(f"{text} ({name})" if name else text)
        exposed = f"only expose {join_with_and(sorted(ports))}" if ports else "declare no port"
        return (
            f"its port {port['port']} maps to targetPort {_get_target_port(port).number_or_name}, but it selects "
            f"the pods of {workload}, which {exposed}"
        )

    def _needed_by(self, port: JsonObject) -> tuple[Ref, ...]:
        """Return the objects that a broken port affects; empty (all clients) if it is the Service's only port."""
        return (self._users(port) or (self._ref,)) if len(self._ports) > 1 else ()

    def _build_wide_selector_finding(
        self, port: JsonObject, workload: Ref, pod: JsonObject, *, certain: bool
    ) -> Finding:
        """Build the finding for a selector that also matches a workload without the port.

        Clients may exist that no object mentions, so an unused port is reported too, unless it is optional or the pod
        is unready or belongs to a Job. It is a problem if the pod certainly lacks the port, and either the port is in
        use or the pod has its own Service.
        """
        used = bool(self._users(port))
        serves_another_port = any(self._has_port(pod, _get_target_port(other)) for other in self._ports)
        is_auxiliary = serves_another_port and _AUXILIARY.search(port.get("name", ""))
        is_optional_port = is_auxiliary or self._spec.get("clusterIP") == "None"
        is_long_lived = workload.kind not in {"Job", "CronJob"}
        reported = used or (is_ready(pod) and is_long_lived and not is_optional_port)
        has_own_service = not serves_another_port and any(
            self._is_targeted(pod, _get_port_aliases(declared)) for declared in _list_main_ports(pod)
        )
        return Finding.of(
            SELECTOR_TOO_WIDE,
            self._ref,
            self._describe_mismatch(port, workload, pod),
            check=None if reported else "other",
            level="problem" if certain and (used or has_own_service) else "warning",
            related=(workload,),
            needed_by=self._needed_by(port),
            suspect=not reported,
        )

    def _check_protocol(self, port: JsonObject, workload: Ref, pod: JsonObject) -> Iterator[Finding]:
        number, protocol = _get_target_port(port)
        other = "TCP" if protocol == "UDP" else "UDP"
        # A DNS server listens on both protocols but often declares only one. A named port must match exactly.
        if isinstance(number, str) or not self._is_targeted(pod, {(number, other)}):
            yield Finding.of(
                PROTOCOL_MISMATCH,
                self._ref,
                f"its port {port['port']} has the protocol {protocol}, "
                f"but the pods of {workload} have port {number} only for {other}",
                remediation="Set the Service and container ports to the application's protocol: "
                f"`{self._ref.kubectl('edit')}`",
                related=(workload,),
                needed_by=self._needed_by(port),
            )

    def _build_missing_port_finding(
        self, port: JsonObject, workload: Ref, pod: JsonObject, *, certain: bool
    ) -> Finding:
        """Build the finding. It is only a suspect if the port may exist after all (not `certain`), or is optional.

        It is a problem, not a warning, if the targetPort is a name, or if the pod declares a port that was probably
        meant.
        """
        target = _get_target_port(port).number_or_name
        by_name = isinstance(target, str)
        another_port_works = any(self._has_port(pod, _get_target_port(other)) for other in self._ports)
        # Charts add ports that nothing uses, and a headless Service is only a name for its pods.
        is_optional_port = not self._users(port) and (
            another_port_works or self._spec.get("clusterIP") == "None"
        )
        is_only_named_port = by_name and len(self._ports) == 1
        reported = certain and (is_only_named_port or not is_optional_port)
        has_unused_port = any(
            not self._is_targeted(pod, _get_port_aliases(declared)) for declared in _list_main_ports(pod)
        )
        is_mistake = by_name or (certain and (has_unused_port or self._is_meant_for(port, pod)))
        advice = f"Correct its targetPort, or the containerPort if the application does listen on {target}."
        return Finding.of(
            TARGET_PORT_NOT_FOUND,
            self._ref,
            self._describe_mismatch(port, workload, pod),
            remediation=None if by_name else advice,
            check=None if reported else "other",
            level="problem" if is_mistake else "warning",
            related=(workload,),
            needed_by=self._needed_by(port),
            suspect=not reported,
        )

    @staticmethod
    def _is_meant_for(port: JsonObject, pod: JsonObject) -> bool:
        """Whether the pod declares the Service port's own number or name, which suggests a mistyped targetPort."""
        port_aliases = {(port.get(key), port.get("protocol", "TCP")) for key in ("port", "name")}
        return not port_aliases.isdisjoint(_get_declared_ports(pod))

    def _is_targeted(self, pod: JsonObject, aliases: set[Port]) -> bool:
        """Whether this Service, or any Service that is not headless, targets the pod port with these aliases."""
        for ref, service in self._snapshot.of("Service", self._ref.namespace).items():
            spec = get_mapping(service, "spec")
            selector = get_mapping(spec, "selector")
            selects = selector and selector.items() <= labels_of(pod).items()
            is_relevant = ref == self._ref or spec.get("clusterIP") != "None"
            if (
                selects
                and is_relevant
                and any(_get_target_port(port) in aliases for port in get_list(spec, "ports"))
            ):
                return True
        return False

    def _check_scrape_annotation(self, port: JsonObject) -> Iterator[Finding]:
        """Report a `prometheus.io/port` that only the Service exposes: Prometheus scrapes the pods directly."""
        annotations = get_mapping(self._snapshot.get(self._ref), "metadata", "annotations")
        scraped = annotations.get("prometheus.io/scrape") == "true" and annotations.get("prometheus.io/port")
        target = _get_target_port(port).number_or_name
        if scraped != str(port["port"]) or target == port["port"]:
            return
        if all(self._has_port(pod, _Target(port["port"], "TCP")) is False for _, pod in self._pods):
            message = (
                f"its annotation prometheus.io/port is set to the Service port {scraped}, "
                f"but Prometheus scrapes its pods, which listen on {target}"
            )
            yield Finding.of(SCRAPE_PORT_NOT_FOUND, self._ref, message, latent=True)
