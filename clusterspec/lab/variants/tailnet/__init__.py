"""The variant `tailnet`: Tailscale and Headscale in place of the plain link between the cluster and the VPS."""
