"""Faults on the path from the internet: the VPS proxy and the ingress controller behind it."""

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.catalogue.names import (
    DNS_DEPENDENT_FEATURES,
    NEW_WEBSITE_SCENARIO,
    PUBLIC_HOST_FEATURES,
    VAULT_UI_SCENARIO,
)
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import certificates, files, kubernetes, process
from clusterspec.lab.faults.kinds.builders import annotate_ingresses, limit_body_size
from clusterspec.lab.faults.kinds.patches import EACH_ELEMENT, TextReplaced

_WEBSITES_ANSWER_VISITOR_SCENARIO = "websites-answer-visitor"
_VPS_SAME_CERTIFICATE_SCENARIO = "vps-same-certificate"
_VPS_OWN_SITES_SCENARIO = "vps-own-sites"
_LOGIN_WHERE_PLANNED_SCENARIO = "login-where-planned"
_INGRESSES = kubernetes.collection_path("test-app", "networking.k8s.io/v1 ingresses/*")


_NGINX_ANNOTATION_PREFIX = "nginx.ingress.kubernetes.io"


def add_test_ingress(name: str, host: str, path: str = "/", **annotations: str) -> kubernetes.ObjectAdded:
    """Return a fault kind that adds another TLS Ingress for the test website's Service."""
    service = {"name": "{website service}", "port": {"number": 80}}
    rule = {"path": path, "pathType": "Prefix", "backend": {"service": service}}
    return kubernetes.ObjectAdded(
        kubernetes.collection_path("test-app", "networking.k8s.io/v1 ingresses"),
        {
            "apiVersion": "networking.k8s.io/v1",
            "kind": "Ingress",
            "metadata": {"name": name, "annotations": annotations},
            "spec": {
                "ingressClassName": "{ingress.class_name}",
                "tls": [{"hosts": [host], "secretName": f"{name}-tls"}],
                "rules": [{"host": host, "http": {"paths": [rule]}}],
            },
        },
    )


def _edit_proxy_config(*changes: tuple[str, str]) -> files.FileChanged:
    return files.FileChanged(
        on="vps", paths=("/etc/nginx/nginx.conf",), changes=changes, restarts="{vps.proxy}"
    )


