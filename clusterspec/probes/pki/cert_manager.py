"""Read cert-manager's resources (API v1) and the certificates that it stores in Secrets."""

import re
from base64 import b64decode
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from datetime import datetime

from clusterspec.core.jsonobjects import JsonObject, get_list, get_mapping
from clusterspec.core.kube.fields import namespace_and_name
from clusterspec.core.kube.status import parse_timestamp, read_readiness
from clusterspec.probes.cluster.kubeapi import NON_TEST_SELECTOR, Api
from clusterspec.probes.cluster.kubestate import events
from clusterspec.probes.pki import certificates
from clusterspec.probes.pki.certificates import Certificate
from clusterspec.probes.secret_stores import secrets

_GROUP = "/apis/cert-manager.io/v1"
_ACME = "/apis/acme.cert-manager.io/v1"
_CERTIFICATE_NAME_ANNOTATION = "cert-manager.io/certificate-name"
_PRESENTED = re.compile(r"Presented challenge using (\S+) challenge mechanism")


@dataclass(frozen=True, slots=True)
class Solver:
    """A challenge solver of an ACME issuer.

    Attributes:
        kind: The challenge type and provider, such as "DNS-01 by rfc2136" or "HTTP-01 by ingress".
        zones: The DNS zones and names in its selector. If empty, the solver applies to every name.

    """

    kind: str
    zones: tuple[str, ...] = ()

    @property
    def challenges(self) -> frozenset[str]:
        """The types of challenge: "DNS-01", "HTTP-01"."""
        return frozenset(challenge for challenge in ("DNS-01", "HTTP-01") if challenge in self.kind)

    def is_for(self, domain: str) -> bool:
        """Return whether the solver's selector covers a domain."""
        return not self.zones or any(f".{domain}".endswith(f".{zone}") for zone in self.zones)

    def __str__(self) -> str:
        return f"{self.kind} for {', '.join(self.zones) or 'any name'}"


@dataclass(frozen=True, slots=True)
class Issuer:
    """A ClusterIssuer, or an Issuer if `namespace` is set.

    `reason` comes from the Ready condition. `directory` is the ACME directory URL, or "" for other issuers.
    """

    name: str
    ready: bool
    reason: str = field(default="", compare=False)
    directory: str = ""
    solvers: tuple[Solver, ...] = ()
    namespace: str = ""

    def __str__(self) -> str:
        state = "Ready" if self.ready else f"not Ready ({self.reason})"
        how = f", {self.directory}, {'; '.join(map(str, self.solvers))}" if self.directory else ""
        return f"{self.namespace}{'/' if self.namespace else ''}{self.name}: {state}{how}"


@dataclass(frozen=True, slots=True)
class CertificateResource:
    """A cert-manager Certificate resource. The X.509 certificate itself is `probes.pki.certificates.Certificate`.

    `names` are the requested DNS names and IP addresses, and `issuer` is "KIND/NAME". `revision` counts the
    issuances. `not_after` and `renewal` are in UTC, and None before the first issuance.
    """

    namespace: str
    name: str
    secret: str
    names: tuple[str, ...]
    issuer: str
    ready: bool
    reason: str = field(default="", compare=False)
    revision: int = 0
    not_after: datetime | None = None
    renewal: datetime | None = None

    def names_one_of(self, issuers: Iterable[Issuer]) -> bool:
        """Return whether the Certificate's issuer is one of `issuers`.

        An Issuer must be in the Certificate's namespace. External issuer kinds are assumed to exist.
        """
        known = {
            ("Issuer" if issuer.namespace else "ClusterIssuer", issuer.namespace, issuer.name)
            for issuer in issuers
        }
        kind, _, name = self.issuer.partition("/")
        if kind not in {"Issuer", "ClusterIssuer"}:
            return True
        return (kind, self.namespace if kind == "Issuer" else "", name) in known

    def __str__(self) -> str:
        state = "Ready" if self.ready else f"not Ready ({self.reason})"
        due = f", due {self.renewal:%Y-%m-%d %H:%M:%S}" if self.renewal else ""
        ends = f", expires {self.not_after:%Y-%m-%d %H:%M:%S}" if self.not_after else ""
        return f"{self.namespace}/{self.name} by {self.issuer}: {state}, revision {self.revision}{due}{ends}"


