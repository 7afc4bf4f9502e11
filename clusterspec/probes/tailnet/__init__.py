"""Probes of the Tailscale network (tailnet) that connects the public-facing VPS to the cluster."""
