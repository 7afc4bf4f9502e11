"""Reads nodes, pods, workloads and Services from the Kubernetes API as small, comparable dataclasses.

The list functions read all namespaces if `namespace` is "". See also `probes.kubernetes`.
"""

from dataclasses import dataclass, field
from datetime import datetime

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.core.kube.rollouts import RolloutStatus
from clusterspec.core.kube.status import is_condition_true, parse_timestamp
lazy from clusterspec.probes.cluster.kubeapi import Api

_ROLE_LABEL_PREFIX = "node-role.kubernetes.io/"
_EXCLUDE_FROM_LB_LABEL = "node.kubernetes.io/exclude-from-external-load-balancers"
_PLURAL = {"Deployment": "deployments", "DaemonSet": "daemonsets", "StatefulSet": "statefulsets"}


@dataclass(frozen=True, slots=True)
class Condition:
    """A condition of an object; status is "True", "False" or "Unknown". The message is not compared."""

    type: str
    status: str
    reason: str = ""
    message: str = field(default="", compare=False)

    def __str__(self) -> str:
        detail = ": ".join(part for part in (self.reason, self.message) if part)
        return f"{self.type}={self.status}" + (f" ({detail})" if detail else "")


@dataclass(frozen=True, slots=True)
class Node:
    """A summary of a Node.

    Attributes:
        reason: The Ready condition, formatted as text.
        internal_addresses: The InternalIP addresses, in the API's order.
        roles: The suffixes of the `node-role.kubernetes.io/` labels, plus a control-plane role from the label
            `kubernetes.io/role`.
        pod_cidr: The pod CIDR; on a dual-stack node, the IPv4 one.
        taints: The taints as sorted "KEY=VALUE:EFFECT" strings.
        balanced: False if a label excludes the node from external load balancers.

    """

    name: str
    ready: bool
    reason: str = field(default="", compare=False)
    internal_addresses: tuple[str, ...] = ()
    roles: frozenset[str] = frozenset()
    kubelet_version: str = ""
    pod_cidr: str = ""
    conditions: tuple[Condition, ...] = ()
    taints: tuple[str, ...] = ()
    schedulable: bool = True
    balanced: bool = True

    @property
    def ipv4(self) -> tuple[str, ...]:
        """The node's internal IPv4 addresses."""
        return tuple(address for address in self.internal_addresses if ":" not in address)

    def __str__(self) -> str:
        state = "Ready" if self.ready else f"not Ready, {self.reason}"
        return f"{self.name} {state}" + ("" if self.schedulable else ", cordoned")


@dataclass(frozen=True, slots=True)
class Pod:
    """A summary of a Pod.

    Attributes:
        reason: Why containers are waiting or have terminated, such as "CrashLoopBackOff".
        sysctls: The sorted names of the sysctls in the pod's security context.

    """

    name: str
    namespace: str
    node: str
    phase: str
    ready: bool
    restarts: int = 0
    ip: str = ""
    started: datetime | None = None
    reason: str = ""
    terminating: bool = False
    sysctls: tuple[str, ...] = ()

    def __str__(self) -> str:
        state = "Terminating" if self.terminating else "Ready" if self.ready else f"{self.phase}, not Ready"
        detail = f" ({self.reason})" if self.reason else ""
        restart_note = f", restarted {self.restarts} times" if self.restarts else ""
        return f"{self.namespace}/{self.name} on {self.node or 'no node'}: {state}{detail}{restart_note}"


@dataclass(frozen=True, slots=True)
class Workload:
    """The pod counts of a Deployment, DaemonSet or StatefulSet.

    Attributes:
        current: Whether the counts reflect the latest spec, according to `observedGeneration`.
        surge: The number of pods beyond the desired number. In a stuck rollout, the ready pods may all be old ones.

    """

    kind: str
    namespace: str
    name: str
    desired: int
    ready: int
    updated: int
    current: bool = True
    surge: int = 0

    @property
    def complete(self) -> bool:
        """All desired pods exist, are ready, and have the latest specification."""
        return self.current and self.desired == self.ready == self.updated

    def __str__(self) -> str:
        old = "" if self.current else ", of an older specification"
        updated = "" if self.updated == self.desired else f", {self.updated} up to date"
        updated += f", {self.surge} not yet replaced or removed" if self.surge else ""
        return f"{self.kind} {self.namespace}/{self.name}: {self.ready} of {self.desired} ready{updated}{old}"


