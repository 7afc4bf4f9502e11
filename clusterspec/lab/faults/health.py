"""Check that a target is healthy, so that a failure can be attributed to the injected fault."""

from clusterspec.lab import machine, supervisor
from clusterspec.lab.faults import hosts, target_access
from clusterspec.probes import kubernetes
from clusterspec.probes.outcomes import CannotObserve
from clusterspec.target.gates import Gate
from clusterspec.target.target import Target


def find_health_problems(target: Target) -> tuple[str, ...]:
    """Return one message per health problem. An unreachable target also counts as a problem."""
    try:
        return (
            *_check_api_servers(target),
            *_check_nodes(target),
            *_check_workloads(target),
            *_check_node_services(target),
        )
    except CannotObserve as error:
        return (str(error),)


def _check_api_servers(target: Target) -> list[str]:
    workstation, vip = target.vantages["workstation"], str(target.inventory.vips.api)
    names = [node.name for node in target.inventory.controlplanes]
    addresses = {"its VIP": vip, **{name: hosts.get_node_address(target, name) for name in names}}
    health_by_server = {
        name: kubernetes.api_health(workstation, target.kubeconfig, address, timeout=3.0)
        for name, address in addresses.items()
    }
    return [f"at {name} {health}" for name, health in health_by_server.items() if not health.answering]


def _check_nodes(target: Target) -> list[str]:
    nodes = {node.name: node for node in kubernetes.nodes(target_access.connect_api(target))}
    expected_names = {node.name for node in target.inventory.nodes}
    missing = [
        f"node {name} is in the inventory but not in the cluster"
        for name in sorted(expected_names - nodes.keys())
    ]
    unexpected = [f"the inventory has no node {name}" for name in sorted(nodes.keys() - expected_names)]
    return [*missing, *unexpected, *(str(node) for node in nodes.values() if not node.ready)]


def _check_workloads(target: Target) -> list[str]:
    return [
        str(workload)
        for workload in kubernetes.workloads(target_access.connect_api(target))
        if not workload.complete
    ]


def _check_node_services(target: Target) -> list[str]:
    lab = target_access.find_lab(target)
    if lab is None:
        return []
    running_hosts = {running_machine.host for running_machine in machine.list_running(lab.name)}
    power_problems = [f"{host.name} is off" for host in lab.machines if host.name not in running_hosts]
    return power_problems + [
        f"{state.name} on {host.name} is down"
        for host in lab.machines
        for state in supervisor.list_program_states(lab.root(host.name))
        if not state.up or not state.wanted
    ]


HEALTHY: Gate[Target] = Gate(find_health_problems, "the target is healthy")
"""The condition that tests wait for before injecting a fault and after reverting it."""
