"""Serve all services of the VPS on port 443, routed by SNI."""
