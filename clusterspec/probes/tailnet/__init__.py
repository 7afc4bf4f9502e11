"""Probes of the Tailscale network (tailnet) that connects the public-facing VPS to the cluster.

The tailnet's control server is Headscale. "The route" is the subnet route to the cluster. The routers are the
control-plane machines that advertise it; one router serves it at a time. A node (`Member`) is a machine's
registration in Headscale.
"""