SNI_TERMINATED_AT_VPS = Fault(
    slug="sni_terminated_at_vps",
    kind=_edit_proxy_config((r"\.{cluster.domain} cluster;", ".{cluster.domain} own_sites;")),
    says="the VPS terminates TLS for the cluster's websites",
    cause="sni-terminated-at-vps",
    object="VPS {vantages.vps.address}",
    must_fail=(
        _VPS_SAME_CERTIFICATE_SCENARIO,
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
        NEW_WEBSITE_SCENARIO,
        VAULT_UI_SCENARIO,
    ),
    may_fail=PUBLIC_HOST_FEATURES,
)
UNKNOWN_NAMES_PASSED_ON = Fault(
    slug="unknown_names_passed_on",
    kind=_edit_proxy_config((r"default own_sites;", "default cluster;")),
    says="the VPS forwards unknown hostnames to the cluster",
    cause="unknown-sni-leaks",
    object="VPS {vantages.vps.address}",
    must_fail=("vps-answers-itself", _VPS_OWN_SITES_SCENARIO),
    shows=symptoms.detect_unknown_sni_forwarded(),
)
VPS_PROXY_STOPPED = Fault(
    slug="vps_proxy_stopped",
    kind=process.ProgramInterrupted("{vps.proxy}", on="vps"),
    says="the proxy on the VPS is stopped",
    cause="vps-proxy-down",
    object="VPS {vantages.vps.address}",
    must_fail=(
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
        _VPS_SAME_CERTIFICATE_SCENARIO,
        _VPS_OWN_SITES_SCENARIO,
        "vps-http-not-forwarded",
        NEW_WEBSITE_SCENARIO,
        "networking/vps_proxy_resilience",
    ),
    may_fail=PUBLIC_HOST_FEATURES,
)
HTTP_PASSED_ON = Fault(
    slug="http_passed_on",
    kind=_edit_proxy_config(
        (
            r'return 404 "no site of this machine is served without TLS\\n";',
            "location / { proxy_set_header Host $host; proxy_pass http://{vips.ingress}; }",
        )
    ),
    says="the VPS forwards plain HTTP to the cluster",
    cause="http-passed-on",
    object="VPS {vantages.vps.address}",
    must_fail=("vps-http-not-forwarded",),
)
INGRESS_ABSENT = Fault(
    slug="ingress_absent",
    kind=kubernetes.scale_to_zero("ingress"),
    says="the ingress controller has no pod",
    cause="ingress-down",
    object="Deployment {services.ingress.namespace}/{services.ingress.workload}",
    must_fail=(
        "ingress-replicas-spread",
        "ingress-answers-at-vip",
        "ingress-unknown-host",
        "ingress-http-redirect",
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
        _VPS_SAME_CERTIFICATE_SCENARIO,
        NEW_WEBSITE_SCENARIO,
    ),
    may_fail=(*PUBLIC_HOST_FEATURES, "workloads-have-pods"),
    shows=symptoms.detect_no_pods("ingress"),
)
INGRESS_CLASS_NOT_DEFAULT = Fault(
    slug="ingress_class_not_default",
    kind=kubernetes.ObjectChanged(
        "/apis/networking.k8s.io/v1/ingressclasses/{ingress.class_name}",
        {"metadata": {"annotations": {"ingressclass.kubernetes.io/is-default-class": "false"}}},
    ),
    says="no IngressClass is the default",
    cause="ingress-class-not-default",
    object="IngressClass {ingress.class_name}",
    must_fail=("ingress-class-default",),
)
WEBSITE_WITHOUT_TLS = Fault(
    slug="website_without_tls",
    kind=kubernetes.ObjectChanged(_INGRESSES, {"spec": {"tls": None}}),
    says="the Ingress of the test website has no TLS",
    cause="ingress-without-tls",
    object="Ingress {services.test-app.namespace}/*",
    must_fail=("ingress-for-every-website", "ingress-unknown-host", _WEBSITES_ANSWER_VISITOR_SCENARIO),
    # cert-manager deletes the website's Certificate.
    may_fail=(*DNS_DEPENDENT_FEATURES, "networking/vps_proxy_resilience"),
    shows=symptoms.detect_certificate_chain("test-app", by=""),
)
WEBSITE_WITHOUT_ROOT = Fault(
    slug="website_without_root",
    kind=kubernetes.ObjectChanged(
        _INGRESSES,
        {
            "spec": {
                "rules": {
                    EACH_ELEMENT: {
                        "http": {"paths": {EACH_ELEMENT: {"path": TextReplaced(((r"^/$", "/elsewhere"),))}}}
                    }
                }
            }
        },
    ),
    says='the Ingress of the test website does not have the path "/"',
    cause="ingress-without-root",
    object="Ingress {services.test-app.namespace}/*",
    must_fail=(_WEBSITES_ANSWER_VISITOR_SCENARIO,),
    may_fail=("bootstrap/*", "networking/vps_proxy_resilience"),
)
CLIENTS_FILTERED = Fault(
    slug="clients_filtered",
    kind=annotate_ingresses(
        "test-app", {f"{_NGINX_ANNOTATION_PREFIX}/whitelist-source-range": "{cluster.node_network}"}
    ),
    says="an Ingress allows only the node network, but all traffic through the VPS appears to come from there",
    cause="client-addresses-hidden",
    object="Ingress {services.test-app.namespace}/*",
    must_fail=("ingress-without-address-filter",),
    may_fail=("bootstrap/second_run",),
)
UPLOADS_LIMITED = Fault(
    slug="uploads_limited",
    kind=limit_body_size("gitea", "1m"),
    says="Gitea's Ingress limits requests to 1 MB",
    cause="upload-limit",
    object="Ingress {services.gitea.namespace}/*",
    must_fail=("large-uploads-accepted",),
    may_fail=("bootstrap/second_run", "git-push-and-clone"),
)
GIT_PUSHES_LIMITED = Fault(
    slug="git_pushes_limited",
    kind=limit_body_size("gitea", "10m"),
    says="Gitea's Ingress limits requests to 10 MB",
    cause="PushRefused",
    object="Application gitea",
    must_fail=("git-push-and-clone",),
    may_fail=("bootstrap/second_run", "large-uploads-accepted"),
)
LAYERS_LIMITED = Fault(
    slug="layers_limited",
    kind=limit_body_size("registry", "1m"),
    says="the registry's Ingress limits requests to 1 MB",
    cause="PushRefused",
    object="Registry {services.registry.host}",
    must_fail=("image-pushed-and-pulled",),
    may_fail=("bootstrap/second_run",),
)
SAME_PATH_TWICE = Fault(
    slug="same_path_twice",
    kind=add_test_ingress("the-same-again", "{services.test-app.host}"),
    says="two Ingresses have the same host and path",
    cause="ingress-path-twice",
    object="Ingress {services.test-app.namespace}/the-same-again",
    must_fail=("ingress-paths-unique",),
    may_fail=("bootstrap/second_run",),
)
UNPLANNED_HOST_PUBLIC = Fault(
    slug="unplanned_host_public",
    kind=add_test_ingress(
        "inside", "inside.{cluster.domain}", **{"cert-manager.io/cluster-issuer": "{acme.issuer}"}
    ),
    says="an Ingress publishes a host that is not in the inventory",
    cause="host-unplanned",
    object="Domain {cluster.domain}",
    must_fail=("only-planned-hosts-public",),
    may_fail=("bootstrap/second_run",),
    shows=symptoms.detect_public_website("inside.{cluster.domain}"),
)
LOGIN_MISSING = Fault(
    slug="login_missing",
    kind=annotate_ingresses("test-app", {f"{_NGINX_ANNOTATION_PREFIX}/auth-url": None}),
    says="an Ingress has lost its forward authentication",
    cause="login-missing",
    object="Ingress of {services.test-app.host}",
    must_fail=(_LOGIN_WHERE_PLANNED_SCENARIO,),
    may_fail=("bootstrap/second_run",),
    shows=symptoms.detect_unprotected_path("{services.test-app.host}", "{login path}"),
)
PUBLIC_PATH_TOO_WIDE = Fault(
    slug="public_path_too_wide",
    kind=add_test_ingress("reports", "{services.test-app.host}", "{login path}/reports"),
    says="an Ingress without forward authentication exposes a subpath of a login-protected path",
    cause="public-path-too-wide",
    object="Ingress of {services.test-app.host}",
    must_fail=(_LOGIN_WHERE_PLANNED_SCENARIO,),
    may_fail=("bootstrap/second_run",),
    shows=symptoms.detect_unprotected_path("{services.test-app.host}", "{login path}/reports"),
)
IDLE_CONNECTIONS_CUT = Fault(
    slug="idle_connections_cut",
    kind=_edit_proxy_config((r"proxy_timeout 10m;", "proxy_timeout 5s;")),
    says="the VPS closes connections that are idle for 5 seconds",
    cause="idle-connections-cut",
    object="VPS {vantages.vps.address}",
    must_fail=("idle-connection-kept",),
    may_fail=("identity/*",),
)
PROXY_HEADER_SENT = Fault(
    slug="proxy_header_sent",
    kind=_edit_proxy_config((r"ssl_preread on;", "ssl_preread on; proxy_protocol on;")),
    says="the VPS sends a PROXY header, which the ingress controller does not expect",
    cause="proxy-header-unexpected",
    object="VPS {vantages.vps.address}",
    must_fail=(
        _WEBSITES_ANSWER_VISITOR_SCENARIO,
        _VPS_SAME_CERTIFICATE_SCENARIO,
        _VPS_OWN_SITES_SCENARIO,
        NEW_WEBSITE_SCENARIO,
    ),
    may_fail=(*PUBLIC_HOST_FEATURES, "networking/vps_proxy_resilience"),
)
VPS_CERTIFICATE_ENDING = Fault(
    slug="vps_certificate_ending",
    kind=files.FileMade(
        "vps",
        "etc/nginx/own_sites.crt",
        certificates.make_expiring_signer("own-sites-ca"),
        restarts="{vps.proxy}",
    ),
    says="the certificate of the VPS' own websites expires in three days",
    cause="vps-certificate-ending",
    object="VPS {vantages.vps.address}",
    must_fail=("vps-own-certificates-valid",),
)
