"""Provide what a real cluster gets from its environment: DNS records, load balancer addresses and initial Secrets."""

import contextlib
from collections.abc import Iterable, Iterator, Mapping
from http import HTTPStatus
from typing import Any

from clusterspec.bootstrap.throwaway.cluster import routing
from clusterspec.bootstrap.throwaway.cluster.serving import NAMESPACE
from clusterspec.bootstrap.throwaway.planning.plan import Plan
from clusterspec.bootstrap.throwaway.rewrite import sops
from clusterspec.bootstrap.throwaway.rewrite.placeholders import CA_NAME
from clusterspec.bootstrap.throwaway.verdicts.states import Observation
from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping, parse_json_object
from clusterspec.probes.cluster.kubeapi import Api, format_api_error
from clusterspec.probes.outcomes import CannotObserve, NetworkFailure
from clusterspec.target.inventory.problem import UserError

COREDNS = "/api/v1/namespaces/kube-system/configmaps/coredns"
DNS_PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=k8s-app%3Dkube-dns"
STORAGE_CLASSES = "/apis/storage.k8s.io/v1/storageclasses"
_DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
_ZONE = """
{zones} {{
    errors
    template IN A {{
        answer "{{{{ .Name }}}} 5 IN A {address}"
    }}
    template ANY ANY {{
        rcode NOERROR
    }}
}}
"""


def send(api: Api, method: str, path: str, body: Mapping[str, Any] | None = None) -> JsonObject:
    """Change an object, and return the response. An object that already exists is no error. Raises CannotObserve."""
    kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
    what = f"the result of {method} {path}"
    reply = api.request(method, path, what=what, body=body, kind=kind)
    if isinstance(reply, NetworkFailure):
        raise CannotObserve(what, api.vantage.name, str(reply))
    if reply.status >= HTTPStatus.BAD_REQUEST and (method, reply.status) != ("POST", HTTPStatus.CONFLICT):
        raise CannotObserve(what, api.vantage.name, format_api_error(reply))
    return parse_json_object(reply.data) or {}