@dataclass(frozen=True, slots=True)
class Port:
    """A port of a Service. `target` is the targetPort, and `node_port` is 0 if there is no node port."""

    port: int
    protocol: str = "TCP"
    name: str = ""
    target: str = ""
    node_port: int = 0

    def __str__(self) -> str:
        return f"{self.port}/{self.protocol}"


@dataclass(frozen=True, slots=True)
class Service:
    """A summary of a Service. `external_addresses` are its load balancer's IPs or hostnames, sorted."""

    name: str
    namespace: str
    type: str
    cluster_ip: str = ""
    external_addresses: tuple[str, ...] = ()
    external_traffic_policy: str = ""
    ports: tuple[Port, ...] = ()

    def __str__(self) -> str:
        outside = f", outside {', '.join(self.external_addresses)}" if self.external_addresses else ""
        ports = ", ".join(str(port) for port in self.ports)
        return (
            f"{self.type} {self.namespace}/{self.name} at {self.cluster_ip}{outside}, ports {ports or 'none'}"
        )


def nodes(api: Api) -> tuple[Node, ...]:
    """Return all nodes, sorted by name."""
    return tuple(sorted(map(_parse_node, api.list("the nodes", "/api/v1/nodes")), key=lambda node: node.name))


def pods(api: Api, namespace: str = "", selector: str = "") -> tuple[Pod, ...]:
    """Return the pods of a namespace, sorted; `selector` is a label selector."""
    description = f"the pods of {namespace or 'all namespaces'}" + (f" with {selector}" if selector else "")
    items = api.list(description, _build_path("/api/v1", namespace, "pods"), labelSelector=selector)
    return tuple(sorted(map(_parse_pod, items), key=lambda pod: (pod.namespace, pod.name)))


def services(api: Api, namespace: str = "") -> tuple[Service, ...]:
    """Return the services of a namespace, sorted."""
    items = api.list(
        f"the services of {namespace or 'all namespaces'}", _build_path("/api/v1", namespace, "services")
    )
    return tuple(sorted(map(_parse_service, items), key=lambda entry: (entry.namespace, entry.name)))


def service(api: Api, namespace: str, name: str) -> Service | None:
    """Return one service; None if it does not exist."""
    path = f"{_build_path('/api/v1', namespace, 'services')}/{name}"
    manifest = api.get(f"service {namespace}/{name}", path, optional=True)
    return None if manifest is None else _parse_service(manifest)


def workloads(api: Api, namespace: str = "") -> tuple[Workload, ...]:
    """Return the Deployments, DaemonSets and StatefulSets of a namespace, sorted."""
    scope = namespace or "all namespaces"
    all_workloads = [
        _parse_workload(kind, item)
        for kind, plural in _PLURAL.items()
        for item in api.list(f"the {plural} of {scope}", _build_path("/apis/apps/v1", namespace, plural))
    ]
    return tuple(
        sorted(all_workloads, key=lambda workload: (workload.namespace, workload.kind, workload.name))
    )


def daemonset(api: Api, namespace: str, name: str) -> Workload | None:
    """Return one DaemonSet; None if it does not exist."""
    return _get_workload(api, "DaemonSet", namespace, name)


def deployment(api: Api, namespace: str, name: str) -> Workload | None:
    """Return one Deployment; None if it does not exist."""
    return _get_workload(api, "Deployment", namespace, name)


def statefulset(api: Api, namespace: str, name: str) -> Workload | None:
    """Return one StatefulSet; None if it does not exist."""
    return _get_workload(api, "StatefulSet", namespace, name)


def _get_workload(api: Api, kind: str, namespace: str, name: str) -> Workload | None:
    path = f"{_build_path('/apis/apps/v1', namespace, _PLURAL[kind])}/{name}"
    manifest = api.get(f"{kind} {namespace}/{name}", path, optional=True)
    return None if manifest is None else _parse_workload(kind, manifest)


def _build_path(group: str, namespace: str, plural: str) -> str:
    return f"{group}/namespaces/{namespace}/{plural}" if namespace else f"{group}/{plural}"


