"""Rules reported by the networking steps.

"Planned" means declared in the inventory, the file that describes the expected cluster. The tailnet is the private
Tailscale network that links the cluster to its public server, the VPS.
"""

from clusterspec.findings.rule import Rule

POD_NOT_REACHED = Rule(
    "PodNotReached",
    summary="A ready test pod does not respond to another pod, a node or the API server, or its response is "
    "incomplete.",
    remediation="Read the log of the CNI's agent on the nodes of both ends, and check the firewall and the MTU "
    "between them.",
)
SERVICE_NOT_REACHED = Rule(
    "ServiceNotReached",
    summary="Calls to a Service fail on some node, or do not reach all its ready pods.",
    remediation="Compare the Service's EndpointSlices with its pods. On the calling node, read the log of "
    "kube-proxy or of the CNI plugin that replaces it. If only requests by DNS name fail, read the "
    "CoreDNS log.",
)
POLICY_NOT_ENFORCED = Rule(
    "PolicyNotEnforced",
    summary="A pod answers a client that its NetworkPolicy denies.",
    remediation="Enable NetworkPolicy enforcement in the CNI plugin on this node, and look for a cluster-wide "
    "policy that allows all traffic.",
)
ALLOWED_CLIENT_BLOCKED = Rule(
    "AllowedClientBlocked",
    summary="A pod does not answer a client that no NetworkPolicy of its namespace denies.",
    remediation="Look for a cluster-wide deny policy, and for dropped packets in the CNI plugin's log.",
)
POLICY_UNSTEADY = Rule(
    "PolicyUnsteady",
    summary="A pod's NetworkPolicy is not enforced consistently for several consecutive seconds.",
    remediation="Read the log of the CNI's agent on this node, and look for a cluster-wide policy.",
)
INGRESS_PODS_NOT_SPREAD = Rule(
    "IngressPodsNotSpread",
    summary="The ingress controller does not have the planned number of ready pods, each on a different node.",
    remediation="List the pods of this namespace with `-o wide`. Describe those that are not ready; if all are, "
    "compare the replicas with `ingress.replicas` in the inventory, and check the anti-affinity.",
)
DEFAULT_CLASS_DIFFERS = Rule(
    "DefaultIngressClassDiffers",
    summary="The planned IngressClass is not the only default.",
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
    remediation="Give the host an Ingress, and name it and its Secret under `spec.tls`.",
)
HTTP_NOT_REDIRECTED = Rule(
    "HttpNotRedirected",
    summary="The ingress controller does not redirect a website from HTTP to HTTPS.",
    remediation="Check the redirect in the controller's settings, and in the annotations of the host's Ingress.",
)
CLIENT_ADDRESS_FILTERED = Rule(
    "ClientAddressFiltered",
    summary="A route filters clients by address, although every public client has the address of the VPS.",
    remediation="Protect the website with a login or at the VPS, and then remove the list of addresses.",
)
POOL_DIFFERS = Rule(
    "PoolDiffers",
    summary="MetalLB's address pools do not have the planned names, ranges or `autoAssign`.",
    remediation="Compare `kubectl get ipaddresspools -A` with the pools in the inventory, and correct the wrong side.",
)
ADDRESS_NOT_AS_PLANNED = Rule(
    "AddressNotAsPlanned",
    summary="MetalLB assigns, changes or withholds a Service's address contrary to its pool configuration.",
    remediation="Check `autoAssign` and the ranges of the pools, and read the log of MetalLB's controller.",
)
UPLOAD_NOT_ACCEPTED = Rule(
    "UploadNotAccepted",
    summary="A website does not accept a request of its planned upload size.",
    remediation="After a 413, raise the limit of the body size in its Ingress or its application. After another "
    "answer, read the log of the ingress controller.",
)
UNPLANNED_HOST_PUBLIC = Rule(
    "UnplannedHostPublic",
    summary="A host that is not in the inventory is reachable from the public internet.",
    remediation="Remove its Ingress or its route at the VPS; if it is meant to be public, add it to the inventory.",
)
PLANNED_LOGIN_MISSING = Rule(
    "PlannedLoginMissing",
    summary="A path that requires a login according to the inventory is served to anonymous clients.",
    remediation="Protect the path in its Ingress or its application; if it is meant to be public, say so under "
    "`logins` in the inventory.",
)
VPS_ROUTE_DIFFERS = Rule(
    "VpsRouteDiffers",
    summary="A route of the VPS does not have the planned interface or MTU.",
    remediation="On the VPS, run `ip route get` for the address, and compare with `tailscale status` and the "
    "approved routes.",
)
VIP_NOT_REACHED = Rule(
    "VipNotReachedFromVps",
    summary="The VPS does not reach a VIP through the tailnet.",
    remediation="Run `tailscale status` on the VPS, and check that an online node has the route approved. Then "
    "connect to the VIP from that node.",
)
VPS_NOT_REACHED = Rule(
    "VpsNotReached",
    summary="The VPS does not answer the public internet.",
    remediation="Check that the VPS is running and its proxy is listening. Then check its firewall and the hosting "
    "provider's.",
)
API_VIP_PUBLIC = Rule(
    "ApiVipPublic",
    summary="A connection from the public internet reaches the API VIP.",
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
    remediation="If both the VPS and the ingress VIP answer, check in the VPS' proxy that only TLS for the "
    "cluster's hosts is forwarded. Otherwise start with the one that does not answer.",
)
IDLE_CONNECTION_LOST = Rule(
    "IdleConnectionLost",
    summary="An idle connection to a website is closed, or does not answer any more.",
    remediation="Look at the idle timeouts of the VPS' proxy and of the ingress controller.",
)
WEBSITES_NOT_RECOVERED = Rule(
    "WebsitesNotRecovered",
    summary="A website does not answer again in time after an ingress pod, a node or the tailnet route was lost.",
    remediation="Check in this order: the VPS' route to the ingress VIP, the node that announces the VIP, and the "
    "endpoints of the ingress controller's Service.",
)
TAILNET_BYPASSED = Rule(
    "TailnetBypassed",
    summary="A website still answers the public internet after the VPS has lost its tailnet route.",
    remediation="On the VPS, run `ip route get` for the ingress VIP, and look for a second route to the cluster.",
)
VPS_CERTIFICATE_NOT_VALID = Rule(
    "VpsCertificateNotValid",
    summary="A website hosted on the VPS presents no certificate, or one that expires within `acme.days_left` days.",
    remediation="On the VPS, read the ACME client's log, and check that the proxy has loaded the renewed certificate.",
)