@dataclass(frozen=True, slots=True)
class IssuanceStep:
    """A CertificateRequest, Order or Challenge.

    Attributes:
        kind: "CertificateRequest", "Order", or the type of a Challenge ("DNS-01" or "HTTP-01").
        of: The name of the Certificate or, for a Challenge, the DNS name being validated.
        state: "Ready" or "not Ready" for a CertificateRequest. Otherwise the ACME state, such as "valid", "pending"
            or "errored".

    """

    kind: str
    namespace: str
    name: str
    of: str
    state: str
    reason: str = field(default="", compare=False)

    def __str__(self) -> str:
        detail = f" ({self.reason})" if self.reason else ""
        return f"{self.kind} {self.namespace}/{self.name} of {self.of}: {self.state or 'no state'}{detail}"


def list_issuers(api: Api) -> tuple[Issuer, ...]:
    """Return all ClusterIssuers and Issuers, sorted, except those that test scenarios created."""
    resources = [
        *api.list("the ClusterIssuers", f"{_GROUP}/clusterissuers", labelSelector=NON_TEST_SELECTOR),
        *api.list("the Issuers", f"{_GROUP}/issuers", labelSelector=NON_TEST_SELECTOR),
    ]
    return tuple(sorted(map(_parse_issuer, resources), key=lambda issuer: (issuer.namespace, issuer.name)))


def list_certificates(api: Api, namespace: str = "", selector: str = "") -> tuple[CertificateResource, ...]:
    """Return the sorted Certificates that match a label selector, in one namespace or, for "", in all."""
    resources = api.list(
        f"the Certificates of {namespace or 'all namespaces'}",
        _path(_GROUP, namespace, "certificates"),
        labelSelector=selector,
    )
    return tuple(
        sorted(
            map(_parse_certificate, resources),
            key=lambda certificate: (certificate.namespace, certificate.name),
        )
    )


def list_issuance_steps(api: Api, namespace: str = "") -> tuple[IssuanceStep, ...]:
    """Return the CertificateRequests, Orders and Challenges, in that order, in one namespace or, for "", in all."""
    requests = api.list("the requests", _path(_GROUP, namespace, "certificaterequests"))
    orders = api.list("the orders", _path(_ACME, namespace, "orders"))
    return (*map(_parse_request, requests), *map(_parse_order, orders), *list_challenges(api, namespace))


def list_challenges(api: Api, namespace: str = "") -> tuple[IssuanceStep, ...]:
    """Return the pending challenges: cert-manager deletes the others."""
    path = _path(_ACME, namespace, "challenges")
    return tuple(map(_parse_challenge, api.list("the challenges", path)))


def list_presented_challenges(api: Api) -> frozenset[str]:
    """Return the challenge types, such as "DNS-01", that were presented according to the last hour's events."""
    matches = (_PRESENTED.search(event.message) for event in events(api))
    return frozenset(match[1] for match in matches if match)


def read_stored_certificate(api: Api, namespace: str, secret: str) -> Certificate | None:
    """Return the certificate in a Secret; None without one. Raises CannotObserve."""
    what = f"the certificate in Secret {namespace}/{secret}"
    resource = api.get(what, f"/api/v1/namespaces/{namespace}/secrets/{secret}", optional=True) or {}
    pem = get_mapping(resource, "data").get("tls.crt")
    return certificates.read(b64decode(pem), what) if pem else None


def read_ca_bundles(api: Api, name: str, key: str) -> Mapping[str, tuple[Certificate, ...]]:
    """Return the root certificates in the ConfigMaps of this name, by their namespaces."""
    what = f"the trust bundles {name}"
    config_maps = api.list(what, "/api/v1/configmaps", fieldSelector=f"metadata.name={name}")
    return {
        get_mapping(config_map, "metadata")["namespace"]: certificates.read_all(
            str(get_mapping(config_map, "data").get(key, "")).encode(), what
        )
        for config_map in config_maps
    }


