"""Check Cilium's agents and operator, CiliumEndpoints of pods, and the Services in the agents' load balancer maps.

An agent "translates" a Service if its map has the Service's address and port. Every function raises CannotObserve if
an API request fails. Commands in an agent time out after 60 s.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.findings.rules import NOT_FOUND
from clusterspec.core.json_limits import load_json
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.redaction.excerpts import redact_and_truncate
from clusterspec.probes import kubernetes
from clusterspec.probes.kubernetes import Api, Pod
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.together import map_concurrently
from clusterspec.probes.vantage import Vantage

NO_AGENT = Rule(
    "NoAgent",
    summary="A node has no Cilium agent.",
    remediation="Check that the affinity and tolerations of the Cilium DaemonSet match the node.",
    failing="The DaemonSet's affinity excludes a new node.",
    harmless="An agent is being deleted, and its successor is ready.",
)
AGENT_NOT_READY = Rule(
    "AgentNotReady",
    summary="A Cilium agent is not ready. The finding includes the pod's reason, if any.",
    remediation="Check the Cilium agent's logs.",
    failing="The agent's container keeps crashing.",
    harmless="The agent was restarted, and is ready again.",
)
COMPONENT_FAILING = Rule(
    "ComponentFailing",
    summary="A Cilium agent reports a failing or unresponsive component.",
    remediation="Run `cilium-dbg status --verbose` in this pod.",
    failing="The agent reports its Kubernetes status as `Failure`.",
    harmless="Only Hubble has a warning.",
)
CONTROLLER_FAILING = Rule(
    "ControllerFailing",
    summary="A controller in a Cilium agent has failed three times in a row.",
    remediation="Run `cilium-dbg status --verbose` in this pod.",
    failing="The controller that writes the CiliumNode keeps getting errors from the API server.",
    harmless="A controller has failed once, for a pod that was deleted.",
)
NO_OPERATOR = Rule(
    "NoOperator",
    summary="No Cilium operator pod is ready.",
    remediation="Run at least one replica of the Cilium operator.",
    failing="The operator is scaled to zero.",
    harmless="One of two replicas is pending.",
)
NO_ENDPOINT = Rule(
    "NoEndpoint",
    summary="A running pod has no CiliumEndpoint, so network policies do not apply to it.",
    remediation="Recreate the pod.",
    failing="Another CNI plugin set up the pod before the agent started.",
    harmless="The pod uses the host network.",
)
STALE_ENDPOINT = Rule(
    "StaleEndpoint",
    summary="A pod's IP address differs from the address in its CiliumEndpoint.",
    remediation="Recreate the pod.",
    failing="The endpoint is left from an earlier pod of the same name.",
    harmless="The endpoint also has an IPv6 address.",
)
ENDPOINT_NOT_READY = Rule(
    "EndpointNotReady",
    summary="A pod's CiliumEndpoint is not ready.",
    remediation="Check the logs of the Cilium agent on the pod's node.",
    failing="The endpoint stays in `waiting-for-identity`.",
    harmless="The pod is being deleted.",
)
KUBE_PROXY_RUNS = Rule(
    "KubeProxyRuns",
    summary="kube-proxy runs although Cilium is meant to replace it.",
    remediation="Remove kube-proxy and its rules once Cilium's kube-proxy replacement is enabled on every node.",
    failing="The kube-proxy DaemonSet was left behind after the migration.",
    harmless="A terminated kube-proxy pod is still listed.",
)
KUBE_PROXY_NOT_REPLACED = Rule(
    "KubeProxyNotReplaced",
    summary="A Cilium agent has kube-proxy replacement disabled, although it should be enabled.",
    remediation="Enable kubeProxyReplacement, including in every CiliumNodeConfig, and restart the agent.",
    failing="A CiliumNodeConfig switches the replacement off for one node.",
    harmless="An older agent calls the mode `StrictInventory`.",
)
SERVICE_NOT_TRANSLATED = Rule(
    "ServiceNotTranslated",
    summary="A Service's address and port are missing from a Cilium agent's load balancer map.",
    remediation="Check the agent's logs. If the map is full, increase bpf.lbMapMax.",
    failing="The agent's map of Services is full.",
    harmless="The Service is labelled for another proxy.",
)


CILIUM_API_PATH = "/apis/cilium.io/v2"
AGENT_CONTAINER = "cilium-agent"
_FAILING_STATES = frozenset({"Warning", "Failure"})
_MIN_CONSECUTIVE_FAILURES = 3
"""Failures in a row. A controller fails once or twice whenever a pod is deleted during its work."""
_OTHER_PROXY_LABEL = "service.kubernetes.io/service-proxy-name"
_MAX_CONCURRENT_COMMANDS = 8


@dataclass(frozen=True, slots=True)
class Agents:
    """The Cilium agent pods of one DaemonSet.

    `enter` takes a namespace, pod name and container name, and returns a `Vantage` that runs commands there.
    """

    api: Api
    namespace: str
    name: str
    enter: Callable[[str, str, str], Vantage]

    def pods(self) -> dict[str, Pod] | None:
        """Return the agent of each node that has one; None without the DaemonSet."""
        path = f"/apis/apps/v1/namespaces/{self.namespace}/daemonsets/{self.name}"
        if (daemonset := self.api.get(f"the DaemonSet {self.name}", path, optional=True)) is None:
            return None
        selector = ",".join(map("=".join, get_mapping(daemonset, "spec", "selector", "matchLabels").items()))
        agent_pods = kubernetes.pods(self.api, self.namespace, selector)
        return {pod.node: pod for pod in agent_pods if not pod.terminating}

    def find_missing_agents(self) -> Iterator[Finding]:
        """Yield the nodes without a ready agent."""
        if (pods := self.pods()) is None:
            advice = "Install Cilium, or correct [cni.cilium] in the inventory."
            yield Finding.of(
                NOT_FOUND,
                Ref("DaemonSet", self.namespace, self.name),
                "it does not exist",
                remediation=advice,
            )
            return
        for node in kubernetes.nodes(self.api):
            if (pod := pods.get(node.name)) is None:
                message = "the node has no Cilium agent, so new pods get no network"
                advice = f"Check that the affinity and tolerations of DaemonSet {self.name} match the node."
                yield Finding.of(NO_AGENT, Ref("Node", "", node.name), message, remediation=advice)
            elif not pod.ready:
                yield Finding.of(AGENT_NOT_READY, _make_pod_ref(pod), str(pod), reason=pod.reason)

    def run_debug_command(self, *command: str) -> dict[Pod, Any]:
        """Run a `cilium-dbg` command in each ready agent and return the parsed output by pod."""
        ready = [pod for pod in (self.pods() or {}).values() if pod.ready]
        return map_concurrently(
            lambda pod: self._run_in_agent(pod, command), ready, most=_MAX_CONCURRENT_COMMANDS
        )

    def _run_in_agent(self, pod: Pod, command: tuple[str, ...]) -> Any:
        agent = self.enter(pod.namespace, pod.name, AGENT_CONTAINER)
        process = agent.run(["cilium-dbg", *command, "--output=json"], timeout=60.0)
        try:
            return load_json(process.stdout)
        except ValueError:
            raise CannotObserve(
                f"Cilium's {command[0]}", agent.name, redact_and_truncate(str(process), 500)
            ) from None


def _make_pod_ref(pod: Pod) -> Ref:
    return Ref("Pod", pod.namespace, pod.name)


def find_unhealthy_agents(agents: Agents) -> Iterator[Finding]:
    """Yield findings for nodes without a ready agent and for failures that the ready agents report."""
    yield from agents.find_missing_agents()
    for pod, status in agents.run_debug_command("status").items():
        for rule, message in _find_status_problems(status):
            yield Finding.of(rule, _make_pod_ref(pod), f"on {pod.node}, {message}")


def _find_status_problems(status: JsonObject) -> Iterator[tuple[Rule, str]]:
    if "cilium" not in status:
        yield COMPONENT_FAILING, "the agent reports no overall status"
    for name in (name for name, value in status.items() if isinstance(value, dict)):
        # Hubble is only for observability, so its problems are not network failures.
        state = get_mapping(status, name).get("state")
        if not name.startswith("hubble") and state in _FAILING_STATES:
            yield COMPONENT_FAILING, f"{name}: {state}: {get_mapping(status, name).get('msg', '')}"
    for name, since in get_mapping(status, "stale").items():
        yield COMPONENT_FAILING, f"{name} has not responded since {since}"
    for controller in get_list(status, "controllers"):
        if get_mapping(controller, "status").get("consecutive-failure-count", 0) >= _MIN_CONSECUTIVE_FAILURES:
            yield CONTROLLER_FAILING, f"{controller['name']}: {controller['status'].get('last-failure-msg')}"


def check_operator(api: Api, namespace: str, name: str) -> Iterator[Finding]:
    """Yield a finding if no operator pod is ready. One pod is enough, because the others only wait for its Lease."""
    deployment = kubernetes.deployment(api, namespace, name)
    if deployment is None or not deployment.ready:
        message = (
            f"{deployment or 'the Cilium operator Deployment does not exist'}; new nodes get no pod "
            "addresses, and unused Cilium "
            "identities are not deleted"
        )
        yield Finding.of(NO_OPERATOR, Ref("Deployment", namespace, name), message)


def list_pods_with_own_ip(api: Api) -> list[JsonObject]:
    """Return the running pods that have an address of their own."""
    return [
        pod
        for pod in api.list("the running pods", "/api/v1/pods", fieldSelector="status.phase=Running")
        if get_mapping(pod, "status").get("podIP")
        and not pod["spec"].get("hostNetwork")
        and not pod["metadata"].get("deletionTimestamp")
    ]


def has_endpoints(api: Api) -> bool:
    """Return whether Cilium publishes CiliumEndpoints, which `disable-endpoint-crd` switches off."""
    served = get_list(api.get("the kinds of Cilium", CILIUM_API_PATH, optional=True) or {}, "resources")
    return any(kind.get("name") == "ciliumendpoints" for kind in served) and bool(
        api.list("Cilium's endpoints", f"{CILIUM_API_PATH}/ciliumendpoints", metadata=True)
    )


def find_unmanaged_pods(api: Api) -> Iterator[Finding]:
    """Yield the running pods without a ready CiliumEndpoint that has their address."""
    # List the pods first: an endpoint is created before its pod runs, so a new pod cannot cause a false alarm.
    pods = list_pods_with_own_ip(api)
    endpoints = {
        _get_qualified_name(manifest): manifest
        for manifest in api.list("Cilium's endpoints", f"{CILIUM_API_PATH}/ciliumendpoints")
    }
    for pod in pods:
        owners = get_list(pod, "metadata", "ownerReferences")
        first_step = (
            "Delete the pod"
            if owners
            else "Save the pod's manifest and recreate the pod, which has no controller"
        )
        advice = (
            f"{first_step}. If the pod started before the Cilium agent, register nodes with the "
            "agent-not-ready taint."
        )
        pod_ref = Ref("Pod", pod["metadata"]["namespace"], pod["metadata"]["name"])
        address = pod["status"]["podIP"]
        if (endpoint := endpoints.get(_get_qualified_name(pod))) is None:
            message = (
                f"the pod runs on {pod['spec']['nodeName']} without a CiliumEndpoint, so network policies do not "
                "apply to it"
            )
            yield Finding.of(NO_ENDPOINT, pod_ref, message, remediation=advice)
            continue
        endpoint_addresses = [
            ip for pair in get_list(endpoint, "status", "networking", "addressing") for ip in pair.values()
        ]
        if address not in endpoint_addresses:
            message = (
                f"the pod has address {address}, but its CiliumEndpoint has "
                f"{', '.join(endpoint_addresses) or 'no address'}"
            )
            yield Finding.of(STALE_ENDPOINT, pod_ref, message, remediation=advice)
        elif (state := endpoint["status"].get("state")) != "ready":
            yield Finding.of(ENDPOINT_NOT_READY, pod_ref, f"its CiliumEndpoint is {state}")


def _get_qualified_name(item: JsonObject) -> str:
    return f"{item['metadata']['namespace']}/{item['metadata']['name']}"


def check_kube_proxy_replacement(agents: Agents) -> Iterator[Finding]:
    """Yield a finding for each running kube-proxy pod, and each node where Cilium does not replace kube-proxy."""
    dependent_nodes = [*agents.find_missing_agents(), *_find_kube_proxy_users(agents)]
    advice = (
        "Keep kube-proxy until Cilium replaces it on every node: Services would stop without it."
        if dependent_nodes
        else "Remove kube-proxy and its rules; on Talos, set cluster.proxy.disabled."
    )
    for pod in kubernetes.pods(agents.api, "kube-system"):
        if pod.name.startswith("kube-proxy-") and pod.phase == "Running":
            yield Finding.of(
                KUBE_PROXY_RUNS,
                _make_pod_ref(pod),
                f"kube-proxy runs alongside Cilium on {pod.node}",
                remediation=advice,
            )
    yield from dependent_nodes


def _find_kube_proxy_users(agents: Agents) -> Iterator[Finding]:
    for pod, status in agents.run_debug_command("status").items():
        # Before 1.16, "Strict" meant the same.
        if (mode := get_mapping(status, "kube-proxy-replacement").get("mode")) not in {"True", "Strict"}:
            message = f"the node's Cilium agent has KubeProxyReplacement {mode}"
            yield Finding.of(KUBE_PROXY_NOT_REPLACED, Ref("Node", "", pod.node), message)


def map_service_frontends(api: Api) -> dict[tuple[str, int], str]:
    """Map the (address, port) of every cluster IP and load balancer IP to its Service's "NAMESPACE/NAME"."""
    services_by_frontend: dict[tuple[str, int], str] = {}
    for service in api.list("the Services", "/api/v1/services"):
        has_other_proxy = _OTHER_PROXY_LABEL in get_mapping(service, "metadata", "labels")
        if has_other_proxy or service["metadata"].get("deletionTimestamp"):
            continue
        ingress = get_list(service, "status", "loadBalancer", "ingress")
        addresses = [
            service["spec"].get("clusterIP"),
            *(entry.get("ip") for entry in ingress if entry.get("ipMode") != "Proxy"),
        ]
        for address in (ip for ip in addresses if ip and ip != "None"):
            for port in get_list(service, "spec", "ports"):
                services_by_frontend[address, port["port"]] = _get_qualified_name(service)
    return services_by_frontend


def find_untranslated_services(agents: Agents, wanted: Mapping[tuple[str, int], str]) -> Iterator[Finding]:
    """Yield a finding for each node whose agent lacks any of the `wanted` entries from `map_service_frontends`."""
    for pod, services in agents.run_debug_command("service", "list").items():
        realized = (
            get_mapping(service, "status", "realized", "frontend-address") for service in services or ()
        )
        missing = sorted(
            wanted.keys() - {(frontend.get("ip"), frontend.get("port")) for frontend in realized}
        )
        if descriptions := tuple(f"{wanted[ip, port]} at {ip}:{port}" for ip, port in missing):
            message = f"its agent does not translate {descriptions[0]}" + (
                f" and {len(descriptions) - 1} more" if descriptions[1:] else ""
            )
            advice = f"Check the logs of {pod.name}. If the load balancer map is full, increase bpf.lbMapMax."
            yield Finding.of(
                SERVICE_NOT_TRANSLATED,
                Ref("Node", "", pod.node),
                message,
                *descriptions[:10],
                remediation=advice,
            )
