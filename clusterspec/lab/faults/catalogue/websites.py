"""Faults that affect visitors of a published website."""

from clusterspec.lab.faults.catalogue.names import DNS_DEPENDENT_FEATURES
from clusterspec.lab.faults.catalogue.public_path import add_test_ingress
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import kubernetes
from clusterspec.lab.faults.kinds.builders import annotate_ingresses, change_arguments, limit_body_size
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT, Also

_NGINX_PREFIX = "nginx.ingress.kubernetes.io"
_HOST = "{services.test-app.host}"
_BOOTSTRAP_RERUN_FEATURE = "bootstrap/second_run"
_REJECT_ENCODED_SLASH_FLAG = "--entrypoints.websecure.http.encodedcharacters.allowencodedslash=false"
_WITHOUT_UPGRADE = {"type": "RequestHeaderModifier", "requestHeaderModifier": {"remove": ["Upgrade"]}}


HOST_WITHOUT_RECORD = Fault(
    slug="host_without_record",
    kind=add_test_ingress("forgotten", "forgotten.example"),
    says="an Ingress host is in a zone where nothing creates its DNS record",
    cause="HostOutsideZone",
    object="Ingress {services.test-app.namespace}/forgotten",
    must_fail=("hosts-resolve",),
    may_fail=DNS_DEPENDENT_FEATURES,
)
BACKEND_ASKED_BY_TLS = Fault(
    slug="backend_asked_by_tls",
    kind=add_test_ingress("archive", _HOST, "/archive", **{f"{_NGINX_PREFIX}/backend-protocol": "HTTPS"}),
    says="an Ingress connects with TLS to a pod that serves plain HTTP",
    cause="ErrorAnswer",
    object="Ingress {services.test-app.namespace}/archive",
    must_fail=("hosts-answer",),
    may_fail=DNS_DEPENDENT_FEATURES,
)
ENCODED_SLASH_REFUSED = Fault(
    slug="encoded_slash_refused",
    kind=change_arguments(kubernetes.workload_path("ingress"), Also((_REJECT_ENCODED_SLASH_FLAG,))),
    says="the ingress controller refuses %2F in a path",
    cause="EncodedPathRefused",
    object="Deployment {services.ingress.namespace}/{services.ingress.workload}",
    must_fail=("proxy-passes-encoded-paths",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "identity/*", "platform/*"),
)
PHOTOS_REFUSED = Fault(
    slug="photos_refused",
    kind=limit_body_size("vault", "1m"),
    says="an Ingress limits requests to 1 MB for a website that has no upload size in the inventory",
    cause="UploadRefused",
    object="Ingress {services.vault.namespace}/*",
    must_fail=("proxy-passes-uploads",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE,),
)
LOGIN_CHECK_ADMITS_ALL = Fault(
    slug="login_check_admits_all",
    kind=add_test_ingress(
        "staff",
        _HOST,
        "/index.html",
        **{
            f"{_NGINX_PREFIX}/auth-url": "http://{website service}.{services.test-app.namespace}.svc.cluster.local/"
        },
    ),
    says="an Ingress uses an auth URL that returns HTTP 200 for every request",
    cause="LoginNotAsked",
    object="Ingress {services.test-app.namespace}/staff",
    must_fail=("protected-paths-ask-for-login",),
    may_fail=DNS_DEPENDENT_FEATURES,
)
PRIVATE_LIST_ADMITS_INTERNET = Fault(
    slug="private_list_admits_internet",
    kind=annotate_ingresses(
        "flux-receiver", {f"{_NGINX_PREFIX}/whitelist-source-range": "10.0.0.0/8,100.64.0.0/10"}
    ),
    says="a website allows only private addresses, but the VPS gives all traffic a private source address",
    cause="InternalHostPublic",
    object="Ingress {services.flux-receiver.namespace}/*",
    must_fail=("internal-hosts-not-public",),
    may_fail=(_BOOTSTRAP_RERUN_FEATURE, "ingress-without-address-filter"),
)
UPGRADE_HEADER_REMOVED = Fault(
    slug="upgrade_header_removed",
    kind=kubernetes.ObjectChanged(
        "/apis/gateway.networking.k8s.io/v1/namespaces/home/httproutes/homepage",
        {"spec": {"rules": {EACH_ELEMENT: {"filters": [_WITHOUT_UPGRADE]}}}},
    ),
    says="an HTTPRoute filter removes the Upgrade header",
    cause="WebSocketRefused",
    object="HTTPRoute home/homepage",
    must_fail=("proxy-passes-websockets",),
    variant="gateway",
)
