"""The inventory table for the tailnet (Tailscale network) between the cluster and the VPS."""

from dataclasses import dataclass

from clusterspec.target.inventory import kinds
from clusterspec.target.inventory.cluster import Table

HEADSCALE_API_CREDENTIAL, HEADSCALE_CA_CREDENTIAL = "headscale-api", "headscale-ca"
"""The names under `[credentials]` of Headscale's API key and of its CA certificates."""


@dataclass(frozen=True, slots=True)
class Tailnet(Table):
    """Tailscale clients, and Headscale 0.26 or newer.

    The suite queries Headscale from the VPS with the credential `headscale-api`. If Headscale uses a private CA, the
    credential `headscale-ca` holds the root certificates.
    """

    control: kinds.Url
    """Headscale's `server_url`"""
    client: kinds.Command = ("tailscale",)
    """the command of the client on the VPS, such as `["sudo", "tailscale"]`"""
    service: kinds.Text | None = None
    """Headscale's service, if it runs on the VPS; a disruptive scenario then stops it for half a minute"""
    workers: kinds.Flag = True
    """whether the workers also join the tailnet; each node uses its node name there"""
    direct: kinds.Flag = True
    """whether the VPS must reach the control-plane nodes without a relay"""
    days_left: kinds.Count = 30
    """for how many days the keys and Headscale's certificate must still be valid"""
    failover: kinds.Duration = 60.0
    """how long the VIPs may be unreachable when the node that serves the route is lost"""
