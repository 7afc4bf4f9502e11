"""Read a proxy's access controls from annotations, Traefik middlewares, route filters and policies."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from ipaddress import ip_network
from typing import Literal

from clusterspec.check.health.ingress.listeners import Listener
from clusterspec.check.health.snapshot import Snapshot
from clusterspec.core.findings.ref import Ref
from clusterspec.core.jsonobjects import JsonObject, filter_mappings, mapping_or_empty
from clusterspec.core.kube.fields import labels_of
from clusterspec.core.kube.selectors import selector_matches

Middlewares = Mapping[Ref, JsonObject]
"""Traefik middlewares and their specs, including members of chains."""

_LOGIN_ANNOTATIONS = ("auth-url", "auth-type", "auth-idp-oidc")
_ADDRESS_ANNOTATIONS = ("whitelist-source-range", "allowlist-source-range", "allow-list")
_LOGIN_MIDDLEWARES = ("forwardAuth", "basicAuth", "digestAuth")
_ADDRESS_MIDDLEWARES = ("ipAllowList", "ipWhiteList")
_PATH_MIDDLEWARES = frozenset(
    {"stripPrefix", "stripPrefixRegex", "addPrefix", "replacePath", "replacePathRegex"}
)
_LOGIN_PLUGIN = re.compile(r"(?i)oidc|openid|oauth")
_LOGIN_POLICIES = {
    # Envoy Gateway
    "SecurityPolicy": ("oidc", "basicAuth", "extAuth", "jwt", "apiKeyAuth"),
    # kgateway
    "TrafficPolicy": ("oauth2", "basicAuth", "extAuth", "jwtAuth", "apiKeyAuth"),
}
_BOT_FILTER = re.compile(r"(?i)crowdsec|bouncer|anubis|geoblock|geoip")
"""Bot filters are configured like authentication servers, but admit ordinary anonymous users."""


@dataclass(frozen=True, slots=True)
class Guard:
    """An access control that the proxy enforces.

    Attributes:
        object: the policy, Middleware or route that configures the access control.
        setting: the name of the field, annotation or filter in that object.
        demands: what a client needs: a login or token, an IP address on an allowlist, or a client certificate.
        ranges: the allowed CIDRs; empty if unknown.

    """

    object: Ref
    setting: str
    demands: Literal["login", "address", "certificate"] = "login"
    ranges: tuple[str, ...] = ()

    def __str__(self) -> str:
        return f"{self.setting} of {self.object}"


def _parse_cidrs(cidrs: Iterable[object]) -> tuple[str, ...]:
    try:
        return tuple(str(ip_network(str(text).strip(), strict=False)) for text in cidrs)
    except ValueError:
        return ()


def read_annotation_guards(ingress: Ref, annotations: JsonObject) -> Iterator[Guard]:
    """Yield the access controls in an Ingress's ingress-nginx, HAProxy or AWS annotations."""
    for key, value in annotations.items():
        name = key.rpartition("/")[2]
        if name in _LOGIN_ANNOTATIONS and value not in ("", "none") and not _BOT_FILTER.search(str(value)):
            yield Guard(ingress, name)
        elif name in _ADDRESS_ANNOTATIONS:
            yield Guard(ingress, name, "address", _parse_cidrs(str(value).split(",")))
        elif name == "auth-tls-secret":
            yield Guard(ingress, name, "certificate")


def middlewares_of_ingress(snapshot: Snapshot, ingress: Ref) -> Middlewares:
    """Return the Traefik middlewares listed in an Ingress's annotation."""
    if not snapshot.of("Middleware"):
        return {}
    annotation = mapping_or_empty(snapshot.get(ingress), "metadata", "annotations").get(
        "traefik.ingress.kubernetes.io/router.middlewares", ""
    )
    return resolve_middlewares(snapshot, "", [{"name": name.strip()} for name in str(annotation).split(",")])


def middlewares_of_filters(snapshot: Snapshot, route: Ref, filters: Iterable[JsonObject]) -> Middlewares:
    """Return the Traefik middlewares referenced by the filters of an HTTPRoute rule."""
    extensions = (mapping_or_empty(entry, "extensionRef") for entry in filters)
    references = [extension for extension in extensions if extension.get("kind") == "Middleware"]
    return resolve_middlewares(snapshot, route.namespace, references)


def resolve_middlewares(snapshot: Snapshot, namespace: str, references: Iterable[JsonObject]) -> Middlewares:
    """Resolve references (name and namespace, or NAMESPACE-NAME@kubernetescrd) to existing middlewares."""
    resolved: dict[Ref, JsonObject] = {}
    pending = [(namespace, reference) for reference in references]
    while pending:
        default_namespace, reference = pending.pop(0)
        name = str(reference.get("name"))
        plain = Ref("Middleware", str(reference.get("namespace") or default_namespace), name)
        middleware = snapshot.derived(_index_by_qualified_name).get(name, plain)
        if middleware in snapshot.objects and middleware not in resolved:
            resolved[middleware] = spec = mapping_or_empty(snapshot.get(middleware), "spec")
            pending += (
                (middleware.namespace, link)
                for link in filter_mappings(mapping_or_empty(spec, "chain").get("middlewares"))
            )
    return resolved


