"""Known causes of websites that are unreachable from the internet, and of unintended public exposure."""

from datetime import timedelta

from clusterspec.check.diagnosis.chapters import certificates
from clusterspec.check.diagnosis.chapters.public_path import (
    PROXY,
    VPS,
    Observations,
    is_forwarded_to_ingress,
    is_port_closed,
    is_vps_reachable,
)
from clusterspec.check.diagnosis.known_issue import Evidence, KnownIssue, define_issues, match_snapshot
from clusterspec.check.diagnosis.snapshot import value_or
from clusterspec.probes.network.routes import NetworkPath
from clusterspec.probes.network.tcp import Connected
from clusterspec.probes.outcomes import Reset, TlsFailed, Truncated
from clusterspec.probes.pki.tls import Handshake
from clusterspec.probes.web.exposure import Visit
from clusterspec.probes.web.http import Response
from clusterspec.probes.web.ingresses import Ingress
from clusterspec.probes.web.sessions import Idle

_EXPIRY_WARNING = timedelta(days=30)
_FIRST_ERROR_STATUS, _NOT_FOUND = 400, 404
"""The lowest HTTP error status, and the status that the VPS should return for every plain HTTP request."""


def _is_tls_terminated_at_vps(evidence: Evidence) -> bool:
    """Return whether the VPS presents its default certificate for a website that works at the ingress VIP."""
    path_snapshot, snapshot = evidence.snapshot(Observations), evidence.snapshot(certificates.Observations)
    if path_snapshot is None or snapshot is None:
        return False
    unknown_sni_handshakes = value_or(path_snapshot.unknown_sni, {})
    default_handshake = unknown_sni_handshakes.get(VPS)
    if not isinstance(default_handshake, Handshake) or is_forwarded_to_ingress(unknown_sni_handshakes):
        return False
    vps_handshakes = (site.at_vps for site in value_or(snapshot.websites, {}).values() if site.authorities)
    return any(
        isinstance(handshake, Handshake) and handshake.fingerprints == default_handshake.fingerprints
        for handshake in vps_handshakes
    )


def _is_http_forwarded(snapshot: Observations) -> bool:
    """Return whether the VPS responds to plain HTTP with a status other than its own 404."""
    return isinstance(snapshot.plain_http, Response) and snapshot.plain_http.status != _NOT_FOUND


def _is_vip_exposed(snapshot: Observations) -> bool:
    """Return whether a VIP accepts connections from the public internet."""
    return any(isinstance(connection, Connected) for connection in value_or(snapshot.exposed, {}).values())


def _lacks_tailnet_route(snapshot: Observations) -> bool:
    """Return whether the VPS lacks a tailnet route to the API VIP, although the VIP responds on the local network."""
    route, health = value_or(snapshot.route, None), value_or(snapshot.api, None)
    uses_tailnet = isinstance(route, NetworkPath) and route.source == value_or(snapshot.tailnet, "")
    return route is not None and not uses_tailnet and health is not None and health.answering


def _is_tls_broken_at_vps(evidence: Evidence) -> bool:
    """Return whether the VPS accepts connections, but TLS fails there for all websites that work at the VIP."""
    path_snapshot, snapshot = evidence.snapshot(Observations), evidence.snapshot(certificates.Observations)
    if path_snapshot is None or snapshot is None:
        return False
    if is_port_closed(path_snapshot, PROXY) or _lacks_tailnet_route(path_snapshot):
        return False
    trusted = [site for site in value_or(snapshot.websites, {}).values() if site.authorities]
    return bool(trusted) and all(isinstance(site.at_vps, Reset | TlsFailed | Truncated) for site in trusted)


def _is_certificate_expiring(evidence: Evidence) -> bool:
    """Return whether a certificate that the VPS presented for its own websites expires soon."""
    snapshot = evidence.snapshot(certificates.Observations)
    times = [site.at for site in value_or(snapshot.websites, {}).values()] if snapshot else []
    return any(
        handshake.not_after - probe_time < _EXPIRY_WARNING
        for handshake in evidence.facts(Handshake)
        for probe_time in times
    )


