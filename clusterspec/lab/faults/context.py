"""Build the `Context` through which diagnostic checks query the target.

The state of node services is available only for a lab.
"""

from collections.abc import Callable, Mapping
from functools import cache, partial
from typing import Any

from clusterspec.check.diagnosis.snapshot import API_TIMEOUT_SECONDS, Context, QueryCache
from clusterspec.lab import supervisor
from clusterspec.lab.faults import target_access
from clusterspec.lab.faults.kinds.identity import connect_keycloak
from clusterspec.lab.lab import Lab
from clusterspec.probes.nodes.supervised import NodeService, ServiceState
from clusterspec.probes.vantage import Vantage
from clusterspec.target import vantages
from clusterspec.target.target import Target


def build_context(target: Target) -> Context:
    """Return a diagnosis context with all of the target's vantage points."""
    lab = target_access.find_lab(target)
    return Context(
        inventory=target.inventory,
        kubeconfig=target.kubeconfig,
        vantages=target.vantages,
        in_pod=partial(vantages.in_pod, target),
        on_node=_make_node_vantage_lookup(target),
        programs=None if lab is None else partial(_list_node_services, lab),
        administration=None if target.inventory.identity is None else _make_keycloak_reader(target),
    )


def _make_node_vantage_lookup(target: Target) -> Callable[[str], Vantage]:
    """Return a function that maps a node name to a vantage that runs commands through the node's probe pod."""
    compute_once = QueryCache()

    def get_vantage(node: str) -> Vantage:
        probe = target.inventory.probe
        if probe is None:
            raise LookupError("the inventory has no [probe]")
        api = target_access.connect_api(target, timeout=API_TIMEOUT_SECONDS)
        pods = compute_once("the probe's pods", lambda: vantages.probe_pods(api, probe))
        if node not in pods:
            raise LookupError(f"no probe pod is ready on {node}")
        return vantages.on_node(target, node, pods[node])

    return get_vantage


def _list_node_services(lab: Lab) -> Mapping[str, tuple[NodeService, ...]]:
    return {
        host.name: tuple(map(_to_node_service, supervisor.list_program_states(lab.root(host.name))))
        for host in lab.machines
    }


def _to_node_service(state: supervisor.ProgramState) -> NodeService:
    """Convert the process supervisor's state of a service. A service that should run but is down has failed."""
    inactive_state = ServiceState.FAILED if state.wanted else ServiceState.STOPPED
    return NodeService(
        state.name,
        ServiceState.RUNNING if state.up else inactive_state,
        restarts=state.deaths,
        detail=state.last_exit,
    )


def _make_keycloak_reader(target: Target) -> Callable[[str], Any]:
    """Return a function that sends a GET request for a path to the Keycloak admin API."""
    # Reuse one Keycloak client, because the client caches its access token.
    get_client = cache(partial(connect_keycloak, target))
    return lambda path: (
        get_client().call_path("GET", path) if path.startswith("/admin/") else get_client().call("GET", path)
    )
