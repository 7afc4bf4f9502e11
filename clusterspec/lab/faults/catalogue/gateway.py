"""Route, Gateway, oauth2-proxy and monitoring faults, for the `gateway` lab variant.

The variant's inventory is only a draft, so these faults use literal object names instead of placeholders.
"""

import time
from collections.abc import Mapping
from http import HTTPStatus
from typing import Any

from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import monitoring
from clusterspec.lab.faults.kinds.builders import add_to_namespace, change_arguments
from clusterspec.lab.faults.kinds.hosted_zone import RecordChanged
from clusterspec.lab.faults.kinds.kubernetes import ObjectAdded, ObjectChanged
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT, Also, TextReplaced
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.lab.variants.gateway import layout
from clusterspec.probes.nameservers import dns
from clusterspec.probes.observability import dispatch, series
from clusterspec.probes.web import http
from clusterspec.target.gates import Gate
from clusterspec.target.target import Target

_DOMAIN = "orchard.example.net"
_GATEWAY_API, _TRAEFIK = "gateway.networking.k8s.io/v1", "traefik.io/v1alpha1"
_RESOLVER = "203.0.113.10"
_PREVIOUS_ADDRESS = "2001:db8:113::99"
_LOGIN_FEATURES = ("identity/any_provider", "identity/any_account")


def _build_api_path(version: str, plural: str, namespace: str, name: str) -> str:
    root = f"/apis/{version}" if "/" in version else f"/api/{version}"
    return f"{root}/namespaces/{namespace}/{plural}/{name}"


def _patch_route(namespace: str, name: str, **spec: object) -> ObjectChanged:
    return ObjectChanged(_build_api_path(_GATEWAY_API, "httproutes", namespace, name), {"spec": spec})


def _add_public_route(name: str, host: str) -> ObjectAdded:
    listener = {"name": "public", "namespace": "edge", "sectionName": "https"}
    rule = {"backendRefs": [{"name": "homepage", "port": 80}]}
    spec = {"parentRefs": [listener], "hostnames": [host], "rules": [rule]}
    return add_to_namespace("home", _GATEWAY_API, "HTTPRoute", name, spec=spec)


def _build_middleware_filter(name: str) -> Mapping[str, Any]:
    reference = {"group": "traefik.io", "kind": "Middleware", "name": name}
    return {"type": "ExtensionRef", "extensionRef": reference}


def _change_arguments(namespace: str, name: str, arguments: Also | TextReplaced) -> ObjectChanged:
    return change_arguments(_build_api_path("apps/v1", "deployments", namespace, name), arguments)


def _edit_config(program: str, workload: str, *changes: tuple[str, str]) -> monitoring.Reconfigured:
    return monitoring.Reconfigured(
        _build_api_path("v1", "configmaps", "observability", program),
        {"data": {f"{program}.yaml": TextReplaced(changes)}},
        rolls=_build_api_path("apps/v1", "deployments", "observability", workload),
    )


def _detect_status_change(status: HTTPStatus, site: str, path: str = "/") -> Gate[Target]:
    """Return a gate that opens when a website stops returning its usual status to the workstation."""
    url = f"https://{site}.{_DOMAIN}{path}"
    return Gate(
        lambda target: http.get(target.vantages["workstation"], url, verify=False, timeout=5.0),
        f"{url} does not return HTTP {status.value}",
        lambda response: not isinstance(response, http.Response) or response.status != status,
    )


def _detect_aaaa_record(name: str, address: str) -> Gate[Target]:
    return Gate(
        lambda target: dns.query(target.vantages["workstation"], _RESOLVER, name, "AAAA"),
        f"{name} has the address {address}",
        lambda answer: isinstance(answer, dns.Answer) and address in answer.data("AAAA"),
    )