def _parse_conditions(item: JsonObject) -> tuple[Condition, ...]:
    return tuple(
        Condition(
            condition["type"],
            condition["status"],
            condition.get("reason") or "",
            condition.get("message") or "",
        )
        for condition in sorted(
            get_list(item, "status", "conditions"), key=lambda condition: str(condition["type"])
        )
    )


def _parse_node(item: JsonObject) -> Node:
    spec, conditions = get_mapping(item, "spec"), _parse_conditions(item)
    ready = next((condition for condition in conditions if condition.type == "Ready"), None)
    return Node(
        name=item["metadata"]["name"],
        ready=ready is not None and ready.status == "True",
        reason="no condition Ready" if ready is None else str(ready),
        internal_addresses=tuple(
            address["address"]
            for address in get_list(item, "status", "addresses")
            if address["type"] == "InternalIP"
        ),
        roles=_parse_roles(get_mapping(item, "metadata", "labels")),
        kubelet_version=get_mapping(item, "status", "nodeInfo").get("kubeletVersion", ""),
        pod_cidr=min(spec.get("podCIDRs") or [spec.get("podCIDR", "")], key=lambda cidr: ":" in cidr),
        conditions=conditions,
        taints=tuple(
            sorted(
                f"{taint['key']}={taint.get('value', '')}:{taint['effect']}"
                for taint in get_list(spec, "taints")
            )
        ),
        schedulable=not spec.get("unschedulable"),
        balanced=_EXCLUDE_FROM_LB_LABEL not in get_mapping(item, "metadata", "labels"),
    )


def _parse_pod(item: JsonObject) -> Pod:
    metadata, status = get_mapping(item, "metadata"), get_mapping(item, "status")
    containers = get_list(status, "containerStatuses")
    state_reasons = {
        str(reason)
        for container in containers
        for state in get_mapping(container, "state").values()
        if (reason := state.get("reason")) and reason != "Completed"
    }
    return Pod(
        name=metadata["name"],
        namespace=metadata.get("namespace", ""),
        node=get_mapping(item, "spec").get("nodeName", ""),
        phase=status.get("phase", "Unknown"),
        ready=is_condition_true(item, "Ready"),
        restarts=sum(container.get("restartCount", 0) for container in containers),
        ip=status.get("podIP", ""),
        started=parse_timestamp(status.get("startTime")),
        reason=", ".join(sorted(state_reasons)) or status.get("reason", ""),
        terminating="deletionTimestamp" in metadata,
        sysctls=tuple(
            sorted(sysctl["name"] for sysctl in get_list(item, "spec", "securityContext", "sysctls"))
        ),
    )


def _parse_workload(kind: str, item: JsonObject) -> Workload:
    status = RolloutStatus(kind, item)
    surge = max(status.existing - status.desired, 0)
    return Workload(
        kind,
        *namespace_and_name(item),
        status.desired,
        status.ready,
        status.updated,
        status.is_observed,
        surge,
    )


def _parse_service(item: JsonObject) -> Service:
    metadata, spec = get_mapping(item, "metadata"), get_mapping(item, "spec")
    ingress = get_list(item, "status", "loadBalancer", "ingress")
    return Service(
        name=metadata["name"],
        namespace=metadata.get("namespace", ""),
        type=spec.get("type", ""),
        cluster_ip=spec.get("clusterIP", ""),
        external_addresses=tuple(sorted(entry.get("ip") or entry.get("hostname", "") for entry in ingress)),
        external_traffic_policy=spec.get("externalTrafficPolicy", ""),
        ports=tuple(map(_parse_port, get_list(spec, "ports"))),
    )


def _parse_port(item: JsonObject) -> Port:
    return Port(
        port=item["port"],
        protocol=item.get("protocol", "TCP"),
        name=item.get("name", ""),
        target=str(item.get("targetPort", "")),
        node_port=item.get("nodePort", 0),
    )


def _parse_roles(labels: JsonObject) -> frozenset[str]:
    role_names = {
        key.removeprefix(_ROLE_LABEL_PREFIX) for key in labels if key.startswith(_ROLE_LABEL_PREFIX)
    }
    return frozenset(role_names | ({labels.get("kubernetes.io/role", "")} & {"master", "control-plane"}))
