"""DNS, website and tracing faults in the `backlog` lab variant."""

from clusterspec.lab.faults.catalogue import observability
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import files, git, network, zones
from clusterspec.lab.faults.kinds.kubernetes import ObjectChanged

_VPS = "Host {vantages.vps.address}"
_GIT_REPOSITORIES_PATH = "/apis/source.toolkit.fluxcd.io/v1/namespaces/{gitops.namespace}/gitrepositories"

VPS_API_CLOSED = Fault(
    slug="vps_api_closed",
    kind=network.NetworkChanged(
        "vps", "iptables filter INPUT -s 100.64.0.0/10 -p tcp --dport 8081 -j REJECT"
    ),
    says="the VPS rejects connections from the tailnet to its name server API",
    cause="UnexpectedDnsAnswer",
    object="Zone direct.{dns.parent}",
    must_fail=("planned-vps-direct-updates",),
    variant="backlog",
)
PROVIDER_API_CLOSED = Fault(
    slug="provider_api_closed",
    kind=network.NetworkChanged("parent", "iptables filter INPUT -p tcp --dport 8081 -j REJECT"),
    says="the provider of the parent zone refuses connections to its API",
    cause="UnexpectedDnsAnswer",
    object="Zone {dns.parent}",
    must_fail=("planned-parent-answers",),
    variant="backlog",
)
SHORT_REFRESH_LOST = Fault(
    slug="short_refresh_lost",
    kind=zones.RefreshChanged("soon.{cluster.domain}", 10800),
    says="a zone's short SOA refresh interval is reset to three hours",
    cause="NotYetBuilt",
    object="Zone soon.{cluster.domain}",
    must_fail=("planned-short-refresh",),
    variant="backlog",
)
HEADSCALE_ON_ITS_OWN_PORT = Fault(
    slug="headscale_on_its_own_port",
    kind=files.FileChanged(
        "vps",
        ("/etc/headscale/config.yaml",),
        ((r"127\.0\.0\.1:8443", "0.0.0.0:8443"),),
        restarts="headscale",
    ),
    says="Headscale also listens on the public address of the VPS",
    cause="NotYetBuilt",
    object=_VPS,
    must_fail=("planned-one-tls-port",),
    variant="backlog",
)
WEBSITE_STAYS_ON_VPS = Fault(
    slug="website_stays_on_vps",
    kind=files.FileChanged(
        "vps",
        ("/etc/nginx/names.d/{dns.parent}.conf",),
        ((" cluster;", " own_sites;"),),
        restarts="{vps.proxy}",
    ),
    says="the VPS serves the parent domain's website itself instead of forwarding to the cluster",
    cause="UnexpectedCertificate",
    object="Host {dns.parent}",
    must_fail=("planned-own-website",),
    may_fail=("planned-website-follows-git",),
    variant="backlog",
)
WEBSITE_SOURCE_SUSPENDED = Fault(
    slug="website_source_suspended",
    kind=ObjectChanged(f"{_GIT_REPOSITORIES_PATH}/website-pages", {"spec": {"suspend": True}}),
    says="Flux does not fetch the pages of the website",
    cause="UnexpectedAnswer",
    object="Host {dns.parent}",
    must_fail=("planned-website-follows-git",),
    variant="backlog",
)
COMPONENT_WITH_WRONG_PORT = Fault(
    slug="component_with_wrong_port",
    kind=git.TextCommitted("k8s/components/https/ingress.yaml", "number: 80", "number: 81"),
    says="the component's Ingress points to a port that the Service does not have",
    cause="ServicePortNotFound",
    object="Ingress */line-*",
    must_fail=("planned-https-transformer",),
    variant="backlog",
)
COLLECTOR_PORT_CLOSED = Fault(
    slug="collector_port_closed",
    kind=observability.OTLP_PORT_CLOSED.kind,
    says=observability.OTLP_PORT_CLOSED.says,
    cause="NotYetBuilt",
    object="Service {of metrics}/jaeger",
    must_fail=("planned-tracing",),
    may_fail=("span-found",),
    variant="backlog",
)
