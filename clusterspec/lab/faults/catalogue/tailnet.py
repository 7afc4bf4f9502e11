"""Tailscale and Headscale faults, for the `tailnet` lab variant. Comments cite upstream issue numbers."""

from datetime import timedelta

from clusterspec.lab.faults import symptoms
from clusterspec.lab.faults.catalogue.names import (
    AXFR_GROWN_ZONE_SCENARIO,
    AXFR_LARGE_ZONE_SCENARIO,
    DNS_DEPENDENT_FEATURES,
    PUBLIC_HOST_FEATURES,
)
from clusterspec.lab.faults.fault import Fault
from clusterspec.lab.faults.kinds import files, kubernetes, network, process, tailnet
from clusterspec.lab.faults.kinds.tailnet import (
    ACTIVE_ROUTER,
    ALL_STANDBY_ROUTERS,
    STANDBY_ROUTER,
    detect_tailnet_finding,
)
from clusterspec.lab.faults.kinds.together import Together
from clusterspec.probes.tailnet.rules import CONTROL_SERVER
from clusterspec.probes.tailnet.survey import Survey

_VARIANT = "tailnet"
_ROUTERS = "every control-plane node"
_ANY_NODE, _VPS = "Tailnet node *", "Tailnet node vps"
_ROUTE_APPROVED_SCENARIO, _ROUTE_SERVED_SCENARIO = "tailnet-route-approved", "tailnet-route-served"
_ROUTE_ACCEPTED_SCENARIO, _ROUTE_FORWARDS_SCENARIO = "tailnet-route-accepted", "tailnet-route-forwards"
_NODES_CONNECTED_SCENARIO, _PATHS_DIRECT_SCENARIO = "tailnet-nodes-connected", "tailnet-paths-direct"
_KEYS_VALID_SCENARIO, _CERTIFICATE_VALID_SCENARIO = "tailnet-keys-valid", "tailnet-certificate-valid"
_SCENARIOS_NEEDING_CONTROL_API = (
    "tailnet-one-node-per-machine",
    _NODES_CONNECTED_SCENARIO,
    _ROUTE_APPROVED_SCENARIO,
    _ROUTE_SERVED_SCENARIO,
    _PATHS_DIRECT_SCENARIO,
    _KEYS_VALID_SCENARIO,
    _CERTIFICATE_VALID_SCENARIO,
)
_FEATURES_NEEDING_TUNNEL = (*PUBLIC_HOST_FEATURES, "networking/*")
"""Features that may fail when the VPS cannot reach the VIPs."""
_MTU_PROBING_OFF = {"sysctls": [{"name": "net.ipv4.tcp_mtu_probing", "value": "0"}]}
"""Disables MTU probing explicitly, because Cilium 1.20 enables it in pods by default."""
_HEADSCALE_CERTIFICATE_PATH = "etc/headscale/tls.crt"

