"""Pod networking, Services, load balancers, and access from the internet."""

from clusterspec.core.findings.rule import Rule

POD_NOT_REACHED = Rule(
    "PodNotReached",
    summary="A ready test pod does not respond to another pod, a node or the API server, or its response is "
    "incomplete.",
    remediation="Read the CNI agent's log on the source and destination nodes, and check the firewall and the MTU "
    "between them.",
)
SERVICE_NOT_REACHED = Rule(
    "ServiceNotReached",
    summary="Requests to a Service fail from at least one node, or do not reach all of the Service's ready pods.",
    remediation="Compare the Service's EndpointSlices with its pods. On the calling node, read the log of "
    "kube-proxy or of the CNI plugin that replaces it. If only requests by DNS name fail, read the "
    "CoreDNS log.",
)
POLICY_NOT_ENFORCED = Rule(
    "PolicyNotEnforced",
    summary="A pod accepts traffic that its NetworkPolicy should block.",
    remediation="Enable NetworkPolicy enforcement in the CNI plugin on this node, and look for a cluster-wide "
    "policy that allows all traffic.",
)
ALLOWED_CLIENT_BLOCKED = Rule(
    "AllowedClientBlocked",
    summary="A client cannot reach a pod, although no NetworkPolicy in the pod's namespace blocks the client.",
    remediation="Look for a cluster-wide deny policy, and for dropped packets in the CNI plugin's log.",
)
POLICY_UNSTEADY = Rule(
    "PolicyUnsteady",
    summary="A pod's NetworkPolicy is not enforced consistently for several consecutive seconds.",
    remediation="Read the log of the CNI's agent on this node, and look for a cluster-wide policy.",
)
INGRESS_PODS_NOT_SPREAD = Rule(
    "IngressPodsNotSpread",
    summary="The number of ready ingress controller pods differs from the inventory, or several of the pods "
    "share a node.",
    remediation="List the pods of this namespace with `-o wide`. Describe those that are not ready; if all are, "
    "compare the replicas with `ingress.replicas` in the inventory, and check the anti-affinity.",
)
DEFAULT_CLASS_DIFFERS = Rule(
    "DefaultIngressClassDiffers",
    summary="The IngressClass named in the inventory is not the default, or another class is also marked as default.",
    remediation="Set the annotation `ingressclass.kubernetes.io/is-default-class` to true on this class, and on "
    "no other.",
)
INGRESS_CLASS_MISSING = Rule(
    "IngressClassMissing",
    summary="An Ingress names an IngressClass that does not exist.",
    remediation="Set `ingressClassName` to one of the classes that `kubectl get ingressclass` lists.",
)
INGRESS_VIP_NOT_REACHED = Rule(
    "IngressVipNotReached",
    summary="The ingress controller's Service does not have the ingress VIP, or nothing accepts connections there.",
    remediation="Describe the controller's Service, and look at its address, its endpoints and its events; then "
    "check the client's route to the VIP.",
)
UNKNOWN_HOST_SERVED = Rule(
    "UnknownHostServed",
    summary="For an unknown host, the ingress controller does not return 404, or presents a real website's "
    "certificate.",
    remediation="Look for an Ingress without a host or with a wildcard, and at the controller's default backend "
    "and default certificate.",
)
INGRESS_WITHOUT_TLS = Rule(
    "IngressWithoutTls",
    summary="A website has no Ingress, or one that does not list its host under `tls`.",
    remediation="Create an Ingress for the host if none exists, and list the host and its certificate Secret under "
    "`spec.tls`.",
)
HTTP_NOT_REDIRECTED = Rule(
    "HttpNotRedirected",
    summary="The ingress controller does not redirect a website from HTTP to HTTPS.",
    remediation="Check the redirect in the controller's settings, and in the annotations of the host's Ingress.",
)
CLIENT_ADDRESS_FILTERED = Rule(
    "ClientAddressFiltered",
    summary="A route filters by client IP address, but all public traffic arrives with the VPS's address as "
    "its source.",
    remediation="Require a login or filter clients on the VPS, and then remove the route's IP filter.",
)
POOL_DIFFERS = Rule(
    "PoolDiffers",
    summary="The names, ranges or `autoAssign` settings of MetalLB's address pools differ from the inventory.",
    remediation="Compare `kubectl get ipaddresspools -A` with the pools in the inventory, and correct whichever is "
    "wrong.",
)
ADDRESS_NOT_AS_PLANNED = Rule(
    "AddressNotAsPlanned",
    summary="MetalLB assigns, changes or withholds a Service's address contrary to its pool configuration.",
    remediation="Check `autoAssign` and the ranges of the pools, and read the log of MetalLB's controller.",
)
UPLOAD_NOT_ACCEPTED = Rule(
    "UploadNotAccepted",
    summary="A website does not accept an upload of the size that the inventory requires.",
    remediation="For HTTP 413, raise the request body size limit in the Ingress or the application. For any other "
    "response, read the ingress controller's log.",
)
UNPLANNED_HOST_PUBLIC = Rule(
    "UnplannedHostPublic",
    summary="A host that is not in the inventory is reachable from the public internet.",
    remediation="Remove the host's Ingress or its route on the VPS. If the host should be public, add it to the "
    "inventory.",
)
PLANNED_LOGIN_MISSING = Rule(
    "PlannedLoginMissing",
    summary="A path that requires a login according to the inventory is served to anonymous clients.",
    remediation="Protect the path in its Ingress or its application; if it is meant to be public, declare it "
    "public under "
    "`logins` in the inventory.",
)
VPS_ROUTE_DIFFERS = Rule(
    "VpsRouteDiffers",
    summary="A network route on the VPS uses the wrong interface or MTU.",
    remediation="On the VPS, run `ip route get` for the address, and compare with `tailscale status` and the "
    "approved routes.",
)
VIP_NOT_REACHED = Rule(
    "VipNotReachedFromVps",
    summary="The VPS cannot reach a cluster VIP through the tailnet.",
    remediation="Run `tailscale status` on the VPS, and check that an online node has the route approved. Then "
    "connect to the VIP from that node.",
)
VPS_NOT_REACHED = Rule(
    "VpsNotReached",
    summary="The VPS is unreachable from the public internet.",
    remediation="Check that the VPS is running and its proxy is listening. Then check its firewall and the hosting "
    "provider's.",
)
API_VIP_PUBLIC = Rule(
    "ApiVipPublic",
    summary="The Kubernetes API VIP is reachable from the public internet.",
    remediation="Check that the vantage point `internet` is outside your network and your tailnet. If it is, "
    "remove the route or the forwarded port that leads there.",
)
VPS_CHAIN_DIFFERS = Rule(
    "VpsChainDiffers",
    summary="The VPS does not present the same certificates for a website as the ingress VIP.",
    remediation="Compare `openssl s_client -servername` at both addresses. The VPS' proxy must forward this host "
    "by its SNI, without terminating TLS.",
)
VPS_DOES_NOT_ANSWER_ITSELF = Rule(
    "VpsDoesNotAnswerItself",
    summary="The VPS does not handle requests for its own websites, an unknown SNI or plain HTTP locally.",
    remediation="Check that both the VPS and the ingress VIP respond. Then check that the proxy on the VPS "
    "forwards only TLS connections for the cluster's hosts.",
)
IDLE_CONNECTION_LOST = Rule(
    "IdleConnectionLost",
    summary="An idle connection to a website is closed early or stops responding.",
    remediation="Look at the idle timeouts of the VPS' proxy and of the ingress controller.",
)
WEBSITES_NOT_RECOVERED = Rule(
    "WebsitesNotRecovered",
    summary="A website does not recover in time after the loss of an ingress pod, a node or the tailnet route.",
    remediation="Check in this order: the VPS' route to the ingress VIP, the node that announces the VIP, and the "
    "endpoints of the ingress controller's Service.",
)
TAILNET_BYPASSED = Rule(
    "TailnetBypassed",
    summary="A website is still reachable from the public internet without the VPS's tailnet route, which "
    "should be the only path.",
    remediation="On the VPS, run `ip route get` for the ingress VIP, and look for a second route to the cluster.",
)
VPS_CERTIFICATE_NOT_VALID = Rule(
    "VpsCertificateNotValid",
    summary="A website hosted on the VPS presents no certificate, or one that expires within `acme.days_left` days.",
    remediation="On the VPS, read the ACME client's log, and check that the proxy has loaded the renewed certificate.",
)