def _is_unlisted_host_public(evidence: Evidence) -> bool:
    """Return whether a host that is not in the inventory served a page. The issue's scenario requests only those."""
    return any(response.status < _FIRST_ERROR_STATUS for response in evidence.facts(Response))


def _find_hosts_without_login(evidence: Evidence, *, covered: bool) -> list[str]:
    """Return the hosts with a path that did not require a login.

    With `covered`, select paths for which an Ingress configures authentication, which implies that another Ingress
    exempts them. Otherwise select paths with no authentication configured.
    """
    protected = [ingress for ingress in evidence.facts(Ingress) if ingress.authenticated]
    visits = evidence.facts(Visit)
    return [
        visit.host
        for visit in visits
        if covered is any(ingress.routes(visit.host, visit.path) for ingress in protected)
    ]


KNOWN_ISSUES = define_issues(
    "VPS {vantages.vps.address}",
    KnownIssue(
        slug="http-passed-on",
        symptom="A website of the cluster is served on port 80 of the VPS.",
        observation="The VPS should return its own HTTP 404 for plain HTTP requests, but it did not.",
        cause="The VPS forwards port 80 to the cluster.",
        remediation="Serve port 80 on the VPS itself instead of forwarding it.",
        matches=match_snapshot(Observations, _is_http_forwarded),
        reproduce="clusterspec lab run --profile conformance --fault http_passed_on",
    ),
    KnownIssue(
        slug="open-to-the-world",
        symptom="The API VIP is reachable from the public internet.",
        observation="A cluster VIP accepted a connection from the public internet.",
        cause="The VPS forwards and masquerades public traffic into the tailnet.",
        remediation="Turn off IP forwarding on the VPS, or filter the traffic into the tailnet.",
        matches=match_snapshot(Observations, _is_vip_exposed),
        reproduce="clusterspec lab run --profile conformance --fault open_to_the_world",
    ),
    KnownIssue(
        slug="sni-terminated-at-vps",
        symptom="A public website presents a certificate that is not the cluster's.",
        observation="The VPS presents its own certificate for a website of the cluster.",
        cause="The hostname is missing from the SNI map on the VPS.",
        remediation="Forward the cluster's domain and all its subdomains to the ingress VIP.",
        matches=_is_tls_terminated_at_vps,
        reproduce="clusterspec lab run --profile conformance --fault sni_terminated_at_vps",
    ),
    KnownIssue(
        slug="tailscale-bad-cidr",
        symptom="All websites work on the local network, but are unreachable from the internet.",
        observation="The VPS has no tailnet route to the API VIP, which responds to the workstation.",
        cause="No node advertises the route, or the tailnet rejects it because the CIDR has host bits set.",
        remediation="Advertise one network without host bits that covers all VIPs, such as 10.0.3.0/27.",
        inspection="On the VPS, run `tailscale status` and `ip route get {vips.api}`.",
        matches=match_snapshot(Observations, _lacks_tailnet_route),
        object="Tunnel vps",
        about=("decision-routes-cover-pools", "tailnet-route-restored"),
        reproduce="clusterspec lab run --profile conformance --fault advertised_route_missing",
    ),
    KnownIssue(
        slug="unknown-sni-leaks",
        symptom="A website hosted on the VPS is down; scanners reach the ingress controller with any SNI.",
        cause="The VPS forwards TLS connections with an unknown SNI to the ingress controller.",
        remediation="Make the local web server the default entry of the SNI map on the VPS.",
        matches=match_snapshot(
            Observations, lambda snapshot: is_forwarded_to_ingress(value_or(snapshot.unknown_sni, {}))
        ),
        about=("networking/vps_proxy",),
        reproduce="clusterspec lab run --profile conformance --fault unknown_names_passed_on",
    ),
    KnownIssue(
        slug="vps-proxy-down",
        symptom="Every public website is down, but the cluster and its DNS records are healthy.",
        observation="The VPS does not accept connections on port 443.",
        cause="nginx is not running, because its configuration is invalid or its port is in use.",
        remediation="Run `nginx -t`, and read nginx's log.",
        inspection=(
            "Check that the VPS {vantages.vps.address} is running and reachable, and run `ss -lnt` on it."
        ),
        matches=match_snapshot(Observations, lambda snapshot: is_port_closed(snapshot, PROXY)),
        confirms=match_snapshot(Observations, is_vps_reachable),
        reproduce="clusterspec lab run --profile conformance --fault vps_proxy_stopped",
    ),
    KnownIssue(
        slug="proxy-header-unexpected",
        symptom="Every public website resets the connection, while the VPS and the ingress VIP are healthy.",
        observation="TLS handshakes succeed at the ingress VIP, but fail for every website at the VPS.",
        cause=(
            "The VPS sends a PROXY header that the ingress controller does not expect, or forwards to a port "
            "without TLS."
        ),
        matches=_is_tls_broken_at_vps,
        reproduce="clusterspec lab run --profile conformance --fault proxy_header_sent",
    ),
    KnownIssue(
        slug="idle-connections-cut",
        symptom="Long polls, Git clones and WebSockets are disconnected after a few idle seconds.",
        observation="An idle connection to a website was closed.",
        cause="The proxy timeout on the VPS is too short.",
        remediation="Raise proxy_timeout on the VPS.",
        matches=lambda evidence: any(connection.closed for connection in evidence.facts(Idle)),
        reproduce="clusterspec lab run --profile conformance --fault idle_connections_cut",
    ),
    KnownIssue(
        slug="vps-certificate-ending",
        symptom="Certificates of websites hosted on the VPS are about to expire, while cluster certificates renew.",
        observation="A certificate of the VPS has expired or expires within 30 days.",
        cause="Renewal fails on the VPS, or the proxy was not reloaded after a renewal.",
        remediation="Renew the certificate, and reload the proxy.",
        matches=_is_certificate_expiring,
        reproduce="clusterspec lab run --profile conformance --fault vps_certificate_ending",
    ),
    KnownIssue(
        slug="host-unplanned",
        symptom="An internal application is reachable from the public internet.",
        observation="A host that is not in the inventory responds to requests from the public internet.",
        cause="An Ingress or a wildcard publishes the host.",
        matches=_is_unlisted_host_public,
        object="Domain {cluster.domain}",
        reproduce="clusterspec lab run --profile conformance --fault unplanned_host_public",
    ),
    KnownIssue(
        slug="login-missing",
        symptom="An application that should require a login serves unauthenticated users.",
        cause="A protected path was served without a login, and no Ingress configures authentication for it.",
        remediation="Restore the auth-url annotation on the Ingress, or list the path in public_paths of the "
        "service in the "
        "inventory.",
        finds=lambda evidence: _find_hosts_without_login(evidence, covered=False),
        object="Ingress of *",
        host="*",
        reproduce="clusterspec lab run --profile conformance --fault login_missing",
    ),
    KnownIssue(
        slug="public-path-too-wide",
        symptom="Pages that share a prefix with a public path, such as a webhook, are also served without a login.",
        observation="A path did not require a login, although an Ingress configures authentication for it.",
        cause="The path prefix that is exempt from authentication is too broad and also matches protected paths.",
        remediation=(
            "Use the full public path in the exemption, or add the prefix to the service's public_paths in "
            "the inventory."
        ),
        finds=lambda evidence: _find_hosts_without_login(evidence, covered=True),
        object="Ingress of *",
        host="*",
        reproduce="clusterspec lab run --profile conformance --fault public_path_too_wide",
    ),
    inspection="On the VPS, read the proxy's configuration (`nginx -T`) and its log.",
)
