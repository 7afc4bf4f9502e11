"""Find Services without an external address, or with a MetalLB address that no node announces."""

import re
from collections.abc import Iterator, Mapping

from clusterspec.check.health.fields import (
    get_creation_time,
    is_ready,
    quote_condition,
    quote_event,
    to_single_line,
)
from clusterspec.check.health.network import speakers
from clusterspec.check.health.operators import descriptions, polarity
from clusterspec.check.health.references import messages
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.finding import Finding
from clusterspec.core.findings.ref import Ref
from clusterspec.core.findings.rule import Rule
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.conditions import list_conditions
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.routes import list_status_addresses
from clusterspec.core.kube.selectors import selector_matches
from clusterspec.core.text import join_with_and

NO_ADDRESS = Rule(
    "NoAddress",
    summary="A LoadBalancer Service has no external address.",
    remediation="Free or add an IP address in the load balancer's address pool, or fix its controller.",
    failing="The Service has had no address for ten minutes.",
    harmless="The Service was created five seconds ago.",
    check="services",
    grace=60,
    needs=("Service",),
)
NOT_A_LOAD_BALANCER = Rule(
    "NotALoadBalancer",
    summary="A Service has an annotation that requests a load balancer address, but its type is ClusterIP.",
    remediation="Set its type to LoadBalancer, or remove the annotation.",
    failing="The only Service of a namespace has `metallb.io/loadBalancerIPs` and no type.",
    harmless="A chart sets the address annotation on all its Services, and one is a LoadBalancer.",
    check="services",
    level="warning",
    needs=("Service",),
)
NOT_ADVERTISED = Rule(
    "NotAdvertised",
    summary="MetalLB has given a Service an address that no node announces.",
    remediation="Add the IPAddressPool to an L2Advertisement or a BGPAdvertisement.",
    failing="The only L2Advertisement lists a different IPAddressPool.",
    harmless="The L2Advertisement lists no pools, so it applies to all of them.",
    check="services",
    needs=("Service", "IPAddressPool", "L2Advertisement"),
)

_ADVERTISEMENTS = ("L2Advertisement", "BGPAdvertisement")
# metallb.universe.tf/address-pool, metallb.io/loadBalancerIPs, lbipam.cilium.io/ips
_ADDRESS_ANNOTATION = re.compile(r"metallb\.[a-z.]+/(?:address-pool|loadBalancerIPs)|lbipam\.cilium\.io/ips")


def check_external_address(snapshot: Snapshot, ref: Ref, pods: Mapping[Ref, JsonObject]) -> Iterator[Finding]:
    """Yield findings about a Service's external address. `pods` are the pods that the Service selects."""
    item = snapshot.get(ref)
    spec = get_mapping(item, "spec")
    if list_status_addresses(item):
        yield from check_advertisement(snapshot, ref, pods)
    elif lacks_address(item):
        yield _build_no_address_finding(snapshot, ref)
    if spec.get("type", "ClusterIP") == "ClusterIP":
        yield from _check_service_type(snapshot, ref)


def lacks_address(service: JsonObject) -> bool:
    """Whether a Service waits for an address from a load balancer."""
    spec = get_mapping(service, "spec")
    return spec.get("type") == "LoadBalancer" and not (
        spec.get("externalIPs") or list_status_addresses(service)
    )


def _build_no_address_finding(snapshot: Snapshot, ref: Ref) -> Finding:
    item = snapshot.get(ref)
    failed_conditions = [
        failure
        for failure in list_conditions(item)
        if failure.get("message")
        and failure.get("status") == ("True" if polarity.is_bad_type(failure) else "False")
    ]
    events = snapshot.events(ref)[:1]
    exhausted_pools = _find_exhausted_pools(snapshot, ref)
    balancers = _find_balancer_workloads(snapshot, ref)
    message, remediation = "no load balancer has given it an address", NO_ADDRESS.remediation
    if exhausted_pools:
        message += f", and no free address is left in {join_with_and([*map(str, exhausted_pools)])}"
    if balancers:
        message += f"; an address is assigned when a pod of {balancers[0]} is ready"
        remediation = f"`{balancers[0].kubectl('describe')}`"
    elif failed_conditions:
        remediation = "`kubectl describe`"
    errors = failed_conditions or events
    controllers: list[Ref] = []
    if errors:
        message += f": {to_single_line(errors[0].get('message'))}"
    elif not exhausted_pools:
        controllers = messages.find_controllers_by_permission(snapshot, "", "services/status", "update")
    return Finding.of(
        NO_ADDRESS,
        ref,
        message,
        *(quote_condition(ref, failure) for failure in failed_conditions),
        *(quote_event(ref, event) for event in events),
        remediation=remediation,
        because=balancers or controllers,
        young=not errors and snapshot.age(get_creation_time(item)) < NO_ADDRESS.grace,
        since=get_creation_time(item),
    )


def _find_balancer_workloads(snapshot: Snapshot, service: Ref) -> list[Ref]:
    """Return the workloads that an operator created as this Service's load balancer, as k3s does.

    In ``operators.toml``, `balances` lists the two workload labels that hold the Service's namespace and name.
    """
    return [
        ref
        for kind in ("DaemonSet", "Deployment", "StatefulSet")
        for ref, item in snapshot.of(kind).items()
        for entry in descriptions.find_matching_entries(snapshot, item)
        if [labels_of(item).get(key) for key in entry.balances] == [service.namespace, service.name]
    ]


