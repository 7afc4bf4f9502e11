"""The tailnet between the cluster and the VPS. The string below a field is its explanation in the reference."""

from __future__ import annotations

from dataclasses import dataclass

from clusterspec.inventory import kinds
from clusterspec.inventory.cluster import Table

API_KEY, AUTHORITY = "headscale-api", "headscale-ca"
"""The names of the credentials."""


@dataclass(frozen=True, slots=True)
class Tailnet(Table):
    """Tailscale's clients, and Headscale 0.26 or newer.

    The suite asks Headscale from the VPS, with the credential `headscale-api`. The credential `headscale-ca` has the
    roots of its certificate, unless they are public.
    """

    control: kinds.Url
    """Headscale's `server_url`"""
    client: kinds.Command = ("tailscale",)
    """the command of the client on the VPS, such as `["sudo", "tailscale"]`"""
    service: kinds.Text | None = None
    """Headscale's service, if it runs on the VPS; a disruptive scenario then stops it for half a minute"""
    workers: kinds.Flag = True
    """whether the workers are in the tailnet too; each node has its name there"""
    direct: kinds.Flag = True
    """whether the VPS must reach the control-plane nodes without a relay"""
    days_left: kinds.Count = 30
    """for how many days the keys and Headscale's certificate must still be valid"""
    failover: kinds.Duration = 60.0
    """how long the VIPs may be unreachable when the node that serves the route is lost"""