class Surroundings:
    """Creates each substitute as soon as the bootstrap has created its namespace or Service.

    DNS is redirected before the ingress controller exists. A placeholder Service, the "mirror", therefore reserves a
    cluster IP for the DNS records, and is later recreated with that IP in front of the controller's pods.
    """

    def __init__(self, api: Api, plan: Plan, ingress: str | None) -> None:
        self._api, self._plan, self._ingress = api, plan, ingress
        self._supplied: set[str] = set()  # the namespaces that have their initial objects
        self._address = ""  # the mirror's cluster IP
        self._has_load_balancer = any(obj.kind == "IPAddressPool" for obj in plan.deployment.objects)

    def redirect_dns(self, zones: Iterable[str]) -> None:
        """Make CoreDNS answer for these zones with an address that the ingress gets later. Raises UserError."""
        if not (names := sorted(set(zones))):
            return
        config_map = self._api.get("the settings of CoreDNS", COREDNS, optional=True) or {}
        if not (corefile := get_mapping(config_map, "data").get("Corefile")):
            raise UserError(
                "the cluster has no ConfigMap kube-system/coredns, so pods would resolve the production hosts",
                "let throwaway.create wait until CoreDNS is installed",
            )
        placeholder = _build_mirror({"ports": [{"port": 443}]})
        created = send(self._api, "POST", _get_services_path(NAMESPACE), placeholder)
        self._address = created["spec"]["clusterIP"]
        zone = _ZONE.format(zones=" ".join(f"{name}:53" for name in names), address=self._address)
        send(self._api, "PATCH", COREDNS, {"data": {"Corefile": corefile + zone}})
        # CoreDNS would need up to two minutes to notice the change.
        send(self._api, "DELETE", f"{DNS_PODS}&gracePeriodSeconds=1")

    def add_storage_classes(self) -> None:
        """Create the substitute StorageClasses. Raises UserError."""
        if not self._plan.storage_classes:
            return
        classes = self._api.list("the StorageClasses", STORAGE_CLASSES)
        default = next(filter(_is_default_class, classes), None)
        if default is None:
            raise UserError(
                "the cluster has no default StorageClass to copy", "let throwaway.create install one"
            )
        for name in sorted(self._plan.storage_classes):
            send(self._api, "POST", STORAGE_CLASSES, {**default, "metadata": {"name": name}})

    def update(self, observation: Observation) -> None:
        """Create the initial objects of new namespaces, update the mirror, and give LoadBalancer Services an address.

        A failed request is repeated after the next observation.
        """
        for namespace in sorted(observation.namespaces - self._supplied):
            with contextlib.suppress(CannotObserve):
                for plural, manifest in self._list_initial_objects(namespace):
                    send(self._api, "POST", f"/api/v1/namespaces/{namespace}/{plural}", manifest)
                self._supplied.add(namespace)
        with contextlib.suppress(CannotObserve):
            self._mirror_ingress(observation.services)
        if not self._has_load_balancer:
            for service in observation.services:
                self._assign_address(service)

    def _assign_address(self, service: JsonObject) -> None:
        spec, metadata = get_mapping(service, "spec"), service["metadata"]
        if spec.get("type") == "LoadBalancer" and not get_list(service, "status", "loadBalancer", "ingress"):
            path = f"{_get_services_path(metadata['namespace'])}/{metadata['name']}/status"
            status = {"loadBalancer": {"ingress": [{"ip": spec.get("clusterIP"), "ipMode": "Proxy"}]}}
            with contextlib.suppress(CannotObserve):
                send(self._api, "PATCH", path, {"status": status})

    def _list_initial_objects(self, namespace: str) -> Iterator[tuple[str, dict[str, Any]]]:
        pair, metadata = self._plan.placeholders.read_pair("ca"), {"name": CA_NAME}
        yield "configmaps", {"metadata": metadata, "data": {"ca.crt": pair["tls.crt"]}}
        # A ClusterIssuer reads its key from a namespace that only cert-manager's arguments name.
        if any(obj.get("spec", "ca", "secretName") == CA_NAME for obj in self._plan.deployment.objects):
            secret = {"metadata": metadata, "type": "kubernetes.io/tls"}
            sops.set_secret_values(secret, pair)
            yield "secrets", secret
        for secret in self._plan.secrets:
            if secret["metadata"]["namespace"] == namespace:
                yield "secrets", secret

    def _mirror_ingress(self, services: list[JsonObject]) -> None:
        """Move the reserved address to a Service that selects the ingress controller's pods."""
        ingress = next(iter(routing.rank_ingress_services(services, self._ingress)), None)
        if ingress is None or not self._address:
            return
        namespace, selector = ingress["metadata"]["namespace"], get_mapping(ingress, "spec", "selector")
        for mirror in (service for service in services if service["metadata"]["name"] == routing.MIRROR_NAME):
            old_namespace = mirror["metadata"]["namespace"]
            if old_namespace == namespace and get_mapping(mirror, "spec", "selector") == selector:
                return
            send(self._api, "DELETE", f"{_get_services_path(old_namespace)}/{routing.MIRROR_NAME}")
        ports = [
            {key: value for key, value in port.items() if key != "nodePort"}
            for port in get_list(ingress, "spec", "ports")
        ]
        mirror = _build_mirror({"clusterIP": self._address, "selector": selector, "ports": ports})
        send(self._api, "POST", _get_services_path(namespace), mirror)


def _is_default_class(storage_class: JsonObject) -> bool:
    return get_mapping(storage_class, "metadata", "annotations").get(_DEFAULT_CLASS) == "true"


def _build_mirror(spec: JsonObject) -> JsonObject:
    return {"metadata": {"name": routing.MIRROR_NAME}, "spec": spec}


def _get_services_path(namespace: str) -> str:
    return f"/api/v1/namespaces/{namespace}/services"