def _get_annotation(item: JsonObject, name: str) -> str | None:
    """Return an annotation regardless of its prefix, because MetalLB has used two prefixes."""
    annotations = get_mapping(item, "metadata", "annotations")
    return next((value for key, value in annotations.items() if key.endswith(f"/{name}")), None)


def _find_exhausted_pools(snapshot: Snapshot, service: Ref) -> list[Ref]:
    """Return the MetalLB pools available to a Service, if all of them are exhausted."""
    name = _get_annotation(snapshot.get(service), "address-pool")
    statuses = {
        ref: get_mapping(pool, "status")
        for ref, pool in snapshot.of("IPAddressPool").items()
        if (ref.name == name if name else get_mapping(pool, "spec").get("autoAssign", True))
    }
    used_up = (
        status.get("availableIPv4") == status.get("availableIPv6") == 0 for status in statuses.values()
    )
    return [*statuses] if all(used_up) else []


def _check_service_type(snapshot: Snapshot, ref: Ref) -> Iterator[Finding]:
    address_annotations = [
        key
        for key in get_mapping(snapshot.get(ref), "metadata", "annotations")
        if _ADDRESS_ANNOTATION.fullmatch(key)
    ]
    # Charts give all their Services the same annotations.
    types = (
        get_mapping(service, "spec").get("type") for service in snapshot.of("Service", ref.namespace).values()
    )
    if address_annotations and "LoadBalancer" not in types:
        message = f"its annotation {address_annotations[0]} requests a load balancer address, but its type is ClusterIP"
        yield Finding.of(NOT_A_LOAD_BALANCER, ref, message, aside=True)


def check_advertisement(snapshot: Snapshot, ref: Ref, pods: Mapping[Ref, JsonObject]) -> Iterator[Finding]:
    """Report a Service whose pool has no advertisement, or whose advertisements select no usable node."""
    item = snapshot.get(ref)
    name = _get_annotation(item, "ip-allocated-from-pool")
    for pool in snapshot.of("IPAddressPool"):
        if (
            pool.name != name
            or not list_status_addresses(item)
            or not snapshot.knows("L2Advertisement", pool.namespace)
        ):
            continue
        advertisements = {
            advertisement: get_mapping(manifest, "spec")
            for kind in _ADVERTISEMENTS
            for advertisement, manifest in snapshot.of(kind).items()
            if _is_for_pool(get_mapping(manifest, "spec"), pool, snapshot.get(pool))
        }
        explanation = (
            _explain_no_announcing_node(snapshot, item, pods, advertisements)
            if advertisements
            else f"no MetalLB advertisement includes {pool}"
        )
        if explanation:
            yield Finding.of(
                NOT_ADVERTISED,
                ref,
                f"{explanation}, so no node announces {list_status_addresses(item)[0]}",
                remediation="Change the advertisement's nodeSelectors to include a node that can serve the Service."
                if advertisements
                else None,
                related=(pool, *advertisements),
            )
            continue
        nodes = _select_nodes(snapshot, advertisements)
        if get_mapping(item, "spec").get("externalTrafficPolicy") == "Local":
            nodes &= _list_ready_pod_nodes(pods)
        yield from speakers.check_speakers(snapshot, NOT_ADVERTISED, ref, nodes)


def _select_nodes(snapshot: Snapshot, advertisements: Mapping[Ref, JsonObject]) -> set[str]:
    return {
        ref.name
        for ref, node in snapshot.of("Node").items()
        for spec in advertisements.values()
        if any(
            selector_matches(selector, labels_of(node))
            for selector in get_list(spec, "nodeSelectors") or [{}]
        )
    }


def _list_ready_pod_nodes(pods: Mapping[Ref, JsonObject]) -> set[str]:
    return {get_mapping(pod, "spec").get("nodeName", "") for pod in pods.values() if is_ready(pod)}


def _explain_no_announcing_node(
    snapshot: Snapshot,
    service: JsonObject,
    pods: Mapping[Ref, JsonObject],
    advertisements: Mapping[Ref, JsonObject],
) -> str:
    """Explain why no node selected by the advertisements can announce a Service; "" if one can."""
    if not snapshot.of("Node"):
        return ""
    allowed, nodes_of_pods = _select_nodes(snapshot, advertisements), _list_ready_pod_nodes(pods)
    advertisement_names = join_with_and([*map(str, advertisements)])
    if not allowed:
        return f"the nodeSelectors of {advertisement_names} match no node"
    local = get_mapping(service, "spec").get("externalTrafficPolicy") == "Local"
    if local and nodes_of_pods and nodes_of_pods.isdisjoint(allowed):
        return (
            f"its externalTrafficPolicy is Local and its pods are on {join_with_and(sorted(nodes_of_pods))}, "
            f"but {advertisement_names} selects only {join_with_and(sorted(allowed))}"
        )
    return ""


def _is_for_pool(advertisement: JsonObject, pool: Ref, item: JsonObject) -> bool:
    names, selectors = advertisement.get("ipAddressPools"), get_list(advertisement, "ipAddressPoolSelectors")
    return (
        not (names or selectors)
        or pool.name in (names or ())
        or any(selector_matches(selector, labels_of(item)) for selector in selectors)
    )
