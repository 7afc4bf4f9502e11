"""What only a request shows: where it ends on its way."""

from __future__ import annotations

from clusterspec.findings.rule import Rule

NAME_NOT_RESOLVED = Rule(
    "NameNotResolved",
    summary="The client's resolver has no address for a host.",
    remediation="Check the delegation of the zone, and that the name is published.",
    failing="The VPS answers the name, and the client's resolver does not.",
    harmless="The name resolves, and its website answers with an error.",
    shallow=True,
)
NAME_NOT_PUBLISHED = Rule(
    "NameNotPublished",
    summary="Neither the primary name server nor the VPS has a record for a host.",
    remediation="Find out why its record is not written: read the log of what publishes names.",
    failing="external-dns has not written the record of a new Ingress.",
    harmless="The primary has the record, and so does the VPS.",
    shallow=True,
)
NAME_SERVER_SILENT = Rule(
    "NameServerSilent",
    summary="A name server of the zone does not answer.",
    remediation="See whether the name server runs and can be reached, and read its log.",
    failing="A query to the VPS times out.",
    harmless="The VPS answers that the name does not exist.",
    shallow=True,
)
ZONE_OUTDATED = Rule(
    "ZoneOutdated",
    summary="The VPS lacks a record that the primary name server has.",
    remediation="Find out why the zone is not transferred from the primary.",
    failing="The VPS serves a zone that is a day old.",
    harmless="Both servers have the record.",
    shallow=True,
)
WRONG_ADDRESS = Rule(
    "WrongAddress",
    summary="On the internet, a host of the domain resolves to an address that is not the VPS' and does not answer.",
    remediation="Publish the address of the VPS for this name.",
    failing="The record has the private address of the ingress controller.",
    harmless="The record has the address of a CDN, which answers.",
    shallow=True,
)
HOST_OUTSIDE_ZONE = Rule(
    "HostOutsideZone",
    summary="A host does not resolve, and is not in a zone that the cluster serves.",
    remediation="Use a host of the cluster's domain, or add the record in the zone that it belongs to.",
    failing="An Ingress has the host wiki.example.com in a cluster that serves example.org.",
    harmless="The cluster's name server also serves example.com, and has the record.",
)
NO_CONNECTION = Rule(
    "NoConnection",
    summary="The address of a host accepts no connection.",
    remediation="Check that its server runs, and that no packet filter is in the way.",
    failing="Port 443 of the VPS refuses connections.",
    harmless="The port accepts the connection, and the answer is HTTP 503.",
    shallow=True,
)
TUNNEL_BROKEN = Rule(
    "TunnelBroken",
    summary="The VPS does not reach the ingress VIP, which answers at home.",
    remediation="Check the tunnel, and that the VPS has the route to the VIPs.",
    failing="No node advertises the route to the tailnet.",
    harmless="The VPS connects to the VIP through the tunnel.",
    former_reasons=("NoRoute",),
    shallow=True,
)
NOT_FORWARDED = Rule(
    "NotForwarded",
    summary="A website works at the ingress VIP, and fails twice at the VPS.",
    remediation="Read the configuration and the log of the VPS' proxy.",
    failing="The proxy's map of names lacks the host.",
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
    summary="A website answers with an error, and no finding of its objects says why.",
    remediation="Read the log of its pods, and that of the ingress controller.",
    failing="A ready pod answers HTTP 500.",
    harmless="A website redirects to its login page.",
    shallow=True,
)
LOGIN_REFUSED = Rule(
    "LoginRefused",
    summary="An application or the identity provider shows an error at a login.",
    remediation="Read the error of this login in the log of whatever shows it: application, proxy or provider.",
    failing='The application shows "invalid_scope".',
    harmless="The scenario expects the login to be refused.",
    shallow=True,
)