def _index_by_qualified_name(snapshot: Snapshot) -> Mapping[str, Ref]:
    return {f"{ref.namespace}-{ref.name}@kubernetescrd": ref for ref in snapshot.of("Middleware")}


def read_middleware_guards(middlewares: Middlewares) -> Iterator[Guard]:
    """Yield the access controls that Traefik middlewares enforce."""
    for middleware, spec in middlewares.items():
        auth_server = mapping_or_empty(spec, "forwardAuth").get("address")
        if not _BOT_FILTER.search(f"{middleware.name} {auth_server}"):
            yield from (Guard(middleware, field) for field in _LOGIN_MIDDLEWARES if field in spec)
        for name in filter(_LOGIN_PLUGIN.search, mapping_or_empty(spec, "plugin")):
            yield Guard(middleware, name)
        for field in _ADDRESS_MIDDLEWARES:
            if field in spec:
                cidrs = mapping_or_empty(spec, field).get("sourceRange") or ()
                yield Guard(middleware, field, "address", _parse_cidrs(cidrs))


def has_path_rewrite(middlewares: Middlewares) -> bool:
    """Whether any of the middlewares rewrites the request path."""
    return any(_PATH_MIDDLEWARES & spec.keys() for spec in middlewares.values())


def read_filter_guards(route: Ref, filters: Iterable[JsonObject]) -> Iterator[Guard]:
    """Yield the access controls in Gateway API and NGINX Gateway Fabric filters."""
    for entry in filters:
        if entry.get("type") == "ExternalAuth" and not _BOT_FILTER.search(str(entry)):
            yield Guard(route, "the filter ExternalAuth")
        elif (extension := mapping_or_empty(entry, "extensionRef")).get("kind") == "AuthenticationFilter":
            yield Guard(
                Ref("AuthenticationFilter", route.namespace, str(extension.get("name"))), "the filter"
            )


def read_policy_guards(
    snapshot: Snapshot, route: Ref, rule: str, listener: Listener | None
) -> Iterator[Guard]:
    """Yield the access controls that policies apply to a route rule on one listener.

    From most to least specific, a policy attaches to a rule, a route, a listener or a Gateway. The most specific
    policy replaces the others unless it sets `mergeType`.
    """
    gateway_targets = [(listener.gateway, listener.name), (listener.gateway, "")] if listener else []
    for kind in filter(snapshot.of, _LOGIN_POLICIES):
        yield from _read_most_specific_guards(snapshot, kind, [(route, rule), (route, ""), *gateway_targets])


def _read_most_specific_guards(
    snapshot: Snapshot, kind: str, targets: Sequence[tuple[Ref | None, str]]
) -> Iterator[Guard]:
    for target, section in dict.fromkeys(targets):
        policies = {
            policy: mapping_or_empty(item, "spec")
            for policy, item in snapshot.of(kind).items()
            if target and _is_attached(snapshot, policy, target, section)
        }
        for policy, spec in policies.items():
            yield from _parse_policy(policy, spec)
        if policies and not any(spec.get("mergeType") for spec in policies.values()):
            return


def _is_attached(snapshot: Snapshot, policy: Ref, target: Ref, section: str) -> bool:
    spec = mapping_or_empty(snapshot.get(policy), "spec")
    for target_ref in filter_mappings([spec.get("targetRef"), *filter_mappings(spec.get("targetRefs"))]):
        namespace = str(target_ref.get("namespace") or policy.namespace)
        named = Ref(str(target_ref.get("kind")), namespace, str(target_ref.get("name")))
        if named == target and (target_ref.get("sectionName") or "") == section:
            return True
    if section or policy.namespace != target.namespace:
        return False
    return any(
        selector.get("kind") == target.kind and selector_matches(selector, labels_of(snapshot.get(target)))
        for selector in filter_mappings(spec.get("targetSelectors"))
    )


def _parse_policy(policy: Ref, spec: JsonObject) -> Iterator[Guard]:
    for field in _LOGIN_POLICIES[policy.kind]:
        setting = mapping_or_empty(spec, field)
        is_off = setting.get("optional") or "disable" in setting
        if setting and not is_off and not (field == "extAuth" and _BOT_FILTER.search(str(setting))):
            yield Guard(policy, field)
    authorization = mapping_or_empty(spec, "authorization")
    principals = (mapping_or_empty(rule, "principal") for rule in filter_mappings(authorization.get("rules")))
    cidrs = [text for principal in principals for text in principal.get("clientCIDRs") or ()]
    if cidrs and authorization.get("defaultAction") != "Allow":
        yield Guard(policy, "authorization", "address", _parse_cidrs(cidrs))