def read_tsig_digests(api: Api, namespace: str, issuer: str = "") -> Mapping[str, str]:
    """Return the digests of the TSIG keys used for RFC 2136 DNS updates, keyed by key name.

    `namespace` is cert-manager's namespace. `issuer` limits the result to one ClusterIssuer.
    """
    solvers = (
        get_mapping(solver, "dns01", "rfc2136")
        for item in api.list("the ClusterIssuers", f"{_GROUP}/clusterissuers")
        if issuer in {"", item["metadata"]["name"]}
        for solver in get_list(item, "spec", "acme", "solvers")
    )
    references = {
        rfc2136["tsigKeyName"]: get_mapping(rfc2136, "tsigSecretSecretRef")
        for rfc2136 in solvers
        if "tsigKeyName" in rfc2136
    }
    key_secrets = {
        name: secrets.read(api, namespace, reference["name"]) for name, reference in references.items()
    }
    return {
        name: secret.digests.get(references[name].get("key", ""), "") if secret else ""
        for name, secret in key_secrets.items()
    }


def _path(group: str, namespace: str, plural: str) -> str:
    return f"{group}/namespaces/{namespace}/{plural}" if namespace else f"{group}/{plural}"


def _parse_issuer(item: JsonObject) -> Issuer:
    ready, reason = read_readiness(item)
    acme = get_mapping(item, "spec", "acme")
    return Issuer(
        name=get_mapping(item, "metadata")["name"],
        ready=ready,
        reason=reason,
        directory=acme.get("server", ""),
        solvers=tuple(map(_parse_solver, get_list(acme, "solvers"))),
        namespace=get_mapping(item, "metadata").get("namespace", ""),
    )


def _parse_solver(item: JsonObject) -> Solver:
    methods = [
        f"{word} by {next(iter(get_mapping(item, key)), 'nothing')}"
        for key, word in (("dns01", "DNS-01"), ("http01", "HTTP-01"))
        if key in item
    ]
    selector = get_mapping(item, "selector")
    zones = (*(selector.get("dnsZones") or ()), *(selector.get("dnsNames") or ()))
    return Solver(" and ".join(methods) or "nothing", zones)


def _parse_certificate(item: JsonObject) -> CertificateResource:
    metadata = get_mapping(item, "metadata")
    spec = get_mapping(item, "spec")
    status = get_mapping(item, "status")
    ready, reason = read_readiness(item)
    issuer = get_mapping(spec, "issuerRef")
    names = [*(spec.get("dnsNames") or ()), *(spec.get("ipAddresses") or ())]
    return CertificateResource(
        namespace=metadata["namespace"],
        name=metadata["name"],
        secret=spec.get("secretName", ""),
        names=tuple(names),
        issuer=f"{issuer.get('kind') or 'Issuer'}/{issuer.get('name', '')}",
        ready=ready,
        reason=reason,
        revision=status.get("revision", 0),
        not_after=parse_timestamp(status.get("notAfter")),
        renewal=parse_timestamp(status.get("renewalTime")),
    )


def _parse_request(item: JsonObject) -> IssuanceStep:
    ready, reason = read_readiness(item)
    certificate = get_mapping(item, "metadata", "annotations").get(_CERTIFICATE_NAME_ANNOTATION, "")
    state = "Ready" if ready else "not Ready"
    return IssuanceStep("CertificateRequest", *namespace_and_name(item), certificate, state, reason)


def _parse_order(item: JsonObject) -> IssuanceStep:
    certificate = get_mapping(item, "metadata", "annotations").get(_CERTIFICATE_NAME_ANNOTATION, "")
    return _build_acme_step("Order", item, certificate)


def _parse_challenge(item: JsonObject) -> IssuanceStep:
    spec = get_mapping(item, "spec")
    name = f"*.{spec.get('dnsName', '')}" if spec.get("wildcard") else spec.get("dnsName", "")
    return _build_acme_step(spec.get("type", ""), item, name)


def _build_acme_step(kind: str, item: JsonObject, subject: str) -> IssuanceStep:
    status = get_mapping(item, "status")
    state, reason = status.get("state", ""), status.get("reason", "")
    return IssuanceStep(kind, *namespace_and_name(item), subject, state, reason)