ROUTE_WITHOUT_RECORD = Fault(
    slug="route_without_record",
    kind=_add_public_route("blog", f"blog.{_DOMAIN}"),
    says="a new route's hostname has no record at the DNS provider",
    cause="NameNotResolved",
    object=f"Name blog.{_DOMAIN}",
    must_fail=("hosts-resolve",),
    variant="gateway",
)
IPV6_RECORD_OUTDATED = Fault(
    slug="ipv6_record_outdated",
    kind=RecordChanged(_DOMAIN, "public", "AAAA", _PREVIOUS_ADDRESS),
    says="the public Gateway's AAAA record points to the router's previous address",
    cause="NoConnection",
    object=f"Address {_PREVIOUS_ADDRESS}",
    must_fail=("hosts-answer",),
    may_fail=_LOGIN_FEATURES,
    shows=_detect_aaaa_record(f"public.{_DOMAIN}", _PREVIOUS_ADDRESS),
    variant="gateway",
)
ROUTE_TO_ABSENT_LISTENER = Fault(
    slug="route_to_absent_listener",
    kind=_patch_route("home", "homepage", parentRefs={EACH_ELEMENT: {"sectionName": "websecure"}}),
    says="a route names a listener that its Gateway does not have",
    cause="NoMatchingParent",
    object="HTTPRoute home/homepage",
    must_fail=("hosts-answer",),
    shows=_detect_status_change(HTTPStatus.OK, "www"),
    variant="gateway",
)
LISTENER_CERTIFICATE_MISSING = Fault(
    slug="listener_certificate_missing",
    kind=ObjectChanged(
        _build_api_path(_GATEWAY_API, "gateways", "edge", "internal"),
        {
            "spec": {
                "listeners": Also(
                    (
                        {
                            "name": "https",
                            "protocol": "HTTPS",
                            "port": 443,
                            "hostname": f"*.{_DOMAIN}",
                            "tls": {"certificateRefs": [{"name": "orchard-tls"}]},
                            "allowedRoutes": {"namespaces": {"from": "All"}},
                        },
                    )
                )
            }
        },
    ),
    says="the listener of the internal Gateway names a Secret that does not exist",
    cause="NotFound",
    object="Secret edge/orchard-tls",
    must_fail=("hosts-answer",),
    shows=_detect_status_change(HTTPStatus.OK, "metrics", "/-/healthy"),
    variant="gateway",
)
HOST_BELOW_WILDCARD = Fault(
    slug="host_below_wildcard",
    kind=Together(
        (
            RecordChanged(_DOMAIN, "wiki.family", "CNAME", f"public.{_DOMAIN}."),
            _add_public_route("wiki", f"wiki.family.{_DOMAIN}"),
        )
    ),
    says="a hostname is two labels below the wildcard, so it matches the listener but not the certificate",
    cause="ServedCertificateInvalid",
    object=f"Host wiki.family.{_DOMAIN}",
    must_fail=("hosts-have-certificates",),
    shows=_detect_aaaa_record(f"wiki.family.{_DOMAIN}", layout.PUBLIC_IPV6),
    variant="gateway",
)
ROUTE_TO_ABSENT_PORT = Fault(
    slug="route_to_absent_port",
    kind=_patch_route(
        "members", "photos", rules={EACH_ELEMENT: {"backendRefs": {EACH_ELEMENT: {"port": 4180}}}}
    ),
    says="a route points to the container port, which its Service does not expose",
    cause="ServicePortNotFound",
    object="HTTPRoute members/photos",
    must_fail=("hosts-answer",),
    may_fail=_LOGIN_FEATURES,
    shows=_detect_status_change(HTTPStatus.FOUND, "photos"),
    variant="gateway",
)
PASSTHROUGH_TO_CLOSED_PORT = Fault(
    slug="passthrough_to_closed_port",
    kind=ObjectChanged(
        _build_api_path("v1", "services", "home", "nas"),
        {"spec": {"ports": {EACH_ELEMENT: {"targetPort": 8443}}}},
    ),
    says="the Service behind a TLSRoute has a target port at which its pod does not listen",
    cause="TargetPortNotFound",
    object="Service home/nas",
    must_fail=("hosts-answer",),
    shows=_detect_status_change(HTTPStatus.OK, "nas"),
    variant="gateway",
)
GATEWAY_REFUSES_HASH = Fault(
    slug="gateway_refuses_hash",
    kind=_change_arguments(
        "edge",
        "traefik-public",
        Also(("--entrypoints.websecure.http.encodedcharacters.allowencodedhash=false",)),
    ),
    says="the proxy of the public Gateway refuses %23 in a path",
    cause="EncodedPathRefused",
    object="Deployment edge/traefik-public",
    must_fail=("proxy-passes-encoded-paths",),
    shows=_detect_status_change(HTTPStatus.OK, "www", "/%23"),
    variant="gateway",
)
MIDDLEWARE_LIMITS_UPLOADS = Fault(
    slug="middleware_limits_uploads",
    kind=Together(
        (
            add_to_namespace(
                "home",
                _TRAEFIK,
                "Middleware",
                "buffered",
                spec={"buffering": {"maxRequestBodyBytes": 1_000_000}},
            ),
            _patch_route(
                "home", "homepage", rules={EACH_ELEMENT: {"filters": [_build_middleware_filter("buffered")]}}
            ),
        )
    ),
    says="a Middleware of a route limits requests to 1 MB",
    cause="UploadRefused",
    object="Middleware home/buffered",
    must_fail=("proxy-passes-uploads",),
    variant="gateway",
)
RULE_WITHOUT_LOGIN = Fault(
    slug="rule_without_login",
    kind=_patch_route(
        "members",
        "notes",
        rules=[
            {"filters": [_build_middleware_filter("login")], "backendRefs": [{"name": "notes", "port": 80}]},
            {"matches": [{"path": {"value": "/api"}}], "backendRefs": [{"name": "notes", "port": 80}]},
        ],
    ),
    says="the second rule of a protected route has lost its login filter",
    cause="PathWithoutLogin",
    object="HTTPRoute members/notes",
    must_fail=("protected-paths-ask-for-login",),
    shows=_detect_status_change(HTTPStatus.FOUND, "notes", "/api"),
    variant="gateway",
)
LOGIN_PROXY_SKIPS_ALL = Fault(
    slug="login_proxy_skips_all",
    kind=_change_arguments("members", "doorman", Also(("--skip-auth-route=/",))),
    says="oauth2-proxy skips authentication for a pattern that matches every path",
    cause="LoginNotAsked",
    object="Middleware members/login",
    must_fail=("protected-paths-ask-for-login",),
    may_fail=_LOGIN_FEATURES,
    shows=_detect_status_change(HTTPStatus.FOUND, "notes"),
    variant="gateway",
)
INTERNAL_GATEWAY_SERVED_PUBLICLY = Fault(
    slug="internal_gateway_served_publicly",
    kind=_change_arguments(
        "edge", "traefik-public", TextReplaced((("labelselector=.*", "labelselector=reach"),))
    ),
    says="the public proxy also serves the internal GatewayClass",
    cause="InternalHostPublic",
    object="HTTPRoute observability/prometheus",
    must_fail=("internal-hosts-not-public",),
    variant="gateway",
)
LOGIN_PROXY_SCALED_DOWN = Fault(
    slug="login_proxy_scaled_down",
    kind=ObjectChanged(
        _build_api_path("apps/v1", "deployments", "members", "doorman"), {"spec": {"replicas": 0}}
    ),
    says="the oauth2-proxy behind a forward-auth Middleware has no pods",
    cause="ScaledToZero",
    object="Deployment members/doorman",
    must_fail=("hosts-answer",),
    may_fail=_LOGIN_FEATURES,
    shows=_detect_status_change(HTTPStatus.FOUND, "notes"),
    variant="gateway",
)
CALLBACK_NOT_REGISTERED = Fault(
    slug="callback_not_registered",
    kind=_change_arguments(
        "members", "photos-proxy", TextReplaced(((r"https://photos\.", "https://pictures."),))
    ),
    says="oauth2-proxy uses a redirect URI that is not registered with the identity provider",
    cause="LoginRejected",
    object="Client photos",
    must_fail=("logins-reach-provider",),
    may_fail=_LOGIN_FEATURES,
    variant="gateway",
)
LOGIN_PROXY_SECRET_WRONG = Fault(
    slug="login_proxy_secret_wrong",
    kind=_change_arguments("members", "photos-proxy", Also(("--client-secret=outdated",))),
    says="oauth2-proxy's client secret does not match the identity provider's",
    cause="LoginRefused",
    object=f"Application photos.{_DOMAIN}",
    must_fail=("test-account-arrives",),
    variant="gateway",
)
MACHINE_METRICS_DROPPED = Fault(
    slug="machine_metrics_dropped",
    kind=_edit_config(
        *("prometheus", "prometheus-server"),
        (
            r"^( *)- job_name: machines$",
            r"\g<0>\n\1  metric_relabel_configs: [{ action: drop, source_labels: [__name__], regex: node_.* }]",
        ),
    ),
    says="a relabelling rule drops every metric of the nodes",
    cause="SeriesDropped",
    object="ScrapeJob machines",
    must_fail=("node-series-stored", "rules-have-series"),
    shows=monitoring.detect_finding(
        "SeriesDropped", lambda target: series.find_unreadable_series(monitoring.connect_prometheus(target))
    ),
    variant="gateway",
)
PHONE_MUTED_ALL_WEEK = Fault(
    slug="phone_muted_all_week",
    kind=_edit_config(
        *("alertmanager", "alertmanager-main"),
        ("receiver: phone", "receiver: phone, mute_time_intervals: [weekend]"),
        (
            r"^receivers:$",
            r"time_intervals: [{ name: weekend, time_intervals: [{ weekdays: ['sunday:saturday'] }] }]\n\g<0>",
        ),
    ),
    says="the weekend mute interval for critical alerts runs from Sunday to Saturday",
    cause="Muted",
    object="Receiver phone",
    must_fail=("alerts-routed",),
    shows=monitoring.detect_finding(
        "Muted",
        lambda target: dispatch.find_unsent_critical(
            monitoring.connect_prometheus(target), monitoring.connect_alertmanager(target), time.time()
        ),
    ),
    variant="gateway",
)
