"""The tailnet, as its control server and the client on the VPS see it."""
