"""Create vantage points from the inventory's `[vantages]`, and from pods."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import partial

from clusterspec.core.findings.ref import Ref
from clusterspec.probes import contacts
from clusterspec.probes.cluster import rights
from clusterspec.probes.network import proxy_variables
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.probes.vantage import (
    Completed,
    DatagramVantage,
    ExecVantage,
    LocalVantage,
    NamespaceVantage,
    Vantage,
)
from clusterspec.target.inventory import ParsedInventory, Probe, VantageName, VantageSpec
from clusterspec.target.inventory.problem import UserError
from clusterspec.target.target import Target
lazy from clusterspec.probes import kubernetes
lazy from clusterspec.probes.cluster import direct_exec
lazy from clusterspec.probes.kubernetes import Api

DISPLAY_NAMES: Mapping[VantageName, str] = {
    "workstation": "the operator's workstation",
    "vps": "the VPS",
    "internet": "the public internet",
}
"""The vantage points as reports name them."""

_CONNECT_SECONDS = 10
_INTERNET: VantageName = "internet"
_HTTPS_PORT = 443


def open_all(inventory: ParsedInventory) -> dict[str, Vantage]:
    """Return every vantage point of the inventory by its name. No connection is made yet."""
    return {name: open_vantage(name, spec) for name, spec in inventory.vantages.items()}


def open_vantage(name: VantageName, spec: VantageSpec) -> Vantage:
    """Return one vantage point. No connection is made yet."""
    return _create_vantage(spec, DISPLAY_NAMES[name])


def open_with_internet_fallback(inventory: ParsedInventory) -> dict[str, Vantage]:
    """Return all vantage points, with a fallback if `[vantages.internet]` is missing.

    The fallback is the workstation, or the VPS if the workstation's DNS would bypass the VPS. The fallback's name
    shows in every observation that the request did not come from the internet.
    """
    vantage_points, vps = open_all(inventory), inventory.vantages.get("vps")
    if _INTERNET not in vantage_points and vps is not None and vps.address is not None:
        websites = [service.host for service in inventory.services.values() if service.host]
        host = next(iter(websites), inventory.cluster.domain)
        resolved = _resolve_host(vantage_points["workstation"], host) if host else None
        name = "workstation" if resolved in {None, str(vps.address)} else "vps"
        vantage_points[_INTERNET] = _create_vantage(
            inventory.vantages[name], f"{DISPLAY_NAMES[name]} instead of {DISPLAY_NAMES[_INTERNET]}"
        )
    return vantage_points


def _resolve_host(workstation: Vantage, host: str) -> str | None:
    """Return the address to which the workstation resolves a host; None if it does not. No packet is sent to it."""
    with suppress(OSError, CannotObserve):
        if isinstance(workstation, DatagramVantage):
            with workstation.dial_udp(host, _HTTPS_PORT) as connected:
                return str(connected.getpeername()[0])
    return None


def _create_vantage(spec: VantageSpec, display_name: str) -> Vantage:
    if spec.kind == "ssh":
        return ExecVantage(display_name, _build_ssh_prefix(spec), joined=True)
    if spec.kind == "namespace":
        nameservers = tuple(str(address) for address in spec.nameservers)
        return NamespaceVantage(display_name, spec.namespace or "", nameservers, spec.whole)
    return LocalVantage(display_name)


def _build_ssh_prefix(spec: VantageSpec) -> tuple[str, ...]:
    """The command prefix. With BatchMode a password prompt is an error instead of a hang."""
    user = f"{spec.user}@" if spec.user else ""
    identity = ("-o", "IdentitiesOnly=yes", "-i", str(spec.identity_file)) if spec.identity_file else ()
    return (
        "ssh",
        *("-o", "BatchMode=yes"),
        *("-o", f"ConnectTimeout={_CONNECT_SECONDS}"),
        *identity,
        f"{user}{spec.host}",
        "--",
    )


def in_pod(target: Target, namespace: str, pod: str, *, container: str | None = None) -> ExecVantage:
    """Return the vantage point inside a pod, by `kubectl exec` from the workstation.

    ``pod`` is a pod's name or another target of `kubectl exec`, such as ``daemonset/NAME``.
    """
    rights.record_exec_permissions(namespace)
    contacts.record_exec(namespace, pod)
    container_args = ("-c", container) if container else ()
    kubectl = (
        "kubectl",
        f"--kubeconfig={target.kubeconfig}",
        "exec",
        "-i",
        "-n",
        namespace,
        pod,
        *container_args,
        "--",
    )
    return ExecVantage(
        f"the pod {namespace}/{pod}",
        (*_build_workstation_prefix(target), *kubectl),
        direct=None if "/" in pod else partial(_run_directly, target, Ref("Pod", namespace, pod), container),
    )


def _run_directly(
    target: Target, pod: Ref, container: str | None, argv: Sequence[str], timeout: float
) -> Completed | None:
    try:
        api = Api(target.kubeconfig, target.vantages["workstation"])
    except CannotObserve:
        return None  # kubectl may still be able to use this kubeconfig
    return direct_exec.run(api, pod, container, argv, timeout)


def _build_workstation_prefix(target: Target) -> tuple[str, ...]:
    spec = target.inventory.vantages["workstation"]
    if spec.kind != "namespace":
        return ()
    return (*proxy_variables.build_direct_prefix(), "nsenter", f"--net=/run/netns/{spec.namespace}", "--")


def probe_pods(api: Api, probe: Probe) -> dict[str, str]:
    """Return the ready pods of the probe DaemonSet, as pod names by node.

    Scenarios use these pods to run commands on nodes. Raises CannotObserve if the pods cannot be listed.
    """
    pods = kubernetes.pods(api, probe.namespace)
    return {pod.node: pod.name for pod in pods if pod.name.startswith(f"{probe.daemonset}-") and pod.ready}


def on_node(target: Target, node: str, pod: str) -> ExecVantage:
    """Return the vantage point on a node, through its probe DaemonSet ``pod``. Raises UserError without `[probe]`."""
    probe = target.inventory.probe
    if probe is None:
        raise UserError(
            "the inventory has no [probe], which is needed to run commands on a node",
            "add [probe] to the inventory",
        )
    pod_vantage = in_pod(target, probe.namespace, pod)
    return ExecVantage(f"the node {node}", pod_vantage.prefix)
