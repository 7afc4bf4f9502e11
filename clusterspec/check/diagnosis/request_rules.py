"""Rules for the point at which a request fails on its way from the client to the application."""

from clusterspec.core.findings.rule import Rule

NAME_NOT_RESOLVED = Rule(
    "NameNotResolved",
    summary="The client's DNS resolver returns no address for a host.",
    remediation="Check the zone's delegation, and check that the DNS record exists.",
    failing="The name server on the VPS resolves the hostname, but the client's resolver does not.",
    harmless="The hostname resolves, but the website returns an error.",
    shallow=True,
)
NAME_NOT_PUBLISHED = Rule(
    "NameNotPublished",
    summary="Neither the primary name server nor the VPS has a record for a host.",
    remediation="Read the log of the controller that publishes DNS records, such as external-dns.",
    failing="external-dns has not written the record of a new Ingress.",
    harmless="Both the primary name server and the VPS have the DNS record.",
    shallow=True,
)
NAME_SERVER_SILENT = Rule(
    "NameServerSilent",
    summary="A name server of the zone does not respond.",
    remediation="Check that the name server is running and reachable, and read its log.",
    failing="A query to the VPS times out.",
    harmless="The VPS responds with NXDOMAIN.",
    shallow=True,
)
ZONE_OUTDATED = Rule(
    "ZoneOutdated",
    summary="A DNS record exists on the primary name server, but is missing on the VPS.",
    remediation="Find out why the zone is not transferred from the primary.",
    failing="The VPS serves a zone that is a day old.",
    harmless="Both name servers have the DNS record.",
    shallow=True,
)
WRONG_ADDRESS = Rule(
    "WrongAddress",
    summary="Public DNS resolves a cluster hostname to an unreachable address instead of the VPS.",
    remediation="Point the DNS record to the address of the VPS.",
    failing="The record has the private address of the ingress controller.",
    harmless="The record points to a CDN that serves the website.",
    shallow=True,
)
HOST_OUTSIDE_ZONE = Rule(
    "HostOutsideZone",
    summary="A host does not resolve, and is not in a zone that the cluster serves.",
    remediation="Use a hostname in the cluster's domain, or add a DNS record to the hostname's own zone.",
    failing="An Ingress has the host wiki.example.com in a cluster that serves example.org.",
    harmless="The cluster's name server also serves example.com, and has the record.",
)
NO_CONNECTION = Rule(
    "NoConnection",
    summary="The address of a host does not accept connections.",
    remediation="Check that the server is running, and that no firewall blocks the connection.",
    failing="Port 443 of the VPS refuses connections.",
    harmless="The port accepts the connection, and the server returns HTTP 503.",
    shallow=True,
)
TUNNEL_BROKEN = Rule(
    "TunnelBroken",
    summary="The ingress VIP responds on the local network, but the VPS cannot reach it.",
    remediation="Check that the tunnel is up and that the VPS has a route to the VIPs.",
    failing="No node advertises the route to the tailnet.",
    harmless="The VPS connects to the VIP through the tunnel.",
    former_reasons=("NoRoute",),
    shallow=True,
)
NOT_FORWARDED = Rule(
    "NotForwarded",
    summary="A website works at the ingress VIP, but failed twice when requested through the VPS.",
    remediation="Check the configuration and the log of the proxy on the VPS.",
    failing="The host is missing from the proxy's SNI map.",
    harmless="The website has recovered since the first request.",
    shallow=True,
)
TARGET_PORT_CLOSED = Rule(
    "TargetPortClosed",
    summary="The ready pods of a Service refuse connections at its targetPort.",
    remediation="Set targetPort to the port on which the container listens, on all addresses.",
    failing="The Service has targetPort 8080, and the container listens on 80.",
    harmless="One pod refuses the connection, and another accepts it.",
)
ERROR_ANSWER = Rule(
    "ErrorAnswer",
    summary="A website returns an HTTP error, and no cause was found in its Kubernetes objects.",
    remediation="Read the logs of the application's pods and of the ingress controller.",
    failing="A ready pod returns HTTP 500.",
    harmless="A website redirects to its login page.",
    shallow=True,
)
LOGIN_REFUSED = Rule(
    "LoginRefused",
    summary="An application or the identity provider shows an error during login.",
    remediation="Look up the error in the log of the component that showed it: application, proxy or identity "
    "provider.",
    failing='The application shows "invalid_scope".',
    harmless="The scenario expects the login to be refused.",
    shallow=True,
)
