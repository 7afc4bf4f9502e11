"""Find the controller that serves each Ingress and Gateway, or the classes that a substitute must serve."""

import re
from collections.abc import Collection, Iterator
from typing import Any

from clusterspec.bootstrap.repository.analysis import known_charts
from clusterspec.bootstrap.repository.analysis.words import is_off
from clusterspec.bootstrap.repository.simulation.steps import Member, Target
from clusterspec.bootstrap.repository.values import get
from clusterspec.bootstrap.throwaway.planning.applications import (
    Layout,
    get_namespace,
    is_workload,
    name_member,
)
from clusterspec.bootstrap.throwaway.planning.prerequisites import GATEWAY_GROUP, Prerequisite
from clusterspec.core.jsonobjects import filter_mappings, walk_strings, walk_values

CLASS_KINDS = ("IngressClass", "GatewayClass")
_CONTROLLER = re.compile(
    r"ingress|traefik$|gateway-helm|envoy-?gateway|envoyproxy/gateway|contour|kong$|istiod|cilium$|kgateway$"
    r"|nginx-gateway|apisix|tailscale-operator"
)
_COMMON_WORDS = frozenset({"ingress", "gateway", "controller", "operator", "helm", "kubernetes", "k8s", ""})
_CLASS_KEYS = ("ingressClassName", "className", "ingressClass")
_CLASS_ANNOTATION = "kubernetes.io/ingress.class"


class Entrances:
    """Resolves the routes of a copy. The `original` also shows the controllers that the copy has lost."""

    def __init__(self, original: Layout, layout: Layout) -> None:
        self._original, self._layout = original, layout
        self._controllers = [member for member in original.members if self._is_controller(member)]
        self._deployed = {name_member(member): member for member in layout.members if is_workload(member)}
        self._gateways = {
            (member.object.namespace, member.object.name): member
            for member in layout.members
            if (member.object.group, member.object.kind) == (GATEWAY_GROUP, "Gateway")
        }

    def _is_controller(self, member: Member) -> bool:
        if member.releases:
            return any(_CONTROLLER.search(known_charts.name_of(release)) for release in member.releases)
        containers = filter_mappings(member.object.get("spec", "template", "spec", "containers"))
        images = (re.split("[:@]", str(container.get("image")))[0] for container in containers)
        return member.object.group == "apps" and any(map(_CONTROLLER.search, images))

    def list_for(self, user: Member, blocked: Collection[Member]) -> Iterator[Prerequisite]:
        """Yield the Gateways and controllers of an object's routes. A class without providers needs the substitute."""
        obj = user.object
        if user in self._gateways.values():
            yield self._find_controller("GatewayClass", str(obj.get("spec", "gatewayClassName")), blocked)
        for content in self._layout.list_contents(user):
            for class_name in _list_ingress_classes(content):
                yield self._find_controller("IngressClass", class_name, blocked)
            for path, parents in walk_values(content):
                if path[-1:] == ("parentRefs",) and not is_off(content, path):
                    yield from (
                        self._find_gateway(parent, get_namespace(user))
                        for parent in filter_mappings(parents)
                        if parent.get("kind", "Gateway") == "Gateway"
                    )

    def _find_gateway(self, parent: dict[str, Any], namespace: str) -> Prerequisite:
        target = Target("Gateway", str(parent.get("namespace") or namespace), str(parent.get("name")))
        if gateway := self._gateways.get((target.namespace, target.name)):
            return Prerequisite(target, (gateway,))
        # A chart such as Traefik's creates a Gateway in its own namespace.
        charts = (
            self._deployed.get(name_member(member))
            for member in self._controllers
            if member.releases and get_namespace(member) == target.namespace
        )
        return Prerequisite(target, tuple(filter(None, charts)), needs_pods=True)

    def _find_controller(self, kind: str, name: str, blocked: Collection[Member]) -> Prerequisite:
        classes = [
            member.object
            for member in self._original.members
            if member.object.kind == kind and name in {member.object.name, ""}
        ]
        hint = " ".join([name, *(str(obj.get("spec")) for obj in classes)]).lower()
        scores = {member: self._count_matches(member, name, hint) for member in self._controllers}
        best = max(scores.values(), default=0)
        # If no controller fits, the class is misspelled or the default. A substitute must not hide the first case.
        candidates = (self._deployed.get(name_member(member)) for member in scores if scores[member] == best)
        providers = [member for member in candidates if member and member not in blocked]
        return Prerequisite(Target(kind, "", name), tuple(providers), needs_pods=True)

    def _count_matches(self, controller: Member, class_name: str, hint: str) -> int:
        names = [
            name
            for release in controller.releases
            for name in (release.release_name, known_charts.name_of(release))
        ]
        words = {*"-".join(names or [controller.object.name]).split("-")} - _COMMON_WORDS
        settings = walk_strings(self._original.list_contents(controller))
        is_configured = any(text == class_name and "class" in str(path).lower() for path, text in settings)
        return sum(word in hint for word in words) + 2 * bool(class_name and is_configured)


def _list_ingress_classes(content: Any) -> Iterator[str]:
    """Yield the class of each Ingress in a manifest or in Helm values; "" for the default."""
    if get(content, "kind") == "Ingress":
        annotation = get(content, "metadata", "annotations", _CLASS_ANNOTATION, default="")
        yield str(get(content, "spec", "ingressClassName") or annotation)
    elif not get(content, "apiVersion"):
        for path, value in walk_values(content):
            is_ingress = any(str(key).lower().endswith("ingress") for key in path[-2:]) and "tls" not in path
            if is_ingress and isinstance(value, dict) and not is_off(content, path):
                names = [
                    *(value.get(key) for key in _CLASS_KEYS),
                    get(value, "annotations", _CLASS_ANNOTATION),
                ]
                if value.get("enabled") is True or value.keys() & {"hosts", "host", "hostname"}:
                    yield next((name for name in names if name and isinstance(name, str)), "")
