"""Expiry of the cluster's own certificates: servers, the kubeconfig client and CAs."""

from base64 import b64decode
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
lazy from collections.abc import Iterator, Mapping

from clusterspec.core.jsonobjects import get_list, get_mapping
from clusterspec.probes import memory
from clusterspec.probes.outcomes import NetworkFailure
from clusterspec.probes.pki import certificates, tls
from clusterspec.probes.together import map_concurrently
lazy from clusterspec.probes.cluster.kubeapi import Api, JsonObject
lazy from clusterspec.probes.vantage import Vantage

_AUTHENTICATION_CONFIG_PATH = "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication"
_ADMISSION = "/apis/admissionregistration.k8s.io/v1"
_CRDS_PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
_API_SERVICES_PATH = "/apis/apiregistration.k8s.io/v1/apiservices"


@dataclass(frozen=True, slots=True)
class Validity:
    """The whole days until a certificate expires. `owner` names the server or configuration that uses it."""

    owner: str
    days: int

    @classmethod
    def of(cls, owner: str, until: datetime) -> Validity:
        """Return the remaining validity of a certificate that expires at this time (UTC)."""
        return cls(owner, (until - datetime.now(UTC)).days)

    def __str__(self) -> str:
        return f"{self.owner}: valid for {self.days} days"


def read_server_validity(
    vantage: Vantage, addresses_by_name: Mapping[str, str], port: int
) -> tuple[Validity | NetworkFailure, ...]:
    """Connect to each server from the machine `vantage`, and return the validity of the certificate it presents."""

    def read_validity(name: str) -> Validity | NetworkFailure:
        handshake = tls.handshake(vantage, addresses_by_name[name], port, None)
        return handshake if isinstance(handshake, NetworkFailure) else Validity.of(name, handshake.not_after)

    return tuple(map_concurrently(read_validity, addresses_by_name).values())


def read_kubeconfig_validity(api: Api) -> tuple[Validity, ...]:
    """Return the validity of the kubeconfig's client certificate; empty if it has none."""
    file: Any = api.client.configuration.cert_file
    return _parse_validities("the kubeconfig", memory.read(Path(file))) if file else ()


def read_ca_validity(api: Api) -> tuple[Validity, ...]:
    """Return the validity of the CAs that the API server trusts for clients and for its front proxy."""
    config = get_mapping(
        api.get("the CAs of the API server", _AUTHENTICATION_CONFIG_PATH, optional=True) or {}, "data"
    )
    return tuple(
        validity
        for key, text in sorted(config.items())
        if key.endswith("ca-file")
        for validity in _parse_validities(key, str(text).encode())
    )


def read_webhook_validity(api: Api) -> tuple[Validity, ...]:
    """Return the validity of the CAs by which the API server verifies webhooks and aggregated APIs."""
    return tuple(
        validity
        for owner, client in _list_client_configs(api)
        if client.get("caBundle")
        for validity in _parse_validities(owner, b64decode(client["caBundle"]))
    )


def _list_client_configs(api: Api) -> Iterator[tuple[str, JsonObject]]:
    """Yield the name and the object holding `caBundle` for each webhook and aggregated API."""
    for plural in ("validatingwebhookconfigurations", "mutatingwebhookconfigurations"):
        for item in api.list(f"the {plural}", f"{_ADMISSION}/{plural}"):
            yield from (
                (webhook["name"], get_mapping(webhook, "clientConfig"))
                for webhook in get_list(item, "webhooks")
            )
    for item in api.list("the CustomResourceDefinitions", _CRDS_PATH):
        yield item["metadata"]["name"], get_mapping(item, "spec", "conversion", "webhook", "clientConfig")
    for item in api.list("the APIServices", _API_SERVICES_PATH):
        yield item["metadata"]["name"], get_mapping(item, "spec")


def _parse_validities(owner: str, pem: bytes) -> tuple[Validity, ...]:
    return tuple(
        Validity.of(owner, certificate.not_after) for certificate in certificates.read_all(pem, owner)
    )