ROUTES_NOT_ACCEPTED = Fault(
    slug="routes_not_accepted",
    kind=tailnet.PreferenceSet("vps", "RouteAll", value=False),
    says="the Tailscale client on the VPS does not accept routes",
    cause="RoutesNotAccepted",
    object=_VPS,
    must_fail=(_ROUTE_ACCEPTED_SCENARIO, _ROUTE_FORWARDS_SCENARIO),
    may_fail=_FEATURES_NEEDING_TUNNEL,
    alone=True,
    variant=_VARIANT,
)
ROUTE_NOT_ADVERTISED = Fault(
    slug="route_not_advertised",
    kind=tailnet.PreferenceSet(STANDBY_ROUTER, "AdvertiseRoutes", ""),
    says="a standby subnet router advertises no route",
    cause="RouteNotAdvertised",
    object=_ANY_NODE,
    must_fail=(_ROUTE_APPROVED_SCENARIO,),
    shows=detect_tailnet_finding(Survey.routers, "RouteNotAdvertised"),
    variant=_VARIANT,
)
# This state results from a tag that the policy does not recognize: headscale 2668.
ROUTE_NOT_APPROVED = Fault(
    slug="route_not_approved",
    kind=tailnet.ApprovalWithdrawn(ACTIVE_ROUTER),
    says="the active subnet router's route is no longer approved",
    cause="RouteNotApproved",
    object=_ANY_NODE,
    must_fail=(_ROUTE_APPROVED_SCENARIO,),
    variant=_VARIANT,
)
STANDBYS_NOT_APPROVED = Fault(
    slug="standbys_not_approved",
    kind=tailnet.ApprovalWithdrawn(ALL_STANDBY_ROUTERS),
    says="the route is approved for the active subnet router, but not for the standby routers",
    cause="RouteNotApproved",
    object=_ANY_NODE,
    must_fail=(_ROUTE_APPROVED_SCENARIO, "tailnet-route-handed-over"),
    may_fail=("tailnet-router-lost",),
    variant=_VARIANT,
)
# tailscale 3292, headscale 2033
ROUTER_KEY_EXPIRED = Fault(
    slug="router_key_expired",
    kind=tailnet.KeyEnds(ACTIVE_ROUTER, days=0),
    says="the active subnet router's node key has expired",
    cause="KeyExpired",
    object=_ANY_NODE,
    must_fail=(_KEYS_VALID_SCENARIO,),
    may_fail=_FEATURES_NEEDING_TUNNEL,
    alone=True,
    variant=_VARIANT,
)
ROUTER_KEY_ENDING = Fault(
    slug="router_key_ending",
    kind=tailnet.KeyEnds(STANDBY_ROUTER, days=5),
    says="a standby subnet router's node key expires in five days",
    cause="KeyExpiresSoon",
    object=_ANY_NODE,
    must_fail=(_KEYS_VALID_SCENARIO,),
    variant=_VARIANT,
)
# headscale 2743
ROUTER_JOINED_TWICE = Fault(
    slug="router_joined_twice",
    kind=tailnet.JoinedAgain(STANDBY_ROUTER),
    says="a subnet router has rejoined the tailnet, and its old node is still registered",
    cause="DuplicateNode",
    object=_ANY_NODE,
    must_fail=("tailnet-one-node-per-machine",),
    variant=_VARIANT,
)
# In headscale 3203, this state persists after the routers come back.
ROUTERS_STOPPED = Fault(
    slug="routers_stopped",
    kind=process.ProgramInterrupted("tailscaled", _ROUTERS, by="kill"),
    says="tailscaled is down on every control-plane node",
    cause="RouteNotServed",
    object="Tailnet route {routes.advertised}",
    must_fail=(_ROUTE_SERVED_SCENARIO,),
    may_fail=_FEATURES_NEEDING_TUNNEL,
    shows=detect_tailnet_finding(Survey.holder, "RouteNotServed"),
    alone=True,
    variant=_VARIANT,
)
CONTROL_SERVER_STOPPED = Fault(
    slug="control_server_stopped",
    kind=tailnet.ControlStopped(),
    says="the control server of the tailnet is stopped",
    cause="ControlUnreachable",
    object=CONTROL_SERVER,
    must_fail=_SCENARIOS_NEEDING_CONTROL_API,
    may_fail=("networking/tailnet_resilience",),
    variant=_VARIANT,
)
CONTROL_CERTIFICATE_ENDING = Fault(
    slug="control_certificate_ending",
    kind=files.FileMade(
        "vps", _HEADSCALE_CERTIFICATE_PATH, tailnet.Certificate(timedelta(days=5)), restarts="headscale"
    ),
    says="the certificate of the tailnet control server expires in five days",
    cause="CertificateExpiresSoon",
    object=CONTROL_SERVER,
    must_fail=(_CERTIFICATE_VALID_SCENARIO,),
    variant=_VARIANT,
)
# tailscale 16785
CONTROL_CERTIFICATE_EXPIRED = Fault(
    slug="control_certificate_expired",
    kind=files.FileMade(
        "vps", _HEADSCALE_CERTIFICATE_PATH, tailnet.Certificate(timedelta(minutes=-1)), restarts="headscale"
    ),
    says="the certificate of the tailnet control server has expired",
    cause="CertificateNotTrusted",
    object=CONTROL_SERVER,
    must_fail=_SCENARIOS_NEEDING_CONTROL_API,
    # Clients still connect, but not to the relay: if the restart moves the route, the VPS finds no path to it.
    may_fail=_FEATURES_NEEDING_TUNNEL,
    alone=True,
    variant=_VARIANT,
)
# headscale 2870
CONTROL_KEY_REPLACED = Fault(
    slug="control_key_replaced",
    kind=files.FileMade(
        "vps", "var/lib/headscale/noise_private.key", tailnet.write_new_noise_key, restarts="headscale"
    ),
    says="the tailnet control server has a new key, and the clients still use the old one",
    cause="NoNodeConnected",
    object=CONTROL_SERVER,
    must_fail=(_NODES_CONNECTED_SCENARIO,),
    may_fail=(_ROUTE_SERVED_SCENARIO, "networking/tailnet_resilience"),
    shows=detect_tailnet_finding(Survey.connections, "NoNodeConnected"),
    variant=_VARIANT,
)
POLICY_WITHOUT_ROUTE = Fault(
    slug="policy_without_route",
    kind=files.FileChanged(
        "vps",
        ("/etc/headscale/policy.json",),
        ((r"{routes.advertised}:\*", "192.0.2.0/24:*"),),
        restarts="headscale",
    ),
    says="the tailnet policy grants the VPS access to a different network than the advertised one",
    cause="RouteNotReceived",
    object=_VPS,
    must_fail=(_ROUTE_ACCEPTED_SCENARIO, _ROUTE_FORWARDS_SCENARIO),
    may_fail=_FEATURES_NEEDING_TUNNEL,
    shows=detect_tailnet_finding(Survey.acceptance, "RouteNotReceived"),
    alone=True,
    variant=_VARIANT,
)
# tailscale 1227
OWN_ROUTE_ACCEPTED = Fault(
    slug="own_route_accepted",
    kind=Together(
        (
            tailnet.PreferenceSet(STANDBY_ROUTER, "RouteAll", value=True),
            # A kubelet that cannot reach the API server runs commands only while an authorization is cached.
            network.NetworkChanged(_ROUTERS, "direct {vips.api}"),
        )
    ),
    says="a standby router accepts the route to its own network",
    cause="OwnNetworkThroughTunnel",
    object=_ANY_NODE,
    must_fail=("nodes-reach-vips-directly",),
    may_fail=("nodes/*", "networking/*"),
    alone=True,
    variant=_VARIANT,
)
# tailscale 10169
FORWARDING_REJECTED = Fault(
    slug="forwarding_rejected",
    kind=network.NetworkChanged(_ROUTERS, "iptables filter FORWARD -i tailscale0 -j REJECT"),
    says="a firewall rule ahead of Tailscale's rules rejects traffic that the routers should forward",
    cause="RouterNotForwarding",
    object=_ANY_NODE,
    must_fail=(_ROUTE_FORWARDS_SCENARIO,),
    may_fail=_FEATURES_NEEDING_TUNNEL,
    alone=True,
    variant=_VARIANT,
)
TUNNEL_RELAYED = Fault(
    slug="tunnel_relayed",
    kind=network.NetworkChanged(
        "gateway", "iptables filter FORWARD -p udp -m multiport --ports 41641 -j DROP"
    ),
    says="a firewall drops the tunnel's UDP, so that all traffic goes through the relay",
    cause="Relayed",
    object=_VPS,
    must_fail=(_PATHS_DIRECT_SCENARIO, "tailnet-control-lost"),
    shows=detect_tailnet_finding(Survey.paths, "Relayed"),
    variant=_VARIANT,
)
# headscale 2129. When a lab machine is powered off, the host kernel closes its connections. A real machine sends
# nothing, so drop those packets.
ROUTER_LOSS_SILENT = Fault(
    slug="router_loss_silent",
    kind=Together(
        tuple(
            network.NetworkChanged("gateway", f"iptables filter {rule} -j DROP")
            for rule in (
                "FORWARD -p tcp --dport 8080 --tcp-flags FIN FIN",
                "FORWARD -p tcp --dport 8080 --tcp-flags RST RST",
                "OUTPUT -p icmp -d {vantages.vps.address}",
            )
        )
    ),
    says="the control server receives no FIN, RST or ICMP packet when a router goes down",
    cause="LossUnnoticed",
    object=CONTROL_SERVER,
    must_fail=("tailnet-router-lost",),
    variant=_VARIANT,
)
TUNNEL_BLACKHOLED = Fault(
    slug="tunnel_blackholed",
    kind=Together(
        (
            tailnet.FullSegmentsInvited("vps"),
            network.NetworkChanged(
                _ROUTERS, "iptables filter OUTPUT -p icmp --icmp-type fragmentation-needed -j DROP"
            ),
            # The patch also replaces the pod, which clears the cached path MTU.
            kubernetes.ObjectChanged(
                kubernetes.workload_path("powerdns"),
                {"spec": {"template": {"spec": {"securityContext": _MTU_PROBING_OFF}}}},
            ),
        )
    ),
    says="segments exceed the tunnel MTU, ICMP fragmentation-needed is dropped, and PowerDNS has MTU probing off",
    cause="axfr-pmtud-blackhole",
    object="Tunnel vps",
    must_fail=("powerdns-mtu-probing", AXFR_GROWN_ZONE_SCENARIO, AXFR_LARGE_ZONE_SCENARIO),
    may_fail=DNS_DEPENDENT_FEATURES,
    shows=symptoms.detect_mtu_probing_disabled(),
    variant=_VARIANT,
)
